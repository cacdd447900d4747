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
  type MaybePromise,
} from '@stratakv/core'
import { toDiskKey, toDiskLowerBound, toDiskUpperBound } from './key-space.ts'
import { type LevelEngineOptions, levelEngineOptionsCheck, type ReadMode } from './level-engine-options.ts'
import { fromLevelError } from './level-errors.ts'
import type { LevelFlowControlFactors } from './level-flow-control-factors.ts'
import { LevelIterator } from './level-iterator.ts'
import { type LevelSnapshot, LevelVersion } from './level-version.ts'
import { type OpenedDatabase, openDatabase } from './open-database.ts'
import type { WalSyncer } from './wal-syncer.ts'
import { type LevelDatabase, WriteQueue } from './write-queue.ts'

const batchCheck = is.arrayOf(keyChangeCheck)

/**
 * Opens the engine in `options.path`, creating the database if it does not exist.
 *
 * @throws FileLockedError if another process has it open; EngineCorruptionError; NoSpaceError; FileIoError
 */
export async function openLevelEngine(options: LevelEngineOptions): Promise<KvEngine> {
  checkArgument('options', options, levelEngineOptionsCheck)
  const { db, walSyncer, flowControlFactors } = await openDatabase(options)
  return new LevelEngine({ db, walSyncer, flowControlFactors }, options.path, options.reads ?? 'inline')
}

/** The engine or a snapshot. Closing it closes its iterators. */
interface IteratorOwner {
  readonly iterators: Set<LevelIterator>
}

class LevelEngine implements KvEngine, IteratorOwner {
  readonly supports = { durable: true }
  readonly iterators = new Set<LevelIterator>()
  readonly snapshots = new Set<LevelEngineSnapshot>()
  readonly db: LevelDatabase
  readonly path: string
  readonly reads: ReadMode
  readonly flowControlFactors: LevelFlowControlFactors
  readonly #walSyncer: WalSyncer
  readonly #queue: WriteQueue
  /**
   * The read view (lazy snapshot) that all new readers share. Created on demand and discarded by every write.
   */
  #currentVersion: LevelVersion | undefined
  /** True while LevelDB is writing. */
  #isWriting = false
  #closing: Promise<void> | undefined

  constructor({ db, walSyncer, flowControlFactors }: OpenedDatabase, path: string, reads: ReadMode) {
    this.db = db
    this.path = path
    this.reads = reads
    this.flowControlFactors = flowControlFactors
    this.#walSyncer = walSyncer
    this.#queue = new WriteQueue({
      db,
      walSyncer,
      path,
      beforeChange: () => this.#beforeChange(),
      afterChange: () => this.#afterChange(),
    })
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    this.#checkOpen()
    const diskKey = toDiskKey(cf, key)
    if (!this.#isWriting) return read(this, diskKey)
    // During a write, a read without a snapshot may already see the new data while a snapshot read does not. So this
    // read uses the same version as the snapshot readers. Otherwise a caller could see a write with one kind of read
    // and then miss it with the other.
    const version = this.acquireVersion()
    try {
      return read(this, diskKey, version)
    } finally {
      version.release()
    }
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('keys', keys, is.byteArrays)
    this.#checkOpen()
    // Read from one version, so that the values are consistent even if a batch is written concurrently.
    const version = this.acquireVersion()
    return readMany(this, version, cf, keys, () => version.release())
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('options', options, iterateOptionsCheck)
    this.#checkOpen()
    return createIterator(this, this, this.acquireVersion(), cf, options)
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
    const snapshot = new LevelEngineSnapshot(this, this.acquireVersion())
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

  async compactRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('start', start)
    checkBytes('end', end)
    this.#checkOpen()
    try {
      await this.db.compactRange(toDiskLowerBound(cf, start), toDiskUpperBound(cf, end))
    } catch (thrown) {
      this.#checkOpen()
      throw fromLevelError(this.path, 'compact', thrown)
    }
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('start', start)
    checkBytes('end', end)
    this.#checkOpen()
    const [lowerBound, upperBound] = [toDiskLowerBound(cf, start), toDiskUpperBound(cf, end)]
    if (compareBytes(lowerBound, upperBound) >= 0) return 0
    return this.db.approximateSize(lowerBound, upperBound)
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  /** Returns the current version of the database. The caller must release it. */
  acquireVersion(): LevelVersion {
    if (this.#currentVersion === undefined) {
      this.#currentVersion = new LevelVersion(this.db)
      // While LevelDB writes, the data may change between two reads, so the version needs a real snapshot immediately.
      if (this.#isWriting) this.#currentVersion.takeSnapshot()
    }
    this.#currentVersion.acquire()
    return this.#currentVersion
  }

  #beforeChange(): void {
    this.#isWriting = true
    if (this.#currentVersion?.pin() === false) this.#dropVersion()
  }

  #afterChange(): void {
    this.#isWriting = false
    this.#dropVersion()
  }

  #dropVersion(): void {
    this.#currentVersion?.retire()
    this.#currentVersion = undefined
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
    for (const iterator of [...this.iterators]) iterator.close()
    for (const snapshot of [...this.snapshots]) snapshot.release()
    await this.#queue.drain()
    this.#dropVersion()
    await this.#walSyncer.close()
    await this.db.close()
  }
}

