import type { Clock, Instant, Timer } from '@stratakv/core'

/** Rate limit for resolved timestamps over all regions. With many regions, each advances less often. */
const maxResolvedPerSecond = 50_000
/** Interval between steps right after a write. A shorter one would cost writers more than subscribers gain. */
const shortestMs = 5

export interface StepPaceOptions {
  /** `cdc.min-ts-interval`: the interval between steps while there are no writes. */
  readonly idleMs: number
}

/**
 * Decides when to advance the resolved timestamps of subscribed regions. Ordered streams buffer a change until a
 * resolved timestamp passes it, so the interval drops to its minimum after a write and then doubles up to the idle
 * interval.
 *
 * A single early step is not enough: an earlier write that is still in flight can hold the timestamp below the change.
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

  /** Called when a subscriber is waiting for a resolved timestamp. */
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

/** Periodically advances the resolved timestamps of subscribed regions. */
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

  /** Called when a subscriber is waiting for a resolved timestamp. Cheap enough to call for every write. */
  hurry(): void {
    this.#pace.hurry()
    this.#wait()
  }

  /** Sets the timer, unless it already fires early enough. A running step sets it when it finishes. */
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
