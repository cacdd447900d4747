/**
 * A readers-writer lock that excludes writes during a resize. Extending a file takes two system calls, one to read the
 * size and one to set it. If a write extended the file past the new size between those calls, the second call would
 * truncate the written data.
 *
 * Writes may run concurrently. A resize waits for in-flight writes, and new writes wait for the resize.
 */
export class ResizeLock {
  #writeCount = 0
  #resizing: Promise<void> | undefined
  #onDrained: (() => void) | undefined

  async write<T>(body: () => Promise<T>): Promise<T> {
    // Check again after each wait, because another queued resize may have acquired the lock first.
    while (this.#resizing !== undefined) await this.#resizing
    this.#writeCount++
    try {
      return await body()
    } finally {
      this.#writeCount--
      if (this.#writeCount === 0) this.#onDrained?.()
    }
  }

  async resize<T>(body: () => Promise<T>): Promise<T> {
    while (this.#resizing !== undefined) await this.#resizing
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#resizing = promise
    try {
      if (this.#writeCount > 0) {
        const drained = Promise.withResolvers<void>()
        this.#onDrained = drained.resolve
        await drained.promise
        this.#onDrained = undefined
      }
      return await body()
    } finally {
      this.#resizing = undefined
      resolve()
    }
  }
}
