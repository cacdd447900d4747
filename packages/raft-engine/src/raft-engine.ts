import {
  type Checksum,
  type Clock,
  ClosedError,
  type Compressor,
  type FileLock,
  type FileSystem,
  InvalidArgumentError,
  isPromise,
  type LogIndex,
  type MaybePromise,
  type MemoryUsage,
  noTelemetry,
  type RaftLogChange,
  type RaftLogEngine,
  type RaftLogReadOptions,
  type RaftLogValue,
  type RaftLogValueRange,
  type RaftLogWriteOptions,
  type RegionId,
  type Telemetry,
} from '@stratakv/core'
import {
  checkArgument,
  is,
  raftLogChangeCheck,
  raftLogCompactedError,
  raftLogUnavailableError,
  raftLogWriteOptionsCheck,
  releaseAll,
} from '@stratakv/core/internal'
import { createChecksum, createCompressor, createKernels } from '@stratakv/wasm'
import { BlockCache } from './block-cache.ts'
import { BlockReader } from './block-reader.ts'
import { EntryReader } from './entry-reader.ts'
import { BatchReader } from './format/batch-reader.ts'
import { LogBatchWriter } from './format/batch-writer.ts'
import { type LogTruncation, type RaftEngineListener, raftEngineListenerCheck } from './listener.ts'
import { LiveCounts } from './live-counts.ts'
import { readLogBounds, writeLogBounds } from './log-bounds.ts'
import { listLogFiles, lockDirectories } from './log-directory.ts'
import { FileTable } from './log-file.ts'
import { MemTables } from './memtables.ts'
import { RaftEngineMetrics } from './metrics.ts'
import { type RaftEngineOptions, raftEngineOptionsCheck, sanitizeOptions } from './options.ts'
import { PipeLog, type PipeLogDeps } from './pipe-log.ts'
import { Poison } from './poison.ts'
import { Purger } from './purger.ts'
import { checkBounds, recoverQueue } from './recovery.ts'
import { RecycledFiles, removeDurably } from './recycled-files.ts'
import { LogReplayer } from './replay.ts'
import { Rewriter } from './rewriter.ts'
import { TailAppend } from './tail-append.ts'
import { verifyCodecs } from './verify-codecs.ts'
import { WriteQueue } from './write-queue.ts'

/** The engine's dependencies. */
export interface RaftEngineDeps {
  /** The file system that holds the log. The engine does not close it. */
  readonly fileSystem: FileSystem
  /** Used only to measure durations for metrics and for the write pipelining heuristic. */
  readonly clock: Clock
  /** Computes every CRC32 that the engine writes or verifies. Default: the built-in implementation. */
  readonly checksum?: Checksum
  /** Compresses and decompresses every LZ4 block of the log. Default: the built-in implementation. */
  readonly compressor?: Compressor
  readonly telemetry?: Telemetry
  readonly listeners?: readonly RaftEngineListener[]
}

/** A {@link RaftLogEngine} that also has statistics, and can serve as a plain write-ahead log. */
export interface RaftEngine extends RaftLogEngine {
  readonly stats: RaftEngineStats
  /**
   * Atomically adds entries to the end of a region's log, and resolves to the index of the first. Concurrent calls get
   * their indexes in call order and share a sync. (An `append` change of `write` names its index instead, and replaces
   * the entries from there on, as Raft needs.)
   *
   * Indexes start at 1. They continue after all entries have been compacted, because the next one is stored under the
   * region's key `raft-engine/next-index`. Only `clean` resets them.
   *
   * @param entries at least one; they are copied
   * @param options default: `{ sync: true }`
   * @throws RaftLogError with `RAFT_LOG_BATCH_TOO_LARGE` or `RAFT_LOG_POISONED`
   * @throws NoSpaceError, FileIoError; a failed call uses up no index
   */
  append(regionId: RegionId, entries: readonly Uint8Array[], options?: RaftLogWriteOptions): Promise<LogIndex>
}

/** Counts of an engine's files and live entries. */
export interface RaftEngineStats {
  readonly appendFileCount: number
  readonly rewriteFileCount: number
  readonly recycledFileCount: number
  /** Sequence numbers of the oldest append file and the active append file. */
  readonly appendSpan: readonly [firstSeq: number, activeSeq: number]
  readonly rewriteSpan: readonly [firstSeq: number, activeSeq: number]
  /** Number of live entries and key-value pairs in the append queue. */
  readonly appendLiveCount: number
  readonly rewriteLiveCount: number
  /** Fraction of the rewrite queue that is garbage, from 0 to 1. */
  readonly rewriteGarbageRatio: number
  /** Memory used by the memtables and the block cache. */
  readonly memoryBytes: number
}

