import { type Clock, ClosedError, type Timer } from '@stratakv/core'

/** How long `drain` waits for an import or the function of a transaction, which may never end or be waiting for `close`. */
const gracePeriodMs = 5000
/** `drain` gives up when no write has succeeded for this long. It exceeds the 40 s for which a call is retried. */
const stallTimeoutMs = 45_000

type KeepAliveClock = Pick<Required<Clock>, 'after' | 'keepAlive'>

/** The writes and transactions that have been called and have not ended. They keep the process alive. */
export class CallsInFlight {
  readonly #clock: KeepAliveClock
  /** Each starts a grace period. */
  readonly #drainListeners = new Set<() => void>()
  #isAbandoned = false
  #count = 0
  #releaseProcess: (() => void) | undefined
  #endDrain: (() => void) | undefined
  #stallTimer: Timer | undefined

  constructor(clock: KeepAliveClock) {
    this.#clock = clock
  }

  /** True when `drain` has ended. Nothing may commit afterwards. */
  get isAbandoned(): boolean {
    return this.#isAbandoned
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
    if (this.#endDrain === undefined || this.#isAbandoned) return
    this.#stallTimer?.cancel()
    this.#stallTimer = this.#clock.after(stallTimeoutMs, this.#endDrain)
  }

  /** Calls `expire` once `drain` has waited for the caller for the grace period. The result cancels that. */
  afterGracePeriod(expire: (error: ClosedError) => void): () => void {
    let timer: Timer | undefined
    const start = () => {
      timer = this.#clock.after(gracePeriodMs, () => expire(new ClosedError('database')))
    }
    if (this.#endDrain === undefined) this.#drainListeners.add(start)
    else start()

    return () => {
      timer?.cancel()
      this.#drainListeners.delete(start)
    }
  }

  /** Settles like the result of an application's function, or rejects with ClosedError after the grace period. */
  awaitCallback<T>(result: PromiseLike<T>): Promise<T> {
    let cancel: () => void
    return new Promise<T>((resolve, reject) => {
      cancel = this.afterGracePeriod(reject)
      result.then(resolve, reject)
    }).finally(() => cancel())
  }

  /** Waits for the calls for as long as they make progress. Call it once. */
  async drain(): Promise<void> {
    if (this.#count > 0) {
      await new Promise<void>((resolve) => {
        this.#endDrain = resolve
        this.onProgress()
        for (const start of this.#drainListeners) start()
      })
    }
    this.#stallTimer?.cancel()
    this.#isAbandoned = true
  }
}
