import type { Instant, Random, StoreId } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'

/** Settings of a scheduler, in the form in which PD's tools send and show them. */
export type SchedulerSettings = Readonly<Record<string, unknown>>

/** What a scheduler may do now. */
export interface SchedulerTurn {
  readonly now: Instant
  /** Most operators that may start: what the limit of the scheduler's kind leaves. At least 1. */
  readonly roomCount: number
  /** Operators of the kind that run already. Absent: none. */
  readonly runningCount?: number
  readonly random: Random
  /** The operator of the scheduler's kind whose end has led to this turn. Absent: the time has come. */
  readonly ended?: EndedOperator
}

/** An operator that has just ended. */
export interface EndedOperator {
  readonly isSuccess: boolean
  readonly tookMs: number
}

/** What a scheduler has decided. */
export interface SchedulerVerdict {
  /** At most `roomCount` plans, each for another region. They are started in this order, as far as the limits of the stores allow. */
  readonly plans: readonly OperatorPlan[]
  /** Moves that are still needed, those of `plans` included. Absent: not known. */
  readonly wantedCount?: number
  /** What held the scheduler back, or that nothing has to move: one sentence for operators. Absent: all that is needed was planned. */
  readonly held?: string
  /** The settings of the scheduler, which it has changed itself. They are saved, so that they still hold after a restart. */
  readonly settings?: SchedulerSettings
  /**
   * Time until the next turn, in ms. 0: at once, and then the plans of this turn count as influence. If an operator of the scheduler's kind
   * ends before, the turn comes sooner.
   */
  readonly nextMs: number
  /** True when the next turn must not come before `nextMs` have passed since the beginning of this one, whatever ends meanwhile. */
  readonly isPaced?: boolean
  /** False when the plans were made in an earlier turn, so that this one has cost nearly nothing. Default true. */
  readonly hasLooked?: boolean
}

/**
 * Looks at the whole cluster and plans moves: to balance it, or to keep leaders away from a store. It does no I/O and reads no clock, so the
 * same view, turn and history lead to the same plans.
 */
export interface ClusterScheduler {
  /** PD's name, such as `balance-leader-scheduler`. */
  readonly name: string
  /** The kind whose limit applies. */
  readonly kind: OperatorKind
  readonly settings: SchedulerSettings
  /**
   * Most operators that the scheduler may have running while nobody has set the limit of its kind. Absent: PD's default for the kind binds.
   */
  readonly maxRunning?: number
  /**
   * Stores whose leaders only this scheduler moves, such as stores that must have none. All others neither bring leaders there nor take any
   * away. Absent: none.
   */
  readonly pausedStores?: readonly StoreId[]
  plan(view: ClusterView, turn: SchedulerTurn): SchedulerVerdict
}

/** A kind of scheduler that can be added. */
export interface SchedulerType {
  /** PD's name, such as `evict-leader-scheduler`. If there can be several of the kind, their names begin with this one and `-`. */
  readonly name: string
  /** True when a new cluster has one. */
  readonly isDefault: boolean
  /**
   * @param settings as saved, or as {@link SchedulerType.change} has made them; absent fields have their defaults
   * @throws InvalidSchedulerError
   */
  create(settings: SchedulerSettings): ClusterScheduler
  /**
   * The settings after a request of a tool, which has a form of its own. `present` is empty when the scheduler is about to be added. Absent:
   * the fields of the request replace those of the settings.
   * @throws InvalidSchedulerError, StoreNotFoundError
   */
  change?(present: SchedulerSettings, request: SchedulerSettings, view: ClusterView): SchedulerSettings
  /**
   * The settings without one store. `undefined`: it was the last one, and the scheduler is removed. Absent: the settings name no stores.
   * @throws SchedulerStoreNotFoundError
   */
  withoutStore?(present: SchedulerSettings, id: StoreId): SchedulerSettings | undefined
}
