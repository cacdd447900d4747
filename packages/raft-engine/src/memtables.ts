import type { LogIndex, RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { BlockLocation } from './entry-locations.ts'
import type { LiveCounts } from './live-counts.ts'
import { type EntryRun, MemTable } from './memtable.ts'
import type { LogRange } from './pending-log-ranges.ts'

/**
 * Describes entries that are missing from the middle of a region's log in the append queue. This always indicates
 * corruption.
 */
export interface ReplayGap {
  readonly regionId: RegionId
  readonly firstIndex: LogIndex
  readonly expectedIndex: LogIndex
}

/** A command in a log file. */
export type ReplayedCommand =
  | { readonly type: 'clean' }
  | { readonly type: 'compact'; readonly index: LogIndex }
  | { readonly type: 'delete'; readonly key: Uint8Array }

/**
 * Tombstones (`clean`, `compact` and `delete` commands) that must be written to the rewrite queue before append files
 * are purged. See {@link MemTable.mayHaveRewrites}.
 */
export interface RewriteTombstones {
  readonly cleaned: readonly RegionId[]
  /** Entries below `index` are compacted. */
  readonly compacted: readonly { readonly regionId: RegionId; readonly index: LogIndex }[]
  readonly deleted: readonly { readonly regionId: RegionId; readonly key: Uint8Array }[]
}

/**
 * The memtables of all regions. A write is applied to them once it is on disk.
 *
 * Recovery first replays the rewrite queue into one {@link MemTables}, then the append queue into a second one.
 * Commands in the append queue are applied to both instances. Finally, `mergeNewer` merges the second instance into the
 * first.
 */
export class MemTables {
  readonly #regions = new Map<RegionId, MemTable>()
  readonly #counts: LiveCounts
  /** Regions removed by a `clean` command since the last purge that may still have data in rewrite files. */
  readonly #pendingCleans = new Set<RegionId>()

  constructor(counts: LiveCounts) {
    this.#counts = counts
  }

  get(regionId: RegionId): MemTable | undefined {
    return this.#regions.get(regionId)
  }

  /** Creates the region if it does not exist. */
  getOrCreate(regionId: RegionId): MemTable {
    let region = this.#regions.get(regionId)
    if (region === undefined) {
      region = new MemTable(regionId, this.#counts)
      // If a region with this id was cleaned and its tombstone is still pending, the rewrite queue may hold the old
      // region's data.
      region.mayHaveRewrites = this.#pendingCleans.has(regionId)
      this.#regions.set(regionId, region)
    }
    return region
  }

  all(): Iterable<MemTable> {
    return this.#regions.values()
  }

  ids(): RegionId[] {
    return [...this.#regions.keys()].sort((left, right) => left - right)
  }

  range(regionId: RegionId): LogRange | undefined {
    const region = this.#regions.get(regionId)
    const firstIndex = region?.firstIndex
    return firstIndex === undefined ? undefined : { firstIndex, nextIndex: region!.lastIndex! + 1 }
  }

  get memoryBytes(): number {
    let bytes = 0
    for (const region of this.#regions.values()) bytes += region.memoryBytes
    return bytes
  }

  compact(regionId: RegionId, index: LogIndex): void {
    const region = this.#regions.get(regionId)
    if (region === undefined) return
    const dropped = region.compactTo(index)
    if (dropped > 0 && region.mayHaveRewrites) region.markCompactionTombstonePending()
  }

  clean(regionId: RegionId): void {
    const region = this.#regions.get(regionId)
    if (region === undefined) return
    if (region.mayHaveRewrites) this.#pendingCleans.add(regionId)
    region.clear()
    this.#regions.delete(regionId)
  }

  /** Copies key and value. */
  put(regionId: RegionId, key: Uint8Array, value: Uint8Array, slot: number): void {
    const region = this.getOrCreate(regionId)
    region.putCopy(key, value, slot)
    region.pendingDeletes.delete(key)
  }

  delete(regionId: RegionId, key: Uint8Array): void {
    const region = this.#regions.get(regionId)
    if (region === undefined) return
    region.delete(key)
    if (region.mayHaveRewrites) region.pendingDeletes.add(key)
  }

  /** Replays entries of a rewrite file. */
  replayRewritten(regionId: RegionId, block: BlockLocation, run: EntryRun): void {
    const region = this.getOrCreate(regionId)
    const range = this.range(regionId)
    // The new entries are not contiguous with the existing ones, which means that the existing ones were compacted by
    // an engine that writes no compaction tombstones to the rewrite queue.
    if (range !== undefined && (run.firstIndex < range.firstIndex || run.firstIndex > range.nextIndex)) {
      region.dropEntries()
    }
    region.append(block, run)
    region.rewriteCount = region.locations.count
    region.mayHaveRewrites = true
  }

  replayRewrittenValue(regionId: RegionId, key: Uint8Array, value: Uint8Array, slot: number): void {
    const region = this.getOrCreate(regionId)
    region.putCopy(key, value, slot)
    region.mayHaveRewrites = true
  }

  /**
   * Replays a command of the rewrite queue. These commands are tombstones themselves, so they need no further
   * tombstone.
   */
  replayTombstone(regionId: RegionId, tombstone: ReplayedCommand): void {
    const region = this.#regions.get(regionId)
    if (region === undefined) return
    if (tombstone.type === 'compact') region.compactTo(tombstone.index)
    else if (tombstone.type === 'delete') region.delete(tombstone.key)
    else {
      region.clear()
      this.#regions.delete(regionId)
    }
  }

  /**
   * Replays entries of an append file. The entries may start below the first entry replayed so far, because the older
   * files that held the start of the log have been purged. In that case they replace all existing entries. Returns a
   * {@link ReplayGap} if entries are missing, which indicates corruption.
   */
  replayAppended(regionId: RegionId, block: BlockLocation, run: EntryRun): ReplayGap | undefined {
    const region = this.getOrCreate(regionId)
    const range = this.range(regionId)
    if (range !== undefined && run.firstIndex > range.nextIndex) {
      return { regionId, firstIndex: run.firstIndex, expectedIndex: range.nextIndex }
    }
    if (range !== undefined && run.firstIndex < range.firstIndex) region.dropEntries()
    region.append(block, run)
    return undefined
  }

  replayCommand(regionId: RegionId, command: ReplayedCommand): void {
    if (command.type === 'clean') this.clean(regionId)
    else if (command.type === 'delete') this.delete(regionId, command.key)
    else {
      const region = this.#regions.get(regionId)
      region?.compactTo(command.index)
      // A tombstone is needed even if nothing is dropped here: an earlier append may have overwritten the rewritten
      // entries that this command covers.
      if (region?.mayHaveRewrites === true) region.markCompactionTombstonePending()
    }
  }

  /**
   * Merges `newer`, the memtables replayed from the append queue, into these memtables, which were replayed from the
   * rewrite queue. `newer` takes precedence, because rewritten data is always older. It must not be used afterwards.
   */
  mergeNewer(newer: MemTables): void {
    for (const region of newer.all()) this.getOrCreate(region.id).mergeNewer(region)
  }

  /**
   * Removes and returns the pending tombstones of cleaned regions and deleted values. The caller must write them before
   * any rewritten data. Otherwise recovery would replay them after that newer data and delete it. Tombstones added
   * afterwards are written by the next purge. If the write fails, call `restoreTombstones`.
   */
  takeTombstones(): RewriteTombstones {
    const cleaned = [...this.#pendingCleans]
    this.#pendingCleans.clear()
    const deleted: { regionId: RegionId; key: Uint8Array }[] = []
    for (const region of this.#regions.values()) {
      for (const key of region.pendingDeletes.take()) deleted.push({ regionId: region.id, key })
    }
    return { cleaned, compacted: [], deleted }
  }

  /**
   * Removes and returns the pending compaction tombstones. The caller must write them before it purges append files. A
   * purged file may hold an append that overwrote rewritten entries and was later compacted. Once that append is
   * purged, only the tombstone prevents the overwritten entries from reappearing after a restart.
   */
  takeCompactionTombstones(): RewriteTombstones {
    const compacted: { regionId: RegionId; index: LogIndex }[] = []
    for (const region of this.#regions.values()) {
      const index = region.takeCompactionTombstone()
      if (index !== undefined) compacted.push({ regionId: region.id, index })
    }
    return { cleaned: [], compacted, deleted: [] }
  }

  restoreTombstones({ cleaned, compacted, deleted }: RewriteTombstones): void {
    for (const regionId of cleaned) this.#pendingCleans.add(regionId)
    for (const { regionId } of compacted) this.#regions.get(regionId)?.markCompactionTombstonePending()
    for (const { regionId, key } of deleted) {
      const region = this.#regions.get(regionId)
      if (region !== undefined && region.get(key) === undefined) region.pendingDeletes.add(key)
    }
    assert(this.#pendingCleans.size >= cleaned.length, 'unwritten tombstones must be retained')
  }
}
