import {
  ClosedError,
  type ColumnFamily,
  checkArgument,
  checkBytes,
  compareBytes,
  type EngineIterator,
  type EngineSnapshot,
  type EngineWriteOptions,
  engineWriteOptionsCheck,
  type IterateOptions,
  is,
  iterateOptionsCheck,
  type KeyChange,
  type KvEngine,
  keyChangeCheck,
} from '@stratakv/core'
import { toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import { openDatabase } from './open-database.ts'
import type { RocksdbDatabase } from './rocksdb-binding.ts'
import {
  defaultMaxMemtableCount,
  type RocksdbEngineOptions,
  rocksdbEngineOptionsCheck,
} from './rocksdb-engine-options.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'
import { RocksdbFlowControlFactors } from './rocksdb-flow-control-factors.ts'
import { RocksdbIterator } from './rocksdb-iterator.ts'
import { RocksdbSharedSnapshot } from './rocksdb-shared-snapshot.ts'
import type { WalSyncer } from './wal-syncer.ts'
import { WriteQueue } from './write-queue.ts'

const batchCheck = is.arrayOf(keyChangeCheck)

/**
 * Opens the engine in `options.path`, creating the database if it does not exist.
 *
 * @throws RocksdbUnavailableError; FileLockedError if another process has it open; EngineCorruptionError; NoSpaceError;
 * FileIoError
 */
export async function openRocksdbEngine(options: RocksdbEngineOptions): Promise<KvEngine> {
  checkArgument('options', options, rocksdbEngineOptionsCheck)
  const { db, walSyncer } = await openDatabase(options)
  const flowControlFactors = await RocksdbFlowControlFactors.watch(
    db,
    options.maxMemtableCount ?? defaultMaxMemtableCount,
  )
  return new RocksdbEngine(db, walSyncer, options.path, flowControlFactors)
}

/** The engine or a snapshot. Closing it closes its iterators. */
interface IteratorOwner {
  readonly iterators: Set<RocksdbIterator>
}

class RocksdbEngine implements KvEngine, IteratorOwner {
  readonly supports = { durable: true }
  readonly iterators = new Set<RocksdbIterator>()
  readonly snapshots = new Set<RocksdbEngineSnapshot>()
  readonly path: string
  readonly flowControlFactors: RocksdbFlowControlFactors
  readonly #db: RocksdbDatabase
  readonly #walSyncer: WalSyncer
  readonly #queue: WriteQueue
  /** The snapshot that new readers share. Created on demand, and reset by every write. */
  #sharedSnapshot: RocksdbSharedSnapshot | undefined
  #closing: Promise<void> | undefined

  constructor(db: RocksdbDatabase, walSyncer: WalSyncer, path: string, flowControlFactors: RocksdbFlowControlFactors) {
    this.#db = db
    this.path = path
    this.flowControlFactors = flowControlFactors
    this.#walSyncer = walSyncer
    this.#queue = new WriteQueue({ db, walSyncer, path, afterChange: () => this.#retireSharedSnapshot() })
  }

  async get(cf: ColumnFamily, key: Uint8Array): Promise<Uint8Array | undefined> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    const [value] = await this.getMany(cf, [key])
    return value
  }

  async getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('keys', keys, is.byteArrays)
    this.#checkOpen()
    const sharedSnapshot = this.acquireSharedSnapshot()
    try {
      return await readMany(this.path, sharedSnapshot, cf, keys)
    } finally {
      sharedSnapshot.release()
    }
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('options', options, iterateOptionsCheck)
    this.#checkOpen()
    return createIterator(this.path, this, this.acquireSharedSnapshot(), cf, options)
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    return this.#runIfOpen(() => {
      checkArgument('batch', batch, batchCheck)
      checkArgument('options', options, engineWriteOptionsCheck)
      return this.#queue.write(batch, options)
    })
  }

  syncWal(): Promise<void> {
    return this.#runIfOpen(() => this.#queue.write([], { sync: true }))
  }

  snapshot(): EngineSnapshot {
    this.#checkOpen()
    const snapshot = new RocksdbEngineSnapshot(this, this.acquireSharedSnapshot())
    this.snapshots.add(snapshot)
    return snapshot
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    return this.#runIfOpen(() => {
      checkArgument('cf', cf, is.columnFamily)
      checkBytes('start', start)
      checkBytes('end', end)
      checkArgument('options', options, engineWriteOptionsCheck)
      return this.flowControlFactors.countRangeDeletion(this.#queue.deleteRange(cf, start, end, options))
    })
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('start', start)
    checkBytes('end', end)
    this.#checkOpen()
    const [lowerBound, upperBound] = [toDiskLowerBound(cf, start), toDiskUpperBound(cf, end)]
    if (compareBytes(lowerBound, upperBound) >= 0) return 0
    try {
      return await this.#db.approximateSize(lowerBound, upperBound)
    } catch (thrown) {
      throw fromRocksdbError(this.path, 'read', thrown)
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  /** Returns a shared snapshot of the current state of the database. The caller must release it. */
  acquireSharedSnapshot(): RocksdbSharedSnapshot {
    this.#sharedSnapshot ??= new RocksdbSharedSnapshot(this.#db)
    this.#sharedSnapshot.acquire()
    return this.#sharedSnapshot
  }

  #retireSharedSnapshot(): void {
    this.#sharedSnapshot?.retire()
    this.#sharedSnapshot = undefined
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('engine')
  }

  /** Calls `run` unless the engine is closed. Synchronous exceptions become rejections. */
  #runIfOpen(run: () => Promise<void>): Promise<void> {
    try {
      this.#checkOpen()
      return run()
    } catch (error) {
      return Promise.reject(error)
    }
  }

  async #close(): Promise<void> {
    this.flowControlFactors.close()
    for (const iterator of [...this.iterators]) iterator.close()
    for (const snapshot of [...this.snapshots]) snapshot.release()
    await this.#queue.drain()
    this.#retireSharedSnapshot()
    await this.#walSyncer.close()
    // This waits for in-flight reads.
    await this.#db.close()
  }
}

