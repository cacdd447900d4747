import type { LogIndex, RegionId } from '@stratakv/core'
import { type AtomicGroupPosition, decodeGroupPosition, isGroupMarker } from '../atomic-group.ts'
import type { LogItemVisitor } from '../format/log-items.ts'

/** An item of a batch. Keys and values are views of the batch's bytes. */
export type LogItem =
  | {
      readonly type: 'entries'
      readonly regionId: RegionId
      readonly firstIndex: LogIndex
      readonly count: number
      /**
       * Offset of the first entry within the batch's uncompressed entries. `ends` holds the end offset of each entry.
       */
      readonly begin: number
      readonly ends: Uint32Array
    }
  | { readonly type: 'clean'; readonly regionId: RegionId }
  | { readonly type: 'compact'; readonly regionId: RegionId; readonly index: LogIndex }
  | { readonly type: 'put'; readonly regionId: RegionId; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'delete'; readonly regionId: RegionId; readonly key: Uint8Array }

/** Collects the items of a batch as objects. Slower than a visitor, which does not matter for tools. */
export class ItemList implements LogItemVisitor {
  items: LogItem[] = []

  /** Returns the items so far and empties the list. */
  take(): LogItem[] {
    const { items } = this
    this.items = []
    return items
  }

  entries(regionId: RegionId, firstIndex: LogIndex, count: number, begin: number, ends: Uint32Array): void {
    this.items.push({ type: 'entries', regionId, firstIndex, count, begin, ends: ends.slice(0, count) })
  }

  clean(regionId: RegionId): void {
    this.items.push({ type: 'clean', regionId })
  }

  compact(regionId: RegionId, index: LogIndex): void {
    this.items.push({ type: 'compact', regionId, index })
  }

  put(regionId: RegionId, key: Uint8Array, value: Uint8Array): void {
    this.items.push({ type: 'put', regionId, key, value })
  }

  delete(regionId: RegionId, key: Uint8Array): void {
    this.items.push({ type: 'delete', regionId, key })
  }
}

export const noopVisitor: LogItemVisitor = { entries() {}, clean() {}, compact() {}, put() {}, delete() {} }

/**
 * If the item is an atomic group marker, returns the batch's position in the group. A marker's region id is the group
 * id.
 */
export function decodeGroupMarkerItem(item: LogItem): AtomicGroupPosition | undefined {
  return item.type === 'put' && isGroupMarker(item.key) ? decodeGroupPosition(item.value) : undefined
}

/**
 * Returns the payloads of an item's entries as views of `entryData`, the batch's uncompressed entries. Entries that
 * extend past its end are omitted.
 */
export function slicePayloads(item: LogItem & { readonly type: 'entries' }, entryData: Uint8Array): Uint8Array[] {
  const payloads: Uint8Array[] = []
  let begin = item.begin
  for (const end of item.ends) {
    if (end > entryData.length) break
    payloads.push(entryData.subarray(begin, end))
    begin = end
  }
  return payloads
}
