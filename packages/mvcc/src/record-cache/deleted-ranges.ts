import { compareBytes, type KeyChange, type KeyRange, keyInRange, type Timestamp } from '@stratakv/core'
import { assert, checksInvariants, partitionPoint } from '@stratakv/core/internal'
import { timestampBytes, versionsEnd } from '../key.ts'
import { RecentChanges } from './recent-changes.ts'

// Deleted keys stay in the engine until GC, so each scan from the head of a queue would step over them again. Instead:
//
// 1. A scan adds a range in which it found no lock, no value at its timestamp, and no later version.
// 2. Keys that were written since the scan's snapshot are cut out of the range. If they are no longer known, the range
//    is discarded.
// 3. Each later put cuts its key out too, before any snapshot can see it.
// 4. Another scan skips the range if neither its timestamp nor its snapshot is older than those of the range.
//
// Forgetting a range is always safe. A range that covers a live key silently hides it, hence the assertions.

const maxRangeCount = 512
/** Approximate memory per range, excluding its bounds. */
const rangeOverheadBytes = 320

/** Both bounds are set. The range is valid for reads at or above `readTs`, in snapshots that include write `sequence`. */
interface DeletedRange extends KeyRange {
  readonly readTs: Timestamp
  readonly sequence: number
  /** When it was last added or found, by the counter `#useCount`. */
  usedAt: number
}

/**
 * Key ranges in which scans have found no lock and only deleted keys, so that later scans can skip them. They describe
 * the contents of the engine, so splits, merges and leader changes do not affect them.
 *
 * Adjacent ranges are merged only when there are too many. A merged range needs the later timestamp of the two, and a
 * transaction that had started a moment earlier would have to read all of it.
 */
export class DeletedRanges {
  /** Sorted and disjoint. */
  #ranges: DeletedRange[] = []
  readonly #recentChanges = new RecentChanges()
  #useCount = 0
  #lastSequence = 0

  get memoryBytes(): number {
    return this.#ranges.reduce((sum, { start, end }) => sum + rangeOverheadBytes + start.length + end.length, 0)
  }

  /** See `CachingReader.findDeletedRange`. */
  find({ start, end }: KeyRange, readTs: Timestamp, isReverse: boolean, sequence: number): KeyRange | undefined {
    const ranges = this.#ranges
    if (ranges.length === 0) return undefined
    const from = this.#firstEndingAfter(start)
    const to = end.length === 0 ? ranges.length : this.#countStartingBefore(end)
    let [first, last]: (DeletedRange | undefined)[] = []
    for (let count = 0; count < to - from; count++) {
      const range = ranges[isReverse ? to - 1 - count : from + count]!
      const isUsable = range.readTs <= readTs && range.sequence <= sequence
      if (last !== undefined && !(isUsable && (isReverse ? touches(range, last) : touches(last, range)))) break
      if (!isUsable) continue
      range.usedAt = ++this.#useCount
      first ??= range
      last = range
    }
    return first && (isReverse ? { start: last!.start, end: first.end } : { start: first.start, end: last!.end })
  }

  /** Adds what a scan has found in a snapshot that includes all writes up to `sequence`. */
  add({ start, end }: KeyRange, readTs: Timestamp, sequence: number): void {
    const changedKeys = this.#recentChanges.since(sequence)
    if (changedKeys === undefined || compareBytes(start, end) >= 0) return
    const bounds = { start: new Uint8Array(start), end: new Uint8Array(end) }
    // The snapshot may also include later writes, such as one that has removed a lock.
    this.#replace(start, end, [{ ...bounds, readTs, sequence: this.#lastSequence, usedAt: ++this.#useCount }])
    for (const key of changedKeys) this.#exclude(key)
    this.#shrink()
    if (checksInvariants) for (const key of changedKeys) this.#assertExcluded(key)
  }

