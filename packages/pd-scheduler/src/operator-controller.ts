import type { Counter, Histogram, Instant, RegionId, RegionOperator, StoreId, Telemetry } from '@stratakv/core'
import type { Operator, OperatorRecord } from './operator.ts'
import { OperatorInfluence } from './operator-influence.ts'
import type { OperatorKind } from './operator-plan.ts'
import { stepTargets } from './operator-step.ts'
import type { RegionState } from './regions/region-state.ts'

/**
 * Finished operators are kept for `recordRetentionMs`. When there are more than `maxRecords`, the oldest are evicted in
 * a batch. Evicting them one by one would be slow, because V8 skips over all deleted entries each time it finds the
 * oldest entry of a Map.
 */
const recordRetentionMs = 600_000
const maxRecords = 10_000
const evictionBatchSize = 1000

/** Tracks the running operators, at most one per region, and the recently finished ones. It does no I/O. */
export class OperatorController {
  /** The pending effect of all running operators on each store. */
  readonly influence = new OperatorInfluence()
  readonly #running = new Map<RegionId, Operator>()
  /** In order of completion. Only the latest per region is kept. */
  readonly #finished = new Map<RegionId, OperatorRecord>()
  readonly #counts = new Map<OperatorKind, number>()
  readonly #eventCounter: Counter
  readonly #durations: Histogram
  readonly #stepDurations: Histogram

  constructor(telemetry: Telemetry) {
    this.#eventCounter = telemetry.counter({
      name: 'pd_schedule_operators_count',
      help: 'Operator events by operator type.',
      labels: ['type', 'event'],
    })
    this.#durations = telemetry.histogram({
      name: 'pd_schedule_finish_operators_duration_seconds',
      help: 'Duration of successful operators.',
      labels: ['type'],
    })
    this.#stepDurations = telemetry.histogram({
      name: 'pd_schedule_finish_operator_steps_duration_seconds',
      help: 'Duration of finished operator steps.',
      labels: ['type'],
    })
  }

  get runningCount(): number {
    return this.#running.size
  }

  /** True if a running operator has yet to add a peer to the store. */
  addsPeerTo(id: StoreId): boolean {
    return [...this.#running.values()].some((operator) => operator.pendingPeerChanges().gained.includes(id))
  }

  running(id: RegionId): Operator | undefined {
    return this.#running.get(id)
  }

  /** The running operators, followed by the finished ones with the most recently finished first. */
  records(now: Instant): OperatorRecord[] {
    this.#pruneRecords(now)
    return [...this.runningRecords(), ...[...this.#finished.values()].reverse()]
  }

  runningRecords(): OperatorRecord[] {
    return [...this.#running.values()].map((operator) => operator.record())
  }

  /** The region's running operator, or its last one if that finished in the last ten minutes. */
  record(id: RegionId, now: Instant): OperatorRecord | undefined {
    this.#pruneRecords(now)
    return this.#running.get(id)?.record() ?? this.#finished.get(id)
  }

  countOf(kind: OperatorKind): number {
    return this.#counts.get(kind) ?? 0
  }

  /** Adds an operator. The caller has checked that the region has none. */
  start(operator: Operator): void {
    this.#running.set(operator.regionId, operator)
    this.#counts.set(operator.plan.kind, this.countOf(operator.plan.kind) + 1)
    this.influence.put(operator)
    this.#countEvent(operator, 'start')
  }

  /**
   * Advances the region's operator on a heartbeat.
   * @returns the operator, running or just finished; `undefined` if there is none
   */
  onHeartbeat(state: RegionState, now: Instant): Operator | undefined {
    const operator = this.#running.get(state.region.id)
    if (operator === undefined) return undefined
    const type = operator.step?.type ?? ''
    for (const ms of operator.advance(state, now)) this.#stepDurations.observe(ms / 1000, type)
    const staleReason = operator.isRunning ? operator.checkStale() : undefined
    if (staleReason !== undefined) this.cancel(operator, staleReason, now)
    else if (!operator.isRunning) this.#onFinished(operator, now)
    else this.influence.put(operator)
    return operator
  }

  /** Finishes the operator of a region that no longer exists because region `replacedBy` now covers its keys. */
  onRegionRemoved(id: RegionId, replacedBy: RegionId, now: Instant): void {
    const operator = this.#running.get(id)
    if (operator === undefined) return
    const { step } = operator
    if (step?.type === 'merge-into' && step.target.id === replacedBy) {
      operator.finish('success', '', now)
      this.#onFinished(operator, now)
    } else this.cancel(operator, `replaced by region ${replacedBy}`, now)
  }

  cancel(operator: Operator, failureReason: string, now: Instant, status: 'cancelled' | 'timeout' = 'cancelled'): void {
    if (!operator.isRunning) return
    operator.finish(status, failureReason, now)
    this.#onFinished(operator, now)
    if (operator.partner !== undefined)
      this.cancel(operator.partner, `the paired merge operator failed: ${failureReason}`, now)
  }

  /** Makes up for a time in which PD could neither send steps nor learn that they had finished. */
  extendTimeouts(durationMs: number, now: Instant): void {
    for (const operator of this.#running.values()) operator.extendTimeout(durationMs, now)
  }

  /** Cancels operators that have timed out or whose target store is unavailable. Returns the steps to resend. */
  poll(now: Instant, isStoreAvailable: (id: StoreId) => boolean): RegionOperator[] {
    const toResend: RegionOperator[] = []
    for (const operator of [...this.#running.values()]) {
      const { step } = operator
      if (!operator.isRunning || step === undefined) continue
      const unavailable = stepTargets(step).find((id) => !isStoreAvailable(id))
      if (unavailable !== undefined) this.cancel(operator, `store ${unavailable} is unavailable`, now)
      else if (operator.isTimedOut(now)) this.cancel(operator, `${step.type} timed out`, now, 'timeout')
      else if (operator.needsResend(now)) {
        const command = operator.nextCommand(now)
        if (command !== undefined) toResend.push(command)
      }
    }
    return toResend
  }

  #onFinished(operator: Operator, now: Instant): void {
    this.#running.delete(operator.regionId)
    this.influence.delete(operator)
    this.#counts.set(operator.plan.kind, this.countOf(operator.plan.kind) - 1)
    this.#finished.delete(operator.regionId)
    this.#finished.set(operator.regionId, operator.record())
    if (this.#finished.size > maxRecords) this.#pruneRecords(now, maxRecords - evictionBatchSize)
    const { status } = operator
    this.#countEvent(operator, status === 'success' ? 'finish' : status === 'cancelled' ? 'cancel' : status)
    if (status === 'success') this.#durations.observe((now - operator.startedAt) / 1000, operator.plan.desc)
  }

  #pruneRecords(now: Instant, maxCount = maxRecords): void {
    for (const [id, { finishedAt = 0 }] of this.#finished) {
      if (now - finishedAt < recordRetentionMs && this.#finished.size <= maxCount) return
      this.#finished.delete(id)
    }
  }

  #countEvent(operator: Operator, event: string): void {
    this.#eventCounter.add(1, operator.plan.desc, event)
  }
}
