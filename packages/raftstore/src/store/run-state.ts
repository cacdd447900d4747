/**
 * Whether a store runs. It is in one of these states:
 * - running.
 * - failed: an engine has failed, a callback has thrown, or PD has removed the store.
 * - closed: entered from either of the others. A write that fails during the close still sets `failure`.
 *
 * A store never runs again.
 */
export class RunState {
  #failure: Error | undefined
  #isClosed = false
  readonly #failureListeners: ((error: Error) => void)[] = []

  /** The first error that has stopped the store. */
  get failure(): Error | undefined {
    return this.#failure
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** True once the store has failed or is closed. */
  readonly isStopped = (): boolean => this.#isClosed || this.#failure !== undefined

  /** Stops the store. Only the first error counts. */
  readonly fail = (error: Error): void => {
    if (this.#failure !== undefined) return
    this.#failure = error
    for (const listener of this.#failureListeners) listener(error)
  }

  /**
   * Runs a timer or callback that has no caller to handle errors. An exception stops the store instead of crashing the
   * process.
   */
  readonly runGuarded = (run: () => void): void => {
    try {
      run()
    } catch (error) {
      this.fail(error as Error)
    }
  }

  /** `listener` is called synchronously by the first `fail`, and must not throw. */
  onFailure(listener: (error: Error) => void): void {
    this.#failureListeners.push(listener)
  }

  markClosed(): void {
    this.#isClosed = true
  }
}
