import type { Clock } from '@stratakv/core'

export interface BackgroundTasksOptions {
  /** Most tasks at the same time. At the limit `start` refuses, and the caller does the work itself before it answers. */
  readonly maxTaskCount: number
  /** How long `close` waits for running tasks before it aborts them, in milliseconds. */
  readonly closeWaitMs: number
}

export const defaultBackgroundTasksOptions: BackgroundTasksOptions = { maxTaskCount: 256, closeWaitMs: 5000 }

/**
 * Runs work that no caller waits for: the second phase for secondary keys, the rollback of failed transactions, and the removal of locks
 * that readers stepped over. Correctness does not depend on it, since every client that meets a lock can finish its transaction.
 */
export class BackgroundTasks {
  readonly #clock: Clock
  readonly #options: BackgroundTasksOptions
  /** Each task with its own abort controller. A signal shared by all would collect a listener of every call that they make. */
  readonly #running = new Map<Promise<void>, AbortController>()
  #isClosed = false

  constructor(deps: { readonly clock: Clock }, options: BackgroundTasksOptions = defaultBackgroundTasksOptions) {
    this.#clock = deps.clock
    this.#options = options
  }

  /** False: nothing was started, because there is no room or this is closed. Errors of the task are ignored. */
  start(task: (signal: AbortSignal) => Promise<void>): boolean {
    if (this.#isClosed || this.#running.size >= this.#options.maxTaskCount) return false
    const abort = new AbortController()
    const running = task(abort.signal).then(ignore, ignore)
    this.#running.set(running, abort)
    void running.then(() => this.#running.delete(running))
    return true
  }

  /** Resolves when no task runs any more, including those that start meanwhile. */
  async idle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running.keys())
  }

  /** Waits for running tasks, for at most `closeWaitMs`, and then aborts them. Idempotent. */
  async close(): Promise<void> {
    const timer = this.#clock.after(this.#options.closeWaitMs, () => this.#stop())
    await this.idle()
    timer.cancel()
    this.#stop()
  }

  #stop(): void {
    this.#isClosed = true
    for (const abort of this.#running.values()) abort.abort()
  }
}

function ignore(): void {}
