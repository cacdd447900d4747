import { resolve as resolvePath } from 'node:path'
import {
  type ByteCount,
  ClosedError,
  type ColumnFamily,
  EngineCorruptionError,
  type EngineIterator,
  EnginePoisonedError,
  type EngineSnapshot,
  type EngineWriteOptions,
  FileIoError,
  GiB,
  type IterateOptions,
  type KeyChange,
  KiB,
  type KvEngine,
  type MemoryUsage,
  MiB,
  NoSpaceError,
} from '@stratakv/core'
import {
  assert,
  BatchIterator,
  checkArgument,
  checkBytes,
  checkEngineRange,
  type EntryBatch,
  engineWriteOptionsCheck,
  type IteratorSource,
  is,
  keyChangeCheck,
  type ScanRequest,
  setImmediate,
} from '@stratakv/core/internal'
import { toFileError } from '@stratakv/file-io/internal'
import { Database } from './database.ts'
import { loadSqlite } from './sqlite-instance.ts'
import type { Tables } from './tables.ts'

/** The options of {@link openSqliteEngine}. */
export interface SqliteEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /** Size of SQLite's page cache, from 64 KiB to 1 GiB. Default 64 MiB. The memory is allocated as the cache fills. */
  readonly cacheBytes?: ByteCount
  /**
   * Size of the WAL at which its pages are copied to the database file, from 64 KiB to 1 GiB. Default 8 MiB. A larger
   * size saves syncs, but each checkpoint blocks the event loop for longer.
   */
  readonly checkpointBytes?: ByteCount
  /** Opens an existing database without changing any of its files. All writes fail. Default false. */
  readonly readOnly?: boolean
}

/** Half of the memory that SQLite's build can address. */
export const maxCacheBytes = GiB(1)

const optionsCheck = is.object<SqliteEngineOptions>({
  path: is.nonEmptyString,
  cacheBytes: is.optional(is.integer(KiB(64), maxCacheBytes)),
  checkpointBytes: is.optional(is.integer(KiB(64), GiB(1))),
  readOnly: is.optional(is.boolean),
})
const batchCheck = is.arrayOf(keyChangeCheck)

/** Range deletions and compactions proceed in steps of a few milliseconds. */
const deletionStep = { isReverse: false, keysOnly: true, maxCount: 512, maxBytes: KiB(256) }
const vacuumStepPageCount = 128
/** Relative to `checkpointBytes`. */
const maxKeptWalFactor = 4

/**
 * Opens the engine in `options.path`, creating the database if it does not exist. SQLite runs on the calling thread, so a
 * read that misses the caches blocks the event loop.
 *
 * @throws SqliteUnavailableError; FileLockedError if the database is already open; EngineCorruptionError, also if synced
 * writes are missing; NoSpaceError; FileIoError
 */
export async function openSqliteEngine(options: SqliteEngineOptions): Promise<KvEngine> {
  checkArgument('options', options, optionsCheck)
  loadSqlite()
  const { cacheBytes = MiB(64), checkpointBytes = MiB(8), readOnly = false } = options
  const settings = { path: resolvePath(options.path), cacheBytes, checkpointBytes, readOnly }
  return new SqliteEngine(await Database.open(settings), settings)
}

class SqliteEngine implements KvEngine {
  readonly supports = { durable: true }
  readonly corrupted: Promise<EngineCorruptionError>
  readonly #database: Database
  readonly #settings: Required<SqliteEngineOptions>
  readonly #context: ReadContext
  /** Commits and checkpoints run one at a time, in call order. */
  #lastTask: Promise<unknown> = Promise.resolve()
  /** Writes settle in call order, although a commit does not wait for the syncs before it. */
  #lastWrite = Promise.resolve()
  /** The calls that `close` waits for. */
  readonly #inFlight = new Set<Promise<void>>()
  #failure: Error | undefined
  #closing: Promise<void> | undefined

