import { type Clock, compareBytes, MiB, sleep } from '@stratakv/core'
import { ByteRateLimiter } from '@stratakv/core/internal'
import type { Mutation, RestoreCluster } from './cluster.ts'
import { groupIdOf } from './verify-backup.ts'

export interface RestoreWriterOptions {
  /** Maximum number of concurrent writes. */
  readonly concurrency: number
  /** Rate limit, or Infinity for none. */
  readonly maxBytesPerSecond: number
  readonly signal?: AbortSignal | undefined
}

/** Memory for the mutations of one import. It is enough for the import to split regions in advance. */
const maxImportBytes = MiB(48)
/** Memory per mutation, besides its bytes. */
const mutationOverheadBytes = 250
const burstMs = 100

const bytesOf = ({ key, value }: Mutation) => key.length + (value?.length ?? 0)

/** Writes mutations of distinct keys. It collects the next import while one is running. Calls must not overlap. */
export class RestoreWriter implements AsyncDisposable {
  readonly #deps: { readonly clock: Clock; readonly cluster: RestoreCluster }
  readonly #options: RestoreWriterOptions
  readonly #rateLimiter: ByteRateLimiter
  #pending: Mutation[] = []
  #pendingBytes = 0
  #running: Promise<void> = Promise.resolve()

  constructor(deps: { readonly clock: Clock; readonly cluster: RestoreCluster }, options: RestoreWriterOptions) {
    this.#deps = deps
    this.#options = options
    this.#rateLimiter = new ByteRateLimiter(options.maxBytesPerSecond, burstMs)
  }

  /** @throws the error of an earlier write */
  async add(mutations: readonly Mutation[]): Promise<void> {
    // Progress is counted as mutations are added, so they must not be far ahead of a rate limit.
    const maxBytes = Math.min(maxImportBytes, this.#options.maxBytesPerSecond)
    for (const mutation of mutations) {
      const [first] = this.#pending
      // A transaction stays within a keyspace, because its clients cannot resolve locks whose primary is elsewhere.
      if (first !== undefined && (this.#pendingBytes >= maxBytes || groupIdOf(first.key) !== groupIdOf(mutation.key)))
        await this.#startImport()
      this.#pending.push(mutation)
      this.#pendingBytes += mutationOverheadBytes + bytesOf(mutation)
    }
  }

  /** Resolves once all mutations are durable. */
  async flush(): Promise<void> {
    if (this.#pending.length > 0) await this.#startImport()
    await this.#running
  }

  /** Waits for the writes in flight, so that none lands after a failed restore has returned. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running.catch(() => {})
  }

  async #startImport(): Promise<void> {
    await this.#running
    const mutations = this.#pending.sort((left, right) => compareBytes(left.key, right.key))
    this.#running = this.#deps.cluster.import(mutations, this.#options.concurrency, (batch) => this.#throttle(batch))
    // The next call reports the error.
    this.#running.catch(() => {})
    this.#pending = []
    this.#pendingBytes = 0
  }

  async #throttle(batch: readonly Mutation[]): Promise<void> {
    const { clock } = this.#deps
    const { signal } = this.#options
    const bytes = batch.reduce((sum, mutation) => sum + bytesOf(mutation), 0)
    const sendAt = clock.now() + this.#rateLimiter.consume(bytes, clock.now())
    // Short steps keep a restore with a low rate limit interruptible.
    while (clock.now() < sendAt && !signal?.aborted) await sleep(clock, Math.min(sendAt - clock.now(), 1000))
    signal?.throwIfAborted()
  }
}
