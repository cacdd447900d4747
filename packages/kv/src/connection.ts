import {
  type Snapshot as ClientSnapshot,
  type Transaction as ClientTransaction,
  type TikvClient,
  TransactionRolledBackError,
  WriteConflictError,
} from '@stratakv/client'
import type { WriteTarget } from '@stratakv/client/internal'
import { ClosedError, physicalMs } from '@stratakv/core'
import { Attempt } from './attempt.ts'
import { CallOrder, type Ticket } from './call-order.ts'
import { CallsInFlight } from './calls-in-flight.ts'
import { clock } from './clock.ts'
import { ReadOnlyError } from './errors.ts'
import { fairRetries } from './fair-retries.ts'
import { FeedPool } from './feed-pool.ts'
import { applyIncrements, type Increment } from './increment.ts'
import type { ReadView } from './reader.ts'
import { RetryQueues } from './retry-queues.ts'
import { maxWeight, WriteLimiter, WriteSlot } from './write-limiter.ts'

/** What a database needs of a client. A `TikvClient`, a `StorageNode` and the result of its `keyspace` all have it. */
export type Backend = Pick<TikvClient, 'txn' | 'snapshot' | 'changes' | 'import'>

/** Runs `work` in a transaction, again after each conflict, and commits it. */
export type Transact = <T>(work: (attempt: Attempt) => T | Promise<T>) => Promise<T>

/** Increments of one key that share a transaction. */
interface IncrementBatch {
  readonly increments: Increment[]
  readonly results: ReturnType<typeof applyIncrements>
}

interface WriteOptions {
  readonly signal?: AbortSignal | undefined
  /** The size of the values, if it is known. */
  readonly sizeBytes?: number
}

interface TransactionOptions {
  readonly signal?: AbortSignal | undefined
  /** True for a queue's consumer, which must not wait behind other writes, and hands its jobs back during `close`. */
  readonly isUrgent?: boolean
}

/** The state that a database shares with its subspaces. */
export class Connection {
  readonly calls = new CallsInFlight(clock)
  readonly feeds: FeedPool
  /** Each ends a watch or a consumer. `close` waits for them. */
  readonly closeListeners = new Set<() => Promise<unknown>>()
  readonly #backend: Backend
  readonly #isReadOnly: boolean
  readonly #retryQueues = new RetryQueues(clock)
  readonly #limiter = new WriteLimiter(clock)
  /** By key, the increments that have not started and that no other write of the key has followed. */
  readonly #openIncrements = new Map<string, IncrementBatch>()
  readonly #order = new CallOrder()
  /** Set while a snapshot has no timestamp yet. Later transactions wait for it, so that it does not see their writes. */
  #pendingSnapshots: Promise<unknown> | undefined
  #isClosed = false