  constructor(database: Database, settings: Required<SqliteEngineOptions>) {
    this.#database = database
    this.#settings = settings
    let onCorrupted: (error: EngineCorruptionError) => void
    this.corrupted = new Promise((resolve) => {
      onCorrupted = resolve
    })
    const report = <T>(error: T) => {
      if (error instanceof EngineCorruptionError) onCorrupted(error)
      return error
    }
    this.#context = { tables: database.tables, report, open: new Set() }
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    return this.getMany(cf, [key])[0]
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    checkArgument('cf', cf, is.columnFamily)
    for (const key of keys) checkBytes('key', key)
    const snapshot = this.snapshot()
    try {
      return snapshot.getMany(cf, keys)
    } finally {
      snapshot.release()
    }
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkArgument('cf', cf, is.columnFamily)
    return this.snapshot().intoIterator(cf, options)
  }

  snapshot(): SqliteSnapshot {
    this.#checkOpen()
    return new SqliteSnapshot(this.#context)
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    return this.#runWrite(async () => {
      checkArgument('batch', batch, batchCheck)
      checkArgument('options', options, engineWriteOptionsCheck)
      for (const { key } of batch) assert(key.length > 0, 'key must not be empty')
      const [changes, { sync }] = [[...batch], options]
      const committed = this.#enqueue((tables) => changes.length > 0 && tables.commit(changes))
      const done = sync ? committed.then(() => this.#sync()) : committed
      this.#lastWrite = Promise.allSettled([this.#lastWrite, done]).then(() => {})
      await this.#lastWrite
      await done
    })
  }

  syncWal(): Promise<void> {
    return this.write([], { sync: true })
  }

