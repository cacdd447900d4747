import type { KeyRange, StoreId } from '@stratakv/core'
import type { ClusterView } from '../cluster-view.ts'
import { LeaderLoads } from '../leader-loads.ts'
import {
  countNeededTransfers,
  type PlannedLeaderTransfer,
  planLeaderTransfers,
  revalidateTransfer,
} from '../leader-transfer-planner.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import type { ScheduleContext, ScheduleResult } from '../scheduler.ts'
import { describeLeaderExclusions, withExclusions } from '../store-exclusions.ts'
import { canBeLeaderTarget } from '../store-filters.ts'
import { type SlowStore, TransferWindow } from '../transfer-window.ts'

// A store's score is the count or size of its leaders, divided by its weight. Balancing evens out the scores:
//
// 1. Start when two stores differ by more than the tolerance. From then on, ignore the tolerance until they are even.
// 2. Scan the cluster, and queue transfers from stores above the mean score to stores below it (`planLeaderTransfers`).
// 3. On each run, take transfers from the queues while both of their stores have room in the `TransferWindow`. Check
//    each against the current view, and drop it if it is no longer possible or useful.
// 4. When the queues are empty, scan again. Back off while scans find no leader that can move.
//
// Invariants:
// - Scores include the running and the just planned transfers, so concurrent transfers do not overshoot.
// - After a transfer, the source's score is still at least the target's. So leaders do not move back and forth, and
//   balancing ends.

/**
 * Maximum number of transfers planned per cluster scan. It keeps a scan from blocking the event loop for more than a
 * few milliseconds.
 */
const maxPlanCount = 1024
/** Bounds of the scan interval while idle. The interval grows while scans find no movable region. */
const minIdleMs = 500
const maxIdleMs = 5000

/**
 * Balances leaders as fast as the stores can handle it. One cluster scan plans many transfers, which are queued per
 * target store. When a transfer finishes, the next one is revalidated and started immediately. {@link TransferWindow}
 * limits the concurrent transfers per store.
 *
 * In contrast, PD 6.1 scans the cluster for each batch of four transfers, and is bound by three separate limits:
 * `batch`, `leader-schedule-limit` and `scheduler-max-waiting-operator`.
 */
export class AdaptiveLeaderBalancer {
  readonly #ranges: readonly KeyRange[]
  readonly #window = new TransferWindow()
  /** Planned transfers by target store. */
  readonly #queues = new Map<StoreId, PlannedLeaderTransfer[]>()
  /** Transfers needed at the last scan, minus those started since. */
  #pendingOperatorCount = 0
  #nextScanAt = 0
  #idleIntervalMs = minIdleMs
  #observedAt = Number.NEGATIVE_INFINITY
  /** Comma-separated ids of the stores that could accept leaders at the last check. */
  #targetStores = ''

  constructor(ranges: readonly KeyRange[]) {
    this.#ranges = ranges
  }

