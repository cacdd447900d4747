import { statfs } from 'node:fs/promises'
import { resolve as resolvePath } from 'node:path'
import {
  ClosedError,
  type ColumnFamily,
  columnFamilies,
  compareBytes,
  EngineCorruptionError,
  type EngineIterator,
  type EngineSnapshot,
  type EngineStats,
  type EngineWriteOptions,
  emptyBytes,
  FileIoError,
  FileLockedError,
  type FlowControlFactors,
  type IterateOptions,
  type KeyChange,
  KiB,
  type KvEngine,
  type MaybePromise,
  type MemoryUsage,
  type StrataError,
} from '@stratakv/core'
import {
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
} from '@stratakv/core/internal'
import { rocksdbSignals } from '@stratakv/flow-control/rocksdb'
import { checkRocksdbAvailable } from './availability.ts'
import { removeUnfinishedBlobFiles } from './blob-files.ts'
import { closeUnflushedDatabase, Database } from './database.ts'
import { ReadPool } from './read-pool.ts'
import { Reader } from './reader.ts'
import {
  type RocksdbEngineOptions,
  rocksdbEngineOptionsCheck,
  type Settings,
  withDefaults,
} from './rocksdb-engine-options.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'
import { readFileBytes, readMemoryUsage, readStats } from './rocksdb-stats.ts'
import { type SharedSnapshot, SharedSnapshots } from './shared-snapshots.ts'
import { readSyncMarker, SyncMarker } from './sync-marker.ts'
import { WriteQueue } from './write-queue.ts'

const batchCheck = is.arrayOf(keyChangeCheck)

/** RocksDB's `max_compaction_bytes`. A manual compaction of more data runs in steps of this size. */
const maxCompactionBytes = 1600 * 2 ** 20
/** RocksDB's `target_file_size_base`. A compaction also copies the rest of the files at both ends of its range. */
const targetFileBytes = 64 * 2 ** 20

/** The entries at the start of a range that are read to estimate its mean entry size. As a continuation, the read may yield. */
const sizeSample = { isContinuation: true, isReverse: false, keysOnly: false, maxCount: 32, maxBytes: KiB(64) }

/** RocksDB locks a directory only after the sync marker has been created in it. */
const openingPaths = new Set<string>()

/**
 * Opens the engine in `options.path`, creating the database if it does not exist. After a crash, replaying the WAL blocks
 * the event loop for up to a few seconds.
 *
 * @throws RocksdbUnavailableError; FileLockedError if the database is already open; EngineCorruptionError, also if synced
 * writes are missing; NoSpaceError; FileIoError
 */
export function openRocksdbEngine(options: RocksdbEngineOptions): Promise<KvEngine> {
  return openEngine(options)
}

interface OpenContext {
  /** True if the caller holds a lock that keeps other processes out. */
  readonly isLocked?: boolean
  /** Renames the directory at the end of `close`, and returns whether it has. That lets a failed database close too. */
  readonly moveAway?: () => Promise<boolean>
}

export async function openEngine(
  options: RocksdbEngineOptions,
  { isLocked, moveAway = async () => false }: OpenContext = {},
): Promise<KvEngine> {
  checkArgument('options', options, rocksdbEngineOptionsCheck)
  const settings = withDefaults(options)
  checkRocksdbAvailable(options.path)

  const absolutePath = resolvePath(settings.path)
  if (openingPaths.has(absolutePath)) throw new FileLockedError(absolutePath, 'this process')
  openingPaths.add(absolutePath)

  let syncMarker: SyncMarker | undefined
  let database: Database | undefined
  try {
    if (!settings.readOnly) syncMarker = await SyncMarker.open(settings.path)
    const syncedNumber = syncMarker?.commitNumber ?? (await readSyncMarker(settings.path)) ?? 0
    await closeUnflushedDatabase(settings.path)

    // A writable open would delete the files that a corrupt MANIFEST no longer lists.
    if (syncedNumber > 0 && !settings.readOnly) {
      const trial = new Database({ ...settings, readOnly: true })
      try {
        trial.checkCommitNumber(syncedNumber)
        // The writable open may need their space.
        if (isLocked) removeUnfinishedBlobFiles(trial)
      } finally {
        trial.close()
      }
    }

    database = new Database(settings)
    if (!settings.readOnly) removeUnfinishedBlobFiles(database)
    return new RocksdbEngine(database, syncMarker, database.checkCommitNumber(syncedNumber), settings, moveAway)
  } catch (cause) {
    await syncMarker?.close().catch(() => {})
    try {
      database?.close()
    } catch {
      if (await moveAway()) database?.abandon()
    }
    throw fromRocksdbError(settings.path, 'open', cause)
  } finally {
    openingPaths.delete(absolutePath)
  }
}

