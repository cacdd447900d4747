import {
  type ByteCount,
  checkArgument,
  is,
  type LogIndex,
  MiB,
  type RaftLogChange,
  type RaftLogEngine,
  type RegionId,
  StrataError,
} from '@stratakv/core'

/** The target has a value here while a copy is under way. No real region has the id 0: placement drivers never give it out. */
const copyRegionId: RegionId = 0
const copyKey: Uint8Array = new TextEncoder().encode('copy')
const copyUnderWay: Uint8Array = new TextEncoder().encode('under way')

/** Limit for the entries of one read. Needed for empty entries, which never reach a limit of bytes. */
const maxReadCount = 4096

/** How far a copy has come. */
export interface RaftLogCopyProgress {
  readonly regionsDone: number
  readonly regionsTotal: number
  readonly entriesDone: number
  readonly entriesTotal: number
  /** Size of the payloads, keys and values that are copied. */
  readonly bytesDone: number
}

export interface RaftLogCopyOptions {
  /** Called after every batch. */
  readonly onProgress?: (progress: RaftLogCopyProgress) => void
  /** Size of one batch; the last entry or value may go beyond it. Two batches are in memory at a time. Default 4 MiB. */
  readonly bytesPerBatch?: ByteCount
  /** Stops the copy between two batches and throws the signal's reason. The target is then an unfinished copy. */
  readonly signal?: AbortSignal
}

/** The target already has regions that are not from a copy. Nothing was changed. */
export class RaftLogNotEmptyError extends StrataError {
  readonly code = 'RAFT_LOG_NOT_EMPTY'
  readonly regionCount: number
  constructor(regionCount: number) {
    super(`the target of a copy must be empty, and it holds ${regionCount} regions`)
    this.regionCount = regionCount
  }
}

/** The source is itself an unfinished copy. */
export class RaftLogUnfinishedCopyError extends StrataError {
  readonly code = 'RAFT_LOG_UNFINISHED_COPY'
  constructor() {
    super('the source is itself an unfinished copy: copy from the original source instead')
  }
}

/** The source changed while it was copied, so the copy shows no single moment. The target is an unfinished copy. */
export class RaftLogSourceChangedError extends StrataError {
  readonly code = 'RAFT_LOG_SOURCE_CHANGED'
  readonly regionId: RegionId
  constructor(regionId: RegionId) {
    super(`region ${regionId} changed while it was copied: nothing may write to the source meanwhile`)
    this.regionId = regionId
  }
}

const raftLogCopyOptionsCheck = is.options<RaftLogCopyOptions>({
  onProgress: is.function,
  bytesPerBatch: is.number(1),
  signal: is.abortSignal,
})

/**
 * True when a copy into `engine` was stopped, failed or crashed. No node may be started on such an engine. Another copy starts
 * from the beginning.
 */
export async function isUnfinishedCopy(engine: RaftLogEngine): Promise<boolean> {
  checkArgument('engine', engine, is.raftLogEngine)
  return (await engine.get(copyRegionId, copyKey)) !== undefined
}

/**
 * Copies all regions with their entries and values from one store into another of any kind. The target must be empty or an
 * unfinished copy. Nothing else may write to source or target meanwhile. When the promise resolves, the whole copy is durable, if
 * the target can be.
 *
 * The copy is there as a whole or marked as unfinished: the mark is durable in the target before anything else, and is removed
 * when all the rest is durable. {@link isUnfinishedCopy} finds it. An unfinished copy is not resumed but started again, because
 * the source may have changed since.
 *
 * @throws RaftLogNotEmptyError, RaftLogUnfinishedCopyError, RaftLogSourceChangedError, and the errors of reads and writes
 */
export async function copyRaftLogs(
  source: RaftLogEngine,
  target: RaftLogEngine,
  options: RaftLogCopyOptions = {},
): Promise<RaftLogCopyProgress> {
  checkArgument('source', source, is.raftLogEngine)
  checkArgument('target', target, is.raftLogEngine)
  checkArgument('options', options, raftLogCopyOptionsCheck)
  if (await isUnfinishedCopy(source)) throw new RaftLogUnfinishedCopyError()
  await empty(target)
  const regions = regionsOf(source)
  const copy = new CopyRun(target, regions, options)
  await target.write([{ type: 'put', regionId: copyRegionId, key: copyKey, value: copyUnderWay }], { sync: true })
  for (const region of regions) {
    await copyRegion(source, region, copy)
    copy.regionDone()
  }
  await copy.flush()
  await copy.settled()
  checkUnchanged(source, regions)
  await target.sync()
  await target.write([{ type: 'clean', regionId: copyRegionId }], { sync: true })
  return copy.progress
}

