import { existsSync, realpathSync } from 'node:fs'
import { readdir, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type ColumnFamily,
  columnFamilies,
  emptyBytes,
  FileLockedError,
  KiB,
  MiB,
  SyncedWritesLostError,
  sleep,
  systemClock,
} from '@stratakv/core'
import { assert, EntryBatch, maxSlabEntryBytes, type ScanRequest, Slab } from '@stratakv/core/internal'
import { type Binding, loadBinding, type NativeColumnFamily, type NativeIterator } from './binding.ts'
import { removeUnfinishedBlobFiles } from './blob-files.ts'
import type { Settings } from './rocksdb-engine-options.ts'

/** The key, in the column family `meta`, of the number of the last commit. */
export const commitNumberKey = new TextEncoder().encode('commit')

/** The clock is read a few times for each block of 4 KiB, and not for each entry. */
const bytesPerStopCheck = KiB(1)

/** The binding has no pool for iterators that fill the block cache. For fewer entries, creating one costs more than it saves. */
const minFillingCount = 256
/** One in this many smaller batches is followed by a get, which does fill the cache. A block that is read often soon gets there. */
const smallBatchesPerFill = 4

const fillingIterator = { fillCache: true, asyncIO: false }

/** What a scan keeps from one batch to the next. */
export interface ScanState {
  /** Positioned behind the last batch. */
  iterator: NativeIterator | undefined
  /** The buffer of all batches, if they may overwrite each other. */
  readonly slab: Slab | undefined
}

/** The result of a cache-only read that would need the disk. */
export const notCached = Symbol('not cached')

/** RocksDB checks every five seconds whether a full disk has space again, and cannot be resumed meanwhile. */
const maxRecoveryWaitMs = 6000

/** Returns the database at `path` if an earlier engine could not close it. */
export function findUnflushedDatabase(path: string): Database | undefined {
  return unflushedDatabases.size > 0 && existsSync(path) ? unflushedDatabases.get(realpathSync(path)) : undefined
}

/** Closes the database at `path` if an earlier engine could not, for example because the disk was full. */
export async function closeUnflushedDatabase(path: string): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += 100) {
    try {
      const database = findUnflushedDatabase(path)
      if (database === undefined) return
      removeUnfinishedBlobFiles(database)
      return database.close()
    } catch (error) {
      if (Object(error).code !== 'ERR_BUSY' || waitedMs >= maxRecoveryWaitMs) throw error
      await sleep(systemClock(), 100)
    }
  }
}

/** The block cache size that each open database of this thread has asked for. */
const blockCacheRequests = new Map<Database, number>()

/** Databases that could not be closed, by path. The next open of that path tries again. */
const unflushedDatabases = new Map<string, Database>()

/** An open RocksDB database. Its synchronous calls block the thread, and throw the binding's errors. */
export class Database {
  readonly path: string
  readonly isReadOnly: boolean
  readonly native: Binding
  readonly bindingPath: string
  readonly handles: Readonly<Record<ColumnFamily | 'meta', NativeColumnFamily>>
  /** The binding copies keys, values and their lengths through these buffers. */
  #keyBuffer = new Uint8Array(KiB(32))
  readonly #valueBuffer = new Uint8Array(KiB(64))
  #keyPrefixes = new Prefixes(this.#keyBuffer)
  readonly #valuePrefixes = new Prefixes(this.#valueBuffer)
  readonly #lengths = new Uint32Array(new ArrayBuffer(8))
  readonly #slab = new Slab()
  #smallBatchCount = 0
  #trimmedVersion = -1

