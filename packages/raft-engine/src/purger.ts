import { type Clock, type Instant, MiB, type RegionId } from '@stratakv/core'
import type { LiveCounts } from './live-counts.ts'
import type { FileTable } from './log-file.ts'
import type { MemTable } from './memtable.ts'
import type { MemTables, RewriteTombstones } from './memtables.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { SanitizedOptions } from './options.ts'
import type { PipeLog } from './pipe-log.ts'
import type { Poison } from './poison.ts'
import { type PurgeCandidate, planPurge, purgeWatermarks, rewriteMaxEntriesPerRegion } from './purge-plan.ts'
import type { RecycledFiles } from './recycled-files.ts'
import type { Rewriter } from './rewriter.ts'

// All regions share the files, and a queue can drop only its oldest files, so one quiet region could retain the whole
// log. A purge of the append queue moves such data out of the way, while writes continue:
//
// 1. Copy the pending tombstones to the rewrite queue.
// 2. Choose among the regions with data in old files (`planPurge`). Those with few entries are rewritten. Those with
//    many may be asked to compact their logs instead.
// 3. Copy the chosen regions' live data to the rewrite queue, and sync it.
// 4. Determine the oldest file that is still needed, and then write the tombstones of log compactions.
// 5. Sync the append queue, and remove or recycle the files before that one.
//
// A crash at any point is safe, because a file is dropped only after everything that replaces it is durable: the copies
// of its live data (3), the writes that superseded the rest (5), and its deletions (1 and 4). Without those tombstones,
// recovery would bring back older copies from the rewrite queue.
//
// The rewrite queue is purged by copying its live data to its own end, once enough of it is garbage.

export interface PurgerDeps {
  readonly clock: Clock
  readonly files: FileTable
  readonly counts: LiveCounts
  readonly regions: MemTables
  readonly append: PipeLog
  readonly rewrite: PipeLog
  readonly rewriter: Rewriter
  readonly metrics: RaftEngineMetrics
  readonly poison: Poison
  /** Syncs all writes that have been applied to the memtables. */
  readonly syncAppended: () => Promise<void>
  readonly rotateAppendQueue: () => Promise<void>
  readonly recycled: RecycledFiles | undefined
}

/** The log is idle if it has grown by less than `maxIdleGrowthBytes` for this long. */
const idleAfterMs = 20_000
const maxIdleGrowthBytes = MiB(1)
/** A log is purged regardless of `purgeThreshold`, unless it is smaller than this. */
const minPurgeBytes = MiB(16)
/** A large rewrite queue is rewritten when it has grown by this factor, whatever its garbage ratio. */
const maxRewriteGrowth = 1.5
/**
 * Interval at which a growing log is purged. Raft log GC truncates even a quiet region's log within about 20 seconds, so
 * hardly anything is left to rewrite in a file that was closed an interval ago.
 */
const steadyPurgeIntervalMs = 30_000
/** While space is short, files are rewritten if at most this fraction of them is live. */
const maxSparseLiveRatio = 1 / 4

/** Purges old files after moving their live data to the rewrite queue (Raft Engine's `PurgeManager`). */
export class Purger {
  readonly #deps: PurgerDeps
  readonly #options: SanitizedOptions
  #forceCompactCounts: ReadonlyMap<RegionId, number> = new Map()
  #running: Promise<RegionId[]> | undefined
  /** The size of the rewrite queue after it was last rewritten. */
  #rewrittenBytes = 0
  /** The end of the append queue when it was last seen growing fast. */
  #lastGrowth: { readonly at: Instant; readonly seq: number; readonly offset: number } | undefined
  /** The end of the append queue after the last steady purge. */
  #lastSteadyPurge: { readonly at: Instant; readonly seq: number; readonly offset: number } | undefined

  constructor(deps: PurgerDeps, options: SanitizedOptions) {
    this.#deps = deps
    this.#options = options
  }

