import { type Clock, MiB, sleep } from '@stratakv/core'
import type { Mutation, RestoreCluster } from './cluster.ts'
import { RateLimiter } from './rate-limiter.ts'
import { groupIdOf } from './verify-backup.ts'

export interface RestoreWriterOptions {
  /** Maximum number of pairs in one write. */
  readonly maxBatchCount: number
  /** Maximum number of concurrent writes. */
  readonly concurrency: number
  /** Rate limit, or Infinity for none. */
  readonly maxBytesPerSecond: number
  readonly signal?: AbortSignal | undefined
}

/** Target size of the keys and values in one write. */
const maxBatchBytes = MiB(1)

/** Writes mutations of distinct keys in concurrent batches. Calls must not overlap. */
export class RestoreWriter implements AsyncDisposable {
  readonly #deps: { readonly clock: Clock; readonly cluster: RestoreCluster }
  readonly #options: RestoreWriterOptions
  readonly #rateLimiter: RateLimiter
  readonly #inFlight = new Set<Promise<void>>()
  #batch: Mutation[] = []
  #batchBytes = 0
  #failure: { readonly error: unknown } | undefined

  constructor(deps: { readonly clock: Clock; readonly cluster: RestoreCluster }, options: RestoreWriterOptions) {
    this.#deps = deps
    this.#options = options
    this.#rateLimiter = new RateLimiter(options.maxBytesPerSecond)
  }

  /** @throws the error of an earlier write */
  async add(mutations: readonly Mutation[]): Promise<void> {
    for (const mutation of mutations) {
      const bytes = mutation.key.length + (mutation.value?.length ?? 0)
      const [first] = this.#batch
      const isFull = this.#batchBytes + bytes > maxBatchBytes || this.#batch.length >= this.#options.maxBatchCount
      // A transaction stays within a keyspace, because its clients cannot resolve locks whose primary is elsewhere.
      if (first !== undefined && (isFull || groupIdOf(first.key) !== groupIdOf(mutation.key))) await this.#submit()
      this.#batch.push(mutation)
      this.#batchBytes += bytes
    }
  }

  /** Resolves once all mutations are durable. */
  async flush(): Promise<void> {
    if (this.#batch.length > 0) await this.#submit()
    await Promise.all(this.#inFlight)
    if (this.#failure !== undefined) throw this.#failure.error
  }

  /** Waits for the writes in flight, so that none lands after a failed restore has returned. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#inFlight)
  }

  /** Starts a write once the rate limit and the concurrency limit allow it. */
  async #submit(): Promise<void> {
    const { clock, cluster } = this.#deps
    const { concurrency, signal } = this.#options
    const sendAt = clock.now() + this.#rateLimiter.consume(this.#batchBytes, clock.now())
    // Short steps keep a restore with a low rate limit interruptible.
    while (clock.now() < sendAt && !signal?.aborted) await sleep(clock, Math.min(sendAt - clock.now(), 1000))
    while (this.#inFlight.size >= concurrency) await Promise.race(this.#inFlight)
    signal?.throwIfAborted()
    if (this.#failure !== undefined) throw this.#failure.error
    const write = cluster
      .write(this.#batch)
      .catch((error: unknown) => {
        this.#failure ??= { error }
      })
      .finally(() => this.#inFlight.delete(write))
    this.#inFlight.add(write)
    this.#batch = []
    this.#batchBytes = 0
  }
}
