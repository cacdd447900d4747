import { type Clock, KiB } from '@stratakv/core'
import { type AtomicGroupPosition, encodeGroupMarker } from './atomic-group.ts'
import type { BlockReader } from './block-reader.ts'
import type { BlockLocation } from './entry-locations.ts'
import { batchHeaderBytes } from './format/batch-header.ts'
import type { LogBatchWriter, SealedBatch } from './format/batch-writer.ts'
import type { LogQueue } from './format/file-name.ts'
import type { FileTable, LogFile } from './log-file.ts'
import type { EntryRun, MemTable, SourceLocation, StoredValue } from './memtable.ts'
import type { MemTables, RewriteTombstones } from './memtables.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { PipeLog } from './pipe-log.ts'

/** Maximum entry bytes in a rewrite batch, as in the Rust raft-engine. */
const maxRewriteBatchBytes = KiB(128)
/**
 * Maximum number of regions in a rewrite batch. A separate limit is needed because a region adds a few bytes to the
 * batch even if it has no entries.
 */
const maxRewriteBatchRegions = 4096
/** Number of rewritten bytes between syncs. Bounds the cost of each sync. */
const rewriteBytesPerSync = KiB(512)
/** Maximum number of tombstones in one batch. */
const maxTombstonesPerBatch = 4096

export interface RewriterDeps {
  readonly clock: Clock
  readonly files: FileTable
  readonly regions: MemTables
  readonly blocks: BlockReader
  /** The rewrite queue. */
  readonly pipe: PipeLog
  readonly writer: LogBatchWriter
  readonly metrics: RaftEngineMetrics
  /**
   * Syncs all writes that have been applied to the memtables. Must be called before a rewrite, because rewritten data
   * reflects those writes. If a crash lost such a write but kept the rewritten data, the rewritten data would shadow
   * the older data that the lost write had superseded and that recovery must restore.
   */
  readonly syncAppended: () => Promise<void>
}

/** The data to rewrite for a region, with its entry locations at planning time. */
interface RewritePlan {
  readonly region: MemTable
  /** The queue that the entries are copied from. */
  readonly queue: LogQueue
  readonly firstIndex: number
  readonly entries: readonly PlannedEntry[]
  readonly values: readonly StoredValue[]
}

interface PlannedEntry extends SourceLocation {
  readonly storedBytes: number
  readonly isCompressed: boolean
  readonly entryOffset: number
  readonly entryBytes: number
}

/** Rewritten data that is on disk but not yet applied to the memtable. */
interface WrittenChunk {
  readonly region: MemTable
  readonly isFromRewriteQueue: boolean
  readonly file: LogFile
  readonly block: BlockLocation
  readonly run: EntryRun
  readonly sourceLocations: readonly SourceLocation[]
  readonly values: readonly StoredValue[]
}

/**
 * Copies live entries and key-value pairs into the rewrite queue. After the write, the memtable is updated only for
 * data that has not changed in the meantime; the rest of the copy is garbage. Calls must not overlap.
 */
export class Rewriter {
  readonly #deps: RewriterDeps
  /**
   * A whole block is read for each live entry. Allocating all those blocks would trigger several full garbage
   * collections per purge.
   */
  readonly #readBuffer = new Uint8Array(KiB(256))
  #unsyncedBytes = 0
  #nextGroupId = 1

  constructor(deps: RewriterDeps) {
    this.#deps = deps
  }

