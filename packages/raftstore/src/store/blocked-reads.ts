import type { Clock, Instant } from '@stratakv/core'

/** A read that had to wait for the engine counts as recent for this long, because more reads are likely. */
const recentMs = 1000

/** Remembers whether a read has recently waited for staged writes. Writes are then not acknowledged early. */
export class BlockedReads {
  readonly #clock: Clock
  #recentUntil: Instant = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isRecent(): boolean {
    return this.#clock.now() < this.#recentUntil
  }

  record(): void {
    this.#recentUntil = this.#clock.now() + recentMs
  }
}
