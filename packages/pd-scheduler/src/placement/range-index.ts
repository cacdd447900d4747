import { compareBytes, type RegionRange } from '@stratakv/core'
import { partitionPoint } from '@stratakv/core/internal'

interface Segment<T> {
  readonly startKey: Uint8Array
  readonly items: readonly T[]
}

/**
 * Indexes items with possibly overlapping key ranges. The key space is cut into segments at every range boundary, so
 * all keys of a segment have the same items.
 */
export class RangeIndex<T> {
  readonly #segments: readonly Segment<T>[]

  /** @param items the items and their key ranges. Each segment keeps its items in the order of this array. */
  constructor(items: readonly { readonly range: RegionRange; readonly item: T }[]) {
    const boundaries = items.flatMap(({ range: { startKey, endKey } }) =>
      endKey.length > 0 ? [startKey, endKey] : [startKey],
    )
    const startKeys = boundaries
      .sort(compareBytes)
      .filter((key, at) => at === 0 || compareBytes(key, boundaries[at - 1]!) !== 0)
    const segments = startKeys.map((startKey) => ({ startKey, items: [] as T[] }))
    for (const { range, item } of items) {
      const first = findSegmentIndex(segments, range.startKey)
      for (let at = first; at < segments.length && isBefore(segments[at]!.startKey, range.endKey); at++)
        segments[at]!.items.push(item)
    }
    this.#segments = segments
  }

  get isEmpty(): boolean {
    return this.#segments.length === 0
  }

  /** The segments in key order. Keys before the first one have no items. */
  get segments(): readonly Segment<T>[] {
    return this.#segments
  }

  /** The items whose ranges contain the key. */
  at(key: Uint8Array): readonly T[] {
    return this.#segments[findSegmentIndex(this.#segments, key)]?.items ?? []
  }

  /** The items whose ranges contain all of `range`. `undefined` if `range` crosses a boundary. */
  covering({ startKey, endKey }: RegionRange): readonly T[] | undefined {
    const index = findSegmentIndex(this.#segments, startKey)
    const next = this.#segments[index + 1]
    if (next !== undefined && isBefore(next.startKey, endKey)) return undefined
    return this.#segments[index]?.items ?? []
  }

  /** The boundaries inside `range`, in key order, excluding its start key. */
  boundaries({ startKey, endKey }: RegionRange): Uint8Array[] {
    const found: Uint8Array[] = []
    for (let index = findSegmentIndex(this.#segments, startKey) + 1; index < this.#segments.length; index++) {
      const boundary = this.#segments[index]!.startKey
      if (!isBefore(boundary, endKey)) break
      found.push(boundary)
    }
    return found
  }
}

/** Index of the last segment that begins at `key` or before it; -1 when there is none. */
function findSegmentIndex(segments: readonly Segment<unknown>[], key: Uint8Array): number {
  return partitionPoint(segments.length, (index) => compareBytes(segments[index]!.startKey, key) <= 0) - 1
}

/** True if `key` is less than the end key of a range. An empty `endKey` is unbounded. */
function isBefore(key: Uint8Array, endKey: Uint8Array): boolean {
  return endKey.length === 0 || compareBytes(key, endKey) < 0
}