class RocksdbEngineSnapshot implements EngineSnapshot, IteratorOwner {
  readonly iterators = new Set<RocksdbIterator>()
  readonly #engine: RocksdbEngine
  #sharedSnapshot: RocksdbSharedSnapshot | undefined

  constructor(engine: RocksdbEngine, sharedSnapshot: RocksdbSharedSnapshot) {
    this.#engine = engine
    this.#sharedSnapshot = sharedSnapshot
  }

  async get(cf: ColumnFamily, key: Uint8Array): Promise<Uint8Array | undefined> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    const [value] = await readMany(this.#engine.path, this.#requireSharedSnapshot(), cf, [key])
    return value
  }

  async getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('keys', keys, is.byteArrays)
    return readMany(this.#engine.path, this.#requireSharedSnapshot(), cf, keys)
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('options', options, iterateOptionsCheck)
    const sharedSnapshot = this.#requireSharedSnapshot()
    sharedSnapshot.acquire()
    return createIterator(this.#engine.path, this, sharedSnapshot, cf, options)
  }

  release(): void {
    if (this.#sharedSnapshot === undefined) return
    for (const iterator of [...this.iterators]) iterator.close()
    this.#sharedSnapshot.release()
    this.#sharedSnapshot = undefined
    this.#engine.snapshots.delete(this)
  }

  #requireSharedSnapshot(): RocksdbSharedSnapshot {
    if (this.#sharedSnapshot === undefined) throw new ClosedError('engine snapshot')
    return this.#sharedSnapshot
  }
}

/**
 * Reads several values. `sharedSnapshot` may be released before the read finishes, because RocksDB keeps the snapshot
 * of an in-flight read alive.
 */
async function readMany(
  path: string,
  sharedSnapshot: RocksdbSharedSnapshot,
  cf: ColumnFamily,
  keys: readonly Uint8Array[],
): Promise<(Uint8Array | undefined)[]> {
  if (keys.length === 0) return []
  const batch = sharedSnapshot.session.read({ capacity: keys.length, autoDestroy: true })
  const values = keys.map((key) => batch.get(toDiskKey(cf, key)))
  batch.tryFlush()
  try {
    return (await Promise.all(values)).map((value) => value ?? undefined)
  } catch (thrown) {
    throw fromRocksdbError(path, 'read', thrown)
  }
}

function createIterator(
  path: string,
  owner: IteratorOwner,
  sharedSnapshot: RocksdbSharedSnapshot,
  cf: ColumnFamily,
  options: IterateOptions,
): RocksdbIterator {
  const onClose = (closed: RocksdbIterator) => void owner.iterators.delete(closed)
  const iterator = new RocksdbIterator({ path, sharedSnapshot, onClose }, cf, options)
  owner.iterators.add(iterator)
  return iterator
}
