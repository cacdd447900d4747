import { type KeyChange, type LogIndex, MiB, type RaftLogChange, type RegionId } from '@stratakv/core'
import {
  assert,
  raftLogBatchTooLargeError,
  raftLogCompactedError,
  raftLogGapError,
  toHex,
} from '@stratakv/core/internal'
import { encodeFirstIndex, entryKey, firstIndexKey, valueKey } from './raft-keys.ts'
import { countEntries, emptyRegionLog, type RegionLog } from './region-log.ts'

/** Maximum size of one write. RocksDB holds two copies of a write batch in memory. */
const maxWriteBytes: number = MiB(512)

/** Entries `[from, to)` of a region that are compacted but not yet deleted from the engine. */
export interface PendingRangeDelete {
  readonly from: LogIndex
  readonly to: LogIndex
}

/** A region's state after the planned writes, and the entries to delete after the batch. */
interface PlannedRegion {
  readonly log: RegionLog | undefined
  readonly rangeDelete: PendingRangeDelete | undefined
}

/** Merges many writes into one engine batch and tracks the resulting region state. Does no I/O. */
export class WritePlan {
  readonly changes: KeyChange[] = []
  /** True if the batch overwrites or deletes data that is currently visible to readers. */
  needsReadSnapshot = false
  byteCount = 0
  readonly #current: ReadonlyMap<RegionId, RegionLog>
  readonly #maxPointDeletes: number
  readonly #planned = new Map<RegionId, PlannedRegion>()

  /**
   * A log compaction of more than `maxPointDeletes` entries uses a range delete after the batch instead of point
   * deletes in it.
   */
  constructor(current: ReadonlyMap<RegionId, RegionLog>, maxPointDeletes: number) {
    this.#current = current
    this.#maxPointDeletes = maxPointDeletes
  }

