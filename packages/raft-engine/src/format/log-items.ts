import type { LogIndex, RegionId } from '@stratakv/core'

/** Item types as stored on disk. Do not renumber. */
export const itemTypes = { entries: 1, command: 2, keyValue: 3 } as const
export const commandTypes = { clean: 1, compact: 2 } as const
export const keyOperations = { put: 1, delete: 2 } as const

/**
 * Receives the items of a batch in order. The methods have positional arguments to avoid allocating an object per item.
 * They must not re-enter the reader.
 */
export interface LogItemVisitor {
  /**
   * Receives `count` (at least 1) entries with consecutive indexes, starting at `firstIndex`. The first entry starts at
   * offset `begin` in the batch's uncompressed entries, and `ends` holds the end offset of each entry. `ends` may be
   * longer than `count` and is reused for the next call.
   */
  entries(regionId: RegionId, firstIndex: LogIndex, count: number, begin: number, ends: Uint32Array): void
  /** Removes the region with its entries and key-value pairs. */
  clean(regionId: RegionId): void
  /**
   * Removes the entries below `index`. An index above 2^53 - 1 is passed as `Number.MAX_SAFE_INTEGER`; the repair tool
   * of TiKV's Raft Engine writes 2^64 - 1.
   */
  compact(regionId: RegionId, index: LogIndex): void
  /** Key and value are views of the footer. Copy them to keep them. */
  put(regionId: RegionId, key: Uint8Array, value: Uint8Array): void
  /** The key is a view of the footer. */
  delete(regionId: RegionId, key: Uint8Array): void
}
