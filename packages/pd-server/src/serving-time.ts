import type { Clock, Instant, Timer } from '@stratakv/core'

/** A timer that is later than this shows that the process was paused. Shorter delays are normal under load. */
const maxTimerDelayMs = 1000
/** The time that PD needs after an absence to work off the network events that have queued up. */
const catchUpMs = 2000

/**
 * Measures how long this PD instance has been able to serve requests. That time stands still while PD is absent: while
 * its process is paused, or its leader lease has lapsed. PD responds to nobody then, so a timeout that judges others by
 * their silence must use this time.
 *
 * Restarting the timeouts after each absence would be simpler, but frequent pauses would then hide a dead store forever.
 */
export class ServingTime {
  /** False while the leader lease has lapsed. Always true for a standalone PD. */
  readonly holdsLease: () => boolean
  readonly #clock: Clock
  readonly #timers = new Set<{ readonly dueAt: Instant }>()
  #updatedAt: Instant
  #lastAbsentAt: Instant = Number.NEGATIVE_INFINITY
  #elapsedMs = 0
  #absentMs = 0

  constructor(clock: Clock, holdsLease: () => boolean = () => true) {
    this.#clock = clock
    this.holdsLease = holdsLease
    this.#updatedAt = clock.now()
  }

  /** Starts at 0 and never decreases. */
  elapsedMs(): number {
    this.update()
    return this.#elapsedMs
  }

  /** The total duration of all absences. */
  absentMs(): number {
    this.update()
    return this.#absentMs
  }

  /** True during an absence and right after it, when PD itself is the likely cause of a broken connection. */
  wasRecentlyAbsent(): boolean {
    this.update()
    return this.#updatedAt - this.#lastAbsentAt < catchUpMs
  }

  /**
   * Like {@link Clock.after}, but a long delay of the timer counts as an absence. Detecting pauses with the periodic
   * timers of the callers keeps an idle PD free of timers.
   */
  after(delayMs: number, fire: () => void): Timer {
    const entry = { dueAt: this.#clock.now() + delayMs }
    this.#timers.add(entry)
    const release = () => {
      this.update()
      this.#timers.delete(entry)
    }
    const timer = this.#clock.after(delayMs, () => {
      release()
      fire()
    })
    return {
      cancel() {
        release()
        timer.cancel()
      },
    }
  }

  /**
   * Accounts for the time since the last call. Every reading does so, because after a pause a request may be handled
   * before the overdue timers. The owner of the lease must also call it on each tick, so that no lapse goes unnoticed.
   */
  update(): void {
    const now = this.#clock.now()
    let absentSince = this.holdsLease() ? Number.POSITIVE_INFINITY : this.#updatedAt
    for (const { dueAt } of this.#timers) if (now - dueAt > maxTimerDelayMs) absentSince = Math.min(absentSince, dueAt)
    if (absentSince <= now) this.#lastAbsentAt = now
    const servedUntil = Math.max(this.#updatedAt, Math.min(absentSince, now))
    this.#elapsedMs += servedUntil - this.#updatedAt
    this.#absentMs += now - servedUntil
    this.#updatedAt = now
  }
}
