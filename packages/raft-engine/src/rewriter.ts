import { type Clock, KiB } from '@stratakv/core'
import { encodeGroupMarker, type GroupPart } from './atomic-group.ts'
import type { BlockReader } from './block-reader.ts'
import type { BlockLocation } from './entry-rows.ts'
import { batchHeaderBytes } from './format/batch-header.ts'
import type { LogBatchWriter, SealedBatch } from './format/batch-writer.ts'
import type { LogQueue } from './format/file-name.ts'
import type { FileTable, LogFile } from './log-file.ts'
import type { EntryRun, MemTable, SourceLocation, StoredValue } from './memtable.ts'
import type { MemTables, RewriteTombstones } from './memtables.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { PipeLog } from './pipe-log.ts'

/** Maximum entry bytes in a rewrite batch, as in the Rust engine. */
const maxCopyBytes = KiB(128)
/**
 * Maximum number of regions in a rewrite batch. A separate limit is needed because a region adds a few bytes to the
 * batch even if it has no entries.
 */
const maxCopyRegions = 4096
/** Number of rewritten bytes between syncs. Bounds the cost of each sync. */
const copySyncBytes = KiB(512)
/** Maximum number of tombstones in one batch. */
const maxTombstones = 4096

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
interface CopyPlan {
  readonly region: MemTable
  /** The queue that the entries are copied from. */
  readonly queue: LogQueue
  readonly firstIndex: number
  readonly rows: readonly PlannedRow[]
  readonly values: readonly StoredValue[]
}

interface PlannedRow extends SourceLocation {
  readonly storedBytes: number
  readonly isCompressed: boolean
  readonly entryOffset: number
  readonly entryBytes: number
}

/** Rewritten data that is on disk but not yet applied to the memtable. */
interface WrittenPart {
  readonly region: MemTable
  readonly wasRewritten: boolean
  readonly file: LogFile
  readonly block: BlockLocation
  readonly run: EntryRun
  readonly from: readonly SourceLocation[]
  readonly values: readonly StoredValue[]
}

/**
 * Copies live entries and values into the rewrite queue. After the write, the memtable is updated only for data that
 * has not changed in the meantime; the rest of the copy is garbage. Calls must not overlap.
 */
export class Rewriter {
  readonly #deps: RewriterDeps
  #sinceSyncBytes = 0
  #nextGroupId = 1

  constructor(deps: RewriterDeps) {
    this.#deps = deps
  }