  /**
   * Purges old files and returns the regions that should compact their logs. If a purge is already running, returns an
   * empty list.
   */
  purge(isSpaceShort: boolean): Promise<RegionId[]> {
    if (this.#running !== undefined) return Promise.resolve([])
    this.#running = this.#purge(isSpaceShort).finally(() => {
      this.#running = undefined
    })
    return this.#running
  }

  async waitForIdle(): Promise<void> {
    // Ignore the error here: it is reported to the caller of `purge`.
    await this.#running?.catch(() => {})
  }

  async #purge(isSpaceShort: boolean): Promise<RegionId[]> {
    const { clock, metrics, poison } = this.#deps
    poison.check()
    const started = clock.now()
    const regionsToCompact = new Set<RegionId>()
    if (await this.#needsRewriteQueuePurge()) await this.#purgeRewriteQueue(regionsToCompact)
    if (this.#isIdle()) await this.#purgeIdleLog(regionsToCompact)
    else if (this.#needsAppendQueuePurge()) await this.#purgeAppendQueue(regionsToCompact, purgeWatermarks)
    else if (this.#deps.append.usedBytes > this.#options.earlyPurgeThreshold)
      await this.#purgeAppendQueue(undefined, purgeWatermarks)
    else await this.#purgeSteadily()
    if (isSpaceShort) await this.#purgeSparseFiles()
    await this.#deps.recycled?.makeRoom(this.#deps.append.sizeBytes, this.#deps.rewrite.usedBytes)
    this.#forceCompactForMemoryLimit(regionsToCompact)
    metrics.observePurge(clock.now() - started)
    metrics.setEntryCount('append', this.#deps.counts.live('append'))
    metrics.setEntryCount('rewrite', this.#deps.counts.live('rewrite'))
    metrics.setMemoryUsage(this.#deps.regions.memoryBytes)
    // Omit regions that a `clean` command removed during the purge: they have no log to compact.
    return [...regionsToCompact].filter((regionId) => this.#deps.regions.get(regionId) !== undefined)
  }

  async #needsRewriteQueuePurge(): Promise<boolean> {
    const { rewrite, counts } = this.#deps
    const { purgeThreshold, purgeRewriteThreshold, purgeRewriteGarbageRatio } = this.#options
    if ((rewrite.fileCount > 1 ? rewrite.sizeBytes : rewrite.usedBytes) <= purgeRewriteThreshold) return false
    if (counts.garbageRatio > purgeRewriteGarbageRatio) return true
    // The ratio counts entries, so many small live ones hide any amount of large obsolete ones.
    const hasGrown = rewrite.usedBytes > Math.max(purgeThreshold / 2, maxRewriteGrowth * this.#rewrittenBytes)
    // The copy may be as large as the queue, and writes continue meanwhile. A copy that fails keeps the space it took.
    return hasGrown && counts.garbageRatio > 0 && (await rewrite.hasRoomFor(2 * rewrite.usedBytes))
  }

  /** Unlike in the Rust crate, the rewrite queue counts too. It leaves the append queue at least half of the threshold. */
  #needsAppendQueuePurge(): boolean {
    const { append, rewrite } = this.#deps
    const { purgeThreshold, targetFileSize } = this.#options
    // Only whole files count, as in the append queue. Otherwise a file header would cost that queue a file.
    const rewriteBytes = Math.min(rewrite.usedBytes - (rewrite.usedBytes % targetFileSize), purgeThreshold / 2)
    return append.fileCount > 1 && append.sizeBytes + rewriteBytes > purgeThreshold
  }

  #isIdle(): boolean {
    const { append, clock } = this.#deps
    const { seq, endOffset: offset } = append.active
    const last = this.#lastGrowth
    if (last?.seq === seq && offset - last.offset < maxIdleGrowthBytes) return clock.now() - last.at >= idleAfterMs
    this.#lastGrowth = { at: clock.now(), seq, offset }
    return false
  }

  /**
   * Gives back the space that a burst of writes has left behind. TiKV keeps up to `purgeThreshold` of obsolete files
   * indefinitely, which on a small store can be more than the data.
   */
  async #purgeIdleLog(regionsToCompact: Set<RegionId>): Promise<void> {
    const { append, recycled, rotateAppendQueue } = this.#deps
    // Trimmed first, so that the next file is not a recycled one.
    await recycled?.trim()
    if (append.activeFileBytes >= minPurgeBytes && !this.#options.prefillForRecycle) await rotateAppendQueue()
    if (append.fileCount === 1 || (append.usedBytes < minPurgeBytes && !this.#needsAppendQueuePurge())) return
    await this.#purgeAppendQueue(regionsToCompact, (_, activeSeq) => ({
      compactSeq: activeSeq,
      rewriteSeq: activeSeq - 1,
    }))
    await recycled?.trim()
  }

  /**
   * Keeps the size of a growing log proportional to the write rate: purges the files that were closed an interval ago,
   * closes a file that fills slowly, and keeps only as many recycled files as the next intervals need.
   */
  async #purgeSteadily(): Promise<void> {
    const { append, recycled, clock, rotateAppendQueue } = this.#deps
    const last = this.#lastSteadyPurge
    if (last !== undefined) {
      if (clock.now() - last.at < steadyPurgeIntervalMs) return
      const { seq, endOffset } = append.active
      // A file can end beyond its target size, which makes this estimate too low.
      const writtenBytes = Math.max(0, (seq - last.seq) * this.#options.targetFileSize + endOffset - last.offset)
      if (append.firstSeq < last.seq && append.usedBytes >= minPurgeBytes)
        await this.#purgeAppendQueue(undefined, () => ({ compactSeq: last.seq, rewriteSeq: last.seq - 1 }))
      await recycled?.trim(2 * writtenBytes)
      // While an older file is still needed, closing this one would free nothing.
      const isOnlyFile = append.firstSeq === last.seq && append.fileCount === 1
      if (isOnlyFile && endOffset >= minPurgeBytes && !this.#options.prefillForRecycle) {
        await rotateAppendQueue()
        // This rotation is not a sign of growth.
        this.#lastGrowth &&= { at: this.#lastGrowth.at, seq: append.active.seq, offset: 0 }
      }
    }
    this.#lastSteadyPurge = { at: clock.now(), seq: append.active.seq, offset: append.active.endOffset }
  }

  /** Frees the oldest closed files, as far as they are mostly obsolete. The copy never takes more space than it frees. */
  async #purgeSparseFiles(): Promise<void> {
    const { append, rewrite, recycled, regions } = this.#deps
    await recycled?.trim()
    if (append.fileCount === 1) return

    const liveBytesBySeq = this.#liveBytesByAppendSeq()
    let [liveBytes, totalBytes] = [0, 0]
    let sparse: { readonly lastSeq: number; readonly liveBytes: number } | undefined
    for (const { seq, endOffset } of append.closedFiles) {
      liveBytes += liveBytesBySeq.get(seq) ?? 0
      totalBytes += endOffset
      if (liveBytes <= maxSparseLiveRatio * totalBytes) sparse = { lastSeq: seq, liveBytes }
    }
    if (sparse === undefined || !(await rewrite.hasRoomFor(2 * sparse.liveBytes))) return

    const { lastSeq } = sparse
    await this.#rewriteAndPurge(() => ({
      rewriteSeq: lastSeq,
      regionsToRewrite: [...regions.all()].filter((region) => (this.#firstAppendSeq(region) ?? lastSeq + 1) <= lastSeq),
    }))
    await recycled?.trim()
  }

  /**
   * The size of the live entries and key-value pairs in each append file. A region's entries in a compressed block count
   * with their uncompressed size, but with no more than the block takes on disk.
   */
  #liveBytesByAppendSeq(): Map<number, number> {
    const { files, regions } = this.#deps
    const bytesBySeq = new Map<number, number>()
    const add = (slot: number, bytes: number) => {
      const { queue, seq } = files.at(slot)
      if (queue === 'append') bytesBySeq.set(seq, (bytesBySeq.get(seq) ?? 0) + bytes)
    }
    for (const region of regions.all()) {
      const { locations } = region
      let block: { readonly slot: number; readonly offset: number; leftBytes: number } | undefined
      for (let at = region.rewriteCount; at < locations.count; at++) {
        const [slot, offset] = [locations.slot(at), locations.blockOffset(at)]
        if (block?.slot !== slot || block.offset !== offset)
          block = { slot, offset, leftBytes: locations.storedBytes(at) }
        const bytes = Math.min(locations.entryBytes(at), block.leftBytes)
        block.leftBytes -= bytes
        add(slot, bytes)
      }
      for (const { key, value, slot } of region.storedValues()) add(slot, key.length + value.length)
    }
    return bytesBySeq
  }

  /** Rewrites all live data of the rewrite queue to new files at its end, and purges the old files. */
  async #purgeRewriteQueue(regionsToCompact: Set<RegionId>): Promise<void> {
    const { append, rewrite, rewriter, recycled, regions, counts } = this.#deps
    // The live data is on disk twice until the old files are purged.
    await recycled?.makeRoom(append.sizeBytes, 2 * rewrite.usedBytes)
    await rewrite.rotate()
    const lastOldSeq = rewrite.active.seq - 1
    const regionsToRewrite = [...regions.all()].filter(({ mayHaveRewrites }) => mayHaveRewrites)
    for (const { id, rewriteCount } of regionsToRewrite)
      if (rewriteCount > rewriteMaxEntriesPerRegion) regionsToCompact.add(id)
    await rewriter.rewriteRewriteQueue(skipCleaned(regionsToRewrite, regions), lastOldSeq)
    await rewriter.sync()
    await this.#purgeTo(rewrite, lastOldSeq + 1)
    if (rewrite.firstSeq > lastOldSeq) counts.resetGarbage()
    this.#rewrittenBytes = rewrite.usedBytes
  }

  /**
   * Purges the oldest append files as `planPurge` decides.
   * @param regionsToCompact `undefined` leaves regions with long logs alone, because a follower may still need them
   */
  #purgeAppendQueue(regionsToCompact: Set<RegionId> | undefined, watermarks: typeof purgeWatermarks): Promise<void> {
    const { append, regions } = this.#deps
    return this.#rewriteAndPurge((barrierSeq) => {
      const { compactSeq, rewriteSeq } = watermarks(append.firstSeq, barrierSeq)
      if (regionsToCompact === undefined) this.#forceCompactCounts = new Map()
      const plan = planPurge(this.#candidates(), { compactSeq, rewriteSeq }, this.#forceCompactCounts)
      if (regionsToCompact !== undefined) {
        this.#forceCompactCounts = plan.forceCompactCounts
        for (const regionId of plan.regionsToCompact) regionsToCompact.add(regionId)
      }
      return { rewriteSeq, regionsToRewrite: plan.regionsToRewrite.flatMap((regionId) => regions.get(regionId) ?? []) }
    })
  }

  /**
   * Rewrites live data of the oldest append files, then purges the files that have no live data left.
   * @param choose returns the regions to rewrite, and the last file to rewrite them from, which must be below `barrierSeq`
   */
  async #rewriteAndPurge(
    choose: (barrierSeq: number) => { readonly regionsToRewrite: readonly MemTable[]; readonly rewriteSeq: number },
  ): Promise<void> {
    const { append, rewriter, regions } = this.#deps
    // All writes to files before the active file have been applied to the memtables: write groups run sequentially,
    // and the file is rotated only before a group is written.
    const barrierSeq = append.active.seq
    await this.#writeTombstones(regions.takeTombstones())
    const { regionsToRewrite, rewriteSeq } = choose(barrierSeq)
    await rewriter.rewriteAppendQueue(skipCleaned(regionsToRewrite, regions), rewriteSeq)
    await rewriter.sync()
    const purgeSeq = Math.min(barrierSeq, append.firstLiveSeq())
    // `purgeSeq` is fixed before the compaction tombstones are taken, so they cover every file that is purged now. A
    // file whose data becomes obsolete later is left to the next purge, which also writes its tombstones.
    if (purgeSeq > append.firstSeq) await this.#writeTombstones(regions.takeCompactionTombstones())
    await this.#purgeTo(append, purgeSeq)
  }

  async #writeTombstones(tombstones: RewriteTombstones): Promise<void> {
    try {
      await this.#deps.rewriter.writeTombstones(tombstones)
    } catch (error) {
      this.#deps.regions.restoreTombstones(tombstones)
      throw error
    }
  }

  /**
   * Removes the oldest files below `seq` that have no live data, after syncing the writes that superseded their
   * contents.
   */
  async #purgeTo(pipe: PipeLog, seq: number): Promise<void> {
    const liveSeq = Math.min(seq, pipe.firstLiveSeq())
    if (liveSeq > pipe.firstSeq) await this.#deps.syncAppended()
    await pipe.purgeTo(liveSeq)
  }

  *#candidates(): Iterable<PurgeCandidate> {
    for (const region of this.#deps.regions.all()) {
      yield {
        regionId: region.id,
        firstSeq: this.#firstAppendSeq(region),
        rewriteCount: region.rewriteCount,
        hasEntriesUpTo: (count, seq) => {
          if (region.locations.count < count) return false
          const file = this.#deps.files.at(region.locations.slot(count - 1))
          return file.queue === 'rewrite' || file.seq <= seq
        },
      }
    }
  }

  #firstAppendSeq(region: MemTable): number | undefined {
    const { files } = this.#deps
    let first: number | undefined
    if (region.rewriteCount < region.locations.count) first = files.at(region.locations.slot(region.rewriteCount)).seq
    for (const { slot } of region.storedValues()) {
      const { queue, seq } = files.at(slot)
      if (queue === 'append' && (first === undefined || seq < first)) first = seq
    }
    return first
  }

  /**
   * If the memtables exceed the memory limit, adds regions to `regionsToCompact`, longest log first, until the added
   * regions use at least as much memory as the excess.
   */
  #forceCompactForMemoryLimit(regionsToCompact: Set<RegionId>): void {
    const { memoryLimit } = this.#options
    if (memoryLimit === undefined) return
    let excessBytes = this.#deps.regions.memoryBytes - memoryLimit
    if (excessBytes <= 0) return
    const longestFirst = [...this.#deps.regions.all()]
      .filter(({ locations }) => locations.count > rewriteMaxEntriesPerRegion)
      .sort((left, right) => right.locations.count - left.locations.count)
    for (const region of longestFirst) {
      if (excessBytes <= 0) break
      regionsToCompact.add(region.id)
      excessBytes -= region.locations.memoryBytes
    }
  }
}

/** Skips regions that a `clean` command removed before the iteration reaches them. */
function* skipCleaned(candidates: readonly MemTable[], regions: MemTables): Iterable<MemTable> {
  for (const region of candidates) if (regions.get(region.id) === region) yield region
}
