import { ClosedError, type ColumnFamily, type MaybePromise, type StrataError } from '@stratakv/core'
import {
  type BatchIterator,
  type EntryBatch,
  embeddedClock,
  nextIteration,
  type ScanRequest,
  setImmediate,
} from '@stratakv/core/internal'
import { type Database, notCached } from './database.ts'
import { OpenScans } from './open-scans.ts'
import type { ReadPool } from './read-pool.ts'
import type { SharedSnapshot, SharedSnapshots } from './shared-snapshots.ts'

/** A batch of a scan ends early after this time, and a scan yields to the event loop after it. */
const sliceMs = 0.5
/** Number of keys that one pool thread prefetches at a time. Larger lookups are spread over the threads. */
const keysPerPrefetch = 8
/** Maximum number of reads on the libuv thread pool. Its other threads stay free for fsync. */
const maxAsyncReadCount = 2

type Values = (Uint8Array | undefined)[]

export interface ReaderDeps {
  readonly database: Database
  readonly snapshots: SharedSnapshots
  readonly pool: ReadPool
  /** Converts an error of the binding. */
  toError(operation: string, cause: unknown): StrataError
}

/** Runs reads on the event loop while they are fast, and through the read pool while they are slow. */
export class Reader {
  readonly #deps: ReaderDeps
  /** Its timers do not keep the process alive. */
  readonly #clock = embeddedClock()
  readonly #scans = new OpenScans(this.#clock, () => this.#deps.snapshots.trimIterators())
  /** When scans started to run in this event loop iteration. */
  #sliceStartedAt: number | undefined
  readonly #asyncReads = Array.from({ length: maxAsyncReadCount }, (): Promise<unknown> => Promise.resolve())
  #asyncReadCount = 0
  #isClosed = false

  constructor(deps: ReaderDeps) {
    this.#deps = deps
  }

  get(snapshot: SharedSnapshot, cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    const value = this.#tryGet(snapshot, cf, key)
    return value === notCached
      ? this.#getMissing(snapshot, cf, [key], [undefined], [0]).then(([found]) => found)
      : value
  }

