import { type Clock, ClosedError, type Timer } from '@stratakv/core'

/** How long `drain` waits for the function of a transaction, which may itself be waiting for `close`. */
const callbackTimeoutMs = 5000
/** `drain` gives up when no write has succeeded for this long. It exceeds the 40 s for which a call is retried. */
const stallTimeoutMs = 45_000

type KeepAliveClock = Pick<Required<Clock>, 'after' | 'keepAlive'>

/** The writes and transactions that have been called and have not ended. They keep the process alive. */
export class CallsInFlight {
  readonly #clock: KeepAliveClock
  readonly #abandon = new AbortController()
  /** Starts the timeout of each function that is running. */
  readonly #callbacks = new Set<() => void>()
  #count = 0
  #releaseProcess: (() => void) | undefined
  #endDrain: (() => void) | undefined
  #stallTimer: Timer | undefined

  constructor(clock: KeepAliveClock) {
    this.#clock = clock
  }

  /** Aborted when `drain` has ended. Nothing may commit afterwards. */
  get abandoned(): AbortSignal {
    return this.#abandon.signal
  }

  get count(): number {
    return this.#count
  }

  enter(): void {
    if (this.#count++ === 0) this.#releaseProcess = this.#clock.keepAlive()
  }

  leave(): void {
    if (--this.#count > 0) return
    this.#releaseProcess!()
    this.#endDrain?.()
  }

  onProgress(): void {
    if (this.#endDrain === undefined || this.abandoned.aborted) return
    this.#stallTimer?.cancel()
    this.#stallTimer = this.#clock.after(stallTimeoutMs, this.#endDrain)
  }

  /** Settles like the result of an application's function, or rejects with ClosedError if that takes too long for `drain`. */
  awaitCallback<T>(result: PromiseLike<T>): Promise<T> {
    let timer: Timer | undefined
    let startTimeout: () => void
    return new Promise<T>((resolve, reject) => {
      startTimeout = () => {
        timer = this.#clock.after(callbackTimeoutMs, () => reject(new ClosedError('database')))
      }
      if (this.#endDrain === undefined) this.#callbacks.add(startTimeout)
      else startTimeout()
      result.then(resolve, reject)
    }).finally(() => {
      timer?.cancel()
      this.#callbacks.delete(startTimeout)
    })
  }

  /** Waits for the calls for as long as they make progress. Call it once. */
  async drain(): Promise<void> {
    if (this.#count > 0) {
      await new Promise<void>((resolve) => {
        this.#endDrain = resolve
        this.onProgress()
        for (const startTimeout of this.#callbacks) startTimeout()
      })
    }
    this.#stallTimer?.cancel()
    this.#abandon.abort()
  }
}
