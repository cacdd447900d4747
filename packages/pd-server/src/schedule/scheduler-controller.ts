import type { Clock, Counter, Gauge, Instant, Random, Telemetry } from '@stratakv/core'
import type { ClusterView, OperatorKind, OperatorPlan } from '@stratakv/pd-scheduler'
import type { Operator, ScheduleResult, SchedulerInstance, SchedulerSettings } from '@stratakv/pd-scheduler/internal'

/** The schedule limit of one operator kind, and its current usage. */
export interface OperatorQuota {
  /**
   * The name of the limit's PD config option. Omitted if the option was not set explicitly and the scheduler's
   * `maxRunning` applies instead.
   */
  readonly limitKey?: string
  readonly limit: number
  readonly runningCount: number
  /** Operators that may still start; 0 or less when the limit is reached. */
  readonly freeSlots: number
}

export interface SchedulerControllerDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly onSchedulerFailed?: (name: string, summary: string) => void
  readonly view: ClusterView
  /**
   * @param maxRunning the scheduler's own limit. It overrides PD's default limit for `kind`, but not a limit that a
   * user has set explicitly.
   */
  quotaOf(kind: OperatorKind, maxRunning?: number): OperatorQuota
  /** Why no scheduler runs now; `undefined` if they do. */
  haltReason(): string | undefined
  /** Starts an operator. @returns false if a store limit prevents it, or nothing needs to change */
  start(plan: OperatorPlan): boolean
}

/**
 * PD's diagnostic status. `scheduling`: the scheduler has just started operators. `pending`: operators are needed but
 * blocked. `normal`: nothing needs to move. `failed`: a custom scheduler threw or returned an invalid plan.
 */
export type SchedulerDiagnosticStatus = 'paused' | 'scheduling' | 'pending' | 'normal' | 'failed'

/** The user-facing status of a scheduler. */
export interface SchedulerStatus {
  readonly name: string
  readonly settings: SchedulerSettings
  /** Unix ms; 0 if the scheduler is not paused. */
  readonly pausedUntilMs: number
  readonly activity: SchedulerDiagnosticStatus
  /** One sentence that describes the result of the last run, or what blocked it. Empty before the first run. */
  readonly summary: string
  /** The scheduler's estimate of the number of operators that are still needed. */
  readonly pendingOperatorCount: number
  /** When `summary` was last updated, Unix ms; 0 before the first run. */
  readonly updatedAtMs: number
}

const maxConsecutiveRuns = 16
/** Poll interval while a scheduler is paused, or blocked by a schedule limit or a store limit. */
const blockedPollIntervalMs = 500

/** Runs one scheduler, starts the operators that it plans, and records its diagnostic status. */
export class SchedulerController {
  readonly #deps: SchedulerControllerDeps
  readonly #eventCounter: Counter
  readonly #statusGauge: Gauge
  readonly #pendingGauge: Gauge
  readonly #onChange: (settings: SchedulerSettings) => void
  #scheduler: SchedulerInstance
  #pausedUntilMs = 0
  #dueAt: Instant
  /** This field and the next are copied from the last {@link ScheduleResult}. */
  #hasFixedInterval = false
  #nextRunMs = 0
  #activity: SchedulerDiagnosticStatus = 'normal'
  #summary = ''
  #pendingOperatorCount = 0
  #updatedAtMs = 0

