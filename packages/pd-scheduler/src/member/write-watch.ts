import type { Clock, Instant } from '@stratakv/core'

/** Tracks a member's writes in flight, to detect a stalled disk. */
export class WriteWatch {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #underWay = new Set<{ readonly since: Instant }>()
  readonly #onFailed: (error: Error) => void

  /** @param onFailed called with the error of each failed write */
  constructor(clock: Clock, onFailed: (error: Error) => void) {
    this.#clock = clock
    this.#onFailed = onFailed
  }

  /** Age of the oldest write in flight; 0 if there is none. */
  get oldestMs(): number {
    const [oldest] = this.#underWay
    return oldest === undefined ? 0 : this.#clock.now() - oldest.since
  }

  add(writing: Promise<unknown>): void {
    const write = { since: this.#clock.now() }
    this.#underWay.add(write)
    writing.catch(this.#onFailed).finally(() => this.#underWay.delete(write))
  }
}
