import type { Clock, Instant, Timer } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { ApplyDelegate } from '../apply/apply-entry.ts'
import { maxApplyLagMs } from '../replica/apply-lag.ts'
import type { Replica } from '../replica/replica.ts'
import type { ApplyLoop } from '../store/apply-loop.ts'
import { probeChange } from '../store/log-owner.ts'
import type { LogWriter } from '../store/log-writer.ts'
import { type DiskSample, sampleIntervalMs } from './disk-sample.ts'
import { DiskStats } from './disk-stats.ts'
import type { ReplicationFlow } from './replication-flow.ts'
import type { StoreState } from './store-state.ts'

// Whether a store is fit to lead and to follow. docs/reference/slow-stores.md has the rules for operators.
//
// `StoreHealth` samples the disk, and nothing else does. Four decisions follow from the samples:
// - May the store keep its leaders? Not if it is stalled. The others learn of that, and of a store that is gone, from
//   their `FailureDetector`, and their `Failover` then elects new leaders.
// - May the store get leaders? Only in the `StoreState` normal.
// - How much may its leaders send it? `ReplicationPolicy` sets windows while the disk is overloaded. Each follower
//   reports them, with its `FollowerState`, and its leader's `Followers` keep to them.
// - Is the disk slower than the others? `DiskStats` go to PD, whose `SlowStoreDetector` compares them.

export interface StoreHealthDeps {
  readonly clock: Clock
  readonly writer: LogWriter
  readonly applyLoop: Pick<ApplyLoop, 'delayMs' | 'batchAgeMs'>
  readonly flow: ReplicationFlow
  /** False while the store must not write to its log. */
  readonly canProbe: () => boolean
}

export interface StoreHealthOptions {
  readonly electionTimeoutMs: number
  readonly failureTimeoutMs: number
}

/** An engine pauses writes for its compactions, so it gets this many failure timeouts. */
const engineStallFactor = 3
/**
 * On a slow disk, a log write counts as stalled only after this many times the usual latency, because rotating the log takes
 * several syncs. It gets at most as long as the engine.
 */
const usualWritesPerStall = 16
/** The weight of a sample in the usual latency. */
const latencySmoothing = 1 / 4
/** A write waits for up to two rounds of a busy event loop, and a timer for half a round on average. */
const writeWaitPerTimerWait = 4
/** For this long after a restart, a backlog is what the store has missed, and is not reported as a slow disk. */
const maxCatchUpMs = 60_000

/** Samples a store's disk, and owns its {@link StoreState}. */
export class StoreHealth {
  readonly stats = new DiskStats()
  readonly #deps: StoreHealthDeps
  readonly #options: StoreHealthOptions
  #state: StoreState = 'catching-up'
  #startedAt: Instant = 0
  /** The replicas that were opened at startup, and have not been current since. */
  #catchingUp: readonly Replica[] = []
  #lastApplyDelayMs = 0
  #usualLatencyMs = 0
  #isStalled = false
  #isStopping = false
  #timer: Timer | undefined
  #onStalled = () => {}
  #onStatsChanged = () => {}

  constructor(deps: StoreHealthDeps, options: StoreHealthOptions) {
    this.#deps = deps
    this.#options = options
  }

