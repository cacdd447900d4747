import type { Instant, Random, StoreId } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'

/** A scheduler's settings, in the JSON format of PD's API. They are persisted in this form. */
export type SchedulerSettings = Readonly<Record<string, unknown>>

/** The input to one run of a scheduler. */
export interface ScheduleContext {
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
export interface ScheduleResult {
  /**
   * At most `freeSlots` plans, each for a different region. They are started in order, as far as the store limits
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
  /** Set if the scheduler has changed its own settings, which are then persisted. */
  readonly settings?: SchedulerSettings
  /**
   * Delay until the next run. With 0, the scheduler runs again immediately, and its view then includes the operator
   * influence of `plans`. It also runs early if an operator of its kind finishes.
   */
  readonly nextRunMs: number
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
 * A PD scheduler: inspects the whole cluster and plans operators, for example to balance the stores or to evict
 * leaders. It does no I/O and reads no clock, so its plans depend only on the view, the context and its earlier runs.
 */
export interface ClusterScheduler {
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
   * Stores whose leaders only this scheduler may move, such as evicted stores. Other schedulers transfer no leaders to
   * or from them.
   */
  readonly pausedStores?: readonly StoreId[]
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
  create(settings: SchedulerSettings): ClusterScheduler
  /**
   * Applies an API request to the `current` settings and returns the new settings. The request's format may differ from
   * that of the settings. `current` is empty when the scheduler is being added. If this method is omitted, the
   * request's fields overwrite those of the settings.
   * @throws InvalidSchedulerError, StoreNotFoundError
   */
  change?(current: SchedulerSettings, request: SchedulerSettings, view: ClusterView): SchedulerSettings
  /**
   * Returns the settings without the given store, or `undefined` if no store remains, in which case the scheduler is
   * removed. Scheduler types whose settings have no store list omit this method.
   * @throws SchedulerStoreNotFoundError
   */
  withoutStore?(current: SchedulerSettings, id: StoreId): SchedulerSettings | undefined
}
