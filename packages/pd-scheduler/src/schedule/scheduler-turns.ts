import type { Clock, Counter, Gauge, Instant, Random, Telemetry } from '@stratakv/core'
import type { ClusterScheduler, SchedulerSettings, SchedulerVerdict } from './cluster-scheduler.ts'
import type { ClusterView } from './cluster-view.ts'
import type { Operator } from './operator.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'

/** Room for operators of one kind. */
export interface KindRoom {
  /** PD's name of the limit. Absent: nobody has set one, and the scheduler's own limit binds. */
  readonly limitKey?: string
  readonly limit: number
  readonly runningCount: number
  /** Operators that may still start; 0 or less when the limit is reached. */
  readonly roomCount: number
}

export interface SchedulerTurnsDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly view: ClusterView
  /** @param maxRunning takes the place of PD's default for the kind, but not of a limit that somebody has set */
  roomOf(kind: OperatorKind, maxRunning?: number): KindRoom
  /** Starts an operator. @returns false when the limits of the stores do not allow it, or nothing has to change */
  begin(plan: OperatorPlan): boolean
}

/**
 * What a scheduler is doing, in PD's words: `scheduling` it has just begun moves; `pending` moves are needed, but something holds them up;
 * `normal` nothing has to move.
 */
export type SchedulerActivity = 'paused' | 'scheduling' | 'pending' | 'normal'

/** A scheduler as operators see it. */
export interface SchedulerStatus {
  readonly name: string
  readonly settings: SchedulerSettings
  /** Until then it does nothing, Unix ms; 0: it is not paused. */
  readonly pausedUntilMs: number
  readonly activity: SchedulerActivity
  /** What the scheduler last decided or what holds it back, in one sentence. Empty before its first turn. */
  readonly summary: string
  /** Moves that are still needed, as far as the scheduler knows. */
  readonly wantedCount: number
  /** When `summary` was true, Unix ms; 0 before the first turn. */
  readonly decidedMs: number
}

/** Turns that one scheduler may take without a pause. */
const maxTurns = 16
/** Time until a scheduler looks again whether its limit leaves room. */
const limitCheckMs = 500

/** Gives one scheduler its turns, starts what it has planned, and remembers why it did or did not move anything. */
export class SchedulerTurns {
  readonly #deps: SchedulerTurnsDeps
  readonly #events: Counter
  readonly #allowed: Gauge
  readonly #waiting: Gauge
  readonly #onChange: (settings: SchedulerSettings) => void
  #scheduler: ClusterScheduler
  #pausedUntilMs = 0
  #dueAt: Instant
  /** As the last verdict says. */
  #isPaced = false
  #nextMs = 0
  #activity: SchedulerActivity = 'normal'
  #summary = ''
  #wantedCount = 0
  #decidedMs = 0

