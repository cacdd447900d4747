import {
  type ByteCount,
  type LogIndex,
  MiB,
  type RaftLogChange,
  type RaftLogEngine,
  type RegionId,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { RaftEngineError } from './raft-engine-error.ts'

/** Region that holds the in-progress marker in the target. PD never allocates region id 0. */
const markerRegionId: RegionId = 0
const markerKey: Uint8Array = new TextEncoder().encode('copy')
/** Only the presence of the key is checked. */
const markerValue: Uint8Array = new TextEncoder().encode('in progress')

/** Maximum number of entries per read. A byte limit alone would not bound the number of empty entries. */
const maxReadCount = 4096

/** Progress of a copy. */
export interface RaftLogCopyProgress {
  readonly regionsDone: number
  readonly regionsTotal: number
  readonly entriesDone: number
  readonly entriesTotal: number
  /** Total size of the payloads, keys and values copied so far. */
  readonly bytesDone: number
}

/** Options of {@link copyRaftLogs}. */
export interface RaftLogCopyOptions {
  /** Called after every batch. */
  readonly onProgress?: (progress: RaftLogCopyProgress) => void
  /**
   * Target size of a batch; the last entry or value may exceed it. Two batches are in memory at a time. Default: 4 MiB.
   */
  readonly bytesPerBatch?: ByteCount
  /** Aborts the copy between batches with the signal's reason, leaving the target marked as an unfinished copy. */
  readonly signal?: AbortSignal
}

function raftLogSourceChangedError(regionId: RegionId): RaftEngineError {
  return new RaftEngineError(
    'RAFT_LOG_SOURCE_CHANGED',
    `region ${regionId} changed during the copy: stop all writes to the source and retry`,
  )
}

const raftLogCopyOptionsCheck = is.options<RaftLogCopyOptions>({
  onProgress: is.function,
  bytesPerBatch: is.number(1),
  signal: is.abortSignal,
})

/**
 * Returns true if a copy into `engine` was aborted, failed or crashed. A node must not start on such an engine. Calling
 * `copyRaftLogs` again restarts the copy from the beginning.
 */
export async function isUnfinishedCopy(engine: RaftLogEngine): Promise<boolean> {
  return (await engine.get(markerRegionId, markerKey)) !== undefined
}

/**
 * Copies all regions, with their entries and key-value pairs, between two Raft log engines of any kind. The target must
 * be empty or an unfinished copy. There must be no other writes to either engine during the copy. When the promise
 * resolves, the copy is durable (if the target supports durability).
 *
 * The target is always either complete or marked as unfinished: a marker is synced before anything else and removed
 * once all data is durable. {@link isUnfinishedCopy} checks for it. An unfinished copy is restarted rather than
 * resumed, because the source may have changed since.
 *
 * @throws RAFT_LOG_NOT_EMPTY, RAFT_LOG_UNFINISHED_COPY, RAFT_LOG_SOURCE_CHANGED, and any read or write error
 */
export async function copyRaftLogs(
  source: RaftLogEngine,
  target: RaftLogEngine,
  options: RaftLogCopyOptions = {},
): Promise<RaftLogCopyProgress> {
  checkArgument('source', source, is.raftLogEngine)
  checkArgument('target', target, is.raftLogEngine)
  checkArgument('options', options, raftLogCopyOptionsCheck)
  if (await isUnfinishedCopy(source))
    throw new RaftEngineError(
      'RAFT_LOG_UNFINISHED_COPY',
      'the source is itself an unfinished copy: copy from the original source instead',
    )

  await clearTarget(target)
  const regions = listRegions(source)
  const writer = new CopyWriter(target, regions, options)
  await target.write([{ type: 'put', regionId: markerRegionId, key: markerKey, value: markerValue }], { sync: true })

  for (const region of regions) {
    await copyRegion(source, region, writer)
    writer.regionDone()
  }
  await writer.flush()
  await writer.waitForLastWrite()

  checkUnchanged(source, regions)
  await target.sync()
  await target.write([{ type: 'clean', regionId: markerRegionId }], { sync: true })
  return writer.progress
}

/** A source region at the start of the copy. Its entries are `[firstIndex, endIndex)`. */
interface SourceRegion {
  readonly regionId: RegionId
  readonly firstIndex: LogIndex
  readonly endIndex: LogIndex
}

function listRegions(source: RaftLogEngine): SourceRegion[] {
  return source.regions().map((regionId) => {
    const firstIndex = source.firstIndex(regionId)
    if (firstIndex === undefined) return { regionId, firstIndex: 0, endIndex: 0 }
    return { regionId, firstIndex, endIndex: source.lastIndex(regionId)! + 1 }
  })
}

async function clearTarget(target: RaftLogEngine): Promise<void> {
  const regionIds = target.regions()
  if (regionIds.length === 0) return
  // Ignore regions with neither entries nor values: engines may or may not list them.
  const valueCounts = await Promise.all(regionIds.map(async (regionId) => (await target.values(regionId)).length))
  const nonEmpty = regionIds.filter((regionId, at) => valueCounts[at]! > 0 || target.firstIndex(regionId) !== undefined)
  if (nonEmpty.length > 0 && !(await isUnfinishedCopy(target)))
    throw new RaftEngineError(
      'RAFT_LOG_NOT_EMPTY',
      `cannot copy Raft logs: the target must be empty, but it contains ${nonEmpty.length} regions`,
    )
  // The marker is removed last, so the target counts as an unfinished copy until then.
  for (const regionId of regionIds.filter((id) => id !== markerRegionId)) {
    await target.write([{ type: 'clean', regionId }], { sync: false })
  }
}

async function copyRegion(source: RaftLogEngine, region: SourceRegion, writer: CopyWriter): Promise<void> {
  const { regionId, firstIndex, endIndex } = region
  for (let at = firstIndex; at < endIndex;) {
    const to = Math.min(at + maxReadCount, endIndex)
    const entries = await readSource(region, () =>
      source.entries(regionId, at, to, { maxBytes: writer.remainingBytes }),
    )
    await writer.add({ type: 'append', regionId, firstIndex: at, entries }, totalByteLength(entries))
    at += entries.length
  }
  for (const [key, value] of await source.values(regionId)) {
    await writer.add({ type: 'put', regionId, key, value }, key.length + value.length)
  }
}

/**
 * Runs a read on the source. An entry that existed at the start of the copy and is now missing means that the source
 * was modified.
 *
 * @throws RAFT_LOG_SOURCE_CHANGED
 */
async function readSource<T>({ regionId }: SourceRegion, read: () => T | Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    const { code } = error as { code?: unknown }
    if (code !== 'RAFT_LOG_COMPACTED' && code !== 'RAFT_LOG_UNAVAILABLE') throw error
    throw raftLogSourceChangedError(regionId)
  }
}