  constructor(backend: Backend, isReadOnly: boolean) {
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
    const settled = Promise.all([this.#pendingSnapshots, snapshot.then(release, release)]).then(() => {
      if (this.#pendingSnapshots === settled) this.#pendingSnapshots = undefined
    })
    this.#pendingSnapshots = settled
    return snapshot
  }

  /**
   * Begins an application's call of `write`, `increment` or `transaction`: now, or in call order when fewer are in flight.
   * @param begin must not throw
   */
  submit<T>(signal: AbortSignal | undefined, begin: () => Promise<T>): Promise<T> {
    const isBusy = this.#limiter.isBusy || this.calls.count >= maxWeight
    return isBusy ? this.#limiter.defer(begin, signal) : begin()
  }

  /**
   * Runs `body` after the earlier writes to `target`, and before the later ones. Its writes of other keys are
   * not ordered. `body` must not wait for other calls on the database.
   */
  async write<T>(target: WriteTarget, options: WriteOptions, body: (transact: Transact) => Promise<T>): Promise<T> {
    const { signal } = options
    if (this.#openIncrements.size > 0) this.#closeIncrements(target)
    const ticket = this.#order.enter(target)
    const slot = new WriteSlot(options.sizeBytes)
    this.calls.enter()
    try {
      if (this.#pendingSnapshots !== undefined) await this.#pendingSnapshots
      const earlier = ticket.wait(signal)
      if (earlier !== undefined) await earlier
      const admitted = this.#limiter.acquire(slot, signal)
      if (admitted !== undefined) await admitted
      this.#checkMayCommit()
      return await body((work) => this.#transact(work, signal, slot))
    } finally {
      this.#limiter.release(slot)
      ticket.leave()
      this.calls.leave()
    }
  }

  #transact<T>(
    work: (attempt: Attempt) => T | Promise<T>,
    signal: AbortSignal | undefined,
    slot: WriteSlot,
  ): Promise<T> {
    const runAttempt = async (txn: ClientTransaction) => {
      const attempt = new Attempt(txn)
      const result = await work(attempt)
      const applied = attempt.applyConditional(signal)
      if (applied !== undefined) await applied
      await this.#commit(attempt, signal)
      return result
    }
    return this.#backend.txn(runAttempt, this.#txnOptions(signal, slot))
  }

  /** A write that waits for a lock makes room for the writes of other keys. */
  #txnOptions(signal: AbortSignal | undefined, slot: WriteSlot) {
    return { ...fairRetries, signal, onLockWait: () => this.#limiter.release(slot) }
  }

  /** A call with a signal has a transaction of its own, which it may abort. */
  async increment(key: Buffer, increment: Increment, signal: AbortSignal | undefined): Promise<number> {
    const backend = this.#backend
    const name = key.toString('latin1')
    let batch = signal === undefined ? this.#openIncrements.get(name) : undefined
    if (batch === undefined) {
      const increments: Increment[] = []
      const results = this.write([key], { signal }, async () => {
        // Lets the calls of the current tick join, and `batch` be set.
        await undefined
        if (this.#openIncrements.get(name) === batch) this.#openIncrements.delete(name)
        const checkMayCommit = () => this.#checkMayCommit()
        const applied = await applyIncrements(backend, key, increments, { signal, checkMayCommit })
        this.calls.onProgress()
        return applied
      })
      batch = { increments, results }
      if (signal === undefined) this.#openIncrements.set(name, batch)
    }
    const index = batch.increments.push(increment) - 1
    const result = (await batch.results)[index]!
    if (typeof result !== 'number') throw result.error
    return result
  }

  /** Later increments must not overtake a write of `target`. */
  #closeIncrements(target: WriteTarget): void {
    if ('start' in target) this.#openIncrements.clear()
    else for (const key of target) this.#openIncrements.delete(Buffer.from(key).toString('latin1'))
  }

  /**
   * Runs an application's transaction, whose keys are unknown until `work` has run. It commits after the earlier writes
   * to them. Later writes wait for it only if `work` is synchronous, because otherwise it may be waiting for them.
   */
  async transaction<T>(work: (attempt: Attempt) => T | Promise<T>, options: TransactionOptions): Promise<T> {
    const { signal, isUrgent = false } = options
    if (this.#openIncrements.size > 0) this.#openIncrements.clear()
    const ticket = isUrgent ? undefined : this.#order.reserve()
    const slot = new WriteSlot()
    let leaveQueue: (() => void) | undefined
    let earlierKeys: readonly Uint8Array[] = []
    const runAttempt = async (txn: ClientTransaction) => {
      this.#checkMayCommit()
      const attempt = new Attempt(txn)
      const returned = work(attempt)
      const isBatch = typeof (returned as Partial<Promise<T>> | undefined)?.then !== 'function'
      ticket?.declare(isBatch ? attempt.writtenKeys : [])
      // From here to the commit, the transaction may be waiting for other writes.
      this.#limiter.release(slot)
      const result = isBatch ? (returned as T) : await this.calls.awaitCallback(returned as Promise<T>)
      await attempt.applyConditional(signal)
      const newKeys = withoutKeys(attempt.writtenKeys, earlierKeys)
      earlierKeys = earlierKeys.concat(newKeys)
      if (ticket !== undefined && newKeys.length > 0) await waitForTurn(ticket, attempt, newKeys, signal)
      this.#limiter.take(slot)
      try {
        await this.#commit(attempt, signal)
      } catch (error) {
        this.#limiter.release(slot)
        leaveQueue?.()
        // A batch already has its keys to itself, and the transactions in the queue may be waiting for it.
        if (error instanceof WriteConflictError && !isBatch && !isUrgent)
          leaveQueue = await this.#retryQueues.enter(error.key, signal)
        throw error
      }
      return result
    }
    this.calls.enter()
    try {
      if (this.#pendingSnapshots !== undefined) await this.#pendingSnapshots
      const admitted = isUrgent ? undefined : this.#limiter.acquire(slot, signal)
      if (admitted !== undefined) await admitted
      this.#checkMayCommit()
      return await this.#backend.txn(runAttempt, this.#txnOptions(signal, slot))
    } finally {
      this.#limiter.release(slot)
      ticket?.leave()
      leaveQueue?.()
      this.calls.leave()
    }
  }

  async #commit(attempt: Attempt, signal: AbortSignal | undefined): Promise<void> {
    this.#checkMayCommit()
    if (this.#isReadOnly && attempt.writtenKeys.length > 0) throw new ReadOnlyError()
    await attempt.commit(this.#backend, signal)
    this.calls.onProgress()
  }

  #checkMayCommit(): void {
    if (this.calls.abandoned.aborted) throw new ClosedError('database')
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.closeListeners].map((end) => end()))
    if (this.#limiter.isBusy) {
      // This is the last call of the backlog, which it thus keeps `drain` waiting for.
      this.calls.enter()
      void this.#limiter.defer(async () => this.calls.leave(), undefined)
    }
    await this.calls.drain()
  }
}

/** An attempt must not wait with locks, because the other writes may be waiting for those. It is retried instead. */
function waitForTurn(
  ticket: Ticket,
  attempt: Attempt,
  keys: readonly Uint8Array[],
  signal: AbortSignal | undefined,
): Promise<unknown> | undefined {
  const earlier = ticket.wait(signal, keys)
  if (earlier === undefined || !attempt.holdsLocks) return earlier
  return Promise.all([attempt.source.rollback(), earlier]).then(() => {
    throw new TransactionRolledBackError(attempt.source.startTs, 'it made way for an earlier write')
  })
}

function withoutKeys(keys: readonly Uint8Array[], excluded: readonly Uint8Array[]): readonly Uint8Array[] {
  if (excluded.length === 0) return keys
  const nameOf = (key: Uint8Array) => Buffer.from(key).toString('latin1')
  const names = new Set(excluded.map(nameOf))
  return keys.filter((key) => !names.has(nameOf(key)))
}

export function viewOf(snapshot: ClientSnapshot): ReadView {
  return { source: snapshot, nowMs: physicalMs(snapshot.timestamp) }
}
