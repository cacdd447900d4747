import {
  type Snapshot as ClientSnapshot,
  type Transaction as ClientTransaction,
  type TikvClient,
  TransactionRolledBackError,
  WriteConflictError,
} from '@stratakv/client'
import type { WriteTarget } from '@stratakv/client/internal'
import { ClosedError, physicalMs, type Timestamp } from '@stratakv/core'
import { Attempt } from './attempt.ts'
import { CallsInFlight } from './calls-in-flight.ts'
import { clock } from './clock.ts'
import { ReadOnlyError } from './errors.ts'
import { fairRetries } from './fair-retries.ts'
import { FeedPool } from './feed-pool.ts'
import { applyIncrements, type Increment } from './increment.ts'
import type { ReadView } from './reader.ts'
import { Write } from './write.ts'
import { WriteScheduler } from './write-scheduler.ts'

/** What a database needs of a client. A `TikvClient`, a `StorageNode` and the result of its `keyspace` all have it. */
export type Backend = Pick<TikvClient, 'txn' | 'snapshot' | 'changes' | 'import'>

/** What a database knows about its embedded node. */
export interface EmbeddedStatus {
  /** Each is called when the node has failed, while the calls in flight are still being retried. */
  readonly faultListeners: Set<(error: unknown) => void>
  /** Under a read-only owner, timestamps lag by the time during which the directory was closed. */
  readonly mayHaveStaleTime: boolean
}

type Work<T> = (attempt: Attempt) => T | PromiseLike<T>
/** Runs `work` in a transaction, again after each conflict, and commits it. */
export type Transact = <T>(work: Work<T>) => Promise<T>
type Body<T> = (transact: Transact, write: Write) => Promise<T>

/** Increments of one key that share a transaction. */
interface IncrementBatch {
  readonly increments: Increment[]
  readonly results: ReturnType<typeof applyIncrements>
}

/** The increments of a batch are applied without a pause, and with the key locked. */
const maxIncrementCount = 4096

interface WriteOptions {
  readonly signal?: AbortSignal | undefined
  /** The size of the values, if it is known. */
  readonly sizeBytes?: number
}

interface ConnectionOptions {
  readonly isReadOnly: boolean
  readonly embedded: EmbeddedStatus | undefined
}

export interface SnapshotView extends ReadView {
  readonly source: ClientSnapshot
}

/** The state that a database shares with its subspaces. write-scheduler.ts describes the path of a write. */
export class Connection {
  readonly calls = new CallsInFlight(clock)
  readonly feeds: FeedPool
  /** Each ends a watch or a consumer. `close` waits for them. */
  readonly closeListeners = new Set<() => Promise<unknown>>()
  readonly embedded: EmbeddedStatus | undefined
  readonly #backend: Backend
  readonly #isReadOnly: boolean
  readonly #scheduler = new WriteScheduler(clock)
  /** By key, the increments that have not started and that no other write of the key has followed. */
  readonly #openIncrements = new Map<string, IncrementBatch>()
  #isClosed = false