  constructor(settings: Settings) {
    const { native, path: bindingPath } = loadBinding()
    this.isReadOnly = settings.readOnly
    this.native = native
    this.bindingPath = bindingPath
    this.path = realpathSync(settings.path)
    // The binding would let two engines in one process share a database.
    if (this.isOpen) throw new FileLockedError(this.path, 'this process')

    blockCacheRequests.set(this, settings.blockCacheBytes)
    // Only one commit is in flight at a time, so it needs neither more threads nor a lock table.
    native.config({
      blockCacheSize: Math.max(...blockCacheRequests.values()),
      commitThreads: 1,
      occValidation: 'serial',
    })

    const handles: Record<string, NativeColumnFamily> = {}
    this.handles = handles as Database['handles']
    try {
      for (const name of [...columnFamilies, 'meta']) {
        const handle = new native.Database()
        handle.open(this.path, { ...nativeOptions(settings), name, readOnly: settings.readOnly })
        handles[name] = handle
        handle.setDefaultKeyBuffer(this.#keyBuffer)
        handle.setDefaultValueBuffer(this.#valueBuffer)
        handle.setIteratorState(new Uint8Array(this.#lengths.buffer))
      }
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** True if this process has the path open. */
  get isOpen(): boolean {
    return this.native.registryStatus().some(({ path }) => path === this.path)
  }

  /** Returns the number of the last commit. @throws EngineCorruptionError if it is below `syncedNumber` */
  checkCommitNumber(syncedNumber: number): number {
    const stored = this.get('meta', commitNumberKey, undefined, 0)
    const number = stored instanceof Uint8Array ? Number(Buffer.from(stored).readBigUInt64BE()) : 0
    if (number >= syncedNumber) return number
    const detail = `its WAL or MANIFEST ends at commit ${number}, but commit ${syncedNumber} had been synced`
    throw new SyncedWritesLostError(this.path, detail)
  }

  /** @param flags 0, or `ONLY_IF_IN_MEMORY_CACHE_FLAG` */
  get(
    cf: ColumnFamily | 'meta',
    key: Uint8Array,
    snapshotId: number | undefined,
    flags: number,
  ): Uint8Array | undefined | typeof notCached {
    if (key.length === 0) return undefined
    this.#reserveKeyBuffer(key.length).set(key)
    const result: Uint8Array | number | undefined = this.handles[cf].getSync(key.length, flags, snapshotId)
    if (typeof result !== 'number') return result && plainView(result)
    return result === this.native.constants.NOT_IN_MEMORY_CACHE_FLAG ? notCached : this.#copyValue(result)
  }

  /** Reads on the libuv thread pool. The snapshot must stay open until the promise settles. */
  getAsync(cf: ColumnFamily, key: Uint8Array, snapshotId: number | undefined): Promise<Uint8Array | undefined> {
    return new Promise((resolve, reject) => {
      this.#reserveKeyBuffer(key.length).set(key)
      const onValue = (value: Uint8Array | number | undefined) =>
        resolve(typeof value === 'number' ? this.#copyValue(value) : value && plainView(value))
      this.handles[cf].get(key.length, onValue, reject, snapshotId)
    })
  }

  /**
   * Reads a batch of at least one entry, unless the range is empty.
   *
   * @param shouldStop called after the first entry, and then at least once for each block
   * @param state receives the iterator if the range may have more entries. The caller must close it.
   */
  scan(request: ScanRequest, snapshotId: number | undefined, shouldStop: () => boolean, state?: ScanState): EntryBatch {
    const { keysOnly, maxCount, maxBytes } = request
    const { ITERATOR_RESULT_FAST } = this.native.constants
    const iterator = state?.iterator ?? this.#openIterator(request, snapshotId)
    if (state !== undefined) state.iterator = undefined
    if (state?.slab !== undefined) state.slab.usedBytes = 0
    const slab = state?.slab ?? this.#slab
    const batch = new EntryBatch()
    batch.offsets.push(slab.usedBytes)

    try {
      let checkedBytes = Number.NEGATIVE_INFINITY
      for (; batch.count < maxCount && batch.bytes < maxBytes; batch.count++) {
        if (batch.count > 0 && batch.bytes >= checkedBytes + bytesPerStopCheck) {
          if (shouldStop()) break
          checkedBytes = batch.bytes
        }
        const result = iterator.next()
        if (result === ITERATOR_RESULT_FAST) {
          this.#append(batch, slab, this.#keyPrefixes.of(this.#lengths[0]!))
          this.#append(batch, slab, keysOnly ? emptyBytes : this.#valuePrefixes.of(this.#lengths[1]!))
        } else if (typeof result === 'number') {
          batch.isComplete = true
          break
        } else {
          batch.appendSeparate(plainView(result.key))
          batch.appendSeparate(keysOnly ? emptyBytes : plainView(result.value!))
        }
      }

      batch.buffer = slab.buffer
      if (state !== undefined && !batch.isComplete) state.iterator = iterator
    } finally {
      if (state?.iterator === undefined) iterator.return()
    }

    const isCacheable = request.fillCache && !needsFillingIterator(request) && batch.separate === undefined
    if (isCacheable && batch.count > 0 && ++this.#smallBatchCount % smallBatchesPerFill === 0)
      this.get(request.cf, batch.keyAt(batch.count >> 1), snapshotId, 0)
    return batch
  }

  #openIterator(request: ScanRequest, snapshotId: number | undefined): NativeIterator {
    const { lower, upper } = request
    const { constants, Iterator: NativeIterator } = this.native
    const end = lower.length + upper.length
    this.#reserveKeyBuffer(end).set(lower)
    this.#keyBuffer.set(upper, lower.length)
    const flags =
      (request.isReverse ? constants.ITERATOR_REVERSE_FLAG : 0) |
      (request.keysOnly ? 0 : constants.ITERATOR_INCLUDE_VALUES_FLAG) |
      (snapshotId === undefined ? 0 : constants.ITERATOR_HAS_TRANSACTION_ID_FLAG)
    const options = needsFillingIterator(request) ? fillingIterator : undefined
    return new NativeIterator(this.handles[request.cf], flags, lower.length, lower.length, end, options, snapshotId)
  }

  /** Returns an integer property of a column family, e.g. `num-immutable-mem-table`. */
  property(cf: ColumnFamily | 'meta', name: string): number {
    return Number(this.handles[cf].getDBProperty(`rocksdb.${name}`) ?? 0)
  }

  /**
   * Frees the disk space beyond the end of a new WAL file. At its first write RocksDB preallocates a memtable's size,
   * which can be all the free space of a small disk, and the binding lacks the option `allow_fallocate`.
   * No commit may be in flight until this settles, because it would be cut off. Rejects if a flush deletes the file.
   */
  trimNewWal(): Promise<void> | undefined {
    // A new WAL comes with a new memtable, and so with a new version.
    const version = this.property('meta', 'current-super-version-number')
    if (version === this.#trimmedVersion) return undefined
    this.#trimmedVersion = version
    return trimLastWal(this.path)
  }

  /** Flushes the memtables, and cancels compactions. If it throws, the database stays open. */
  close(): void {
    blockCacheRequests.delete(this)
    if (blockCacheRequests.size > 0) this.native.config({ blockCacheSize: Math.max(...blockCacheRequests.values()) })
    const handles = Object.values(this.handles)
    if (!this.isReadOnly) unflushedDatabases.set(this.path, this)
    // After an error such as a full disk, the binding can close a database only if it has been resumed first.
    if (handles[0]?.opened && handles[0].getLastError()) handles[0].resume()
    for (const handle of handles) handle.close()
    unflushedDatabases.delete(this.path)
  }

  /**
   * Releases a database that `close` could not, once its directory has been renamed. RocksDB cannot resume after most I/O
   * errors, and the binding then closes a database only in order to delete its path, which now has no files.
   */
  abandon(): void {
    assert(!existsSync(this.path), 'a database must be moved away before it is abandoned')
    unflushedDatabases.delete(this.path)
    try {
      this.handles.default.destroy(false)
    } catch {
      // It is closed by now. To delete a path, RocksDB creates it with a lock file, which fails while the fault lasts.
    }
  }

  #reserveKeyBuffer(length: number): Uint8Array {
    if (length <= this.#keyBuffer.length) return this.#keyBuffer
    this.#keyBuffer = new Uint8Array(length)
    this.#keyPrefixes = new Prefixes(this.#keyBuffer)
    for (const handle of Object.values(this.handles)) handle.setDefaultKeyBuffer(this.#keyBuffer)
    return this.#keyBuffer
  }

  #copyValue(length: number): Uint8Array {
    if (length > maxSlabEntryBytes) return this.#valueBuffer.slice(0, length)
    const slab = this.#slab
    slab.reserve(length, slab.usedBytes)
    slab.append(this.#valuePrefixes.of(length))
    return new Uint8Array(slab.buffer, slab.usedBytes - length, length)
  }

  #append(batch: EntryBatch, slab: Slab, field: Uint8Array): void {
    if (slab === this.#slab) batch.appendCopy(slab, field)
    else {
      // No result keeps this slab alive, so it takes large fields too.
      batch.appendSpace(slab, field.length)
      slab.append(field)
    }
  }
}

export function needsFillingIterator({ fillCache = false, maxCount }: ScanRequest): boolean {
  return fillCache && maxCount >= minFillingCount
}

/** Views of the first bytes of a buffer, by length. Creating a view costs more than copying a short value. */
class Prefixes {
  readonly #buffer: Uint8Array
  readonly #views = new Array<Uint8Array | undefined>(maxSlabEntryBytes + 1).fill(undefined)

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer
  }

  of(length: number): Uint8Array {
    if (length > maxSlabEntryBytes) return this.#buffer.subarray(0, length)
    this.#views[length] ??= this.#buffer.subarray(0, length)
    return this.#views[length]
  }
}

async function trimLastWal(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter((name) => /^\d+\.log$/.test(name))
  const last = names.sort((left, right) => Number.parseInt(left, 10) - Number.parseInt(right, 10)).at(-1)!
  const path = join(directory, last)
  await truncate(path, (await stat(path)).size)
}

/** Callers expect the methods of Uint8Array. `Buffer.slice`, for one, does not copy. */
function plainView({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length)
}

function nativeOptions(settings: Settings): NonNullable<Parameters<NativeColumnFamily['open']>[1]> {
  return {
    writeBufferSize: settings.memtableBytes,
    maxWriteBufferNumber: settings.maxMemtableCount,
    // Limits the sum over all column families, which are always flushed together.
    dbWriteBufferSize: Math.max(2 * settings.memtableBytes, MiB(8)),
    // The minimum. Flushed memtables are kept only to detect conflicts between transactions, and ours never overlap.
    maxWriteBufferSizeToMaintain: 1,
    parallelismThreads: settings.maxBackgroundJobs,
    maxOpenFiles: settings.maxOpenFiles,
    bloomFilterBitsPerKey: settings.bloomFilterBitsPerKey,
    // Values of this size go into blob files, which compactions rarely rewrite.
    minBlobSize: 2048,
    // RocksDB crashes if it cannot create the next info log, because the directory is gone or the disk is full. So the log
    // is rotated only when the database opens, and has only warnings and errors.
    maxLogFileSize: 0,
    infoLogLevel: 2,
  }
}
