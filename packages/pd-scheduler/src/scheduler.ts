import type { Instant, Random, StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'

/** A scheduler's settings, in the JSON format of PD's API. They are persisted in this form. */
export type SchedulerSettings = Readonly<Record<string, unknown>>

/** The input to one run of a scheduler. */
export interface ScheduleContext {
  /** Monotonic time, in ms. */
  readonly now: Instant
  /** Number of additional operators that the schedule limit allows for the scheduler's operator kind. At least 1. */
  readonly freeSlots: number
  /** Number of running operators of the scheduler's operator kind. Default: 0. */
  readonly runningCount?: number
  readonly random: Random
  /** The operator whose completion triggered this run. Omitted if a timer triggered it. */
  readonly finished?: FinishedOperator
}

/** An operator that has just finished. */
export interface FinishedOperator {
  readonly isSuccess: boolean
  readonly durationMs: number
}

/** The result of one run of a scheduler. */
export interface SchedulerRun {
  /**
   * At most `freeSlots` plans, each for a different region. PD starts them in order, as far as the store limits
   * allow.
   */
  readonly plans: readonly OperatorPlan[]
  /** Number of operators that are still needed, including `plans`. Omitted if unknown. */
  readonly pendingOperatorCount?: number
  /**
   * One sentence for users on what blocked the scheduler, or why nothing needs to move. Omitted if all needed operators
   * were planned.
   */
  readonly explanation?: string
  /** Delay until the next run, in ms. 0 means at once, with a view in which `plans` are running. */
  readonly nextRunMs: number
}

/** A run as PD sees it. PD starts the next one before `nextRunMs` has elapsed if an operator of its kind finishes. */
export interface ScheduleResult extends SchedulerRun {
  /** Set if the run failed. `explanation` then describes the failure. */
  readonly hasFailed?: boolean
  /** Set if the scheduler has changed its own settings, which are then persisted. */
  readonly settings?: SchedulerSettings
  /**
   * If true, `nextRunMs` is a minimum interval from the start of this run: a finished operator does not trigger an
   * earlier run.
   */
  readonly hasFixedInterval?: boolean
  /**
   * Whether this run scanned the cluster. False if it only returned plans computed in an earlier run, and so took
   * almost no CPU time. Default: true.
   */
  readonly hasScanned?: boolean
}

/**
 * A custom scheduler: inspects the cluster and plans operators. PD applies the schedule limits and store limits, and
 * drives each operator to completion.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { emptyBytes, type Peer, seededRandom } from '@stratakv/core'
 * import * as pd from '@stratakv/pd-scheduler'
 *
 * const evict: pd.Scheduler = {
 *   name: 'evict',
 *   kind: 'leader',
 *   avoidsLeadersOn: (store) => store.id === 1,
 *   *plan(view, { random }) {
 *     for (const state of pd.sampleRegions(view.regions.leadersOn(1), view, random)) {
 *       const [target] = pd.leaderTargets(view, state)
 *       if (target) yield pd.createTransferPlan(state, target.id, 'evict')
 *     }
 *   },
 * }
 *
 * const stores = [{ id: 1 }, { id: 2 }, { id: 3 }]
 * const peers = stores.map(({ id }): Peer => ({ id, storeId: id, role: 'voter' }))
 * const epoch = { version: 1, confVer: 1 }
 * const region = { id: 10, startKey: emptyBytes, endKey: emptyBytes, epoch, peers }
 * const view = pd.createClusterView({ stores, regions: [{ region, leader: peers[0]! }] })
 * const [plan] = evict.plan(view, { now: 0, freeSlots: 4, random: seededRandom(1) })
 * assert.equal(plan?.leader, 2)
 * ```
 */
export interface Scheduler {
  /**
   * The name in PD's HTTP API and metrics: up to 128 letters, digits, `-`, `_` and `.`. It must not be `all`, or the name
   * of a built-in scheduler with or without a `-suffix`.
   */
  readonly name: string
  /** The kind of all its plans, which selects the schedule limit, such as `leader-schedule-limit`. */
  readonly kind: 'leader' | 'region' | 'hot-region'
  /** Limit on running operators of this kind, unless the schedule limit was set explicitly. Default: the schedule limit. */
  readonly maxRunning?: number
  /** Time between runs, in ms. While there is work, a finished operator also triggers a run. Default: 1000. */
  readonly intervalMs?: number
  /**
   * True for stores to which the balance schedulers should transfer no leaders, so that they do not undo this
   * scheduler's transfers. Such a store still gets leaders that are evicted from another store and have no other
   * target. Called before each run.
   */
  avoidsLeadersOn?(store: StoreView): boolean
  /**
   * Returns or yields at most one plan per region. PD stops iterating once it has `context.freeSlots` plans, and skips
   * regions that have an operator, no heartbeat stream or the label `schedule=deny`. It runs on PD's event loop, so it
   * must be synchronous and fast, and must not modify or retain `view`.
   *
   * If it throws or returns an invalid plan, no plan of that run is started, the scheduler's status becomes `failed`,
   * and it runs again after `intervalMs`.
   */
  plan(view: ClusterView, context: ScheduleContext): Iterable<OperatorPlan>
}

/**
 * A scheduler with its settings, as PD runs it. It inspects the whole cluster and plans operators, for example to
 * balance the stores or to evict leaders. It does no I/O and reads no clock, so its plans depend only on the view, the
 * context and its earlier runs.
 */
export interface SchedulerInstance {
  /** PD's name, such as `balance-leader-scheduler`. */
  readonly name: string
  /** The kind of operators that it creates, which selects the schedule limit. */
  readonly kind: OperatorKind
  readonly settings: SchedulerSettings
  /**
   * Limit on running operators, used unless the schedule limit of this kind was set explicitly. Default: PD's default
   * for the kind.
   */
  readonly maxRunning?: number
  /**
   * Stores on which leader transfer is paused, such as the stores of evict-leader. Only this scheduler may transfer
   * leaders to or from them.
   */
  readonly pausedStores?: readonly StoreId[]
  /** Stores to which other schedulers move leaders only as a last resort. To change it, assign a new array. */
  readonly avoidedStores?: readonly StoreId[]
  /** Scales the store's leader weight for all schedulers, by 0 to 1. Default: 1. */
  leaderWeightFactor?(id: StoreId, now: Instant): number
  plan(view: ClusterView, context: ScheduleContext): ScheduleResult
}

/** A type of scheduler that can be added. */
export interface SchedulerType {
  /**
   * PD's name, such as `evict-leader-scheduler`. If the type allows several instances, each instance's name has the
   * form `<name>-<suffix>`.
   */
  readonly name: string
  /** True if this scheduler is enabled in a new cluster. */
  readonly isDefault: boolean
  /**
   * @param settings as persisted, or as returned by {@link SchedulerType.change}; omitted fields have their defaults
   * @throws InvalidSchedulerError
   */
  create(settings: SchedulerSettings): SchedulerInstance
  /**
   * Applies an API request to the `current` settings and returns the new settings. The request's format may differ from
   * that of the settings. `current` is empty when the scheduler is being added. If this method is omitted, the
   * request's fields overwrite those of the settings.
   * @throws InvalidSchedulerError, PD_STORE_NOT_FOUND
   */
  change?(current: SchedulerSettings, request: SchedulerSettings, view: ClusterView): SchedulerSettings
  /**
   * Returns the settings without the given store, or `undefined` if no store remains, in which case the scheduler is
   * removed. Scheduler types whose settings have no store list omit this method.
   * @throws PD_SCHEDULER_STORE_NOT_FOUND
   */
  withoutStore?(current: SchedulerSettings, id: StoreId): SchedulerSettings | undefined
}
