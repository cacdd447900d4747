import {
  type AppliedWrite,
  type KeyRange,
  keyInRange,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  type Term,
} from '@stratakv/core'
import { intersection, isEmpty, KeyRangeSet } from './key-range-set.ts'
import { migrationTargetRange } from './v1-key.ts'

const emptyRange: KeyRange = { start: Uint8Array.of(0), end: Uint8Array.of(0) }

/**
 * Maximum number of dirty keys. When the limit is exceeded, the region being written to is compared again from the
 * start.
 */
const maxDirtyKeys = 200_000

/**
 * Tracks the progress of copying API V1 raw keys to their API V2 keys in the regions that this store leads: the ranges
 * already compared with their copies, and the keys written after the comparison (dirty keys). A new leader compares the
 * whole region again. All methods are synchronous.
 */
export class CopyTracker implements RegionObserver {
  readonly #leaderRegionIds = new Set<RegionId>()
  readonly #comparedRanges = new KeyRangeSet()
  readonly #startedRanges = new KeyRangeSet()
  /** Dirty keys, as Latin-1 strings: keys in compared ranges that were written after the comparison. */
  readonly #dirtyKeys = new Set<string>()
  /**
   * The range being compared. Reset to `undefined` if the store loses leadership of its region or has too many dirty
   * keys.
   */
  #rangeInProgress: KeyRange | undefined

  onBecomeLeader(region: Region, _term: Term, isFirstLeader: boolean): void {
    this.#leaderRegionIds.add(region.id)
    // Another store may have led the region until now, so earlier comparisons are no longer valid. The first leader of
    // a newly split region can skip this, because the range was already invalidated at the split.
    if (!isFirstLeader) this.invalidate(rangeOf(region))
  }

  onLoseLeadership(region: Region): void {
    this.#leaderRegionIds.delete(region.id)
    this.invalidate(rangeOf(region))
  }

  onRegionChange(change: RegionChange): void {
    // Invalidate the new regions now: if another store wins their first election, this store gets no
    // `onLoseLeadership` event for them.
    if (change.type === 'split') for (const created of change.created) this.invalidate(rangeOf(created))
    if (change.type === 'merge') this.invalidate(rangeOf(change.source))
  }

  onWrite(region: Region, { changes }: AppliedWrite): void {
    if (!this.#leaderRegionIds.has(region.id)) return
    for (const change of changes) {
      if (change.cf !== 'default') continue
      if (change.type === 'delete-range') this.invalidate(change)
      else if (this.#isTracked(change.key)) this.#dirtyKeys.add(Buffer.from(change.key).toString('latin1'))
    }
    if (this.#dirtyKeys.size > maxDirtyKeys) this.invalidate(rangeOf(region))
  }

  /** Number of dirty keys waiting to be copied. */
  get dirtyCount(): number {
    return this.#dirtyKeys.size
  }

  /** Ranges whose keys were compared with their copies. Only the copies of dirty keys can differ. */
  get compared(): readonly KeyRange[] {
    return this.#comparedRanges.ranges
  }

  /** Removes and returns up to `maxCount` dirty keys. The caller must copy or requeue them. */
  takeDirtyKeys(maxCount: number): readonly Uint8Array[] {
    const taken: Uint8Array[] = []
    for (const latin1Key of this.#dirtyKeys) {
      if (taken.length >= maxCount) break
      this.#dirtyKeys.delete(latin1Key)
      taken.push(Buffer.from(latin1Key, 'latin1'))
    }
    return taken
  }

  /** Marks keys that could not be copied as dirty again. */
  requeue(keys: readonly Uint8Array[]): void {
    for (const key of keys) if (this.#isTracked(key)) this.#dirtyKeys.add(Buffer.from(key).toString('latin1'))
  }

  /** The region's first range that has not been compared yet, excluding `migrationTargetRange`. */
  nextToCompare(region: Region): KeyRange | undefined {
    return new KeyRangeSet([...this.#comparedRanges.ranges, migrationTargetRange]).gaps(rangeOf(region))[0]
  }

  /**
   * Starts tracking writes in this range. Only one range can be compared at a time. Returns `'first'` if this is the
   * first attempt on the range since the store became leader.
   */
  beginComparing(range: KeyRange): 'first' | 'again' {
    this.#rangeInProgress = range
    if (this.#startedRanges.gaps(range).length === 0) return 'again'
    this.#startedRanges.add(range)
    return 'first'
  }

  /**
   * Marks `range`, a part of the range being compared, as verified. Returns false if the comparison must be repeated.
   */
  endComparing(range: KeyRange): boolean {
    const isValid = this.#rangeInProgress !== undefined
    this.#rangeInProgress = undefined
    if (isValid) this.#comparedRanges.add(range)
    return isValid
  }

  #isTracked(key: Uint8Array): boolean {
    const { start, end } = this.#rangeInProgress ?? emptyRange
    return this.#comparedRanges.has(key) || keyInRange(key, start, end)
  }

  /** Discards the comparison progress and dirty keys of `range`, so that it is compared again. */
  invalidate(range: KeyRange): void {
    this.#comparedRanges.remove(range)
    this.#startedRanges.remove(range)
    if (this.#rangeInProgress !== undefined && !isEmpty(intersection(this.#rangeInProgress, range)))
      this.#rangeInProgress = undefined
    for (const latin1Key of this.#dirtyKeys) {
      if (!this.#isTracked(Buffer.from(latin1Key, 'latin1'))) this.#dirtyKeys.delete(latin1Key)
    }
  }
}

function rangeOf({ startKey: start, endKey: end }: Region): KeyRange {
  return { start, end }
}
