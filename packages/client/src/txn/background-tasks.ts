import type { Clock } from '@stratakv/core'

/** Limits on the work that continues after a call has returned, such as committing secondary keys. */
export interface BackgroundTasksOptions {
  /** Maximum number of concurrent background tasks. At the limit, callers run the task inline instead. Default: 256. */
  readonly maxTasks: number
  /** How long `close` waits for running tasks before it aborts them, in milliseconds. Default: 5000. */
  readonly closeTimeoutMs: number
}

export const defaultBackgroundTasksOptions: BackgroundTasksOptions = { maxTasks: 256, closeTimeoutMs: 5000 }

/**
 * Runs work that no caller waits for: committing secondary keys, rolling back failed transactions, and resolving locks
 * that readers have bypassed. Correctness does not depend on this work, because any client that encounters a lock can
 * resolve it.
 */
export class BackgroundTasks {
  readonly #clock: Clock
  readonly #options: BackgroundTasksOptions
  /**
   * Each task has its own abort controller, because a shared signal would accumulate a listener for every RPC of every
   * task.
   */
  readonly #running = new Map<Promise<void>, AbortController>()
  #isClosed = false

  constructor(deps: { readonly clock: Clock }, options: BackgroundTasksOptions = defaultBackgroundTasksOptions) {
    this.#clock = deps.clock
    this.#options = options
  }

  /**
   * Starts the task and returns true. Returns false without starting it if `maxTasks` tasks are running or `close` has
   * completed. Errors from the task are ignored.
   */
  start(task: (signal: AbortSignal) => Promise<void>): boolean {
    if (this.#isClosed || this.#running.size >= this.#options.maxTasks) return false
    const controller = new AbortController()
    const running = task(controller.signal).then(ignore, ignore)
    this.#running.set(running, controller)
    // A process that exits now would leave locks, for which other clients have to wait.
    const release = this.#clock.keepAlive?.()
    void running.then(() => {
      this.#running.delete(running)
      release?.()
    })
    return true
  }

  /** Resolves once no task is running, including any that start in the meantime. */
  async idle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running.keys())
  }

  /** Waits for running tasks, for at most `closeTimeoutMs`, then aborts any that remain. Idempotent. */
  async close(): Promise<void> {
    const timer = this.#clock.after(this.#options.closeTimeoutMs, () => this.#stop())
    await this.idle()
    timer.cancel()
    this.#stop()
  }

  #stop(): void {
    this.#isClosed = true
    for (const controller of this.#running.values()) controller.abort()
  }
}

function ignore(): void {}