/** What the engine shares with its snapshots. */
interface ReadContext {
  readonly reader: Reader
  readonly snapshots: SharedSnapshots
  /** The snapshots that have created iterators, which closing the engine must close. */
  readonly open: Set<RocksdbSnapshot>
  isClosed: boolean
}

class RocksdbEngine implements KvEngine {
  readonly supports = { durable: true }
  readonly flowControlFactors: FlowControlFactors
  readonly corrupted: Promise<EngineCorruptionError>
  readonly #database: Database
  readonly #syncMarker: SyncMarker | undefined
  readonly #context: ReadContext
  readonly #queue: WriteQueue
  readonly #pool: ReadPool
  readonly #moveAway: () => Promise<boolean>
  #reportCorruption!: (error: EngineCorruptionError) => void
  #lastCompaction: Promise<unknown> = Promise.resolve()
  #closing: Promise<void> | undefined

  constructor(
    database: Database,
    syncMarker: SyncMarker | undefined,
    commitNumber: number,
    settings: Settings,
    moveAway: () => Promise<boolean>,
  ) {
    this.#moveAway = moveAway
    this.#database = database
    this.#syncMarker = syncMarker
    this.corrupted = new Promise((resolve) => {
      this.#reportCorruption = resolve
    })

    const toError = this.#toError
    const snapshots = new SharedSnapshots(database)
    const threadData = { bindingPath: database.bindingPath, databasePath: database.path }
    const pool = new ReadPool(threadData, settings.readOnly ? 0 : settings.readPoolSize, settings.logger)
    this.#pool = pool
    const context = {
      reader: new Reader({ database, snapshots, pool, toError }),
      snapshots,
      open: new Set<RocksdbSnapshot>(),
      isClosed: false,
    }
    this.#context = context

    // A range deletion continues while the engine closes, so its snapshot is not among those that `close` releases.
    const iterate = (cf: ColumnFamily, options: IterateOptions) =>
      new RocksdbSnapshot({ ...context, open: new Set(), isClosed: false }).intoIterator(cf, options)
    const queue = new WriteQueue({ database, snapshots, syncMarker, iterate, toError }, commitNumber)
    this.#queue = queue

    this.flowControlFactors = {
      ...rocksdbSignals(
        columnFamilies.map((name) => ({
          name,
          store: { maxWriteBufferNumber: settings.maxMemtableCount },
          isOpen: () => this.#closing === undefined,
          getDBProperty: (property) => database.handles[name].getDBProperty(property),
        })),
      ),
      get rangeDeletionCount() {
        return queue.rangeDeletionCount
      },
    }
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    return this.#withSnapshot((snapshot) => snapshot.get(cf, key))
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return this.#withSnapshot((snapshot) => snapshot.getMany(cf, keys))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    return this.snapshot().intoIterator(cf, options)
  }