  plan(view: ClusterView, context: ScheduleContext): ScheduleResult {
    const { now, finished } = context
    if (finished?.isSuccess === true) this.#window.onTransferFinished(finished.durationMs)
    if (now - this.#observedAt >= minIdleMs) {
      this.#observedAt = now
      for (const store of view.stores) this.#window.observe(store)
      this.#trackTargets(view)
    }

    let plans = this.#dequeue(view, context.freeSlots)
    let hasScanned = false
    if (this.#queues.size === 0 && now >= this.#nextScanAt) {
      hasScanned = true
      this.#scan(view, context, plans)
      plans = [...plans, ...this.#dequeue(view, context.freeSlots - plans.length, plans)]
    }

    const pendingOperatorCount = this.#pendingOperatorCount
    this.#pendingOperatorCount = Math.max(0, pendingOperatorCount - plans.length)
    const status = this.#describeStatus(view, pendingOperatorCount, plans.length)
    return {
      plans,
      pendingOperatorCount,
      ...(status !== undefined && { explanation: withExclusions(describeLeaderExclusions(view), status) }),
      nextRunMs: minIdleMs,
      hasScanned,
    }
  }

  /**
   * Triggers an immediate rescan when the set of stores that can accept leaders changes, because different transfers
   * are then possible.
   */
  #trackTargets({ stores }: ClusterView): void {
    const targetStores = stores
      .filter(canBeLeaderTarget)
      .map(({ id }) => id)
      .join()
    if (targetStores === this.#targetStores) return
    this.#targetStores = targetStores
    this.#idleIntervalMs = minIdleMs
    this.#nextScanAt = Number.NEGATIVE_INFINITY
  }

  /** Scans the cluster and queues the next transfers. */
  #scan(view: ClusterView, { now, random }: ScheduleContext, started: readonly OperatorPlan[]): void {
    this.#pendingOperatorCount = countNeededTransfers(view, this.#pendingOperatorCount > 0)
    if (this.#pendingOperatorCount === 0) {
      this.#idleIntervalMs = minIdleMs
      this.#nextScanAt = now + minIdleMs
      return
    }
    const startedRegionIds = new Set(started.map(({ state }) => state.region.id))
    for (const transfer of planLeaderTransfers(view, random, { maxCount: maxPlanCount, ranges: this.#ranges })) {
      if (startedRegionIds.has(transfer.regionId)) continue
      const queue = this.#queues.get(transfer.target)
      if (queue === undefined) this.#queues.set(transfer.target, [transfer])
      else queue.push(transfer)
    }
    this.#idleIntervalMs = this.#queues.size > 0 ? minIdleMs : Math.min(maxIdleMs, this.#idleIntervalMs * 1.3)
    this.#nextScanAt = this.#queues.size > 0 ? now : now + this.#idleIntervalMs
  }

  /**
   * Dequeues transfers while their source and target stores have room in the transfer window. Transfers that are no
   * longer possible or needed are dropped.
   */
  #dequeue(view: ClusterView, freeSlots: number, started: readonly OperatorPlan[] = []): OperatorPlan[] {
    const plans: OperatorPlan[] = []
    const loads = new LeaderLoads(view)
    const transferCounts = new Map<StoreId, number>()
    const recordTransfer = (source: StoreId, target: StoreId, cost: number) => {
      loads.addTransfer(source, target, cost)
      for (const id of [source, target]) transferCounts.set(id, (transferCounts.get(id) ?? 0) + 1)
    }
    for (const { state, leader } of started) recordTransfer(state.leader!.storeId, leader!, loads.costOf(state))
    const hasFreeSlot = (id: StoreId) =>
      view.influence(id).leaderTransferCount + (transferCounts.get(id) ?? 0) < this.#window.size
    for (const [target, queue] of this.#queues) {
      for (let transfer = queue.at(-1); transfer !== undefined && plans.length < freeSlots; transfer = queue.at(-1)) {
        if (!hasFreeSlot(target) || !hasFreeSlot(transfer.source)) break
        queue.pop()
        const plan = revalidateTransfer(transfer, view, loads, this.#ranges)
        if (plan === undefined) continue
        recordTransfer(transfer.source, target, loads.costOf(plan.state))
        plans.push(plan)
      }
      if (queue.length === 0) this.#queues.delete(target)
    }
    return plans
  }

  #describeStatus(view: ClusterView, pendingOperatorCount: number, startedCount: number): string | undefined {
    if (pendingOperatorCount === 0) {
      if (!view.stores.some(canBeLeaderTarget)) return 'no store can accept leaders now'
      // Each transfer is counted at both its source and its target.
      const runningCount = view.stores.reduce((sum, { id }) => sum + view.influence(id).leaderTransferCount, 0) / 2
      if (runningCount > 0) return `the last ${runningCount} transfers are in flight`
      return view.stores.every(canBeLeaderTarget) ? 'the leaders are balanced' : 'the other stores need no transfers'
    }
    const pendingMessage = `${pendingOperatorCount - startedCount} transfers pending`
    const { slowStore, size } = this.#window
    if (slowStore !== undefined)
      return `${describeSlowStore(slowStore)}, so at most ${size} transfers run at a time; ${pendingMessage}`
    if (this.#queues.size === 0 && startedCount === 0) {
      return `${pendingMessage}: found no healthy region whose leader can be transferred to a store with fewer leaders`
    }
    return startedCount > 0 ? undefined : `each store runs at most ${size} transfers at a time; ${pendingMessage}`
  }
}

function describeSlowStore({ storeId, metric, ms, baselineMs }: SlowStore): string {
  const metricPhrase = metric === 'commitLatencyMs' ? 'commit latency is' : 'event loop delay is'
  return `store ${storeId} has become slow (its ${metricPhrase} ${Math.round(ms)} ms, usually ${Math.round(baselineMs)} ms)`
}