  constructor(backend: Backend, { isReadOnly, embedded }: ConnectionOptions) {
    this.embedded = embedded
    this.#isReadOnly = isReadOnly
    this.#backend = backend
    this.feeds = new FeedPool(backend)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** @throws ClosedError */
  get backend(): Backend {
    this.checkOpen()
    return this.#backend
  }

  checkOpen(): void {
    if (this.#isClosed) throw new ClosedError('database')
  }

  checkWritable(): void {
    this.checkOpen()
    if (this.#isReadOnly) throw new ReadOnlyError()
  }

  /** Returns a snapshot without the writes that this database begins after the call. */
  snapshot(signal: AbortSignal | undefined): Promise<ClientSnapshot> {
    const snapshot = this.backend.snapshot(signal && { signal })
    const release = clock.keepAlive()
    this.#openIncrements.clear()

    // Like a transaction, it holds later writes back until it has its timestamp.
    const barrier = new Write(undefined)
    this.#scheduler.admit(barrier)
    const end = () => {
      this.#scheduler.end(barrier)
      release()
    }
    snapshot.then(end, end)
    return snapshot
  }

  /** Call it once for a snapshot, so that all its reads see the same keys. */
  readonly viewOf = (source: ClientSnapshot): SnapshotView => ({ source, nowMs: this.#timeOf(source.timestamp) })

  /** The time by which reads at a new timestamp judge expiry. */
  #timeOf(timestamp: Timestamp): number {
    return this.embedded?.mayHaveStaleTime ? Math.max(physicalMs(timestamp), clock.unixMs()) : physicalMs(timestamp)
  }

  /**
   * Runs `body` after the earlier writes to `target`, and before the later ones. Its writes of other keys are
   * not ordered. `body` must not wait for other writes.
   */
  write<T>(target: WriteTarget, options: WriteOptions, body: Body<T>): Promise<T> {
    if (this.#openIncrements.size > 0) this.#closeIncrements(target)
    return this.#submit(new Write(target, options.signal, options.sizeBytes), body)
  }

  /** Runs an application's transaction, whose keys are unknown until `work` has run. */
  transaction<T>(work: Work<T>, signal: AbortSignal | undefined): Promise<T> {
    if (this.#openIncrements.size > 0) this.#openIncrements.clear()
    const scheduler = this.#scheduler
    const write = new Write(undefined, signal)
    let awaitedKeys: readonly Uint8Array[] = []
    let isAsynchronous = false

    const runAttempt = async (attempt: Attempt) => {
      let result = work(attempt)
      if (isThenable(result)) {
        isAsynchronous = true
        scheduler.declare(write, [])
        scheduler.slots.release(write)
        result = await this.calls.awaitCallback(result)
      } else scheduler.declare(write, attempt.writtenKeys)

      // A retry does not wait for the same keys again, because later writes could then starve it.
      const newKeys = withoutKeys(attempt.writtenKeys, awaitedKeys)
      awaitedKeys = awaitedKeys.concat(newKeys)
      const turn = newKeys.length > 0 ? scheduler.waitForTurn(write, newKeys) : undefined
      if (turn !== undefined) await (attempt.holdsLocks ? retryAfter(turn, attempt) : turn)
      return result
    }
    const onConflict = (key: Uint8Array) => (isAsynchronous ? scheduler.waitToRetry(write, key) : undefined)
    return this.#submit(write, () => this.#transact(write, runAttempt, onConflict))
  }

  /**
   * Runs a transaction of a queue's consumer. It waits for no other write, because its leases would expire, and `close`
   * leaves it to the consumer to wait for it.
   */
  async urgentTransaction<T>(work: Work<T>): Promise<T> {
    const write = new Write([])
    try {
      return await this.#transact(write, work)
    } finally {
      this.#scheduler.end(write)
    }
  }

  /** It is not an async function, which would double the memory of a write that waits for a slot. */
  #submit<T>(write: Write, body: Body<T>): Promise<T> {
    this.calls.enter()
    const slot = this.#scheduler.slots.acquire(write)
    return slot === undefined ? this.#run(write, body) : slot.then(() => this.#run(write, body))
  }

  async #run<T>(write: Write, body: Body<T>): Promise<T> {
    try {
      write.throwIfAborted()
      const turn = write.target && this.#scheduler.waitForTurn(write)
      if (turn !== undefined) await turn
      this.#checkMayCommit()
      return await body((work) => this.#transact(write, work), write)
    } finally {
      this.#scheduler.end(write)
      this.calls.leave()
    }
  }

  #transact<T>(write: Write, work: Work<T>, onConflict?: (key: Uint8Array) => Promise<void> | undefined): Promise<T> {
    const runAttempt = async (txn: ClientTransaction) => {
      this.#checkMayCommit()
      const attempt = new Attempt(txn, this.#timeOf(txn.readTs))
      const result = await work(attempt)

      this.#checkMayCommit()
      if (this.#isReadOnly && attempt.writtenKeys.length > 0) throw new ReadOnlyError()
      this.#scheduler.slots.take(write)
      try {
        await attempt.commit(this.#backend, write.signal)
      } catch (error) {
        if (error instanceof WriteConflictError) await onConflict?.(error.key)
        throw error
      }
      this.calls.onProgress()
      return result
    }
    const onLockWait = () => this.#scheduler.slots.release(write)
    return this.#backend.txn(runAttempt, { ...fairRetries, signal: write.signal, onLockWait })
  }

  /** A call with a signal has a transaction of its own, which it may abort. */
  async increment(key: Buffer, increment: Increment, signal: AbortSignal | undefined): Promise<number> {
    const name = key.toString('latin1')
    let batch = signal === undefined ? this.#openIncrements.get(name) : undefined
    if (batch === undefined) {
      const increments: Increment[] = []
      const results = this.write([key], { signal }, async (_, write) => {
        // Lets the calls of the current tick join, and `batch` be set.
        await undefined
        if (this.#openIncrements.get(name) === batch) this.#openIncrements.delete(name)
        const applied = await applyIncrements(this.#backend, key, increments, {
          signal,
          onLockWait: () => this.#scheduler.slots.release(write),
          checkMayCommit: () => this.#checkMayCommit(),
        })
        this.calls.onProgress()
        return applied
      })
      batch = { increments, results }
      if (signal === undefined) this.#openIncrements.set(name, batch)
    }

    const index = batch.increments.push(increment) - 1
    if (batch.increments.length === maxIncrementCount) this.#openIncrements.delete(name)
    const result = (await batch.results)[index]!
    if (typeof result !== 'number') throw result.error
    return result
  }

  /** Later increments must not overtake a write of `target`. */
  #closeIncrements(target: WriteTarget): void {
    if ('start' in target) this.#openIncrements.clear()
    else for (const key of target) this.#openIncrements.delete(Buffer.from(key).toString('latin1'))
  }

  #checkMayCommit(): void {
    if (this.calls.isAbandoned) throw new ClosedError('database')
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.calls.enter()
    const ended = Promise.all([...this.closeListeners].map((end) => end())).finally(() => this.calls.leave())
    await Promise.all([ended, this.calls.drain()])
  }
}

function isThenable<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as Partial<PromiseLike<T>> | undefined)?.then === 'function'
}

/** Releases the attempt's locks, which the earlier writes may be waiting for, and runs it again after `turn`. */
async function retryAfter(turn: Promise<void>, { source }: Attempt): Promise<never> {
  await Promise.all([source.rollback(), turn])
  throw new TransactionRolledBackError(source.startTs, 'it made way for an earlier write')
}

function withoutKeys(keys: readonly Uint8Array[], excluded: readonly Uint8Array[]): readonly Uint8Array[] {
  if (excluded.length === 0) return keys
  const nameOf = (key: Uint8Array) => Buffer.from(key).toString('latin1')
  const names = new Set(excluded.map(nameOf))
  return keys.filter((key) => !names.has(nameOf(key)))
}