/** A region of the source when the copy began. Its entries are `[firstIndex, endIndex)`. */
interface SourceRegion {
  readonly regionId: RegionId
  readonly firstIndex: LogIndex
  readonly endIndex: LogIndex
}

function regionsOf(source: RaftLogEngine): SourceRegion[] {
  return source.regions().map((regionId) => {
    const firstIndex = source.firstIndex(regionId)
    if (firstIndex === undefined) return { regionId, firstIndex: 0, endIndex: 0 }
    return { regionId, firstIndex, endIndex: source.lastIndex(regionId)! + 1 }
  })
}

async function empty(target: RaftLogEngine): Promise<void> {
  const found = target.regions()
  if (found.length === 0) return
  // Regions without entries and values do not count: engines may list them or not.
  const counts = await Promise.all(found.map(async (regionId) => (await target.values(regionId)).length))
  const full = found.filter((regionId, at) => counts[at]! > 0 || target.firstIndex(regionId) !== undefined)
  if (full.length > 0 && !(await isUnfinishedCopy(target))) throw new RaftLogNotEmptyError(full.length)
  // The mark is removed last, so that the target counts as an unfinished copy until then.
  for (const regionId of found.filter((id) => id !== copyRegionId)) {
    await target.write([{ type: 'clean', regionId }], { sync: false })
  }
}

async function copyRegion(source: RaftLogEngine, region: SourceRegion, copy: CopyRun): Promise<void> {
  const { regionId, firstIndex, endIndex } = region
  for (let at = firstIndex; at < endIndex; ) {
    const to = Math.min(at + maxReadCount, endIndex)
    const entries = await read(region, () => source.entries(regionId, at, to, { maxBytes: copy.leftBytes }))
    await copy.add({ type: 'append', regionId, firstIndex: at, entries }, byteCountOf(entries))
    at += entries.length
  }
  for (const [key, value] of await source.values(regionId)) {
    await copy.add({ type: 'put', regionId, key, value }, key.length + value.length)
  }
}

/** An entry that existed when the copy began is gone, so somebody has changed the source. */
async function read<T>({ regionId }: SourceRegion, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (error) {
    const { code } = error as { code?: unknown }
    if (code !== 'RAFT_LOG_COMPACTED' && code !== 'RAFT_LOG_UNAVAILABLE') throw error
    throw new RaftLogSourceChangedError(regionId)
  }
}

/** Compares only where the logs begin and end. That is cheap, and enough to notice a node that is still running. */
function checkUnchanged(source: RaftLogEngine, before: readonly SourceRegion[]): void {
  const after = regionsOf(source)
  const changed = after.find(({ regionId, firstIndex, endIndex }, at) => {
    const was = before[at]
    return was?.regionId !== regionId || was.firstIndex !== firstIndex || was.endIndex !== endIndex
  })
  if (changed !== undefined) throw new RaftLogSourceChangedError(changed.regionId)
  if (after.length < before.length) throw new RaftLogSourceChangedError(before[after.length]!.regionId)
}

function byteCountOf(entries: readonly Uint8Array[]): number {
  let byteCount = 0
  for (const entry of entries) byteCount += entry.length
  return byteCount
}

/** Collects changes into batches. One batch is filled while the one before it is written. */
class CopyRun {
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

  /** Room that is left in the batch. */
  get leftBytes(): number {
    return this.#bytesPerBatch - this.#batchBytes
  }

  async add(change: RaftLogChange, byteCount: number): Promise<void> {
    this.#batch.push(change)
    // Count a byte for the change itself, so that a batch of empty changes has a limit too.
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
    // The error is thrown when somebody awaits `#writing`. Until then it must not count as unhandled.
    this.#writing.catch(() => {})
    this.#options.onProgress?.(this.progress)
  }

  /** Waits for the last write. @throws the error of that write */
  async settled(): Promise<void> {
    await this.#writing
  }
}
