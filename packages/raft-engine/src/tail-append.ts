import type { LogIndex, RaftLogChange, RegionId } from '@stratakv/core'
import type { MemTables } from './memtables.ts'
import { RaftEngineError } from './raft-engine-error.ts'

/** An empty log has no range, so its position is kept under this key, as a big-endian u64. */
const nextIndexKey = new TextEncoder().encode('raft-engine/next-index')

/**
 * A write that appends at the end of a log. It gets its index when it joins a write group, and a new one if an earlier
 * write fails.
 */
export class TailAppend {
  readonly regionId: RegionId
  readonly changes: readonly RaftLogChange[]
  readonly #append
  readonly #nextIndex = new Uint8Array(8)

  constructor(regionId: RegionId, entries: readonly Uint8Array[]) {
    this.regionId = regionId
    this.#append = {
      type: 'append' as const,
      regionId,
      firstIndex: 0,
      entries: entries.map((entry) => new Uint8Array(entry)),
    }
    this.changes = [this.#append, { type: 'put', regionId, key: nextIndexKey, value: this.#nextIndex }]
  }

  get firstIndex(): LogIndex {
    return this.#append.firstIndex
  }

  assign(firstIndex: LogIndex): void {
    this.#append.firstIndex = firstIndex
    new DataView(this.#nextIndex.buffer).setBigUint64(0, BigInt(firstIndex + this.#append.entries.length))
  }
}

/** The index at which a log without entries continues. @throws RAFT_ENGINE_RESERVED_KEY */
export function storedNextIndex(regions: MemTables, regionId: RegionId): LogIndex {
  const value = regions.get(regionId)?.get(nextIndexKey)?.value
  if (value === undefined) return 1
  if (value.length !== 8)
    throw new RaftEngineError(
      'RAFT_ENGINE_RESERVED_KEY',
      `the key raft-engine/next-index of region ${regionId} was overwritten`,
    )
  return Number(new DataView(value.buffer, value.byteOffset, 8).getBigUint64(0))
}
