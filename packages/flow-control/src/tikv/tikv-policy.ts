import type { CompactionBacklog, Instant } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { FlowAction, FlowDecision, FlowObservation, FlowPolicy } from '../flow-policy.ts'
import { type FlowThresholds, flowThresholds } from '../thresholds.ts'
import { type BacklogEvent, backlogEvents, treeName } from './backlog-events.ts'
import { Level0Check } from './level0-check.ts'
import { MemtableCheck } from './memtable-check.ts'
import { PendingBytesCheck } from './pending-bytes-check.ts'
import { SpeedLimit } from './speed-limit.ts'
import { WriteFlow } from './write-flow.ts'

export interface TikvPolicy extends FlowPolicy {
  /**
   * May be replaced at any time. New thresholds take effect at the next flush or compaction.
   * @throws {@link FlowThresholdError} when a threshold is invalid
   */
  thresholds: FlowThresholds
}

const optionsCheck = is.options<Partial<FlowThresholds>>({
  memtablesThreshold: is.numeric,
  l0FilesThreshold: is.numeric,
  softPendingCompactionBytesLimit: is.numeric,
  hardPendingCompactionBytesLimit: is.numeric,
})

/**
 * Creates a policy that follows the flow controller of TiKV 6.1, with the few fixes that are noted in the code. Too
 * many immutable memtables or L0 files activate a write rate limit, which is adjusted in steps. Too many pending
 * compaction bytes cause a fraction of commands to be rejected.
 *
 * @throws {@link FlowThresholdError} when a threshold is invalid
 *
 * @example
 * ```ts
 * import { tikvPolicy } from '@stratakv/flow-control'
 *
 * const policy = tikvPolicy({ l0FilesThreshold: 6 })
 *
 * const backlog = {
 *   columnFamilies: ['default'],
 *   immutableMemtables: 0,
 *   level0Files: 0,
 *   pendingCompactionBytes: 0,
 * }
 * const writes = { chargedBytes: 4096, wasLimitReached: false, isDeletingRange: false }
 * console.log(policy.observe({ now: 0, backlogs: [backlog], ...writes }).limits)
 * ```
 */
export function tikvPolicy(options: Partial<FlowThresholds> = {}): TikvPolicy {
  checkArgument('options', options, optionsCheck)
  return new EventDrivenPolicy(flowThresholds(options))
}

/** An engine with no flush or compaction for this long is considered idle. */
const idleMs = 10_000

class EventDrivenPolicy implements TikvPolicy {
  readonly name = 'tikv-6.1'
  readonly #flow = new WriteFlow()
  readonly #limit = new SpeedLimit()
  readonly #memtableCheck = new MemtableCheck(this.#limit, this.#flow)
  readonly #level0Check = new Level0Check(this.#limit, this.#flow)
  readonly #pendingBytesCheck = new PendingBytesCheck()
  #thresholds: FlowThresholds
  #previousObservation: FlowObservation | undefined
  #lastEventAt: Instant = 0

  constructor(thresholds: FlowThresholds) {
    this.#thresholds = thresholds
  }

  get thresholds(): FlowThresholds {
    return this.#thresholds
  }

  set thresholds(thresholds: FlowThresholds) {
    this.#thresholds = flowThresholds(thresholds)
  }

  observe(observation: FlowObservation): FlowDecision {
    const { now, chargedBytes } = observation
    this.#flow.add(chargedBytes, now)
    const events = backlogEvents(this.#previousObservation, observation)
    if (events.length > 0 || this.#previousObservation === undefined) this.#lastEventAt = now
    this.#previousObservation = observation
    const actions = events.flatMap((event) => this.#handle(event, observation))
    if (now - this.#lastEventAt >= idleMs) actions.push(...this.#releaseLimitsIfIdle(observation.backlogs))
    return {
      limits: { bytesPerSecond: this.#limit.bytesPerSecond, discardRatio: this.#pendingBytesCheck.discardRatio },
      actions,
    }
  }

  #handle(event: BacklogEvent, { backlogs, now }: FlowObservation): FlowAction[] {
    const { memtablesThreshold, l0FilesThreshold } = this.#thresholds
    switch (event.type) {
      case 'flush':
        return [
          ...this.#memtableCheck.check(event.tree, memtablesThreshold, now),
          ...this.#level0Check.check(event.tree, l0FilesThreshold, now),
        ]
      case 'level0-compaction':
        return this.#level0Check.check(event.tree, l0FilesThreshold, now)
      case 'compaction':
        return this.#pendingBytesCheck.check(event.tree, this.#thresholds, now)
      case 'range-deletion-begins':
        this.#pendingBytesCheck.onRangeDeletionStart(backlogs, this.#thresholds)
        return []
      case 'range-deletion-ends':
        return this.#pendingBytesCheck.onRangeDeletionEnd(backlogs, this.#thresholds)
    }
  }

  /**
   * Removes the limits if the engine is idle and no backlog exceeds its threshold. Normally only flush and compaction
   * events lift limits. An idle engine produces no such events, so its limits would stay in place after the backlog is
   * gone.
   */
  #releaseLimitsIfIdle(backlogs: readonly CompactionBacklog[]): FlowAction[] {
    const [first] = backlogs
    if (first === undefined || backlogs.some((backlog) => this.#exceedsThresholds(backlog))) return []
    const cause = `no backlog is above its threshold, and the engine has not flushed or compacted for ${idleMs / 1000} s`
    const actions: FlowAction[] = []
    if (this.#limit.isActive) {
      actions.push(...this.#limit.change(this.#limit.tree ?? treeName(first), Number.POSITIVE_INFINITY, cause))
    }
    if (this.#pendingBytesCheck.discardRatio > 0) actions.push(...this.#pendingBytesCheck.clear(treeName(first), cause))
    return actions
  }

  #exceedsThresholds({ immutableMemtables, level0Files, pendingCompactionBytes }: CompactionBacklog): boolean {
    const { memtablesThreshold, l0FilesThreshold, softPendingCompactionBytesLimit } = this.#thresholds
    return (
      immutableMemtables > memtablesThreshold ||
      level0Files > l0FilesThreshold ||
      pendingCompactionBytes >= softPendingCompactionBytesLimit
    )
  }
}