/** Compares only the first and last indexes, which is cheap and enough to detect a node that is still running. */
function checkUnchanged(source: RaftLogEngine, before: readonly SourceRegion[]): void {
  const after = listRegions(source)
  const changed = after.find(({ regionId, firstIndex, endIndex }, at) => {
    const previous = before[at]
    return previous?.regionId !== regionId || previous.firstIndex !== firstIndex || previous.endIndex !== endIndex
  })
  if (changed !== undefined) throw raftLogSourceChangedError(changed.regionId)
  if (after.length < before.length) throw raftLogSourceChangedError(before[after.length]!.regionId)
}

function totalByteLength(entries: readonly Uint8Array[]): number {
  let byteCount = 0
  for (const entry of entries) byteCount += entry.length
  return byteCount
}

/** Collects changes into batches, filling one batch while the previous one is being written. */
class CopyWriter {
  readonly #target: RaftLogEngine
  readonly #options: RaftLogCopyOptions
  readonly #bytesPerBatch: number
  readonly #regionsTotal: number
  readonly #entriesTotal: number
  #batch: RaftLogChange[] = []
  #batchBytes = 0
  #writing: Promise<unknown> = Promise.resolve()
  #regionsDone = 0
  #entriesDone = 0
  #bytesDone = 0

  constructor(target: RaftLogEngine, regions: readonly SourceRegion[], options: RaftLogCopyOptions) {
    this.#target = target
    this.#options = options
    this.#bytesPerBatch = options.bytesPerBatch ?? MiB(4)
    this.#regionsTotal = regions.length
    this.#entriesTotal = regions.reduce((sum, { firstIndex, endIndex }) => sum + endIndex - firstIndex, 0)
  }

  get progress(): RaftLogCopyProgress {
    return {
      regionsDone: this.#regionsDone,
      regionsTotal: this.#regionsTotal,
      entriesDone: this.#entriesDone,
      entriesTotal: this.#entriesTotal,
      bytesDone: this.#bytesDone,
    }
  }

  /** Remaining capacity of the current batch. */
  get remainingBytes(): number {
    return this.#bytesPerBatch - this.#batchBytes
  }

  async add(change: RaftLogChange, byteCount: number): Promise<void> {
    this.#batch.push(change)
    // Count one extra byte per change, so that a batch of empty changes is bounded too.
    this.#batchBytes += byteCount + 1
    this.#bytesDone += byteCount
    if (change.type === 'append') this.#entriesDone += change.entries.length
    if (this.#batchBytes >= this.#bytesPerBatch) await this.flush()
  }

  regionDone(): void {
    this.#regionsDone++
  }

  async flush(): Promise<void> {
    await this.#writing
    this.#options.signal?.throwIfAborted()
    const batch = this.#batch
    this.#batch = []
    this.#batchBytes = 0
    if (batch.length === 0) return
    this.#writing = this.#target.write(batch, { sync: false })
    // The error surfaces when `#writing` is awaited. Suppress the unhandled rejection until then.
    this.#writing.catch(() => {})
    this.#options.onProgress?.(this.progress)
  }

  /** Waits for the last write. @throws the error of that write */
  async waitForLastWrite(): Promise<void> {
    await this.#writing
  }
}