  /** The new state of each region that the batch changes, or `undefined` for a removed region. */
  *logs(): IterableIterator<readonly [RegionId, RegionLog | undefined]> {
    for (const [regionId, { log }] of this.#planned) yield [regionId, log]
  }

  /** Entries to delete after the engine has written the batch. */
  *rangeDeletes(): IterableIterator<readonly [RegionId, PendingRangeDelete]> {
    for (const [regionId, { rangeDelete }] of this.#planned)
      if (rangeDelete !== undefined) yield [regionId, rangeDelete]
  }

  /**
   * Adds a write atomically: if it throws, nothing is added. Returns the size of its keys and values.
   *
   * @throws RAFT_LOG_GAP, RAFT_LOG_COMPACTED, RAFT_LOG_BATCH_TOO_LARGE
   */
  add(changes: readonly RaftLogChange[]): number {
    const write = new PlannedWrite((regionId) => this.#lookup(regionId), this.#maxPointDeletes)
    for (const change of changes) write.add(change)
    if (write.byteCount > maxWriteBytes) throw raftLogBatchTooLargeError(write.byteCount, maxWriteBytes)
    for (const [regionId, region] of write.planned) this.#planned.set(regionId, region)
    for (const change of write.changes) this.changes.push(change)
    this.needsReadSnapshot ||= write.needsReadSnapshot
    this.byteCount += write.byteCount
    return write.byteCount
  }

  #lookup(regionId: RegionId): PlannedRegion {
    return this.#planned.get(regionId) ?? { log: this.#current.get(regionId), rangeDelete: undefined }
  }
}

/** The changes of one write, on top of the writes that were planned before. */
class PlannedWrite {
  readonly changes: KeyChange[] = []
  readonly planned = new Map<RegionId, PlannedRegion>()
  needsReadSnapshot = false
  byteCount = 0
  readonly #lookupRegion: (regionId: RegionId) => PlannedRegion
  readonly #maxPointDeletes: number

  constructor(lookupRegion: (regionId: RegionId) => PlannedRegion, maxPointDeletes: number) {
    this.#lookupRegion = lookupRegion
    this.#maxPointDeletes = maxPointDeletes
  }

  /** @throws RAFT_LOG_GAP, RAFT_LOG_COMPACTED */
  add(change: RaftLogChange): void {
    const { regionId } = change
    const region = this.planned.get(regionId) ?? this.#lookupRegion(regionId)
    switch (change.type) {
      case 'append':
        if (change.entries.length > 0) this.#append(region, change)
        return
      case 'compact':
        this.#compactTo(regionId, region, Math.min(change.index, region.log?.endIndex ?? 0))
        return
      case 'clean': {
        for (const [key] of region.log?.values.values() ?? []) this.#delete(valueKey(regionId, key))
        const emptied = this.#compactTo(regionId, region, region.log?.endIndex ?? 0)
        this.planned.set(regionId, { ...emptied, log: undefined })
        return
      }
      case 'put': {
        assert(change.key.length > 0, 'key must not be empty')
        const value = new Uint8Array(change.value)
        this.#put(valueKey(regionId, change.key), value)
        const log = region.log ?? emptyRegionLog
        const values = new Map(log.values).set(toHex(change.key), [new Uint8Array(change.key), value])
        this.planned.set(regionId, { ...region, log: { ...log, values } })
        return
      }
      case 'delete': {
        const values = new Map(region.log?.values)
        if (region.log === undefined || !values.delete(toHex(change.key))) return
        this.#delete(valueKey(regionId, change.key))
        this.planned.set(regionId, { ...region, log: { ...region.log, values } })
      }
    }
  }

  #append(region: PlannedRegion, { regionId, firstIndex, entries }: RaftLogChange & { type: 'append' }): void {
    const log = region.log ?? emptyRegionLog
    const isEmpty = countEntries(log) === 0
    if (!isEmpty && firstIndex < log.firstIndex) throw raftLogCompactedError(regionId, firstIndex, log.firstIndex)
    if (!isEmpty && firstIndex > log.endIndex) throw raftLogGapError(regionId, firstIndex, log.endIndex)

    let { rangeDelete } = region
    if (rangeDelete !== undefined && firstIndex < rangeDelete.to) {
      // The new entries overlap compacted entries that are still in the engine. The first-index record
      // would hide the new entries too, so delete the compacted entries and the first-index record in this batch.
      for (let index = rangeDelete.from; index < rangeDelete.to; index++) this.#delete(entryKey(regionId, index))
      this.#delete(firstIndexKey(regionId))
      rangeDelete = undefined
    } else if (rangeDelete !== undefined && isEmpty) {
      // Keep the first-index record up to date, so that recovery does not have to search for the first valid entry.
      rangeDelete = this.#putFirstIndex(regionId, rangeDelete.from, firstIndex)
    }

    entries.forEach((entry, at) => void this.#put(entryKey(regionId, firstIndex + at), entry))
    const endIndex = firstIndex + entries.length
    if (!isEmpty) {
      for (let index = endIndex; index < log.endIndex; index++) this.#delete(entryKey(regionId, index))
      this.needsReadSnapshot ||= firstIndex < log.endIndex
    }

    const appended = { ...log, firstIndex: isEmpty ? firstIndex : log.firstIndex, endIndex }
    this.planned.set(regionId, { log: appended, rangeDelete })
  }

  /** Drops the entries below `index`, which must not be beyond the end of the log. */
  #compactTo(regionId: RegionId, region: PlannedRegion, index: LogIndex): PlannedRegion {
    const { log } = region
    if (log === undefined || index <= log.firstIndex) return region
    this.needsReadSnapshot = true
    let { rangeDelete } = region
    if (rangeDelete !== undefined || index - log.firstIndex > this.#maxPointDeletes) {
      rangeDelete = this.#putFirstIndex(regionId, rangeDelete?.from ?? log.firstIndex, index)
    } else {
      for (let at = log.firstIndex; at < index; at++) this.#delete(entryKey(regionId, at))
    }
    const compacted = { log: { ...log, firstIndex: index }, rangeDelete }
    this.planned.set(regionId, compacted)
    return compacted
  }

  #putFirstIndex(regionId: RegionId, from: LogIndex, to: LogIndex): PendingRangeDelete {
    this.#put(firstIndexKey(regionId), encodeFirstIndex(to))
    return { from, to }
  }

  #put(key: Uint8Array, value: Uint8Array): void {
    this.changes.push({ type: 'put', cf: 'raft', key, value })
    this.byteCount += key.length + value.length
  }

  #delete(key: Uint8Array): void {
    this.changes.push({ type: 'delete', cf: 'raft', key })
    this.byteCount += key.length
  }
}