  /**
   * Durably writes tombstones to the rewrite queue. They preserve the deletions recorded in append files that are about
   * to be purged.
   */
  async writeTombstones({ cleaned, compacted, deleted }: RewriteTombstones): Promise<void> {
    const adds: ((writer: LogBatchWriter) => void)[] = [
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
    if (adds.length === 0) return
    await this.#deps.syncAppended()
    for (let at = 0; at < adds.length; at += maxTombstones) {
      await this.#writeBatch((writer) => {
        for (const add of adds.slice(at, at + maxTombstones)) add(writer)
      })
    }
    await this.sync()
  }

  /** Rewrites the regions' live data in append files up to `lastSeq`. Regions with little data share a batch. */
  async rewriteAppendQueue(regions: Iterable<MemTable>, lastSeq: number): Promise<void> {
    const pending = new PendingCopies()
    for (const region of regions) {
      const plan = this.#plan(region, 'append', lastSeq)
      // From now on the rewrite queue may hold data of this region, even if the region changes before the copy
      // completes.
      region.mayHaveRewrites = true
      for (const part of splitPlan(plan)) {
        if (!pending.canFit(part)) await this.#copy(pending.take())
        pending.add(part)
      }
    }
    await this.#copy(pending.take())
  }

  /**
   * Rewrites the regions' live data in rewrite files up to `lastSeq`. Each region is written either in one batch or as
   * an atomic group.
   */
  async rewriteRewriteQueue(regions: Iterable<MemTable>, lastSeq: number): Promise<void> {
    const pending = new PendingCopies()
    for (const region of regions) {
      const plan = this.#plan(region, 'rewrite', lastSeq)
      if (plan.rows.length === 0 && plan.values.length === 0) {
        // The region has no live data in the old files, so the file in which its previous atomic group begins no
        // longer needs to be pinned.
        region.unpin()
        continue
      }
      // Format version 1 has no atomic groups. If a crash interrupted a rewrite of several batches, the log would
      // appear to have a gap, so use a single batch.
      const parts = this.#deps.pipe.active.header.version === 1 ? [plan] : splitPlan(plan)
      if (parts.length > 1) {
        await this.#copy(pending.take())
        await this.#copyGroup(region, parts)
        continue
      }
      if (!pending.canFit(plan)) await this.#copy(pending.take())
      pending.add(plan)
    }
    await this.#copy(pending.take())
  }

  /**
   * Writes `plans` as one batch. The batch is not part of an atomic group, so each plan must be safe to replay by
   * itself.
   */
  async #copy(plans: readonly CopyPlan[]): Promise<void> {
    if (plans.length === 0) return
    const written = await this.#writeParts(plans, undefined)
    for (const part of written) {
      if (part.wasRewritten) part.region.unpin()
      this.#apply(part)
    }
  }

  /**
   * Writes several batches as an atomic group. The memtable is updated only after all are written, because recovery
   * ignores an incomplete group.
   */
  async #copyGroup(region: MemTable, parts: readonly CopyPlan[]): Promise<void> {
    const groupId = this.#nextGroupId++
    const written: WrittenPart[] = []
    for (const [at, part] of parts.entries()) {
      const position = at === 0 ? 'begin' : at === parts.length - 1 ? 'end' : 'middle'
      written.push(...(await this.#writeParts([part], { groupId, position })))
    }
    region.unpin()
    for (const part of written) this.#apply(part)
    const first = written[0]!.file
    if (first !== written.at(-1)!.file && this.#deps.regions.get(region.id) === region) region.pin(first.slot)
  }

  async sync(): Promise<void> {
    await this.#deps.pipe.sync()
    this.#sinceSyncBytes = 0
  }

  #plan(region: MemTable, queue: LogQueue, lastSeq: number): CopyPlan {
    const { files } = this.#deps
    const isOld = (slot: number): boolean => files.at(slot).queue === queue && files.at(slot).seq <= lastSeq
    const begin = queue === 'append' ? region.rewriteCount : 0
    const end = queue === 'append' ? region.rows.count : region.rewriteCount
    const rows: PlannedRow[] = []
    for (let row = begin; row < end && isOld(region.rows.slot(row)); row++) {
      rows.push({
        slot: region.rows.slot(row),
        blockOffset: region.rows.blockOffset(row),
        storedBytes: region.rows.storedBytes(row),
        isCompressed: region.rows.isCompressed(row),
        entryOffset: region.rows.entryOffset(row),
        entryBytes: region.rows.entryBytes(row),
      })
    }
    const values = [...region.storedValues()].filter(({ slot }) => isOld(slot))
    return { region, queue, firstIndex: (region.firstIndex ?? 0) + begin, rows, values }
  }

  async #writeParts(
    plans: readonly CopyPlan[],
    group: { readonly groupId: number; readonly position: GroupPart } | undefined,
  ): Promise<WrittenPart[]> {
    const { clock, files, metrics } = this.#deps
    const started = clock.now()
    const sources = [...new Set(plans.flatMap(({ rows }) => rows.map(({ slot }) => files.at(slot))))]
    for (const file of sources) file.acquire()
    try {
      await this.#deps.syncAppended()
      const payloads: Uint8Array[][] = []
      for (const { rows } of plans) payloads.push(await this.#read(rows))
      const { sealed, file, offset } = await this.#writeBatch((writer) => {
        if (group !== undefined) {
          const { key, value } = encodeGroupMarker(group.position)
          writer.addPut(group.groupId, key, value)
        }
        for (const [at, { region, firstIndex, values }] of plans.entries()) {
          if (payloads[at]!.length > 0) writer.addEntries(region.id, firstIndex, payloads[at]!)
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
      return plans.map(({ region, queue, firstIndex, rows, values }) => {
        const begin = end
        const ends = rows.map(({ entryBytes }) => {
          end += entryBytes
          return end
        })
        const run = { firstIndex, count: rows.length, begin, ends }
        return { region, wasRewritten: queue === 'rewrite', file, block, run, from: rows, values }
      })
    } finally {
      for (const file of sources) file.release()
    }
  }

  async #read(rows: readonly PlannedRow[]): Promise<Uint8Array[]> {
    const payloads: Uint8Array[] = []
    let block: Uint8Array | undefined
    let last: PlannedRow | undefined
    for (const row of rows) {
      if (block === undefined || last!.slot !== row.slot || last!.blockOffset !== row.blockOffset) {
        block = await this.#deps.blocks.readOnce({ ...row, offset: row.blockOffset })
      }
      last = row
      payloads.push(block.subarray(row.entryOffset, row.entryOffset + row.entryBytes))
    }
    return payloads
  }

  #apply({ region, file, block, run, from, values }: WrittenPart): void {
    if (this.#deps.regions.get(region.id) !== region) {
      region.countDeadCopies(run.count + values.length)
      return
    }
    region.rewriteEntries(block, run, from)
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
      const offset = file.endOffset
      await pipe.append(writer.bytes(sealed.offset, sealed.totalBytes), false)
      this.#sinceSyncBytes += sealed.totalBytes
      if (this.#sinceSyncBytes >= copySyncBytes) await this.sync()
      return { sealed, file, offset }
    } finally {
      writer.reset()
    }
  }
}

/** Accumulates rewrite plans until they fill a batch. */
class PendingCopies {
  #plans: CopyPlan[] = []
  #bytes = 0

  canFit(plan: CopyPlan): boolean {
    return (
      this.#plans.length === 0 || (this.#bytes + sizeOf(plan) <= maxCopyBytes && this.#plans.length < maxCopyRegions)
    )
  }

  add(plan: CopyPlan): void {
    if (plan.rows.length === 0 && plan.values.length === 0) return
    this.#plans.push(plan)
    this.#bytes += sizeOf(plan)
  }

  take(): readonly CopyPlan[] {
    const plans = this.#plans
    this.#plans = []
    this.#bytes = 0
    return plans
  }
}

function sizeOf({ rows, values }: CopyPlan): number {
  const entriesBytes = rows.reduce((sum, { entryBytes }) => sum + entryBytes, 0)
  return values.reduce((sum, { key, value }) => sum + key.length + value.length, entriesBytes)
}

/**
 * Splits a plan into smaller plans, one per batch. The key-value pairs all go into the first plan, which may have no
 * entries.
 */
function splitPlan(plan: CopyPlan): CopyPlan[] {
  const parts: CopyPlan[] = []
  let begin = 0
  let bytes = 0
  const endPart = (end: number): void => {
    if (end === begin && !(parts.length === 0 && plan.values.length > 0)) return
    parts.push({
      region: plan.region,
      queue: plan.queue,
      firstIndex: plan.firstIndex + begin,
      rows: plan.rows.slice(begin, end),
      values: parts.length === 0 ? plan.values : [],
    })
    begin = end
    bytes = 0
  }
  for (const [at, row] of plan.rows.entries()) {
    if (bytes > 0 && bytes + row.entryBytes > maxCopyBytes) endPart(at)
    bytes += row.entryBytes
  }
  endPart(plan.rows.length)
  return parts
}
