import type { Clock, Instant, Timer } from '@stratakv/core'

/** Resolved timestamps that are told in a second. With many regions, each gets fewer. */
const maxResolvedPerSecond = 50_000
/** Time between two steps right after a change. Shorter would cost writers more than subscribers gain. */
const shortestMs = 5

export interface StepPaceOptions {
  /** `cdc.min-ts-interval`: time between two steps while nothing changes. */
  readonly idleMs: number
}

/**
 * Says when the resolved timestamps of subscribed regions should move. Ordered streams hold a change back until a resolved timestamp has passed it,
 * so steps follow each other quickly after a change. Then the time between them doubles, up to the idle interval.
 *
 * One quick step is not enough: the timestamp can stay below the change, because an earlier write of the region is still under way.
 */
export class StepPace {
  readonly #idleMs: number
  #delayMs: number
  #endedAt: Instant

  constructor(now: Instant, { idleMs }: StepPaceOptions) {
    this.#idleMs = idleMs
    this.#delayMs = idleMs
    this.#endedAt = now
  }

  /** Somebody waits for a resolved timestamp. */
  hurry(): void {
    this.#delayMs = Math.min(shortestMs, this.#idleMs)
  }

  stepBegins(): void {
    this.#delayMs = Math.min(this.#delayMs * 2, this.#idleMs)
  }

  stepEnds(now: Instant): void {
    this.#endedAt = now
  }

  /** When the next step should begin. Can be in the past. */
  nextAt(regionCount: number): Instant {
    return this.#endedAt + Math.max(this.#delayMs, (regionCount * 1000) / maxResolvedPerSecond)
  }
}

export interface ResolvedStepsWork extends StepPaceOptions {
  regionCount(): number
  step(): Promise<void>
  onError(error: unknown): void
}

/** Moves the resolved timestamps of subscribed regions forward, again and again. */
export class ResolvedSteps {
  readonly #clock: Clock
  readonly #work: ResolvedStepsWork
  readonly #pace: StepPace
  #isRunning = false
  #isStepping = false
  #timer: Timer | undefined
  #timerAt: Instant = 0

  constructor(clock: Clock, work: ResolvedStepsWork) {
    this.#clock = clock
    this.#work = work
    this.#pace = new StepPace(clock.now(), work)
  }

  start(): void {
    this.#isRunning = true
    this.#wait()
  }

  stop(): void {
    this.#isRunning = false
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Somebody waits for a resolved timestamp. Cheap, and may be called for every write. */
  hurry(): void {
    this.#pace.hurry()
    this.#wait()
  }

  /** Sets the timer, unless one fires early enough. A running step does it at its end. */
  #wait(): void {
    if (!this.#isRunning || this.#isStepping) return
    const at = this.#pace.nextAt(this.#work.regionCount())
    if (this.#timer !== undefined) {
      if (this.#timerAt <= at) return
      this.#timer.cancel()
    }
    this.#timerAt = at
    this.#timer = this.#clock.after(Math.max(0, at - this.#clock.now()), () => void this.#step())
  }

  async #step(): Promise<void> {
    this.#timer = undefined
    this.#isStepping = true
    this.#pace.stepBegins()
    try {
      await this.#work.step()
    } catch (error) {
      this.#work.onError(error)
    }
    this.#isStepping = false
    this.#pace.stepEnds(this.#clock.now())
    this.#wait()
  }
}
