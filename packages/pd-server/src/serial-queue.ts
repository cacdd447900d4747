import { pdBusyError } from './errors.ts'

/**
 * Runs async jobs one at a time, so that the state that a job has read cannot change before the job's write is durable.
 * Otherwise another job could run during an `await` and invalidate a check that the first job has already made.
 */
export class SerialQueue {
  readonly #description: string
  readonly #maxWaiting: number
  #waitingCount = 0
  #tail: Promise<unknown> = Promise.resolve()

  /**
   * @param description names the jobs in error messages, such as `timestamp requests`
   * @param maxWaiting maximum number of queued jobs; further ones fail with `PD_BUSY`
   */
  constructor(description: string, maxWaiting: number) {
    this.#description = description
    this.#maxWaiting = maxWaiting
  }

  run<T>(job: () => Promise<T> | T): Promise<T> {
    if (this.#waitingCount >= this.#maxWaiting) return Promise.reject(pdBusyError(this.#description, this.#maxWaiting))
    this.#waitingCount++
    const result = this.#tail.then(job)
    this.#tail = result.then(this.#onJobSettled, this.#onJobSettled)
    return result
  }

  /** Resolves when all currently queued jobs have settled. */
  async idle(): Promise<void> {
    await this.#tail
  }

  readonly #onJobSettled = (): void => {
    this.#waitingCount--
  }
}
