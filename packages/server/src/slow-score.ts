/** Time between two inspections: TiKV's `raftstore.inspect-interval`. An inspection that takes longer is late. */
export const inspectionMs = 500
/** The score changes once in so many inspections. */
const roundCount = 30
/** With this share of late inspections, or a greater one, the score doubles. */
const maxLateRatio = 0.1
/** Without late inspections the score falls from 100 to 1 within this time. */
const recoveryMs = 5 * 60_000

/**
 * How slow a store's disk has become: 1 is fast, 100 the worst. The score grows by up to twice in 15 s and falls slowly, so that a store that
 * is slow now and then does not swing. The placement driver's evict-slow-store-scheduler acts on it. The rule is TiKV's (tikv v6.1.0
 * components/raftstore/src/store/worker/pd.rs, SlowScore).
 */
export class SlowScore {
  #value = 1
  #lateCount = 0
  #count = 0

  get value(): number {
    return this.#value
  }

  /** To be called once for each inspection, which is every {@link inspectionMs}. */
  inspected(isLate: boolean): void {
    this.#count++
    if (isLate) this.#lateCount++
    if (this.#count < roundCount) return
    const lateRatio = this.#lateCount / this.#count
    if (this.#lateCount === 0) this.#value -= (100 * roundCount * inspectionMs) / recoveryMs
    else this.#value *= 1 + Math.min(lateRatio, maxLateRatio) / maxLateRatio
    this.#value = Math.min(100, Math.max(1, this.#value))
    this.#lateCount = 0
    this.#count = 0
  }
}
