import type { StoreId } from '@stratakv/core'
import type { SchedulerTurn, SchedulerVerdict } from '../cluster-scheduler.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { KeyRange } from '../key-ranges.ts'
import { LeaderLoads } from '../leader-loads.ts'
import { type LeaderMove, leadersToMove, planLeaderMoves, planOf } from '../leader-moves.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { mayLead } from '../store-choice.ts'
import { type SlowStore, TransferWindow } from '../transfer-window.ts'

/** Maximum number of moves planned per cluster scan. More would block the event loop for over a few milliseconds. */
const maxPlanCount = 1024
/** Scan interval while idle. It backs off while scans find no movable region. */
const minIdleMs = 500
const maxIdleMs = 5000

/**
 * Balances leaders as fast as the stores can handle it. One cluster scan plans many moves, which are queued per target
 * store. When a transfer finishes, the next move is revalidated and started immediately. {@link TransferWindow} limits
 * the concurrent transfers per store.
 *
 * In contrast, PD 6.1 scans the cluster for each batch of four, and is bound by three separate limits.
 */
export class AdaptiveLeaderBalance {
  readonly #ranges: readonly KeyRange[]
  readonly #window = new TransferWindow()
  /** Planned moves by target. */
  readonly #lines = new Map<StoreId, LeaderMove[]>()
  /** Moves needed at the last scan, minus those started since. */
  #wantedCount = 0
  #lookAt = 0
  #idleMs = minIdleMs
  #notedAt = Number.NEGATIVE_INFINITY
  /** The stores that could accept leaders at the last check. */
  #takers = ''

  constructor(ranges: readonly KeyRange[]) {
    this.#ranges = ranges
  }

  plan(view: ClusterView, turn: SchedulerTurn): SchedulerVerdict {
    const { now, ended } = turn
    if (ended?.isSuccess === true) this.#window.ended(ended.tookMs)
    if (now - this.#notedAt >= minIdleMs) {
      this.#notedAt = now
      for (const store of view.stores) this.#window.note(store)
      this.#noteTakers(view)
    }
    let plans = this.#take(view, turn.roomCount)
    let hasLooked = false
    if (this.#lines.size === 0 && now >= this.#lookAt) {
      hasLooked = true
      this.#look(view, turn, plans)
      plans = [...plans, ...this.#take(view, turn.roomCount - plans.length, plans)]
    }
    const wantedCount = this.#wantedCount
    this.#wantedCount = Math.max(0, wantedCount - plans.length)
    const held = this.#explain(view, wantedCount, plans.length)
    return { plans, wantedCount, ...(held !== undefined && { held }), nextMs: minIdleMs, hasLooked }
  }

  /** Rescans immediately when a store becomes available or unavailable, because that changes what can move. */
  #noteTakers({ stores }: ClusterView): void {
    const takers = stores
      .filter(mayLead)
      .map(({ id }) => id)
      .join()
    if (takers === this.#takers) return
    this.#takers = takers
    this.#idleMs = minIdleMs
    this.#lookAt = Number.NEGATIVE_INFINITY
  }

  /** Scans the cluster and queues the next moves. */
  #look(view: ClusterView, { now, random }: SchedulerTurn, begun: readonly OperatorPlan[]): void {
    this.#wantedCount = leadersToMove(view, this.#wantedCount > 0)
    if (this.#wantedCount === 0) {
      this.#idleMs = minIdleMs
      this.#lookAt = now + minIdleMs
      return
    }
    const taken = new Set(begun.map(({ state }) => state.region.id))
    for (const move of planLeaderMoves(view, random, { maxCount: maxPlanCount, ranges: this.#ranges })) {
      if (taken.has(move.regionId)) continue
      const line = this.#lines.get(move.target)
      if (line === undefined) this.#lines.set(move.target, [move])
      else line.push(move)
    }
    this.#idleMs = this.#lines.size > 0 ? minIdleMs : Math.min(maxIdleMs, this.#idleMs * 1.3)
    this.#lookAt = this.#lines.size > 0 ? now : now + this.#idleMs
  }

  /**
   * Dequeues moves while their stores are within the transfer window. Moves that are no longer possible or needed are
   * dropped.
   */
  #take(view: ClusterView, roomCount: number, begun: readonly OperatorPlan[] = []): OperatorPlan[] {
    const plans: OperatorPlan[] = []
    const loads = new LeaderLoads(view)
    const transfers = new Map<StoreId, number>()
    const count = (source: StoreId, target: StoreId, cost: number) => {
      loads.move(source, target, cost)
      for (const id of [source, target]) transfers.set(id, (transfers.get(id) ?? 0) + 1)
    }
    for (const { state, leader } of begun) count(state.leader!.storeId, leader!, loads.costOf(state))
    const hasRoom = (id: StoreId) =>
      view.influence(id).leaderTransferCount + (transfers.get(id) ?? 0) < this.#window.count
    for (const [target, line] of this.#lines) {
      for (let move = line.at(-1); move !== undefined && plans.length < roomCount; move = line.at(-1)) {
        if (!hasRoom(target) || !hasRoom(move.source)) break
        line.pop()
        const plan = planOf(move, view, loads, this.#ranges)
        if (plan === undefined) continue
        count(move.source, target, loads.costOf(plan.state))
        plans.push(plan)
      }
      if (line.length === 0) this.#lines.delete(target)
    }
    return plans
  }

  #explain(view: ClusterView, wantedCount: number, begunCount: number): string | undefined {
    if (wantedCount === 0) {
      if (!view.stores.some(mayLead)) return 'no store can accept leaders now'
      // Each transfer has two stores.
      const runningCount = view.stores.reduce((sum, { id }) => sum + view.influence(id).leaderTransferCount, 0) / 2
      return runningCount === 0 ? 'the leaders are balanced' : `the last ${runningCount} transfers are in flight`
    }
    const waiting = `${wantedCount - begunCount} moves pending`
    const { slowStore, count } = this.#window
    if (slowStore !== undefined)
      return `${describe(slowStore)}, so at most ${count} transfers run at a time; ${waiting}`
    if (this.#lines.size === 0 && begunCount === 0) {
      return `${waiting}: found no healthy region whose leader can be transferred to a store with fewer leaders`
    }
    return begunCount > 0 ? undefined : `each store runs at most ${count} transfers at a time; ${waiting}`
  }
}

function describe({ storeId, measure, ms, usualMs }: SlowStore): string {
  const what = measure === 'proposeWaitMs' ? 'write wait is' : 'event loop delay is'
  return `store ${storeId} has become slow (its ${what} ${Math.round(ms)} ms, usually ${Math.round(usualMs)} ms)`
}