  getMany(snapshot: SharedSnapshot, cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<Values> {
    // RocksDB's MultiGet could not be interrupted when the first keys show that the disk is slow.
    const missing: number[] = []
    const values = keys.map((key, index) => {
      const value = this.#tryGet(snapshot, cf, key)
      if (value !== notCached) return value
      missing.push(index)
      return undefined
    })
    return missing.length === 0 ? values : this.#getMissing(snapshot, cf, keys, values, missing)
  }

  /** @param owner the iterator that reads. Call `endScan` when it closes. */
  scan(snapshot: SharedSnapshot, request: ScanRequest, owner?: BatchIterator): MaybePromise<EntryBatch> {
    // A scan that goes on must not keep the event loop for long.
    if (request.isContinuation && !this.#deps.pool.isNeeded(request.cf) && this.#isSliceExhausted())
      return this.#after(nextIteration(), snapshot, () => this.#scanOrPrefetch(snapshot, request, owner))
    return this.#scanOrPrefetch(snapshot, request, owner)
  }

  endScan(owner: BatchIterator): void {
    this.#scans.release(owner)
  }

  /** Fails the reads in flight with ClosedError, and resolves when none of them uses the database. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#scans.close()
    await Promise.all([this.#deps.pool.close(), ...this.#asyncReads])
  }

  #tryGet(snapshot: SharedSnapshot, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined | typeof notCached {
    if (this.#deps.pool.isNeeded(cf)) return this.#getCached(snapshot, cf, key)
    const { database, snapshots, pool, toError } = this.#deps
    pool.startInlineRead(cf)
    const startedAt = this.#clock.now()
    try {
      const value = database.get(cf, key, snapshots.idOf(snapshot), 0)
      pool.endInlineRead(cf, this.#clock.now() - startedAt, 0, value === notCached ? 0 : (value?.length ?? 0))
      return value
    } catch (cause) {
      throw toError('read', cause)
    }
  }

  #getCached(snapshot: SharedSnapshot, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined | typeof notCached {
    const { database, snapshots, toError } = this.#deps
    try {
      return database.get(cf, key, snapshots.idOf(snapshot), database.native.constants.ONLY_IF_IN_MEMORY_CACHE_FLAG)
    } catch (cause) {
      throw toError('read', cause)
    }
  }

  /** Fills in `values` at the indexes `missing`. */
  async #getMissing(
    snapshot: SharedSnapshot,
    cf: ColumnFamily,
    keys: readonly Uint8Array[],
    values: Values,
    missing: readonly number[],
  ): Promise<Values> {
    const { pool } = this.#deps
    const readChunk = (indexes: readonly number[]) =>
      this.#after(pool.prefetch({ cf, keys: indexes.map((index) => keys[index]!) }), snapshot, async () => {
        for (const index of indexes) {
          const value = this.#getCached(snapshot, cf, keys[index]!)
          values[index] = value === notCached ? await this.#getAsync(snapshot, cf, keys[index]!) : value
          this.#checkOpen()
        }
      })
    const chunks: Promise<void>[] = []
    for (let at = 0; at < missing.length; at += keysPerPrefetch)
      chunks.push(readChunk(missing.slice(at, at + keysPerPrefetch)))
    await Promise.all(chunks)
    return values
  }

  /** Reads a value that a prefetch does not leave in the block cache: one in a blob file, or an overwritten one. */
  #getAsync(snapshot: SharedSnapshot, cf: ColumnFamily, key: Uint8Array): Promise<Uint8Array | undefined> {
    const { database, snapshots, toError } = this.#deps
    const lane = this.#asyncReadCount++ % maxAsyncReadCount
    const read = this.#asyncReads[lane]!.then(() => {
      this.#checkOpen()
      return database.getAsync(cf, key, snapshots.idOf(snapshot))
    }).catch((cause) => Promise.reject(toError('read', cause)))
    this.#asyncReads[lane] = read.catch(() => {})
    return read
  }

  #scanOrPrefetch(snapshot: SharedSnapshot, request: ScanRequest, owner?: BatchIterator): MaybePromise<EntryBatch> {
    const { pool } = this.#deps
    if (!pool.isNeeded(request.cf)) return this.#scan(snapshot, request, owner, false)
    return this.#after(pool.prefetch(request), snapshot, () => this.#scan(snapshot, request, owner, true))
  }

  #scan(
    snapshot: SharedSnapshot,
    request: ScanRequest,
    owner: BatchIterator | undefined,
    isPrefetched: boolean,
  ): EntryBatch {
    // Nothing would release the state of an iterator that was closed while it waited.
    if (owner?.isClosed) throw new ClosedError('engine iterator')
    const { database, snapshots, pool, toError } = this.#deps
    if (!isPrefetched) pool.startInlineRead(request.cf)
    const startedAt = this.#clock.now()
    try {
      const shouldStop = () => this.#clock.now() > startedAt + sliceMs
      const state = owner && this.#scans.stateFor(owner, request)
      const result = database.scan(request, snapshots.idOf(snapshot), shouldStop, state)
      if (!isPrefetched) pool.endInlineRead(request.cf, this.#clock.now() - startedAt, result.count, result.bytes)
      return result
    } catch (cause) {
      throw toError('read', cause)
    }
  }

  #isSliceExhausted(): boolean {
    if (this.#sliceStartedAt !== undefined) return this.#clock.now() > this.#sliceStartedAt + sliceMs
    this.#sliceStartedAt = this.#clock.now()
    setImmediate(() => {
      this.#sliceStartedAt = undefined
    })
    return false
  }

  /** Runs `read` once `ready` has resolved. The snapshot stays open meanwhile, even if its owner releases it. */
  async #after<T>(ready: Promise<unknown>, snapshot: SharedSnapshot, read: () => MaybePromise<T>): Promise<T> {
    const { snapshots } = this.#deps
    snapshots.acquire(snapshot)
    try {
      await ready
      this.#checkOpen()
      return await read()
    } finally {
      snapshots.release(snapshot)
    }
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new ClosedError('engine')
  }
}