  /** @param onChange called when the scheduler has changed its own settings */
  constructor(deps: SchedulerTurnsDeps, scheduler: ClusterScheduler, onChange: (settings: SchedulerSettings) => void) {
    const { clock, telemetry } = deps
    this.#deps = deps
    this.#scheduler = scheduler
    this.#onChange = onChange
    this.#dueAt = clock.now()
    this.#events = telemetry.counter({
      name: 'pd_scheduler_event_count',
      help: 'Turns of schedulers by scheduler and outcome.',
      labels: ['type', 'name'],
    })
    this.#allowed = telemetry.gauge({
      name: 'pd_scheduler_status',
      help: '1 for a scheduler that is in use, 0 for one that is paused or was removed.',
      labels: ['kind', 'type'],
    })
    this.#waiting = telemetry.gauge({
      name: 'pd_scheduler_waiting_moves',
      help: 'Moves that a scheduler still wants to make, as far as it knows.',
      labels: ['name'],
    })
    this.#allowed.set(1, scheduler.name, 'allow')
  }

  get scheduler(): ClusterScheduler {
    return this.#scheduler
  }

  /** @param scheduler the same one with other settings */
  replace(scheduler: ClusterScheduler): void {
    this.#scheduler = scheduler
    this.#dueAt = this.#deps.clock.now()
  }

  get status(): SchedulerStatus {
    return {
      name: this.#scheduler.name,
      settings: this.#scheduler.settings,
      pausedUntilMs: this.isPaused ? this.#pausedUntilMs : 0,
      activity: this.isPaused ? 'paused' : this.#activity,
      summary: this.#summary,
      wantedCount: this.#wantedCount,
      decidedMs: this.#decidedMs,
    }
  }

  get isPaused(): boolean {
    return this.#deps.clock.unixMs() < this.#pausedUntilMs
  }

  /** @param durationMs 0 ends a pause */
  pause(durationMs: number): void {
    this.#pausedUntilMs = durationMs > 0 ? this.#deps.clock.unixMs() + durationMs : 0
    this.#allowed.set(durationMs > 0 ? 0 : 1, this.#scheduler.name, 'allow')
    this.#dueAt = this.#deps.clock.now()
  }

  /** To be called when the scheduler was removed. */
  end(): void {
    this.#allowed.set(0, this.#scheduler.name, 'allow')
    this.#waiting.set(0, this.#scheduler.name)
  }

  get dueAt(): Instant {
    return this.#dueAt
  }

  /** True when the end of this operator gives the scheduler a turn before its time. */
  isWokenBy(ended: Operator | undefined): boolean {
    return !this.#isPaced && this.#scheduler.kind === ended?.plan.kind
  }

  /** Lets the scheduler decide, several times if it has more to do at once. @param ended the operator whose end has led to this turn */
  take(ended?: Operator): void {
    for (let turn = 0; turn < maxTurns; turn++) {
      const startedAt = this.#deps.clock.now()
      const nextMs = this.#takeOne(turn === 0 ? ended : undefined)
      this.#dueAt = startedAt + nextMs
      if (nextMs > 0) return
    }
  }

  /** @returns the time until the next turn, in ms */
  #takeOne(ended: Operator | undefined): number {
    const { clock, random, view } = this.#deps
    const { kind, name, maxRunning } = this.#scheduler
    if (this.isPaused) {
      this.#explain('paused', 'it is paused')
      return limitCheckMs
    }
    this.#allowed.set(1, name, 'allow')
    const { limitKey, limit, runningCount, roomCount } = this.#deps.roomOf(kind, maxRunning)
    if (roomCount <= 0) {
      const waiting = this.#wantedCount > 0 ? `; ${this.#wantedCount} moves wait` : ''
      const reached = limitKey === undefined ? `${limit} moves are under way` : `${limitKey} ${limit} is reached`
      this.#explain('pending', limit === 0 ? `${limitKey} is 0` : `${reached}${waiting}`)
      return this.#isPaced ? this.#nextMs : limitCheckMs
    }
    const verdict = this.#scheduler.plan(view, {
      ...{ now: clock.now(), roomCount, runningCount, random },
      ...(ended !== undefined && { ended: { isSuccess: ended.status === 'success', tookMs: ended.tookMs } }),
    })
    if (verdict.hasLooked ?? true) this.#events.add(1, name, 'schedule')
    this.#isPaced = verdict.isPaced ?? false
    this.#nextMs = verdict.nextMs
    const begunCount = verdict.plans.filter((plan) => this.#deps.begin(plan)).length
    this.#events.add(1, name, begunCount > 0 ? 'new-operator' : 'skip')
    this.#note(verdict, begunCount)
    if (verdict.settings !== undefined) this.#onChange(verdict.settings)
    return begunCount === 0 && verdict.nextMs === 0 ? limitCheckMs : verdict.nextMs
  }

  #note(verdict: SchedulerVerdict, begunCount: number): void {
    this.#wantedCount = Math.max(0, (verdict.wantedCount ?? begunCount) - begunCount)
    this.#waiting.set(this.#wantedCount, this.#scheduler.name)
    const activity = begunCount > 0 ? 'scheduling' : this.#wantedCount > 0 ? 'pending' : 'normal'
    if (verdict.held !== undefined) this.#explain(activity, verdict.held)
    else if (begunCount > 0) this.#explain(activity, `${begunCount} moves have begun; ${this.#wantedCount} are left`)
    else this.#explain('pending', 'the limits of the stores (store-limit) allow no move now')
  }

  #explain(activity: SchedulerActivity, summary: string): void {
    this.#activity = activity
    this.#summary = summary
    this.#decidedMs = this.#deps.clock.unixMs()
  }
}
