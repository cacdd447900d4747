import { compareBytes, type KeyChange } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { isVersionOf, keyOf, timestampBytes } from '../key.ts'
import { RecentChanges } from './recent-changes.ts'

/** Approximate memory per entry, excluding its key. */
const entryOverheadBytes = 256

interface CachedKey {
  /** The versioned key (key and timestamp) of the newest version. */
  newest: Uint8Array
  /**
   * Sequence number from which `newest` is valid: it is the newest version in any snapshot that includes all writes up
   * to this number. Infinity if the newest version is unknown.
   */
  newestSince: number
  /**
   * Sequence number from which this key and the next indexed key are known to be adjacent, with no other key between
   * them.
   */
  adjacentSince: number
}

/**
 * A sorted index of the newest versions of some keys, which also records which keys are adjacent, so that a scan need
 * not read all versions. Synchronous, without I/O. Sequence numbers come from `WriteSequencer`.
 */
export class SortedKeyIndex {
  readonly #maxBytes: number
  #bytes = 0
  /** The indexed keys, in ascending order. */
  #entries: CachedKey[] = []
  /** Position in `#entries` found by the last search. Most searches end at this position or the next. */
  #lastIndex = 0
  readonly #recentChanges = new RecentChanges()

  /** @param maxBytes memory limit. When it is reached, the index is cleared and refilled by later scans */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get memoryBytes(): number {
    return this.#bytes
  }

