import { compareBytes, type Region } from '@stratakv/core'
import { assert, partitionPoint } from '@stratakv/core/internal'

/** An entry of the tree. */
export interface HasRegion {
  readonly region: Region
}

/**
 * Maximum number of entries per leaf. It bounds the cost of an insertion; a million regions need about 6,000 leaves.
 */
const maxLeafEntries = 256

/**
 * Regions that do not overlap, ordered by start key: a sorted list of sorted leaves. A lookup is two binary searches.
 *
 * Invariants: no leaf is empty; entries ascend by start key within and across leaves; no two entries overlap.
 */
export class RegionTree<T extends HasRegion> {
  #leaves: T[][] = []
  #count = 0

  get count(): number {
    return this.#count
  }

  /** The entry whose range holds `key`. */
  find(key: Uint8Array): T | undefined {
    const entry = this.#entryAt(this.#floor(key))
    return entry !== undefined && isKeyBeforeEnd(entry.region, key) ? entry : undefined
  }

  /** The entry before the one that holds `key`, if there is no gap between the two. Matches PD's GetPrevRegion. */
  findPrevious(key: Uint8Array): T | undefined {
    const entry = this.find(key)
    return entry && this.findEndingAt(entry.region.startKey)
  }

  /** The entry whose range ends exactly at `boundary`. */
  findEndingAt(boundary: Uint8Array): T | undefined {
    const position = this.#floor(boundary)
    const entry = this.#entryAt(position)
    if (position === undefined || entry === undefined || boundary.length === 0) return undefined
    const { leaf, index } = position
    const startsAtBoundary = compareBytes(entry.region.startKey, boundary) === 0
    const previous = !startsAtBoundary
      ? entry
      : index > 0
        ? this.#leaves[leaf]![index - 1]
        : this.#leaves[leaf - 1]?.at(-1)
    return previous !== undefined && compareBytes(previous.region.endKey, boundary) === 0 ? previous : undefined
  }

  /**
   * Entries that overlap `[start, end)`, in key order. An empty `end` is unbounded, and a `limit` of 0 means no limit.
   */
  scan(start: Uint8Array, end: Uint8Array, limit: number): T[] {
    const found: T[] = []
    for (const entry of this.iterate(start)) {
      if (end.length > 0 && compareBytes(entry.region.startKey, end) >= 0) break
      found.push(entry)
      if (found.length === limit) break
    }
    return found
  }

  /**
   * Iterates in key order from the entry that contains `start`, or from the next entry if none does. The tree must not
   * be modified during the iteration.
   */
  *iterate(start: Uint8Array): Generator<T, void, undefined> {
    const position = this.#floor(start) ?? { leaf: 0, index: 0 }
    let { index } = position
    const first = this.#entryAt(position)
    if (first !== undefined && compareBytes(first.region.startKey, start) < 0 && !isKeyBeforeEnd(first.region, start))
      index++
    for (let leaf = position.leaf; leaf < this.#leaves.length; leaf++) {
      const entries = this.#leaves[leaf]!
      for (; index < entries.length; index++) yield entries[index]!
      index = 0
    }
  }

  /** Inserts `entry` in place of all entries that it overlaps, and returns the replaced entries. */
  replace(entry: T): T[] {
    const { startKey, endKey } = entry.region
    assert(endKey.length === 0 || compareBytes(startKey, endKey) < 0, 'a region holds at least one key')
    const replaced = this.scan(startKey, endKey, 0)
    for (const old of replaced) this.remove(old)
    this.#insert(entry)
    return replaced
  }

  /** Removes the entry with the same start key as `entry`. @returns false when there is none */
  remove(entry: T): boolean {
    const position = this.#floor(entry.region.startKey)
    const found = this.#entryAt(position)
    if (position === undefined || found === undefined) return false
    if (compareBytes(found.region.startKey, entry.region.startKey) !== 0) return false
    const leaf = this.#leaves[position.leaf]!
    leaf.splice(position.index, 1)
    if (leaf.length === 0) this.#leaves.splice(position.leaf, 1)
    this.#count--
    return true
  }

  #insert(entry: T): void {
    this.#count++
    const position = this.#floor(entry.region.startKey)
    if (position === undefined) {
      if (this.#leaves.length === 0) this.#leaves.push([])
      this.#leaves[0]!.unshift(entry)
      this.#splitLeafIfFull(0)
    } else {
      this.#leaves[position.leaf]!.splice(position.index + 1, 0, entry)
      this.#splitLeafIfFull(position.leaf)
    }
  }

  #splitLeafIfFull(leafIndex: number): void {
    const leaf = this.#leaves[leafIndex]!
    if (leaf.length <= maxLeafEntries) return
    // Regions often arrive in key order, for example after a restart, so the last leaf is split unevenly to keep the
    // left leaf nearly full.
    const splitIndex = leafIndex === this.#leaves.length - 1 ? maxLeafEntries - 1 : maxLeafEntries >> 1
    this.#leaves.splice(leafIndex + 1, 0, leaf.splice(splitIndex))
  }

  #entryAt(position: Position | undefined): T | undefined {
    return position === undefined ? undefined : this.#leaves[position.leaf]?.[position.index]
  }

  /** Position of the last entry whose start key is at or before `key`. */
  #floor(key: Uint8Array): Position | undefined {
    const leaf =
      partitionPoint(this.#leaves.length, (at) => compareBytes(this.#leaves[at]![0]!.region.startKey, key) <= 0) - 1
    if (leaf < 0) return undefined
    const entries = this.#leaves[leaf]!
    const index = partitionPoint(entries.length, (at) => compareBytes(entries[at]!.region.startKey, key) <= 0) - 1
    return { leaf, index }
  }
}

interface Position {
  readonly leaf: number
  readonly index: number
}

function isKeyBeforeEnd(region: Region, key: Uint8Array): boolean {
  return region.endKey.length === 0 || compareBytes(key, region.endKey) < 0
}
