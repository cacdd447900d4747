import type { Logger } from '@stratakv/core'

/** Releases one resource. */
export type Disposer = () => unknown

/** Releases resources in the reverse order of their acquisition, like the `AsyncDisposableStack` of newer runtimes. */
export class DisposalStack {
  readonly #disposers: Disposer[] = []
  readonly #logger: Logger
  #isDisposed = false

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Adds a step to `dispose`, or runs it at once if `dispose` has finished. Bound to this stack. */
  readonly defer = (dispose: Disposer): void => {
    this.#disposers.push(dispose)
    if (this.#isDisposed) void this.disposeAndLog()
  }

  /** Closes `resource` in `dispose`, and returns it. */
  use<T extends { close(): unknown }>(resource: T): T {
    this.defer(() => resource.close())
    return resource
  }

  /**
   * Runs the steps one at a time, newest first, including those added meanwhile. Later steps run even when an earlier
   * one fails, because they release locks and sockets.
   *
   * @throws the error of the first step that failed, after the last step has run. Later errors are logged.
   */
  async dispose(): Promise<void> {
    const failures: unknown[] = []
    for (let step = this.#disposers.pop(); step !== undefined; step = this.#disposers.pop()) {
      try {
        await step()
      } catch (error) {
        failures.push(error)
      }
    }
    this.#isDisposed = true
    for (const error of failures.slice(1)) this.#log(error)
    if (failures.length > 0) throw failures[0]
  }

  /** Like `dispose`, but only logs errors, so that they do not mask the error of a failed start. */
  disposeAndLog(): Promise<void> {
    return this.dispose().catch((error) => this.#log(error))
  }

  #log(error: unknown): void {
    this.#logger.error('failed to release a resource', { error: String(error) })
  }
}