  snapshot(): RocksdbSnapshot {
    this.#checkOpen()
    return new RocksdbSnapshot(this.#context)
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    return this.#runWrite(() => {
      checkArgument('batch', batch, batchCheck)
      checkArgument('options', options, engineWriteOptionsCheck)
      return this.#queue.write(batch, options)
    })
  }

  syncWal(): Promise<void> {
    return this.#runWrite(() => this.#queue.sync())
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    return this.#runWrite(() => {
      checkEngineRange(cf, start, end)
      checkArgument('options', options, engineWriteOptionsCheck)
      return this.#queue.deleteRange(cf, start, end, options)
    })
  }

  async compactRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    checkEngineRange(cf, start, end)
    this.#checkWritable()
    if (isEmptyRange(start, end)) return
    const [from, to] = [toNativeBound(start), toNativeBound(end)]
    const compact = (includesBottommost: boolean) =>
      new Promise<void>((resolve, reject) => {
        this.#checkOpen()
        this.#database.handles[cf].compact(resolve, reject, from, to, includesBottommost)
      })
    // RocksDB runs one manual compaction at a time, and each waiting one would occupy a thread of libuv's pool.
    const done = this.#lastCompaction.then(async () => {
      try {
        this.#checkOpen()
        removeUnfinishedBlobFiles(this.#database)
        // Only compacting the bottommost level as well frees partly deleted blob files, but it copies all their values.
        // It also copies the SST files a second time, while an open iterator may still retain the originals.
        const hasSpaceForBottommost = async (tableCopyCount: number) =>
          (await this.#hasSpaceToCopyTables(cf, start, end, tableCopyCount)) &&
          (await this.#hasSpaceToCopyBlobs(cf, start, end))
        if (await hasSpaceForBottommost(2)) return await compact(true)

        // Without retained files it is worth a try, because the output may be much smaller than the input.
        if (!(await this.#hasSpaceToCopyTables(cf, start, end, 1)) && this.#retainsObsoleteTables(cf)) return
        // This frees wholly deleted blob files, and counts the garbage in the others.
        await compact(false)
        if (await hasSpaceForBottommost(1)) await compact(true)
      } catch (cause) {
        this.#checkOpen()
        throw this.#toError('compaction', cause)
      }
    })
    this.#lastCompaction = done.catch(() => {})
    return done
  }

  /** A quarter of the free space is left for the writes that continue during a compaction. */
  async #usableBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.#database.path)
    this.#checkOpen()
    return 0.75 * bavail * bsize
  }

  async #hasSpaceToCopyTables(
    cf: ColumnFamily,
    start: Uint8Array,
    end: Uint8Array,
    copyCount: number,
  ): Promise<boolean> {
    const usableBytes = await this.#usableBytes()
    const tableBytes = this.#database.property(cf, 'live-sst-files-size')
    const rangeBytes = this.#keyShare(cf, start, end) * tableBytes + 2 * targetFileBytes
    return copyCount * Math.min(tableBytes, rangeBytes, maxCompactionBytes) <= usableBytes
  }

  /** The fraction of the column family's keys that are in the range. */
  #keyShare(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): number {
    return this.approximateKeyCount(cf, start, end) / Math.max(1, this.approximateKeyCount(cf, emptyBytes, emptyBytes))
  }

  #retainsObsoleteTables(cf: ColumnFamily): boolean {
    return this.#database.property(cf, 'total-sst-files-size') > this.#database.property(cf, 'live-sst-files-size')
  }

  async #hasSpaceToCopyBlobs(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<boolean> {
    const database = this.#database
    const usableBytes = await this.#usableBytes()
    const blobBytes =
      database.property(cf, 'live-blob-file-size') - database.property(cf, 'live-blob-file-garbage-size')
    if (blobBytes <= usableBytes) return true
    const share = this.#keyShare(cf, start, end)
    return Math.max(share * blobBytes, await this.approximateSizeBytes(cf, start, end)) <= usableBytes
  }

  /** The binding estimates only the key count of a range, so this multiplies it by the mean size of a few entries. */
  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    checkEngineRange(cf, start, end)
    this.#checkOpen()
    if (isEmptyRange(start, end)) return 0
    if (start.length === 0 && end.length === 0) return readFileBytes(this.#database, cf)
    const request = { cf, lower: start, upper: end, ...sizeSample }
    const { count, bytes: sampleBytes, isComplete } = await this.#withSnapshot((snapshot) => snapshot.scan(request))
    if (isComplete) return sampleBytes
    return Math.round(sampleBytes * Math.max(1, this.approximateKeyCount(cf, start, end) / count))
  }

  approximateKeyCount(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): number {
    checkEngineRange(cf, start, end)
    this.#checkOpen()
    try {
      return this.#database.handles[cf].estimateCount(toNativeBound(start), toNativeBound(end)).count
    } catch (cause) {
      throw this.#toError('read', cause)
    }
  }

  stats(): EngineStats {
    this.#checkOpen()
    return readStats(this.#database)
  }

  memoryUsage(): MemoryUsage[] {
    this.#checkOpen()
    const poolBytes = this.#pool.pollHeapBytes()
    return [...readMemoryUsage(this.#database), { owner: 'engine-read_pool', space: 'native', bytes: poolBytes }]
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    const { reader, snapshots, open } = this.#context
    this.#context.isClosed = true
    for (const snapshot of open) snapshot.release()
    const isWritable = (await this.#queue.drain()) && !this.#database.isReadOnly
    await reader.close()
    snapshots.close()
    try {
      if (isWritable) await this.#queue.sync()
      // Closing flushes too, but on the event loop.
      for (const handle of isWritable ? Object.values(this.#database.handles) : [])
        await new Promise<void>((resolve) => handle.flush(resolve, () => resolve(), { allowWriteStall: true }))
    } finally {
      try {
        this.#database.close()
      } catch {
        // The last flush has failed, e.g. on a full disk. The next open recovers its data from the WAL.
      }
      await this.#lastCompaction
      try {
        await this.#syncMarker?.close()
      } finally {
        if ((await this.#moveAway()) && this.#database.isOpen) this.#database.abandon()
      }
    }
  }

  readonly #toError = (operation: string, cause: unknown): StrataError => {
    const error = fromRocksdbError(this.#database.path, operation, cause)
    if (error instanceof EngineCorruptionError) this.#reportCorruption(error)
    return error
  }

  /** A read in flight keeps the snapshot's data by itself. */
  #withSnapshot<T>(read: (snapshot: RocksdbSnapshot) => T): T {
    const snapshot = this.snapshot()
    try {
      return read(snapshot)
    } finally {
      snapshot.release()
    }
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('engine')
  }

  #checkWritable(): void {
    this.#checkOpen()
    if (this.#database.isReadOnly) throw new FileIoError(this.#database.path, 'write', 'EROFS')
  }

  /** Calls `run` unless the engine is closed or read-only. Synchronous exceptions become rejections. */
  #runWrite(run: () => Promise<void>): Promise<void> {
    try {
      this.#checkWritable()
      return run()
    } catch (error) {
      return Promise.reject(error)
    }
  }
}

class RocksdbSnapshot implements EngineSnapshot, IteratorSource {
  readonly #context: ReadContext
  #shared: SharedSnapshot | undefined
  readonly #iterators: BatchIterator[] = []
  #isOwnedByIterator = false

  constructor(context: ReadContext) {
    this.#context = context
    this.#shared = context.snapshots.acquire()
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return this.#context.reader.get(this.#requireOpen(), cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return this.#context.reader.getMany(this.#requireOpen(), cf, keys)
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    this.#requireOpen()
    const iterator = new BatchIterator(this, cf, options)
    this.#iterators.push(iterator)
    this.#context.open.add(this)
    return iterator
  }

  /** Returns an iterator that releases this snapshot when it closes. */
  intoIterator(cf: ColumnFamily, options: IterateOptions): EngineIterator {
    this.#isOwnedByIterator = true
    return this.iterate(cf, options)
  }

  scan(request: ScanRequest, iterator?: BatchIterator): MaybePromise<EntryBatch> {
    return this.#context.reader.scan(this.#requireOpen(), request, iterator)
  }

  onClose(iterator: BatchIterator): void {
    this.#context.reader.endScan(iterator)
    const index = this.#iterators.lastIndexOf(iterator)
    if (index >= 0) this.#iterators.splice(index, 1)
    if (this.#isOwnedByIterator) this.release()
  }

  release(): void {
    if (this.#shared === undefined) return
    this.#context.snapshots.release(this.#shared)
    this.#shared = undefined
    if (this.#context.open.size > 0) this.#context.open.delete(this)
    for (const iterator of this.#iterators.splice(0)) iterator.close()
  }

  #requireOpen(): SharedSnapshot {
    if (this.#shared === undefined || this.#context.isClosed) throw new ClosedError('engine snapshot')
    return this.#shared
  }
}

function isEmptyRange(start: Uint8Array, end: Uint8Array): boolean {
  return end.length > 0 && compareBytes(start, end) >= 0
}

function toNativeBound(key: Uint8Array): Buffer | undefined {
  return key.length === 0 ? undefined : Buffer.from(key)
}
