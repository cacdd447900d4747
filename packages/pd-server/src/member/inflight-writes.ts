import type { Clock, Instant } from '@stratakv/core'

/** Tracks a member's writes in flight, to detect a stalled disk. */
export class InflightWrites {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #inflight = new Set<{ readonly since: Instant }>()
  readonly #onWriteFailed: (error: Error) => void

  /** @param onWriteFailed called with the error of each failed write */
  constructor(clock: Clock, onWriteFailed: (error: Error) => void) {
    this.#clock = clock
    this.#onWriteFailed = onWriteFailed
  }

  /** Age of the oldest write in flight; 0 if there is none. */
  get oldestAgeMs(): number {
    const [oldest] = this.#inflight
    return oldest === undefined ? 0 : this.#clock.now() - oldest.since
  }

  add(promise: Promise<unknown>): void {
    const write = { since: this.#clock.now() }
    this.#inflight.add(write)
    promise.catch(this.#onWriteFailed).finally(() => this.#inflight.delete(write))
  }
}