const raftEngineDepsCheck = is.object<RaftEngineDeps>({
  fileSystem: is.fileSystem,
  clock: is.clock,
  checksum: is.optional(is.checksum),
  compressor: is.optional(is.implementing('Compressor', 'compressBound', 'compressInto', 'decompress')),
  telemetry: is.optional(is.telemetry),
  listeners: is.optional(is.arrayOf(raftEngineListenerCheck)),
})
const changesCheck = is.arrayOf(raftLogChangeCheck)

/**
 * Opens the log in `options.directory` and recovers it. The directory must not be in use by another engine.
 * @throws InvalidArgumentError if a custom checksum or compressor fails the known-answer test
 * @throws RaftLogCorruptionError if synced data is damaged or missing; see {@link RecoveryMode}
 * @throws RAFT_ENGINE_OPTION, FileLockedError, NoSpaceError, FileIoError
 * @example
 * ```ts
 * import { systemClock } from '@stratakv/core'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { openRaftEngine } from '@stratakv/raft-engine'
 *
 * const deps = { fileSystem: createNodeFileSystem(), clock: systemClock() }
 * const log = await openRaftEngine(deps, { directory: 'outbox' })
 * const index = await log.append(1, [new TextEncoder().encode('order paid')])
 * console.log(index, new TextDecoder().decode(await log.entry(1, index)))
 * await log.close()
 * ```
 */
export async function openRaftEngine(deps: RaftEngineDeps, options: RaftEngineOptions): Promise<RaftEngine> {
  checkArgument('deps', deps, raftEngineDepsCheck)
  checkArgument('options', options, raftEngineOptionsCheck)
  verifyCodecs(deps)
  const sanitized = sanitizeOptions(options)
  const { fileSystem, clock, listeners = [] } = deps
  const checksum = deps.checksum ?? createChecksum()
  const compressor = deps.compressor ?? createCompressor()
  const cache = new BlockCache(sanitized.readCacheSize)
  const files = new FileTable(({ slot }) => cache.dropFile(slot))
  const counts = new LiveCounts(files)
  const regions = new MemTables(counts)
  const metrics = new RaftEngineMetrics(deps.telemetry ?? noTelemetry())
  const poison = new Poison()
  const locks = await lockDirectories(fileSystem, sanitized)
  const pipes: PipeLog[] = []
  try {
    const report = (truncation: LogTruncation): void => {
      for (const listener of listeners) listener.onTruncated?.(truncation)
    }
    const listing = await listLogFiles(fileSystem, sanitized, report)
    const logBounds = await readLogBounds({ fileSystem, checksum }, sanitized.directory)
    const replayer = new LogReplayer(regions, new MemTables(counts), new BatchReader(checksum))
    const recoveryDeps = { fileSystem, checksum, files, replayer, logBounds, report }
    const recycled = sanitized.enableLogRecycle ? new RecycledFiles(fileSystem, sanitized, metrics) : undefined
    await checkBounds(listing, recoveryDeps, sanitized)

    // The writes take turns, because an older `firstSeq` must not replace a newer one.
    let lastBoundsWrite = Promise.resolve()
    const recordBounds = (): Promise<void> => {
      const write = () =>
        writeLogBounds({ fileSystem, checksum }, sanitized.directory, {
          append: append.bounds,
          rewrite: rewrite.bounds,
        })
      lastBoundsWrite = lastBoundsWrite.then(write, write)
      return lastBoundsWrite
    }
    const pipeDeps: PipeLogDeps = {
      fileSystem,
      clock,
      checksum,
      files,
      metrics,
      listeners,
      poison,
      recycled,
      recordBounds,
    }
    const openQueue = async (queue: 'append' | 'rewrite'): Promise<PipeLog> => {
      const recovered = await recoverQueue(queue, listing[queue], recoveryDeps, sanitized)
      const pipe = new PipeLog(queue, pipeDeps, sanitized, recovered)
      pipes.push(pipe)
      return pipe
    }
    const rewrite = await openQueue('rewrite')
    const append = await openQueue('append')
    replayer.finish()
    if (recycled !== undefined) await recycled.prefill(listing.reserved, append.fileCount)
    else for (const file of listing.reserved) await removeDurably(fileSystem, file)
    for (const pipe of pipes) await pipe.start()
    await recordBounds()

    const blocks = new BlockReader({ files, checksum, compressor, cache })
    const newWriter = () =>
      new LogBatchWriter(
        {
          createKernels: () => createKernels({ maxMemoryBytes: maxArenaBytes }),
          customChecksum: deps.checksum,
          customCompressor: deps.compressor,
        },
        {
          compressionThresholdBytes: sanitized.batchCompressionThreshold,
          compressionAcceleration: sanitized.compressionLevel,
        },
      )
    const writeQueue = new WriteQueue({
      clock,
      pipe: append,
      regions,
      newWriter,
      metrics,
      listeners,
      poison,
      hasFallbackSpace: () => sanitized.spillDirectory !== undefined || (recycled?.count ?? 0) > 0,
    })
    const syncAppended = async (): Promise<void> => {
      if (!append.isSynced) await writeQueue.write([], true)
    }
    const rewriter = new Rewriter({
      clock,
      files,
      regions,
      blocks,
      pipe: rewrite,
      writer: newWriter(),
      metrics,
      syncAppended,
    })
    const purger = new Purger(
      {
        clock,
        files,
        counts,
        regions,
        append,
        rewrite,
        rewriter,
        metrics,
        poison,
        syncAppended,
        recycled,
        rotateAppendQueue: () => writeQueue.rotate(),
      },
      sanitized,
    )
    return new RaftEngineImpl({
      clock,
      files,
      counts,
      regions,
      cache,
      metrics,
      append,
      rewrite,
      recycled,
      writeQueue,
      purger,
      entryReader: new EntryReader(files, blocks, sanitized),
      poison,
      locks,
      recordBounds,
      zeroCopy: sanitized.zeroCopy,
    })
  } catch (error) {
    await releaseAll([...pipes, ...locks]).catch(() => {})
    throw error
  }
}