  /**
   * Durably writes tombstones to the rewrite queue. They preserve the deletions recorded in append files that are about
   * to be purged.
   */
  async writeTombstones({ cleaned, compacted, deleted }: RewriteTombstones): Promise<void> {
    const addTombstoneFns: ((writer: LogBatchWriter) => void)[] = [
      ...cleaned.map((regionId) => (writer: LogBatchWriter) => writer.addClean(regionId)),
      ...compacted.map(
        ({ regionId, index }) =>
          (writer: LogBatchWriter) =>
            writer.addCompact(regionId, index),
      ),
      ...deleted.map(
        ({ regionId, key }) =>
          (writer: LogBatchWriter) =>
            writer.addDelete(regionId, key),
      ),
    ]
    if (addTombstoneFns.length === 0) return
    await this.#deps.syncAppended()
    for (let at = 0; at < addTombstoneFns.length; at += maxTombstonesPerBatch) {
      await this.#writeBatch((writer) => {
        for (const add of addTombstoneFns.slice(at, at + maxTombstonesPerBatch)) add(writer)
      })
    }
    await this.sync()
  }

  /** Rewrites the regions' live data in append files up to `lastSeq`. Regions with little data share a batch. */
  async rewriteAppendQueue(regions: Iterable<MemTable>, lastSeq: number): Promise<void> {
    const pending = new PendingRewrites()
    for (const region of regions) {
      const plan = this.#plan(region, 'append', lastSeq)
      // From now on the rewrite queue may hold data of this region, even if the region changes before the copy
      // completes.
      region.mayHaveRewrites = true
      for (const chunk of splitPlan(plan)) {
        if (!pending.canFit(chunk)) await this.#rewriteAsBatch(pending.take())
        pending.add(chunk)
      }
    }
    await this.#rewriteAsBatch(pending.take())
  }

  /**
   * Rewrites the regions' live data in rewrite files up to `lastSeq`. Each region's data is written either in one
   * batch or as an atomic group.
   */
  async rewriteRewriteQueue(regions: Iterable<MemTable>, lastSeq: number): Promise<void> {
    const pending = new PendingRewrites()
    for (const region of regions) {
      const plan = this.#plan(region, 'rewrite', lastSeq)
      if (plan.entries.length === 0 && plan.values.length === 0) {
        // The region has no live data in the old files, so the file in which its previous atomic group begins no
        // longer needs to be pinned.
        region.unpin()
        continue
      }
      // Format version 1 has no atomic groups. If a crash interrupted a rewrite of several batches, the log would
      // appear to have a gap, so use a single batch.
      const chunks = this.#deps.pipe.active.header.version === 1 ? [plan] : splitPlan(plan)
      if (chunks.length > 1) {
        await this.#rewriteAsBatch(pending.take())
        await this.#rewriteAsAtomicGroup(region, chunks)
        continue
      }
      if (!pending.canFit(plan)) await this.#rewriteAsBatch(pending.take())
      pending.add(plan)
    }
    await this.#rewriteAsBatch(pending.take())
  }

  /**
   * Writes `plans` as one batch. The batch is not part of an atomic group, so each plan must be safe to replay by
   * itself.
   */
  async #rewriteAsBatch(plans: readonly RewritePlan[]): Promise<void> {
    if (plans.length === 0) return
    const written = await this.#writeChunks(plans, undefined)
    for (const chunk of written) {
      if (chunk.isFromRewriteQueue) chunk.region.unpin()
      this.#apply(chunk)
    }
  }

  /**
   * Writes several batches as an atomic group. The memtable is updated only after all are written, because recovery
   * ignores an incomplete group.
   */
  async #rewriteAsAtomicGroup(region: MemTable, chunks: readonly RewritePlan[]): Promise<void> {
    const groupId = this.#nextGroupId++
    const written: WrittenChunk[] = []
    for (const [index, chunk] of chunks.entries()) {
      const position = index === 0 ? 'begin' : index === chunks.length - 1 ? 'end' : 'middle'
      written.push(...(await this.#writeChunks([chunk], { groupId, position })))
    }
    region.unpin()
    for (const chunk of written) this.#apply(chunk)
    const firstFile = written[0]!.file
    if (firstFile !== written.at(-1)!.file && this.#deps.regions.get(region.id) === region) region.pin(firstFile.slot)
  }

  async sync(): Promise<void> {
    await this.#deps.pipe.syncAndMark()
    this.#unsyncedBytes = 0
  }

  #plan(region: MemTable, queue: LogQueue, lastSeq: number): RewritePlan {
    const { files } = this.#deps
    const isOld = (slot: number): boolean => files.at(slot).queue === queue && files.at(slot).seq <= lastSeq
    const begin = queue === 'append' ? region.rewriteCount : 0
    const end = queue === 'append' ? region.locations.count : region.rewriteCount
    const entries: PlannedEntry[] = []
    for (let row = begin; row < end && isOld(region.locations.slot(row)); row++) {
      entries.push({
        slot: region.locations.slot(row),
        blockOffset: region.locations.blockOffset(row),
        storedBytes: region.locations.storedBytes(row),
        isCompressed: region.locations.isCompressed(row),
        entryOffset: region.locations.entryOffset(row),
        entryBytes: region.locations.entryBytes(row),
      })
    }
    const values = [...region.storedValues()].filter(({ slot }) => isOld(slot))
    return { region, queue, firstIndex: (region.firstIndex ?? 0) + begin, entries, values }
  }

  async #writeChunks(
    plans: readonly RewritePlan[],
    group: { readonly groupId: number; readonly position: AtomicGroupPosition } | undefined,
  ): Promise<WrittenChunk[]> {
    const { clock, files, metrics } = this.#deps
    const started = clock.now()
    const sourceFiles = [...new Set(plans.flatMap(({ entries }) => entries.map(({ slot }) => files.at(slot))))]
    for (const file of sourceFiles) file.acquire()
    try {
      await this.#deps.syncAppended()
      const payloads: Uint8Array[][] = []
      for (const { entries } of plans) payloads.push(await this.#readPayloads(entries))

      const { sealed, file, offset } = await this.#writeBatch((writer) => {
        if (group !== undefined) {
          const { key, value } = encodeGroupMarker(group.position)
          writer.addPut(group.groupId, key, value)
        }
        for (const [index, { region, firstIndex, values }] of plans.entries()) {
          if (payloads[index]!.length > 0) writer.addEntries(region.id, firstIndex, payloads[index]!)
          for (const { key, value } of values) writer.addPut(region.id, key, value)
        }
      })
      metrics.observeRewrite(plans[0]!.queue, clock.now() - started, sealed.totalBytes)

      const block = {
        slot: file.slot,
        offset: offset + batchHeaderBytes,
        storedBytes: sealed.entriesBlockBytes,
        isCompressed: sealed.compression === 'lz4',
      }
      let end = 0
      return plans.map(({ region, queue, firstIndex, entries, values }) => {
        const begin = end
        const ends = entries.map(({ entryBytes }) => {
          end += entryBytes
          return end
        })
        const run = { firstIndex, count: entries.length, begin, ends }
        return { region, isFromRewriteQueue: queue === 'rewrite', file, block, run, sourceLocations: entries, values }
      })
    } finally {
      for (const file of sourceFiles) file.release()
    }
  }

  async #readPayloads(entries: readonly PlannedEntry[]): Promise<Uint8Array[]> {
    const payloads: Uint8Array[] = []
    const copies = new Uint8Array(entries.reduce((sum, { entryBytes }) => sum + entryBytes, 0))
    let end = 0
    let block: Uint8Array | undefined
    let previous: PlannedEntry | undefined
    for (const row of entries) {
      if (block === undefined || previous!.slot !== row.slot || previous!.blockOffset !== row.blockOffset) {
        block = await this.#deps.blocks.readOnce({ ...row, offset: row.blockOffset }, this.#readBuffer)
      }
      previous = row
      copies.set(block.subarray(row.entryOffset, row.entryOffset + row.entryBytes), end)
      payloads.push(copies.subarray(end, end + row.entryBytes))
      end += row.entryBytes
    }
    return payloads
  }

  #apply({ region, file, block, run, sourceLocations, values }: WrittenChunk): void {
    if (this.#deps.regions.get(region.id) !== region) {
      region.recordRewriteGarbage(run.count + values.length)
      return
    }
    region.rewriteEntries(block, run, sourceLocations)
    for (const value of values) region.rewriteValue(value, file.slot)
  }

  async #writeBatch(
    fill: (writer: LogBatchWriter) => void,
  ): Promise<{ sealed: SealedBatch; file: LogFile; offset: number }> {
    const { pipe, writer } = this.#deps
    if (pipe.isFull) await pipe.rotate()
    try {
      writer.begin()
      fill(writer)
      const sealed = writer.seal()
      const file = pipe.active
      writer.sign(sealed, file.header.version, file.seq)
      await pipe.append(writer.bytes(sealed.offset, sealed.totalBytes), false)
      const offset = file.endOffset - sealed.totalBytes
      this.#unsyncedBytes += sealed.totalBytes
      if (this.#unsyncedBytes >= rewriteBytesPerSync) await this.sync()
      return { sealed, file, offset }
    } finally {
      writer.reset()
    }
  }
}

