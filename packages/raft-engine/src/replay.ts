import { type LogIndex, RaftLogCorruptionError, type RegionId } from '@stratakv/core'
import { type AtomicGroupPosition, decodeGroupPosition, isGroupMarker } from './atomic-group.ts'
import type { ScannedBatch } from './batch-scan.ts'
import type { BlockLocation } from './entry-locations.ts'
import { batchHeaderBytes } from './format/batch-header.ts'
import type { BatchReader } from './format/batch-reader.ts'
import type { LogItemVisitor } from './format/log-items.ts'
import type { LogFile } from './log-file.ts'
import type { MemTables, ReplayedCommand } from './memtables.ts'

/** A batch and the file that it was read from. */
interface LocatedBatch {
  readonly file: LogFile
  readonly batch: ScannedBatch
}

/**
 * Replays batches into the memtables, in order. An atomic group is replayed only after all its batches have been read.
 */
export class LogReplayer {
  readonly #reader: BatchReader
  /**
   * Atomic groups whose last batch has not been read yet, by id. Groups that remain when replay ends were interrupted
   * by a crash and are ignored.
   */
  readonly #groups = new Map<number, LocatedBatch[]>()
  readonly #markerFinder = new GroupMarkerFinder()
  /** The memtables of the rewrite queue. After `finish`, they hold the whole recovered state. */
  readonly #regions: MemTables
  /**
   * The memtables of the append queue. {@link LogReplayer.finish} merges them into those of the rewrite queue, and the
   * append queue wins conflicts.
   */
  readonly #appendMemTables: MemTables
  readonly #itemReplayer: ItemReplayer

  constructor(regions: MemTables, appendMemTables: MemTables, reader: BatchReader) {
    this.#regions = regions
    this.#appendMemTables = appendMemTables
    this.#reader = reader
    this.#itemReplayer = new ItemReplayer(regions, appendMemTables)
  }

  /** Call after all files of both queues have been replayed. */
  finish(): void {
    this.#regions.mergeNewer(this.#appendMemTables)
  }

  /**
   * Replays a batch. If the batch is malformed, does nothing and returns a description of the error.
   * @throws RaftLogCorruptionError if there is a gap between a region's existing entries and its entries in the batch
   */
  replayBatch(file: LogFile, batch: ScannedBatch): string | undefined {
    if (file.queue === 'append') return this.#apply({ file, batch }, this.#itemReplayer)
    this.#markerFinder.reset()
    const decodeError = this.#read({ file, batch }, this.#markerFinder)
    if (decodeError !== undefined) return decodeError
    const { groupId, part } = this.#markerFinder
    if (groupId === undefined) return this.#apply({ file, batch }, this.#itemReplayer)
    if (part === undefined) return 'invalid atomic group marker: expected begin, middle or end'
    if (part === 'begin') this.#groups.set(groupId, [{ file, batch }])
    // Ignore a `middle` or `end` batch if no `begin` batch was seen for its group: an earlier crash interrupted the
    // group.
    else this.#groups.get(groupId)?.push({ file, batch })
    if (part === 'end') this.#applyGroup(groupId)
    return undefined
  }

  #applyGroup(groupId: number): void {
    const batches = this.#groups.get(groupId) ?? []
    this.#groups.delete(groupId)
    const regionIds = new Set<RegionId>()
    for (const part of batches) {
      this.#itemReplayer.touchedRegionIds = regionIds
      this.#apply(part, this.#itemReplayer)
    }
    this.#itemReplayer.touchedRegionIds = undefined
    const firstFile = batches[0]?.file
    if (firstFile === undefined || firstFile === batches.at(-1)!.file) return
    for (const regionId of regionIds) this.#regions.get(regionId)?.pin(firstFile.slot)
  }

  #apply(located: LocatedBatch, replayer: ItemReplayer): string | undefined {
    replayer.begin(located)
    const decodeError = this.#read(located, replayer)
    if (replayer.gapError !== undefined)
      throw new RaftLogCorruptionError(located.file.path, located.batch.offset, replayer.gapError)
    return decodeError
  }

  #read({ file, batch }: LocatedBatch, visitor: LogItemVisitor): string | undefined {
    const { footer, header } = batch
    return this.#reader.readItems(footer, file.signature, header.maxEntriesBytes, visitor)?.detail
  }
}