/** Maximum WASM memory of one batch writer, which must hold the largest write and its compressed form. */
const maxArenaBytes = 2 ** 32 - 65536

interface Components {
  readonly clock: Clock
  readonly files: FileTable
  readonly counts: LiveCounts
  readonly regions: MemTables
  readonly cache: BlockCache
  readonly metrics: RaftEngineMetrics
  readonly append: PipeLog
  readonly rewrite: PipeLog
  readonly recycled: RecycledFiles | undefined
  readonly writeQueue: WriteQueue
  readonly purger: Purger
  readonly entryReader: EntryReader
  readonly poison: Poison
  readonly locks: readonly FileLock[]
  readonly zeroCopy: boolean
  readonly recordBounds: () => Promise<void>
}

const purgeOptionsCheck = is.options<{ readonly isSpaceShort?: boolean }>({ isSpaceShort: is.boolean })

class RaftEngineImpl implements RaftEngine {
  readonly supports = { durable: true }
  readonly #components: Components
  #closing: Promise<void> | undefined

  constructor(components: Components) {
    this.#components = components
  }

  write(changes: readonly RaftLogChange[], options: RaftLogWriteOptions): Promise<number> {
    try {
      checkArgument('changes', changes, changesCheck)
      checkArgument('options', options, raftLogWriteOptionsCheck)
    } catch (error) {
      return Promise.reject(error)
    }
    const { sync } = options
    if (this.#closing !== undefined) return Promise.reject(closedError())
    return this.#components.writeQueue.write(this.#components.zeroCopy ? changes : changes.map(copyChange), sync)
  }

  async append(
    regionId: RegionId,
    entries: readonly Uint8Array[],
    options: RaftLogWriteOptions = { sync: true },
  ): Promise<LogIndex> {
    checkArgument('regionId', regionId, is.unsigned)
    checkArgument('entries', entries, is.byteArrays)
    checkArgument('options', options, raftLogWriteOptionsCheck)
    if (entries.length === 0) throw new InvalidArgumentError('entries', 'must not be empty')
    this.#checkOpen()

    const append = new TailAppend(regionId, entries)
    await this.#components.writeQueue.write(append.changes, options.sync, append)
    return append.firstIndex
  }

  async sync(): Promise<void> {
    this.#checkOpen()
    await this.#components.writeQueue.write([], true)
  }

  get(regionId: RegionId, key: Uint8Array): Uint8Array | undefined {
    this.#checkOpen()
    const { clock, metrics } = this.#components
    const started = clock.now()
    const value = this.#region(regionId)?.get(key)?.value
    metrics.observeValueRead(clock.now() - started)
    return value === undefined || this.#components.zeroCopy ? value : copy(value)
  }

  values(regionId: RegionId, range: RaftLogValueRange = {}): readonly RaftLogValue[] {
    this.#checkOpen()
    const values = this.#region(regionId)?.values(range) ?? []
    return this.#components.zeroCopy ? values : values.map(([key, value]) => [copy(key), copy(value)])
  }

  entry(regionId: RegionId, index: LogIndex): MaybePromise<Uint8Array | undefined> {
    checkArgument('index', index, is.unsigned)
    this.#checkOpen()
    const region = this.#region(regionId)
    const firstIndex = region?.firstIndex
    if (region === undefined || firstIndex === undefined) return undefined
    if (index < firstIndex || index > region.lastIndex!) return undefined
    const result = this.#components.entryReader.read(region, region.positionOf(index), 1, 0)
    return isPromise(result) ? result.then(([entry]) => entry) : result[0]
  }

  entries(
    regionId: RegionId,
    from: LogIndex,
    to: LogIndex,
    options: RaftLogReadOptions = {},
  ): MaybePromise<readonly Uint8Array[]> {
    const { maxBytes = Number.POSITIVE_INFINITY } = options
    this.#checkOpen()
    checkArgument('from', from, is.unsigned)
    checkArgument('to', to, is.unsigned)
    if (from >= to) return []

    const region = this.#region(regionId)
    const firstIndex = region?.firstIndex
    if (region === undefined || firstIndex === undefined) throw raftLogUnavailableError(regionId, from, undefined)
    if (from < firstIndex) throw raftLogCompactedError(regionId, from, firstIndex)
    const lastIndex = region.lastIndex!
    if (to > lastIndex + 1) throw raftLogUnavailableError(regionId, Math.max(from, lastIndex + 1), lastIndex)

    const { clock, metrics } = this.#components
    const started = clock.now()
    const result = this.#components.entryReader.read(region, region.positionOf(from), to - from, maxBytes)
    if (!isPromise(result)) {
      metrics.observeEntriesRead(clock.now() - started, result.length)
      return result
    }
    return result.then((entries) => {
      metrics.observeEntriesRead(clock.now() - started, entries.length)
      return entries
    })
  }

  firstIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    return this.#region(regionId)?.firstIndex
  }

  lastIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    return this.#region(regionId)?.lastIndex
  }

  regions(): RegionId[] {
    this.#checkOpen()
    return this.#components.regions.ids()
  }

  async purge(options: { readonly isSpaceShort?: boolean } = {}): Promise<RegionId[]> {
    this.#checkOpen()
    checkArgument('options', options, purgeOptionsCheck)
    return this.#components.purger.purge(options.isSpaceShort ?? false)
  }

  usedBytes(): number {
    this.#checkOpen()
    return this.#components.append.usedBytes + this.#components.rewrite.usedBytes
  }

  memoryUsage(): MemoryUsage[] {
    this.#checkOpen()
    const { regions, cache } = this.#components
    return [
      { owner: 'raft_engine-index', space: 'js', bytes: regions.memoryBytes },
      { owner: 'raft_engine-block_cache', space: 'js', bytes: cache.usedBytes },
    ]
  }

  get stats(): RaftEngineStats {
    this.#checkOpen()
    const { append, rewrite, recycled, counts, regions, cache } = this.#components
    return {
      appendFileCount: append.fileCount,
      rewriteFileCount: rewrite.fileCount,
      recycledFileCount: recycled?.count ?? 0,
      appendSpan: [append.firstSeq, append.active.seq],
      rewriteSpan: [rewrite.firstSeq, rewrite.active.seq],
      appendLiveCount: counts.live('append'),
      rewriteLiveCount: counts.live('rewrite'),
      rewriteGarbageRatio: counts.garbageRatio,
      memoryBytes: regions.memoryBytes + cache.usedBytes,
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    const { writeQueue, purger, append, rewrite, recycled, cache, poison, locks, recordBounds } = this.#components
    await writeQueue.waitForIdle()
    await purger.waitForIdle()
    try {
      await releaseAll([append, rewrite])
      if (poison.isSet) return
      await recycled?.close()
      await recordBounds()
    } finally {
      cache.clear()
      await releaseAll(locks)
    }
  }

  #region(regionId: RegionId) {
    checkArgument('regionId', regionId, is.unsigned)
    return this.#components.regions.get(regionId)
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw closedError()
  }
}

const copy = (bytes: Uint8Array) => new Uint8Array(bytes)

function copyChange(change: RaftLogChange): RaftLogChange {
  if (change.type === 'append') return { ...change, entries: change.entries.map(copy) }
  if (change.type === 'put') return { ...change, key: copy(change.key), value: copy(change.value) }
  return change.type === 'delete' ? { ...change, key: copy(change.key) } : { ...change }
}

function closedError(): ClosedError {
  return new ClosedError('Raft engine')
}
