import { PdBusyError } from './errors.ts'

/**
 * Runs jobs one after another. So what a job has read is still true when its own write is durable. A check
 * before an `await` cannot promise that otherwise.
 */
export class SerialQueue {
  readonly #what: string
  readonly #maxWaiting: number
  #waitingCount = 0
  #tail: Promise<unknown> = Promise.resolve()

  /** @param maxWaiting most jobs that may wait; further ones fail with {@link PdBusyError} */
  constructor(what: string, maxWaiting: number) {
    this.#what = what
    this.#maxWaiting = maxWaiting
  }

  run<T>(job: () => Promise<T> | T): Promise<T> {
    if (this.#waitingCount >= this.#maxWaiting) return Promise.reject(new PdBusyError(this.#what, this.#maxWaiting))
    this.#waitingCount++
    const result = this.#tail.then(job)
    this.#tail = result.then(this.#done, this.#done)
    return result
  }

  /** Resolves when the jobs that wait now have ended, with or without an error. */
  async idle(): Promise<void> {
    await this.#tail
  }

  readonly #done = (): void => {
    this.#waitingCount--
  }
}
