import type { Clock, Instant, Timer } from '@stratakv/core'

/**
 * Maximum number of per-region resolved timestamp updates per second. With many regions, each region advances less
 * often.
 */
const maxRegionUpdatesPerSecond = 50_000
/**
 * Minimum interval between advances, used right after a write. A shorter interval would slow writes more than it would
 * help subscribers.
 */
const minIntervalMs = 5

export interface AdvanceScheduleOptions {
  /** `cdc.min-ts-interval`: the interval between advances while there are no writes. */
  readonly idleIntervalMs: number
}

/**
 * Decides when to advance the resolved timestamps of subscribed regions. Ordered change streams buffer each change
 * until the resolved timestamp reaches its commit timestamp. To keep that wait short, the interval drops to its minimum
 * after a write and then doubles up to the idle interval.
 *
 * A single early advance is not enough: an earlier write that is still in flight can keep the resolved timestamp below
 * the change's commit timestamp.
 */
export class AdvanceSchedule {
  readonly #idleIntervalMs: number
  #delayMs: number
  #lastAdvanceEndedAt: Instant

  constructor(now: Instant, { idleIntervalMs }: AdvanceScheduleOptions) {
    this.#idleIntervalMs = idleIntervalMs
    this.#delayMs = idleIntervalMs
    this.#lastAdvanceEndedAt = now
  }

  /** Called when a subscriber is waiting for a resolved timestamp. */
  expedite(): void {
    this.#delayMs = Math.min(minIntervalMs, this.#idleIntervalMs)
  }

  onAdvanceStart(): void {
    this.#delayMs = Math.min(this.#delayMs * 2, this.#idleIntervalMs)
  }

  onAdvanceEnd(now: Instant): void {
    this.#lastAdvanceEndedAt = now
  }

  /** Returns the time of the next advance, which can be in the past. */
  nextAt(regionCount: number): Instant {
    return this.#lastAdvanceEndedAt + Math.max(this.#delayMs, (regionCount * 1000) / maxRegionUpdatesPerSecond)
  }
}

/** The interval and the callbacks of a {@link ResolvedTsAdvancer}. */
export interface ResolvedTsAdvancerOptions extends AdvanceScheduleOptions {
  /** Returns the number of subscribed regions. With many regions, the interval is longer. */
  regionCount(): number
  /** Advances the resolved timestamps once. Calls never overlap. */
  advance(): Promise<void>
  /** Receives the error of a failed advance. The next advance is scheduled as usual. */
  onError(error: unknown): void
}

/** Periodically advances the resolved timestamps of subscribed regions. */
export class ResolvedTsAdvancer {
  readonly #clock: Clock
  readonly #options: ResolvedTsAdvancerOptions
  readonly #schedule: AdvanceSchedule
  #isRunning = false
  #isAdvancing = false
  #timer: Timer | undefined
  #timerDeadline: Instant = 0

  constructor(clock: Clock, options: ResolvedTsAdvancerOptions) {
    this.#clock = clock
    this.#options = options
    this.#schedule = new AdvanceSchedule(clock.now(), options)
  }

  start(): void {
    this.#isRunning = true
    this.#scheduleNext()
  }

  stop(): void {
    this.#isRunning = false
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Called when a subscriber is waiting for a resolved timestamp. Cheap enough to call for every write. */
  expedite(): void {
    this.#schedule.expedite()
    this.#scheduleNext()
  }

  /**
   * Arms the timer, unless it is already set to fire by the scheduled time. Does nothing during an advance, because the
   * timer is armed when the advance finishes.
   */
  #scheduleNext(): void {
    if (!this.#isRunning || this.#isAdvancing) return
    const at = this.#schedule.nextAt(this.#options.regionCount())
    if (this.#timer !== undefined) {
      if (this.#timerDeadline <= at) return
      this.#timer.cancel()
    }
    this.#timerDeadline = at
    this.#timer = this.#clock.after(Math.max(0, at - this.#clock.now()), () => void this.#advance())
  }

  async #advance(): Promise<void> {
    this.#timer = undefined
    this.#isAdvancing = true
    this.#schedule.onAdvanceStart()
    try {
      await this.#options.advance()
    } catch (error) {
      this.#options.onError(error)
    }
    this.#isAdvancing = false
    this.#schedule.onAdvanceEnd(this.#clock.now())
    this.#scheduleNext()
  }
}