class LevelEngineSnapshot implements EngineSnapshot, IteratorOwner {
  readonly iterators = new Set<LevelIterator>()
  readonly #engine: LevelEngine
  #version: LevelVersion | undefined

  constructor(engine: LevelEngine, version: LevelVersion) {
    this.#engine = engine
    this.#version = version
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    return read(this.#engine, toDiskKey(cf, key), this.#checkedVersion())
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('keys', keys, is.byteArrays)
    return readMany(this.#engine, this.#checkedVersion(), cf, keys, () => {})
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkArgument('cf', cf, is.columnFamily)
    checkArgument('options', options, iterateOptionsCheck)
    const version = this.#checkedVersion()
    version.acquire()
    return createIterator(this.#engine, this, version, cf, options)
  }

  release(): void {
    if (this.#version === undefined) return
    for (const iterator of [...this.iterators]) iterator.close()
    this.#version.release()
    this.#version = undefined
    this.#engine.snapshots.delete(this)
  }

  #checkedVersion(): LevelVersion {
    if (this.#version === undefined) throw new ClosedError('engine snapshot')
    return this.#version
  }
}

/** The fields of the engine that a read needs. */
type ReadContext = Pick<LevelEngine, 'db' | 'path' | 'reads'>

/**
 * Reads a value. The caller may release `version` immediately, because a snapshot stays open until its reads finish.
 */
function read(context: ReadContext, diskKey: Uint8Array, version?: LevelVersion): MaybePromise<Uint8Array | undefined> {
  return context.reads === 'inline' ? readInline(context, diskKey, version) : readThreaded(context, diskKey, version)
}

function readInline(context: ReadContext, diskKey: Uint8Array, version?: LevelVersion): Uint8Array | undefined {
  const snapshot = version?.snapshot
  try {
    // abstract-level is faster without an options object.
    return snapshot === undefined ? context.db.getSync(diskKey) : context.db.getSync(diskKey, readOptions(snapshot))
  } catch (thrown) {
    throw fromLevelError(context.path, 'read', thrown)
  }
}

/**
 * Reads on the thread pool. Without a snapshot, classic-level takes an implicit snapshot when the read is submitted, so
 * the read sees no later write.
 */
async function readThreaded(
  context: ReadContext,
  diskKey: Uint8Array,
  version?: LevelVersion,
): Promise<Uint8Array | undefined> {
  try {
    return await context.db.get(diskKey, readOptions(version?.snapshot))
  } catch (thrown) {
    throw fromLevelError(context.path, 'read', thrown)
  }
}

/** Reads several values. `done` is called when the version is no longer needed. */
function readMany(
  context: ReadContext,
  version: LevelVersion,
  cf: ColumnFamily,
  keys: readonly Uint8Array[],
  done: () => void,
): MaybePromise<(Uint8Array | undefined)[]> {
  if (context.reads === 'threaded') return readManyThreaded(context, version, cf, keys).finally(done)
  try {
    return keys.map((key) => readInline(context, toDiskKey(cf, key), version))
  } finally {
    done()
  }
}

async function readManyThreaded(
  context: ReadContext,
  version: LevelVersion,
  cf: ColumnFamily,
  keys: readonly Uint8Array[],
): Promise<(Uint8Array | undefined)[]> {
  const diskKey = keys.map((key) => toDiskKey(cf, key))
  try {
    return await context.db.getMany(diskKey, readOptions(version.snapshot))
  } catch (thrown) {
    throw fromLevelError(context.path, 'read', thrown)
  }
}

interface ViewOptions {
  readonly snapshot?: LevelSnapshot
  readonly keyEncoding: 'view'
  readonly valueEncoding: 'view'
}

/** Options for a read. They include the encodings, because abstract-level would otherwise copy the options for each read. */
function readOptions(snapshot: LevelSnapshot | undefined): ViewOptions {
  const encodings = { keyEncoding: 'view', valueEncoding: 'view' } as const
  return snapshot === undefined ? encodings : { snapshot, ...encodings }
}

function createIterator(
  context: ReadContext,
  owner: IteratorOwner,
  version: LevelVersion,
  cf: ColumnFamily,
  options: IterateOptions,
): LevelIterator {
  const deps = {
    db: context.db,
    path: context.path,
    reads: context.reads,
    version,
    onClose: (closed: LevelIterator) => void owner.iterators.delete(closed),
  }
  const iterator = new LevelIterator(deps, cf, options)
  owner.iterators.add(iterator)
  return iterator
}
