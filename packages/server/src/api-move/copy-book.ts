import { intersection, isEmpty, KeyRangeSet, movedRange } from '@stratakv/api-v2'
import {
  type AppliedWrite,
  keyInRange,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  type RequestRange,
  type Term,
} from '@stratakv/core'

const nothing: RequestRange = { start: Uint8Array.of(0), end: Uint8Array.of(0) }

/** Most keys that wait to be copied again. If there are more, their region is compared anew. */
const maxChangedCount = 200_000

/**
 * Knows which raw keys of API V1 have to be compared with their copies, and which have changed since. It knows this for the regions that this
 * store leads; when it begins to lead one, everything in it has to be compared. All its functions are synchronous.
 */
export class CopyBook implements RegionObserver {
  readonly #led = new Set<RegionId>()
  readonly #compared = new KeyRangeSet()
  readonly #begun = new KeyRangeSet()
  /** Keys in compared ranges that were written since, as Latin-1 text. */
  readonly #changed = new Set<string>()
  /** The range that is being compared. `undefined` also when this store has lost it, or has lost count of its changes. */
  #comparing: RequestRange | undefined

  onBeginLeading(region: Region, _term: Term, isFirst: boolean): void {
    this.#led.add(region.id)
    // Others have led the region until now. A region that was just split off was forgotten at the split.
    if (!isFirst) this.forget(rangeOf(region))
  }

  onEndLeading(region: Region): void {
    this.#led.delete(region.id)
    this.forget(rangeOf(region))
  }

  onRegionChange(change: RegionChange): void {
    // Another store may win the first election of a new region, and no `onEndLeading` would tell this one.
    if (change.type === 'split') for (const created of change.created) this.forget(rangeOf(created))
    if (change.type === 'merge') this.forget(rangeOf(change.source))
  }

  onWrite(region: Region, { changes }: AppliedWrite): void {
    if (!this.#led.has(region.id)) return
    for (const change of changes) {
      if (change.cf !== 'default') continue
      if (change.type === 'delete-range') this.forget(change)
      else if (this.#isCompared(change.key)) this.#changed.add(Buffer.from(change.key).toString('latin1'))
    }
    if (this.#changed.size > maxChangedCount) this.forget(rangeOf(region))
  }

  /** Number of keys that have changed and wait to be copied. */
  get changedCount(): number {
    return this.#changed.size
  }

  /** Ranges whose keys were compared with their copies. The copies differ only where keys wait to be copied. */
  get compared(): readonly RequestRange[] {
    return this.#compared.ranges
  }

  /** Takes up to `maxCount` changed keys. They must be copied, or put back. */
  takeChanged(maxCount: number): readonly Uint8Array[] {
    const taken: Uint8Array[] = []
    for (const text of this.#changed) {
      if (taken.length >= maxCount) break
      this.#changed.delete(text)
      taken.push(Buffer.from(text, 'latin1'))
    }
    return taken
  }

  /** The keys could not be copied. */
  putBack(keys: readonly Uint8Array[]): void {
    for (const key of keys) if (this.#isCompared(key)) this.#changed.add(Buffer.from(key).toString('latin1'))
  }

  /** The first keys of a region that were not compared yet, without the place of the copies. */
  nextToCompare(region: Region): RequestRange | undefined {
    return new KeyRangeSet([...this.#compared.ranges, movedRange]).gaps(rangeOf(region))[0]
  }

  /**
   * From now on, keys in this range that are written are remembered as changed. One range at a time can be compared. `first`: this store has
   * not begun with the range since it leads the region.
   */
  beginComparing(range: RequestRange): 'first' | 'again' {
    this.#comparing = range
    if (this.#begun.gaps(range).length === 0) return 'again'
    this.#begun.add(range)
    return 'first'
  }

  /** The copies of `range`, a part of the range that was begun, are as the keys were. False: this has to be done again. */
  endComparing(range: RequestRange): boolean {
    const isKnown = this.#comparing !== undefined
    this.#comparing = undefined
    if (isKnown) this.#compared.add(range)
    return isKnown
  }

  #isCompared(key: Uint8Array): boolean {
    const { start, end } = this.#comparing ?? nothing
    return this.#compared.has(key) || keyInRange(key, start, end)
  }

  /** The range has to be compared from the start. */
  forget(range: RequestRange): void {
    this.#compared.remove(range)
    this.#begun.remove(range)
    if (this.#comparing !== undefined && !isEmpty(intersection(this.#comparing, range))) this.#comparing = undefined
    for (const text of this.#changed) {
      if (!this.#isCompared(Buffer.from(text, 'latin1'))) this.#changed.delete(text)
    }
  }
}

function rangeOf({ startKey: start, endKey: end }: Region): RequestRange {
  return { start, end }
}
