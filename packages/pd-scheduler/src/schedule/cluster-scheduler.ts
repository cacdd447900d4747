import type { Instant, Random, StoreId } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'

/** A scheduler's settings, in the JSON format of PD's API. They are persisted in this form. */
export type SchedulerSettings = Readonly<Record<string, unknown>>

/** The input to one run of a scheduler. */
export interface ScheduleContext {
  readonly now: Instant
  /** How many more operators the schedule limit of the scheduler's kind allows. At least 1. */
  readonly freeSlots: number
  /** Running operators of this kind. Default: 0. */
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
export interface ScheduleResult {
  /**
   * At most `freeSlots` plans, each for a different region. They are started in order, as far as the store limits
   * allow.
   */
  readonly plans: readonly OperatorPlan[]
  /** Moves that are still needed, including `plans`. Omitted if unknown. */
  readonly pendingMoves?: number
  /**
   * One sentence for users on what blocked the scheduler, or why nothing needs to move. Omitted if all needed moves
   * were planned.
   */
  readonly explanation?: string
  /** Set if the scheduler has changed its own settings, which are then persisted. */
  readonly settings?: SchedulerSettings
  /**
   * Delay until the next run. 0 runs it again immediately, with the influence of these plans. The next run comes
   * earlier if an operator of the scheduler's kind finishes.
   */
  readonly nextRunMs: number
  /** True if finishing operators must not trigger a run before `nextRunMs` has passed since the start of this one. */
  readonly hasFixedInterval?: boolean
  /** False if the plans were computed in an earlier run, so that this run was nearly free. Default: true. */
  readonly hasScanned?: boolean
}

/**
 * A scheduler in PD's sense: inspects the whole cluster and plans moves, for example to balance it or to evict leaders.
 * It does no I/O and reads no clock, so the same view, context and history produce the same plans.
 */
export interface ClusterScheduler {
  /** PD's name, such as `balance-leader-scheduler`. */
  readonly name: string
  /** The kind whose limit applies. */
  readonly kind: OperatorKind
  readonly settings: SchedulerSettings
  /**
   * Limit on running operators, used unless the schedule limit of this kind was set explicitly. Default: PD's default
   * for the kind.
   */
  readonly maxRunning?: number
  /**
   * Stores whose leaders only this scheduler may move, such as evicted stores. Other schedulers transfer no leaders to
   * or from them.
   */
  readonly pausedStores?: readonly StoreId[]
  plan(view: ClusterView, context: ScheduleContext): ScheduleResult
}

/** A type of scheduler that can be added. */
export interface SchedulerType {
  /**
   * PD's name, such as `evict-leader-scheduler`. If the type allows several instances, their names start with this name
   * and `-`.
   */
  readonly name: string
  /** True when a new cluster has one. */
  readonly isDefault: boolean
  /**
   * @param settings as persisted, or as returned by {@link SchedulerType.change}; omitted fields have their defaults
   * @throws InvalidSchedulerError
   */
  create(settings: SchedulerSettings): ClusterScheduler
  /**
   * Applies an API request, whose format may differ from that of the settings. `current` is empty when the scheduler is
   * being added. Default: the request's fields overwrite those of the settings.
   * @throws InvalidSchedulerError, StoreNotFoundError
   */
  change?(current: SchedulerSettings, request: SchedulerSettings, view: ClusterView): SchedulerSettings
  /**
   * Removes a store from the settings. Returns `undefined` if it was the last one, which removes the scheduler. Omitted
   * if the settings list no stores.
   * @throws SchedulerStoreNotFoundError
   */
  withoutStore?(current: SchedulerSettings, id: StoreId): SchedulerSettings | undefined
}
