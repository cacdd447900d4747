import type { Clock } from '@stratakv/core'

/** A slow retry lets the next one start after this long. It may be waiting for that one. */
const maxHoldMs = 1000

/**
 * Lets the transactions that have conflicted on the same key retry one at a time. If all of them retried at once, only
 * one could commit, and n transactions would need on the order of n² attempts.
 */
export class RetryQueues {
  readonly #clock: Clock
  /** For each key, resolves when the last transaction in its queue has retried. */
  readonly #tails = new Map<string, Promise<unknown>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Waits for the earlier retries, or until `signal` is aborted. Call the result when this retry has ended. */
  async enter(key: Uint8Array, signal: AbortSignal | undefined): Promise<() => void> {
    const name = Buffer.from(key).toString('latin1')
    const previous = this.#tails.get(name)
    let leave = () => {}
    const tail = Promise.all([previous, new Promise<void>((resolve) => (leave = resolve))]).then(() => {
      if (this.#tails.get(name) === tail) this.#tails.delete(name)
    })
    this.#tails.set(name, tail)
    if (previous !== undefined && !signal?.aborted) {
      let wake = () => {}
      await new Promise<void>((resolve) => {
        wake = resolve
        signal?.addEventListener('abort', wake)
        void previous.then(wake)
      })
      signal?.removeEventListener('abort', wake)
    }
    const timer = this.#clock.after(maxHoldMs, leave)
    return () => {
      timer.cancel()
      leave()
    }
  }
}