/** Finds the marker of an atomic group and ignores everything else. */
class GroupMarkerFinder implements LogItemVisitor {
  groupId: number | undefined
  /** The position of the batch in its group. Undefined if the marker is missing or invalid. */
  part: AtomicGroupPosition | undefined

  reset(): void {
    this.groupId = undefined
    this.part = undefined
  }

  put(regionId: RegionId, key: Uint8Array, value: Uint8Array): void {
    if (!isGroupMarker(key)) return
    this.groupId = regionId
    this.part = decodeGroupPosition(value)
  }

  entries(): void {}
  clean(): void {}
  compact(): void {}
  delete(): void {}
}

class ItemReplayer implements LogItemVisitor {
  /**
   * An error message, set if there is a gap between a region's existing entries and its entries in the current batch.
   */
  gapError: string | undefined
  /** If set, collects the regions that the batch touches. */
  touchedRegionIds: Set<RegionId> | undefined
  readonly #regions: MemTables
  readonly #appendMemTables: MemTables
  #file!: LogFile
  #block!: BlockLocation

  constructor(regions: MemTables, appendMemTables: MemTables) {
    this.#regions = regions
    this.#appendMemTables = appendMemTables
  }

  begin({ file, batch: { offset, header } }: LocatedBatch): void {
    this.gapError = undefined
    this.#file = file
    this.#block = {
      slot: file.slot,
      offset: offset + batchHeaderBytes,
      storedBytes: header.footerOffset - batchHeaderBytes,
      isCompressed: header.compression === 'lz4',
    }
  }

  entries(regionId: RegionId, firstIndex: LogIndex, count: number, begin: number, ends: Uint32Array): void {
    this.touchedRegionIds?.add(regionId)
    const run = { firstIndex, count, begin, ends }
    if (this.#file.queue === 'rewrite') {
      this.#regions.replayRewritten(regionId, this.#block, run)
      return
    }
    // An append replaces all entries from its first index on, including those in the rewrite queue. Truncate now,
    // because later commands act on the remaining entries.
    this.#regions.get(regionId)?.truncateFrom(firstIndex)
    const gap = this.#appendMemTables.replayAppended(regionId, this.#block, run)
    if (gap === undefined) return
    this.gapError ??= `region ${regionId} resumes at entry ${gap.firstIndex}, but entry ${gap.expectedIndex} is missing`
  }

  clean(regionId: RegionId): void {
    this.#replayCommand(regionId, { type: 'clean' })
  }

  compact(regionId: RegionId, index: LogIndex): void {
    this.#replayCommand(regionId, { type: 'compact', index })
  }

  put(regionId: RegionId, key: Uint8Array, value: Uint8Array): void {
    if (isGroupMarker(key)) return
    this.touchedRegionIds?.add(regionId)
    const { queue, slot } = this.#file
    if (queue === 'rewrite') this.#regions.replayRewrittenValue(regionId, key, value, slot)
    else this.#appendMemTables.put(regionId, key, value, slot)
  }

  delete(regionId: RegionId, key: Uint8Array): void {
    this.#replayCommand(regionId, { type: 'delete', key: new Uint8Array(key) })
  }

  #replayCommand(regionId: RegionId, command: ReplayedCommand): void {
    if (this.#file.queue === 'rewrite') {
      this.#regions.replayTombstone(regionId, command)
      return
    }
    this.#appendMemTables.replayCommand(regionId, command)
    this.#regions.replayCommand(regionId, command)
  }
}
