import {
  type Snapshot as ClientSnapshot,
  type Transaction as ClientTransaction,
  type TikvClient,
  WriteConflictError,
} from '@stratakv/client'
import type { WriteTarget } from '@stratakv/client/internal'
import { ClosedError, physicalMs } from '@stratakv/core'
import { CallOrder } from './call-order.ts'
import { clock } from './clock.ts'
import { ReadOnlyError } from './errors.ts'
import { indexExpiry } from './expiry.ts'
import { applyIncrements, type Increment } from './increment.ts'
import type { ReadView } from './reader.ts'
import { encodeRecord, formatVersion } from './record.ts'
import { RetryQueues } from './retry-queues.ts'

/** What a database needs of a client. A `TikvClient`, a `StorageNode` and the result of its `keyspace` all have it. */
export type Backend = Pick<TikvClient, 'txn' | 'snapshot' | 'changes' | 'import'>

/** One attempt of a transaction, on stored bytes. All subspaces of the transaction share it. */
export class Attempt implements ReadView {
  readonly source: ClientTransaction
  readonly nowMs: number
  /** The keys to check for conflicts if the transaction writes. */
  readonly readKeys: Uint8Array[] = []
  /** The keys whose last write has a TTL, by their bytes as a string. */
  #expiring: Map<string, { readonly key: Buffer; readonly expiresAtMs: number }> | undefined
  readonly writtenKeys: Uint8Array[] = []

  constructor(txn: ClientTransaction) {
    this.source = txn
    this.nowMs = physicalMs(txn.startTs)
  }

  /** Two transactions that write one key cannot overlap, so their start timestamps are in commit order. */
  get version(): string {
    return formatVersion(this.source.startTs)
  }

  set(key: Buffer, payload: Uint8Array, ttlMs: number | undefined): void {
    const expiresAtMs = ttlMs === undefined ? undefined : this.nowMs + ttlMs
    this.source.put(key, encodeRecord({ payload, version: this.source.startTs, expiresAtMs }))
    this.#onWrite(key, expiresAtMs)
  }

  delete(key: Buffer): void {
    this.source.delete(key)
    this.#onWrite(key, undefined)
  }