  /**
   * Call it for every change of the records that the ranges describe, before any snapshot can see the change.
   * @param isVersioned whether the key ends with a timestamp
   */
  applyChange({ type, key }: KeyChange, isVersioned: boolean, sequence: number): void {
    assert(sequence >= this.#lastSequence, 'changes must reach the deleted ranges in apply order')
    this.#lastSequence = sequence
    // Removing a record never makes a key visible: GC removes a delete only after all versions below it.
    if (type === 'delete') return
    if (!this.#recentChanges.isInUse) {
      this.#recentChanges.addUnknown(sequence)
      return
    }
    // A view of a short key would move its bytes off the heap, which costs far more than a copy.
    const changedKey = new Uint8Array(key.length - (isVersioned && key.length >= timestampBytes ? timestampBytes : 0))
    for (let at = 0; at < changedKey.length; at++) changedKey[at] = key[at]!
    this.#recentChanges.add(changedKey, sequence)
    if (this.#ranges.length === 0) return
    this.#exclude(changedKey)
    this.#shrink()
    if (checksInvariants) this.#assertExcluded(changedKey)
  }

  /** Forgets all ranges, because the write with this sequence number may change any key. */
  invalidateAll(sequence: number): void {
    this.#recentChanges.addUnknown(sequence)
    this.#ranges = []
  }

  #exclude(key: Uint8Array): void {
    const range = this.#ranges[this.#firstEndingAfter(key)]
    if (range === undefined) return
    const end = versionsEnd(key)
    if (compareBytes(range.start, end) < 0) this.#replace(key, end, [])
  }

  /** Puts `added` in the place of whatever covers `[start, end)`. */
  #replace(start: Uint8Array, end: Uint8Array, added: DeletedRange[]): void {
    const from = this.#firstEndingAfter(start)
    const to = this.#countStartingBefore(end)
    if (from < to) {
      const first = this.#ranges[from]!
      const last = this.#ranges[to - 1]!
      if (compareBytes(first.start, start) < 0) added.unshift({ ...first, end: new Uint8Array(start) })
      if (compareBytes(last.end, end) > 0) added.push({ ...last, start: new Uint8Array(end) })
    }
    this.#ranges.splice(from, to - from, ...added)
    this.#assertSorted(from, from + added.length)
  }

  /** Checks the ranges from `first` to `last`, and that each lies after its predecessor. */
  #assertSorted(first: number, last: number): void {
    const ranges = this.#ranges
    for (let index = first; index <= last && index < ranges.length; index++) {
      const { start, end } = ranges[index]!
      assert(compareBytes(start, end) < 0, 'a deleted range must not be empty')
      assert(
        index === 0 || compareBytes(ranges[index - 1]!.end, start) <= 0,
        'deleted ranges must be sorted and disjoint',
      )
    }
  }

  /** Does not use the binary search, whose result it checks. */
  #assertExcluded(key: Uint8Array): void {
    assert(
      !this.#ranges.some(({ start, end }) => keyInRange(key, start, end)),
      'a deleted range must not cover a key that was written after its scan',
    )
  }

  /** Merges the adjacent ranges of the older half, and then drops the least recently used. */
  #shrink(): void {
    if (this.#ranges.length <= maxRangeCount) return
    const medianTs = this.#ranges.map(({ readTs }) => readTs).sort((left, right) => Number(left - right))[
      maxRangeCount / 2
    ]!
    const merged: DeletedRange[] = []
    for (const range of this.#ranges) {
      const last = merged.at(-1)
      if (last === undefined || last.readTs > medianTs || range.readTs > medianTs || !touches(last, range))
        merged.push(range)
      else
        merged[merged.length - 1] = {
          start: last.start,
          end: range.end,
          readTs: medianTs,
          sequence: Math.max(last.sequence, range.sequence),
          usedAt: Math.max(last.usedAt, range.usedAt),
        }
    }
    const kept = new Set(merged.toSorted((left, right) => right.usedAt - left.usedAt).slice(0, maxRangeCount * 0.75))
    this.#ranges = merged.filter((range) => kept.has(range))
    this.#assertSorted(0, this.#ranges.length - 1)
  }

  #firstEndingAfter(key: Uint8Array): number {
    return partitionPoint(this.#ranges.length, (index) => compareBytes(this.#ranges[index]!.end, key) <= 0)
  }

  #countStartingBefore(key: Uint8Array): number {
    return partitionPoint(this.#ranges.length, (index) => compareBytes(this.#ranges[index]!.start, key) < 0)
  }
}

function touches(left: KeyRange, right: KeyRange): boolean {
  return compareBytes(left.end, right.start) === 0
}
