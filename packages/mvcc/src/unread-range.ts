import { compareBytes, type KeyRange } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { versionsEnd } from './key.ts'

/**
 * The encoded keys that no window of a scan has covered yet. An empty `end` is unbounded. The range shrinks from the side
 * at which the scan starts, and "first", "last" and "before" refer to the order of the scan.
 *
 * Each `deleted` argument is a bounded range that overlaps this one.
 */
export interface UnreadRange extends KeyRange {
  /** The bound at which the scan enters `range`. */
  entryOf(range: KeyRange): Uint8Array
  /** True if `deleted` covers the first unread key. */
  beginsIn(deleted: KeyRange): boolean
  /** True if `deleted` covers the last unread key. */
  endsIn(deleted: KeyRange): boolean
  /** Returns the unread keys before `deleted`. */
  before(deleted: KeyRange): KeyRange
  /** Removes `deleted` and the keys before it. */
  skip(deleted: KeyRange): void
  /** Removes and returns the keys up to and including all versions of `key`. Takes ownership of `key`. */
  takeThrough(key: Uint8Array): KeyRange
}

const movesForward = 'skipping a deleted range must move the scan forward'

export class AscendingRange implements UnreadRange {
  start: Uint8Array
  readonly end: Uint8Array

  constructor(start: Uint8Array, end: Uint8Array) {
    this.start = start
    this.end = end
  }

  entryOf(range: KeyRange): Uint8Array {
    return range.start
  }

  beginsIn(deleted: KeyRange): boolean {
    return coversStart(deleted, this)
  }

  endsIn(deleted: KeyRange): boolean {
    return coversEnd(deleted, this)
  }

  before(deleted: KeyRange): KeyRange {
    return { start: this.start, end: deleted.start }
  }

  skip(deleted: KeyRange): void {
    assert(compareBytes(deleted.end, this.start) > 0, movesForward)
    this.start = deleted.end
  }

  takeThrough(key: Uint8Array): KeyRange {
    const taken = { start: this.start, end: versionsEnd(key) }
    this.start = taken.end
    return taken
  }
}

export class DescendingRange implements UnreadRange {
  readonly start: Uint8Array
  end: Uint8Array

  constructor(start: Uint8Array, end: Uint8Array) {
    this.start = start
    this.end = end
  }

  entryOf(range: KeyRange): Uint8Array {
    return range.end
  }

  beginsIn(deleted: KeyRange): boolean {
    return coversEnd(deleted, this)
  }

  endsIn(deleted: KeyRange): boolean {
    return coversStart(deleted, this)
  }

  before(deleted: KeyRange): KeyRange {
    return { start: deleted.end, end: this.end }
  }

  skip(deleted: KeyRange): void {
    assert(this.end.length === 0 || compareBytes(deleted.start, this.end) < 0, movesForward)
    this.end = deleted.start
  }

  takeThrough(key: Uint8Array): KeyRange {
    const taken = { start: key, end: this.end }
    this.end = taken.start
    return taken
  }
}

function coversStart(deleted: KeyRange, { start }: KeyRange): boolean {
  return compareBytes(deleted.start, start) <= 0
}

function coversEnd(deleted: KeyRange, { end }: KeyRange): boolean {
  return end.length > 0 && compareBytes(deleted.end, end) >= 0
}