  /**
   * @param replicas those that have been loaded
   * @param onStalled called when the store enters the state `stalled`
   */
  start(replicas: Iterable<Replica>, onStalled: () => void): void {
    assert(this.#timer === undefined, 'a store starts only once')
    this.#startedAt = this.#deps.clock.now()
    this.#catchingUp = [...replicas]
    this.#onStalled = onStalled
    this.#schedule()
  }

  /** `listener` is called when PD should get `stats` without waiting for the next heartbeat. It replaces an earlier one. */
  watchStats(listener: () => void): void {
    this.#onStatsChanged = listener
  }

  get state(): StoreState {
    this.#enter(this.#currentState())
    return this.#state
  }

  markStopping(): void {
    this.#isStopping = true
  }

  /** True once every replica that was opened at startup has been current, which takes a leader. */
  get hasRejoined(): boolean {
    this.#catchingUp = this.#catchingUp.filter(({ stopped, status }) => !stopped && status.state !== 'current')
    return this.#catchingUp.length === 0
  }

  /** True if an entry of this replica has waited for an election timeout to be applied. */
  isStuck(target: ApplyDelegate): boolean {
    // The last sample spares a healthy store the search for each region.
    const limitMs = this.#options.electionTimeoutMs
    return this.#lastApplyDelayMs > limitMs && this.#deps.applyLoop.delayMs(target) > limitMs
  }

  close(): void {
    this.#timer?.cancel()
  }

  #currentState(): StoreState {
    if (this.#isStalled) return 'stalled'
    if (this.#isStopping) return 'stopping'
    const { clock, applyLoop, flow } = this.#deps
    const timeoutMs = this.#options.electionTimeoutMs
    const isStarting = clock.now() - this.#startedAt < timeoutMs
    const hasLeader = ({ peerTracker }: Replica) => peerTracker.hasLiveLeader(timeoutMs)
    if (!this.hasRejoined && (isStarting || this.#catchingUp.some(hasLeader))) return 'catching-up'
    return applyLoop.delayMs() > maxApplyLagMs || flow.lagMs > 0 ? 'backlogged' : 'normal'
  }

  #enter(state: StoreState): void {
    assert(
      this.#state !== 'stopping' || state === 'stopping' || state === 'stalled',
      'a store that is stopping does not resume',
    )
    assert(state !== 'catching-up' || this.#catchingUp.length > 0, 'a store that has rejoined does not catch up again')
    this.#state = state
  }

  #schedule(): void {
    const { clock } = this.#deps
    const dueAt = clock.now() + sampleIntervalMs
    this.#timer = clock.after(sampleIntervalMs, () => {
      this.#schedule()
      this.#observe(this.#takeSample(dueAt))
    })
  }

  #takeSample(dueAt: Instant): DiskSample {
    const { clock, writer, applyLoop, flow } = this.#deps
    const now = clock.now()
    return {
      now,
      loopWaitMs: writeWaitPerTimerWait * Math.max(0, now - dueAt),
      logLatencyMs: writer.takeLatencyMs(),
      pendingLogLatencyMs: writer.pendingLatencyMs,
      logDelayMs: writer.delayMs,
      engineDelayMs: applyLoop.batchAgeMs,
      // Pacing counts as a wait for the engine, because it stands in for a write stall.
      engineLatencyMs: Math.max(flow.snapshotDelayMs, flow.waitMs > 0 ? applyLoop.delayMs() : applyLoop.batchAgeMs),
      applyDelayMs: applyLoop.delayMs(),
    }
  }

  #observe(sample: DiskSample): void {
    const { flow, writer, canProbe } = this.#deps
    this.#lastApplyDelayMs = sample.applyDelayMs
    this.#usualLatencyMs += latencySmoothing * ((sample.logLatencyMs ?? this.#usualLatencyMs) - this.#usualLatencyMs)
    const slowness = (usualWritesPerStall * this.#usualLatencyMs) / this.#options.failureTimeoutMs
    const logStallFactor = Math.min(Math.max(1, slowness), engineStallFactor)
    const stalledMs =
      Math.max(sample.logDelayMs / logStallFactor, sample.engineDelayMs / engineStallFactor) - sample.loopWaitMs
    const wasStalled = this.#isStalled
    this.#isStalled = stalledMs >= this.#options.failureTimeoutMs
    if (this.#isStalled && !wasStalled) this.#onStalled()
    flow.observe(sample)

    // An entry that flow control keeps at its leader waits for this disk too.
    const delayMs = Math.max(sample.applyDelayMs, flow.lagMs)
    const isMissedLog = delayMs > 0 && sample.now - this.#startedAt < maxCatchUpMs && !this.hasRejoined
    this.stats.add({ ...sample, applyDelayMs: isMissedLog ? 0 : delayMs }, flow.isCompacting)
    if (this.stats.hasChanged) this.#onStatsChanged()
    if (this.stats.needsProbe && canProbe()) {
      writer.add([probeChange], () => {})
      writer.flush()
    }
  }
}
