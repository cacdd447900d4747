/**
 * Interval between inspections, the probes of Raft log write latency (TiKV's `raftstore.inspect-interval`). An
 * inspection that takes longer than this interval counts as timed out.
 */
export const inspectIntervalMs = 500
/** Number of inspections per round. The score is updated after each round. */
const inspectionsPerRound = 30
/**
 * The timeout ratio at which the score grows fastest: it doubles if at least this fraction of a round's inspections
 * timed out.
 */
const maxTimeoutRatio = 0.1
/** Without timeouts, the score falls from 100 to 1 within this time. */
const recoveryMs = 5 * 60_000

/**
 * A store's slow score, from 1 (healthy) to 100. It can double every 15 s and falls slowly, so an intermittently slow
 * store does not flap. PD's evict-slow-store-scheduler acts on it. The algorithm is TiKV's (tikv v6.1.0
 * components/raftstore/src/store/worker/pd.rs, SlowScore).
 */
export class SlowScore {
  #value = 1
  #timeoutCount = 0
  #count = 0

  get value(): number {
    return this.#value
  }

  /** Records one inspection. Call it every {@link inspectIntervalMs}. */
  record(isTimedOut: boolean): void {
    this.#count++
    if (isTimedOut) this.#timeoutCount++
    if (this.#count < inspectionsPerRound) return
    const timeoutRatio = this.#timeoutCount / this.#count
    if (this.#timeoutCount === 0) this.#value -= (100 * inspectionsPerRound * inspectIntervalMs) / recoveryMs
    else this.#value *= 1 + Math.min(timeoutRatio, maxTimeoutRatio) / maxTimeoutRatio
    this.#value = Math.min(100, Math.max(1, this.#value))
    this.#timeoutCount = 0
    this.#count = 0
  }
}
