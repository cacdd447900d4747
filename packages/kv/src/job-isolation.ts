/**
 * Lets a job that was interrupted by a crash run alone, so that another crash shows whether it is the cause. It covers all
 * consumers of this thread, because they crash together.
 *
 * A job that has run for a while neither keeps others from starting nor counts as company, so that a slow or hung one cannot
 * stop them all.
 */
class JobIsolation {
  /** Called when `mayStart`, `isQuiet` or `holder` may have changed. */
  readonly listeners = new Set<() => void>()
  #holder: object | undefined
  #mayStart = true
  #recentCount = 0

  /** The consumer that is running an interrupted job, or is about to. */
  get holder(): object | undefined {
    return this.#holder
  }

  /** False while ordinary jobs must wait. */
  get mayStart(): boolean {
    return this.#mayStart
  }

  /** True if no ordinary job is being claimed or has started recently. */
  get isQuiet(): boolean {
    return this.#recentCount === 0
  }

  /** Counts a claim or a job as recent until the result is called. That is idempotent. */
  addRecent(): () => void {
    let isCounted = true
    this.#recentCount++
    return () => {
      if (!isCounted) return
      isCounted = false
      if (--this.#recentCount === 0 && !this.#mayStart) this.#notify()
    }
  }

  /** Makes `consumer` the holder, unless there is one. */
  tryAcquire(consumer: object): void {
    if (this.#holder !== undefined) return
    this.#holder = consumer
    this.#mayStart = false
  }

  /** Lets ordinary jobs start again, but no other interrupted one. It does nothing unless `consumer` is the holder. */
  resume(consumer: object): void {
    if (this.#holder !== consumer || this.#mayStart) return
    this.#mayStart = true
    this.#notify()
  }

  /** Does nothing unless `consumer` is the holder. */
  release(consumer: object): void {
    if (this.#holder !== consumer) return
    this.#holder = undefined
    this.#mayStart = true
    this.#notify()
  }

  #notify(): void {
    for (const listener of this.listeners) listener()
  }
}

export const jobIsolation = new JobIsolation()