  /** @param onChange called when the scheduler has changed its own settings */
  constructor(
    deps: SchedulerControllerDeps,
    scheduler: SchedulerInstance,
    onChange: (settings: SchedulerSettings) => void,
  ) {
    const { clock, telemetry } = deps
    this.#deps = deps
    this.#scheduler = scheduler
    this.#onChange = onChange
    this.#dueAt = clock.now()

    this.#eventCounter = telemetry.counter({
      name: 'pd_scheduler_event_count',
      help: 'Scheduler runs by scheduler and outcome.',
      labels: ['type', 'name'],
    })
    this.#statusGauge = telemetry.gauge({
      name: 'pd_scheduler_status',
      help: '1 for a scheduler that is active, 0 for one that is paused or was removed.',
      labels: ['kind', 'type'],
    })
    this.#pendingGauge = telemetry.gauge({
      name: 'pd_scheduler_waiting_moves',
      help: 'Estimated number of operators that a scheduler still has to create.',
      labels: ['name'],
    })
    this.#statusGauge.set(1, scheduler.name, 'allow')
  }

  get scheduler(): SchedulerInstance {
    return this.#scheduler
  }

  /**
   * Replaces the scheduler and makes it due immediately.
   * @param scheduler a new instance of the same scheduler, created with the new settings
   */
  replace(scheduler: SchedulerInstance): void {
    this.#scheduler = scheduler
    this.#dueAt = this.#deps.clock.now()
  }

  get status(): SchedulerStatus {
    // While scheduling is halted, the result of the last run may no longer be true.
    const haltReason = this.#updatedAtMs > 0 ? this.#deps.haltReason() : undefined
    const activity = haltReason === undefined ? this.#activity : 'pending'
    return {
      name: this.#scheduler.name,
      settings: this.#scheduler.settings,
      pausedUntilMs: this.isPaused ? this.#pausedUntilMs : 0,
      activity: this.isPaused ? 'paused' : activity,
      summary: haltReason ?? this.#summary,
      pendingOperatorCount: this.#pendingOperatorCount,
      updatedAtMs: this.#updatedAtMs,
    }
  }

  get isPaused(): boolean {
    return this.#deps.clock.unixMs() < this.#pausedUntilMs
  }

  /** @param durationMs 0 resumes the scheduler */
  pause(durationMs: number): void {
    this.#pausedUntilMs = durationMs > 0 ? this.#deps.clock.unixMs() + durationMs : 0
    this.#statusGauge.set(durationMs > 0 ? 0 : 1, this.#scheduler.name, 'allow')
    this.#dueAt = this.#deps.clock.now()
  }

  /** Resets the metrics. Called after the scheduler has been removed. */
  close(): void {
    this.#statusGauge.set(0, this.#scheduler.name, 'allow')
    this.#pendingGauge.set(0, this.#scheduler.name)
  }

  get dueAt(): Instant {
    return this.#dueAt
  }

  /** True if the completion of `finished` makes the scheduler run before it is due. */
  isWokenBy(finished: Operator | undefined): boolean {
    return !this.#hasFixedInterval && this.#scheduler.kind === finished?.plan.kind
  }

  /**
   * Runs the scheduler, and repeats while it asks to run again immediately, up to `maxConsecutiveRuns` times.
   * @param finished the operator whose completion triggered this run
   */
  run(finished?: Operator): void {
    for (let run = 0; run < maxConsecutiveRuns; run++) {
      const startedAt = this.#deps.clock.now()
      const nextRunMs = this.#runOnce(run === 0 ? finished : undefined)
      this.#dueAt = startedAt + nextRunMs
      if (nextRunMs > 0) return
    }
  }

  /** @returns the time until the next run, in ms */
  #runOnce(finished: Operator | undefined): number {
    const { clock, random, view } = this.#deps
    const { kind, name, maxRunning } = this.#scheduler
    if (this.isPaused) {
      this.#setStatus('paused', 'it is paused')
      return blockedPollIntervalMs
    }
    this.#statusGauge.set(1, name, 'allow')

    const { limitKey, limit, runningCount, freeSlots } = this.#deps.quotaOf(kind, maxRunning)
    if (freeSlots <= 0) {
      const pendingSuffix = this.#pendingOperatorCount > 0 ? `; ${this.#pendingOperatorCount} operators pending` : ''
      const limitMessage =
        limitKey === undefined ? `${limit} operators are in flight` : `${limitKey} ${limit} is reached`
      this.#setStatus('pending', limit === 0 ? `${limitKey} is 0` : `${limitMessage}${pendingSuffix}`)
      return this.#hasFixedInterval ? this.#nextRunMs : blockedPollIntervalMs
    }

    const result = this.#scheduler.plan(view, {
      now: clock.now(),
      freeSlots,
      runningCount,
      random,
      ...(finished !== undefined && {
        finished: { isSuccess: finished.status === 'success', durationMs: finished.durationMs },
      }),
    })
    if (result.hasScanned ?? true) this.#eventCounter.add(1, name, 'schedule')
    this.#hasFixedInterval = result.hasFixedInterval ?? false
    this.#nextRunMs = result.nextRunMs

    const startedCount = result.plans.filter((plan) => this.#deps.start(plan)).length
    this.#eventCounter.add(1, name, result.hasFailed ? 'failed' : startedCount > 0 ? 'new-operator' : 'skip')
    this.#recordResult(result, startedCount)
    if (result.settings !== undefined) this.#onChange(result.settings)
    return startedCount === 0 && result.nextRunMs === 0 ? blockedPollIntervalMs : result.nextRunMs
  }

  #recordResult(result: ScheduleResult, startedCount: number): void {
    this.#pendingOperatorCount = Math.max(0, (result.pendingOperatorCount ?? startedCount) - startedCount)
    this.#pendingGauge.set(this.#pendingOperatorCount, this.#scheduler.name)
    const activity = startedCount > 0 ? 'scheduling' : this.#pendingOperatorCount > 0 ? 'pending' : 'normal'
    if (result.explanation !== undefined) this.#setStatus(result.hasFailed ? 'failed' : activity, result.explanation)
    else if (startedCount > 0)
      this.#setStatus(activity, `${startedCount} operators started; ${this.#pendingOperatorCount} remaining`)
    else this.#setStatus('pending', 'all planned operators are blocked by store-limit')
  }

  #setStatus(activity: SchedulerDiagnosticStatus, summary: string): void {
    if (activity === 'failed' && this.#activity !== 'failed')
      this.#deps.onSchedulerFailed?.(this.#scheduler.name, summary)
    this.#activity = activity
    this.#summary = summary
    this.#updatedAtMs = this.#deps.clock.unixMs()
  }
}
