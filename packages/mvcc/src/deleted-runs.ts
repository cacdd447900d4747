import { compareBytes, type KeyRange } from '@stratakv/core'
import { versionsEnd } from './key.ts'

/** Skipping a range takes a seek, which costs about as much as stepping over this many keys. */
const minKeyCount = 16

/** Finds the runs of deleted keys in one window of a scan. Call its methods in scan order. */
export class DeletedRuns {
  readonly #isAscending: boolean
  readonly #ranges: KeyRange[] = []
  /** The bound at which the current run begins. */
  #from: Uint8Array | undefined
  #lastKey: Uint8Array | undefined
  #keyCount = 0
  /** True if the current run continues a known range. Then it is worth adding however short it is. */
  #isContinuation: boolean

  /** @param from the bound at which the window begins */
  constructor(isAscending: boolean, from: Uint8Array, followsDeletedRange: boolean) {
    this.#isAscending = isAscending
    this.#from = isAscending || from.length > 0 ? from : undefined
    this.#isContinuation = followsDeletedRange
  }

  /** Adds consecutive keys that have no value at the scan's timestamp, and no later record. */
  add(firstKey: Uint8Array, lastKey: Uint8Array, keyCount: number): void {
    this.#from ??= this.#isAscending ? firstKey : versionsEnd(firstKey)
    this.#lastKey = lastKey
    this.#keyCount += keyCount
  }

  /**
   * Ends the current run, and returns whether it was kept.
   * @param knownBound the bound at which a known range follows
   */
  end(knownBound?: Uint8Array): boolean {
    const from = this.#from
    const lastKey = this.#lastKey
    const isKept =
      lastKey === undefined
        ? this.#isContinuation && knownBound !== undefined
        : this.#isContinuation || knownBound !== undefined || this.#keyCount >= minKeyCount
    if (isKept && this.#isAscending) this.#ranges.push({ start: from!, end: knownBound ?? versionsEnd(lastKey!) })
    else if (isKept) this.#ranges.push({ start: knownBound ?? lastKey!, end: from! })
    this.#from = this.#lastKey = undefined
    this.#keyCount = 0
    this.#isContinuation = false
    return isKept
  }

  /** Returns the runs as far as they lie in front of the first lock of the window. Some may be empty. */
  rangesBefore(lockKey: Uint8Array | undefined): readonly KeyRange[] {
    if (lockKey === undefined) return this.#ranges
    return this.#ranges.map(({ start, end }) =>
      this.#isAscending
        ? { start, end: compareBytes(end, lockKey) <= 0 ? end : lockKey }
        : { start: compareBytes(start, lockKey) > 0 ? start : versionsEnd(lockKey), end },
    )
  }
}