  /**
   * Returns the newest version of the first key in `[start, end)`, `none` if the range has no key, or `unknown` on a
   * cache miss. The bounds are keys without timestamps; an empty `end` is unbounded.
   */
  first(start: Uint8Array, end: Uint8Array, snapshotSequence: number): Uint8Array | 'none' | 'unknown' {
    const index = this.#lowerBound(start)
    const before = this.#entries[index - 1]
    const isAdjacent = before !== undefined && before.adjacentSince <= snapshotSequence
    if (!isAdjacent && !this.#hasKeyAt(index, start)) return 'unknown'
    return this.#visibleVersion(index, snapshotSequence, (newest) => end.length === 0 || compareBytes(newest, end) < 0)
  }

  /** Like `first`, for the first key that is greater than the key of `version` and less than `end`. */
  after(version: Uint8Array, end: Uint8Array, snapshotSequence: number): Uint8Array | 'none' | 'unknown' {
    const key = keyOf(version)
    const index = this.#lowerBound(key)
    if (!this.#hasKeyAt(index, key) || this.#entries[index]!.adjacentSince > snapshotSequence) return 'unknown'
    return this.#visibleVersion(
      index + 1,
      snapshotSequence,
      (newest) => end.length === 0 || compareBytes(newest, end) < 0,
    )
  }

  /** Like `first`, for the last key in `[start, end)`. */
  before(end: Uint8Array, start: Uint8Array, snapshotSequence: number): Uint8Array | 'none' | 'unknown' {
    const index = this.#lowerBound(end) - 1
    const last = this.#entries[index]
    if (last === undefined || last.adjacentSince > snapshotSequence) return 'unknown'
    return this.#visibleVersion(index, snapshotSequence, (newest) => compareBytes(newest, start) >= 0)
  }

  /**
   * Inserts the newest versions of consecutive keys, in ascending order. They must come from a snapshot with all writes
   * up to `snapshotSequence`.
   */
  insert(versions: readonly Uint8Array[], snapshotSequence: number): void {
    if (versions.length < 2) return
    const [first, last] = [keyOf(versions[0]!), keyOf(versions.at(-1)!)]
    if (this.#hasChanged(first, last, snapshotSequence)) return
    if (this.#bytes > this.#maxBytes) this.#clear()
    const start = this.#lowerBound(first)
    const end = this.#lowerBound(last)
    const existingLast = this.#hasKeyAt(end, last) ? this.#entries[end] : undefined
    const inserted = versions.map((version) => ({
      newest: new Uint8Array(version),
      newestSince: snapshotSequence,
      adjacentSince: snapshotSequence,
    }))
    inserted.at(-1)!.adjacentSince = existingLast?.adjacentSince ?? Number.POSITIVE_INFINITY
    const replaced = this.#entries.splice(start, end - start + (existingLast === undefined ? 0 : 1), ...inserted)
    this.#bytes += estimateBytes(inserted) - estimateBytes(replaced)
    if (checksInvariants) assertAscending(this.#entries.slice(Math.max(0, start - 1), start + inserted.length + 1))
  }

  /**
   * Updates the index for a change. Call this for every change, in apply order, before any snapshot can see the change.
   */
  applyChange({ type, key: version }: KeyChange, writeSequence: number): void {
    if (version.length < timestampBytes) return
    this.#recentChanges.add(version, writeSequence)
    if (this.#entries.length === 0) return
    const key = keyOf(version)
    const index = this.#lowerBound(key)
    if (!this.#hasKeyAt(index, key)) {
      // The key is not indexed. After a put, the indexed keys on either side of it are no longer adjacent.
      const before = this.#entries[index - 1]
      if (type === 'put' && before !== undefined) before.adjacentSince = Number.POSITIVE_INFINITY
      return
    }
    const entry = this.#entries[index]!
    const order = compareBytes(version, entry.newest)
    // Greater keys have older timestamps.
    if (order > 0) return
    if (type === 'delete') {
      if (order === 0) entry.newestSince = Number.POSITIVE_INFINITY
    } else if (order < 0) {
      entry.newest = new Uint8Array(version)
      entry.newestSince = Math.max(entry.newestSince, writeSequence)
    }
  }

  /** Invalidates all entries, because the write with this sequence number may change any key. */
  invalidateAll(writeSequence: number): void {
    this.#recentChanges.addUnknown(writeSequence)
    this.#clear()
  }

  #clear(): void {
    this.#entries = []
    this.#bytes = 0
  }

  /**
   * The version at `index`; `none` if it is outside the caller's range, `unknown` if it may not be the newest in the
   * snapshot.
   */
  #visibleVersion(
    index: number,
    snapshotSequence: number,
    isInRange: (newest: Uint8Array) => boolean,
  ): Uint8Array | 'none' | 'unknown' {
    const entry = this.#entries[index]
    if (entry === undefined) return 'unknown'
    if (!isInRange(entry.newest)) return 'none'
    return entry.newestSince <= snapshotSequence ? entry.newest : 'unknown'
  }

  /** Position in `#entries` of the first entry whose key is >= `key`. */
  #lowerBound(key: Uint8Array): number {
    for (const index of [this.#lastIndex, this.#lastIndex + 1]) {
      if (this.#hasKeyAt(index, key)) {
        this.#lastIndex = index
        return index
      }
    }
    let low = 0
    let high = this.#entries.length
    while (low < high) {
      const middle = (low + high) >>> 1
      // A key without its timestamp sorts directly before its versions.
      if (compareBytes(this.#entries[middle]!.newest, key) < 0) low = middle + 1
      else high = middle
    }
    this.#lastIndex = low
    return low
  }

  #hasKeyAt(index: number, key: Uint8Array): boolean {
    const entry = this.#entries[index]
    return entry !== undefined && isVersionOf(entry.newest, key)
  }

  /** True if a key in `[first, last]` may have changed after `writeSequence`. */
  #hasChanged(first: Uint8Array, last: Uint8Array, writeSequence: number): boolean {
    const isInRange = (key: Uint8Array) =>
      compareBytes(key, first) >= 0 && (compareBytes(key, last) <= 0 || isVersionOf(key, last))
    return this.#recentChanges.since(writeSequence)?.some(isInRange) ?? true
  }
}

function assertAscending(entries: readonly CachedKey[]): void {
  const keys = entries.map(({ newest }) => keyOf(newest))
  for (let index = 1; index < keys.length; index++)
    assert(compareBytes(keys[index - 1]!, keys[index]!) < 0, 'indexed keys must ascend strictly')
}

function estimateBytes(entries: readonly CachedKey[]): number {
  return entries.reduce((sum, { newest }) => sum + entryOverheadBytes + newest.length, 0)
}