  /** Later writes overtake the deletion, which recognizes their rows by the commit number and leaves them. */
  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    return this.#runWrite(async () => {
      checkEngineRange(cf, start, end)
      checkArgument('options', options, engineWriteOptionsCheck)
      let request: ScanRequest = { ...deletionStep, cf, lower: new Uint8Array(start), upper: new Uint8Array(end) }
      let asOf: number | undefined
      await this.#runSteps((tables) => {
        asOf ??= tables.commitNumber
        const found = tables.scanUnchanged(request, asOf)
        if (found.count === 0) return false
        tables.commit(
          Array.from({ length: found.count }, (_, index) => ({ type: 'delete', cf, key: found.keyAt(index) })),
        )
        request = { ...request, lower: found.keyAt(found.count - 1) }
        return !found.isComplete
      })
      if (options.sync) await this.#sync()
    })
  }

  /** Free pages belong to no range, so this returns all of them to the file system. */
  compactRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    return this.#runWrite(async () => {
      checkEngineRange(cf, start, end)
      await this.#runSteps((tables) => this.#closing === undefined && tables.vacuumStep(vacuumStepPageCount))
      await this.#enqueue(() => this.#database.truncateWal())
    })
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    checkEngineRange(cf, start, end)
    this.#checkOpen()
    try {
      return this.#database.tables.estimateBytes(cf, start, end)
    } catch (error) {
      throw this.#context.report(error)
    }
  }

  memoryUsage(): MemoryUsage[] {
    this.#checkOpen()
    return [{ owner: 'engine-page_cache', space: 'native', bytes: this.#database.memoryBytes }]
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    for (const snapshot of this.#context.open) snapshot.release()
    await Promise.allSettled(this.#inFlight)
    try {
      if (this.#failure !== undefined || this.#settings.readOnly) return
      await this.#sync()
      // If this fails, e.g. on a full disk, the next open finds the data in the WAL.
      await this.#database.truncateWal().catch(this.#context.report)
    } finally {
      await this.#database.close()
    }
  }

  #runWrite(run: () => Promise<void>): Promise<void> {
    if (this.#closing !== undefined) return Promise.reject(new ClosedError('engine'))
    if (this.#settings.readOnly) return Promise.reject(new FileIoError(this.#settings.path, 'write', 'EROFS'))
    const done = run().finally(() => this.#inFlight.delete(done))
    this.#inFlight.add(done)
    return done
  }

  /** Repeats `step` until it returns false, and lets other requests run in between. */
  async #runSteps(step: (tables: Tables) => boolean): Promise<void> {
    while (await this.#enqueue(step)) await new Promise<void>((resolve) => setImmediate(resolve))
  }

  #enqueue<T>(task: (tables: Tables) => T | Promise<T>): Promise<T> {
    const done = this.#lastTask.then(async () => {
      this.#checkNotPoisoned()
      try {
        const fullness = this.#database.walBytes / this.#settings.checkpointBytes
        // Overwriting the WAL is faster than extending it, but a huge batch must not keep its disk space.
        if (fullness >= 1)
          await (fullness < maxKeptWalFactor ? this.#database.checkpoint() : this.#database.truncateWal())
        return await task(this.#database.tables)
      } catch (cause) {
        throw this.#poison('write', cause)
      }
    })
    this.#lastTask = done.catch(() => {})
    return done
  }

  #sync(): Promise<void> {
    return this.#database.sync().catch((cause) => Promise.reject(this.#poison('sync', cause)))
  }

  #poison(operation: string, cause: unknown): Error {
    const error = this.#context.report(toFileError(cause, this.#settings.path, operation))
    this.#failure ??= error
    return error
  }

  #checkNotPoisoned(): void {
    const cause = this.#failure
    if (cause === undefined) return
    const advice = cause instanceof NoSpaceError ? 'restart after freeing space' : 'restart after fixing the cause'
    throw new EnginePoisonedError(
      `${this.#settings.path} is read-only after a failed write (${cause.message}): ${advice}`,
      { cause },
    )
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('engine')
  }
}

/** What the engine shares with its snapshots. */
interface ReadContext {
  readonly tables: Tables
  readonly open: Set<SqliteSnapshot>
  /** Resolves `corrupted` if the error calls for it, and returns the error. */
  report<T>(error: T): T
}

class SqliteSnapshot implements EngineSnapshot, IteratorSource {
  readonly #context: ReadContext
  /** `undefined` once the snapshot is released. */
  #commitNumber: number | undefined
  #iterators: Set<BatchIterator> | undefined
  #isOwnedByIterator = false

  constructor(context: ReadContext) {
    this.#context = context
    this.#commitNumber = context.tables.pin()
    context.open.add(this)
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    try {
      return this.#context.tables.get(cf, key, this.#requireOpen())
    } catch (error) {
      throw this.#context.report(error)
    }
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    this.#requireOpen()
    return keys.map((key) => this.get(cf, key))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    this.#requireOpen()
    const iterator = new BatchIterator(this, cf, options)
    this.#iterators ??= new Set()
    this.#iterators.add(iterator)
    return iterator
  }

  /** Returns an iterator that releases this snapshot when it closes. */
  intoIterator(cf: ColumnFamily, options: IterateOptions): EngineIterator {
    this.#isOwnedByIterator = true
    return this.iterate(cf, options)
  }

  scan(request: ScanRequest): EntryBatch {
    try {
      return this.#context.tables.scan(request, this.#requireOpen())
    } catch (error) {
      throw this.#context.report(error)
    }
  }

  onClose(iterator: BatchIterator): void {
    this.#iterators!.delete(iterator)
    if (this.#isOwnedByIterator) this.release()
  }

  release(): void {
    if (this.#commitNumber === undefined) return
    this.#context.tables.unpin(this.#commitNumber)
    this.#commitNumber = undefined
    this.#context.open.delete(this)
    for (const iterator of this.#iterators ?? []) iterator.close()
  }

  #requireOpen(): number {
    if (this.#commitNumber === undefined) throw new ClosedError('engine snapshot')
    return this.#commitNumber
  }
}