  #onWrite(key: Buffer, expiresAtMs: number | undefined): void {
    this.writtenKeys.push(key)
    if (expiresAtMs === undefined) {
      this.#expiring?.delete(key.toString('latin1'))
    } else {
      this.#expiring ??= new Map()
      this.#expiring.set(key.toString('latin1'), { key, expiresAtMs })
    }
  }

  /** Updates the expiry index and commits. */
  async commit(backend: Backend, signal: AbortSignal | undefined): Promise<void> {
    const txn = this.source
    if (this.#expiring !== undefined) {
      // The transaction would return its own writes, so the replaced values come from a snapshot.
      const snapshot = await backend.snapshot({ at: txn.startTs })
      const keys = [...this.#expiring.values()].map(({ key }) => key)
      const values = await snapshot.batchGet(keys, { signal })
      const previous = new Map(keys.map((key, index) => [key, values[index]]))
      for (const { key, expiresAtMs } of this.#expiring.values()) indexExpiry(txn, key, expiresAtMs, previous.get(key))
    }
    // A read-only transaction takes effect at its snapshot, so it has nothing to check.
    if (this.writtenKeys.length > 0) for (const key of this.readKeys) txn.lock(key)
    await txn.commit({ signal })
  }
}

/** Runs `work` in a transaction, again after each conflict, and commits it. */
export type Transact = <T>(work: (attempt: Attempt) => T | Promise<T>) => Promise<T>

/** Increments of one key that share a transaction. */
interface IncrementBatch {
  readonly increments: Increment[]
  readonly results: ReturnType<typeof applyIncrements>
}

/** How long `close` waits for the transactions in flight. */
const closeTimeoutMs = 5000

/** The state that a database shares with its subspaces. */
export class Connection {
  readonly #backend: Backend
  readonly #isReadOnly: boolean
  readonly #retryQueues = new RetryQueues(clock)
  /** By key, the increments that have not started and that no other write of the key has followed. */
  readonly #openIncrements = new Map<string, IncrementBatch>()
  readonly #order = new CallOrder()
  /** Snapshots that have no timestamp yet. Later transactions wait for them, so that they do not see those writes. */
  readonly #pendingSnapshots = new Set<Promise<unknown>>()
  /** Ends each watch that is being iterated. */
  readonly watches = new Set<() => Promise<unknown>>()
  #isClosed = false
  readonly #closing = new AbortController()
  #transactionCount = 0
  #onIdle: (() => void) | undefined
  /** False once `close` has stopped waiting. */
  #mayCommit = true

  constructor(backend: Backend, isReadOnly: boolean) {
    this.#isReadOnly = isReadOnly
    this.#backend = backend
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get closing(): AbortSignal {
    return this.#closing.signal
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
    const remove = () => {
      this.#pendingSnapshots.delete(settled)
      release()
    }
    this.#openIncrements.clear()
    const settled: Promise<unknown> = snapshot.then(remove, remove)
    this.#pendingSnapshots.add(settled)
    return snapshot
  }

  /**
   * Runs `body` after the earlier writes to `target`, and before the later ones. Its transactions must write nothing
   * else. `body` must not wait for other calls on the database.
   */
  async write<T>(
    target: WriteTarget,
    signal: AbortSignal | undefined,
    body: (transact: Transact) => Promise<T>,
  ): Promise<T> {
    this.checkWritable()
    const backend = this.#backend
    if (this.#openIncrements.size > 0) this.#closeIncrements(target)
    const ticket = this.#order.enter(target)
    const release = clock.keepAlive()
    this.#transactionCount++
    try {
      if (this.#pendingSnapshots.size > 0) await Promise.all(this.#pendingSnapshots)
      const earlier = ticket.wait(signal)
      if (earlier !== undefined) await earlier
      return await body((work) =>
        backend.txn(async (txn) => {
          const attempt = new Attempt(txn)
          const result = await work(attempt)
          await this.#commit(attempt, signal)
          return result
        }, signal && { signal }),
      )
    } finally {
      ticket.leave()
      release()
      if (--this.#transactionCount === 0) this.#onIdle?.()
    }
  }

  /** A call with a signal has a transaction of its own, which it may abort. */
  async increment(key: Buffer, increment: Increment, signal: AbortSignal | undefined): Promise<number> {
    const { backend } = this
    const name = key.toString('latin1')
    let batch = signal === undefined ? this.#openIncrements.get(name) : undefined
    if (batch === undefined) {
      const increments: Increment[] = []
      const results = this.write([key], signal, async () => {
        // Lets the calls of the current tick join, and `batch` be set.
        await undefined
        if (this.#openIncrements.get(name) === batch) this.#openIncrements.delete(name)
        return applyIncrements(backend, key, increments, { signal, checkMayCommit: () => this.#checkMayCommit() })
      })
      batch = { increments, results }
      if (signal === undefined && !this.#isReadOnly) this.#openIncrements.set(name, batch)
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
  async transaction<T>(work: (attempt: Attempt) => T | Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const { backend } = this
    if (this.#openIncrements.size > 0) this.#openIncrements.clear()
    const ticket = this.#order.reserve()
    let leaveQueue: (() => void) | undefined
    const runAttempt = async (txn: ClientTransaction) => {
      const attempt = new Attempt(txn)
      const returned = work(attempt)
      const isBatch = typeof (returned as Partial<Promise<T>> | undefined)?.then !== 'function'
      ticket.declare(isBatch ? attempt.writtenKeys : [])
      const result = await returned
      if (attempt.writtenKeys.length > 0) await ticket.wait(signal, attempt.writtenKeys)
      try {
        await this.#commit(attempt, signal)
      } catch (error) {
        leaveQueue?.()
        // A batch already has its keys to itself, and the transactions in the queue may be waiting for it.
        if (error instanceof WriteConflictError && !isBatch)
          leaveQueue = await this.#retryQueues.enter(error.key, signal)
        throw error
      }
      return result
    }
    const release = clock.keepAlive()
    this.#transactionCount++
    try {
      if (this.#pendingSnapshots.size > 0) await Promise.all(this.#pendingSnapshots)
      return await backend.txn(runAttempt, signal && { signal })
    } finally {
      ticket.leave()
      leaveQueue?.()
      release()
      if (--this.#transactionCount === 0) this.#onIdle?.()
    }
  }

  #commit(attempt: Attempt, signal: AbortSignal | undefined): Promise<void> {
    this.#checkMayCommit()
    if (this.#isReadOnly && attempt.writtenKeys.length > 0) throw new ReadOnlyError()
    return attempt.commit(this.#backend, signal)
  }

  #checkMayCommit(): void {
    if (!this.#mayCommit) throw new ClosedError('database')
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#closing.abort()
    await Promise.all([...this.watches].map((end) => end()))
    if (this.#transactionCount > 0) {
      const idle = new Promise<void>((resolve) => (this.#onIdle = resolve))
      const timer = clock.after(closeTimeoutMs, this.#onIdle!)
      await idle
      timer.cancel()
    }
    this.#mayCommit = false
  }
}

export function viewOf(snapshot: ClientSnapshot): ReadView {
  return { source: snapshot, nowMs: physicalMs(snapshot.timestamp) }
}