/** Accumulates rewrite plans until they fill a batch. */
class PendingRewrites {
  #plans: RewritePlan[] = []
  #bytes = 0

  canFit(plan: RewritePlan): boolean {
    return (
      this.#plans.length === 0 ||
      (this.#bytes + sizeOf(plan) <= maxRewriteBatchBytes && this.#plans.length < maxRewriteBatchRegions)
    )
  }

  add(plan: RewritePlan): void {
    if (plan.entries.length === 0 && plan.values.length === 0) return
    this.#plans.push(plan)
    this.#bytes += sizeOf(plan)
  }

  take(): readonly RewritePlan[] {
    const plans = this.#plans
    this.#plans = []
    this.#bytes = 0
    return plans
  }
}

function sizeOf({ entries, values }: RewritePlan): number {
  const entriesBytes = entries.reduce((sum, { entryBytes }) => sum + entryBytes, 0)
  return values.reduce((sum, { key, value }) => sum + key.length + value.length, entriesBytes)
}

/**
 * Splits a plan into smaller plans, one per batch. The key-value pairs all go into the first plan, which may have no
 * entries.
 */
function splitPlan(plan: RewritePlan): RewritePlan[] {
  const chunks: RewritePlan[] = []
  let begin = 0
  let bytes = 0
  const endChunk = (end: number): void => {
    if (end === begin && !(chunks.length === 0 && plan.values.length > 0)) return
    chunks.push({
      region: plan.region,
      queue: plan.queue,
      firstIndex: plan.firstIndex + begin,
      entries: plan.entries.slice(begin, end),
      values: chunks.length === 0 ? plan.values : [],
    })
    begin = end
    bytes = 0
  }
  for (const [index, row] of plan.entries.entries()) {
    if (bytes > 0 && bytes + row.entryBytes > maxRewriteBatchBytes) endChunk(index)
    bytes += row.entryBytes
  }
  endChunk(plan.entries.length)
  return chunks
}
