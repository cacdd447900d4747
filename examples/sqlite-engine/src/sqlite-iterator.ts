import assert from 'node:assert/strict'
import {
  ClosedError,
  type ColumnFamily,
  columnFamilies,
  compareBytes,
  concatBytes,
  type EngineIterator,
  emptyBytes,
  type IterateOptions,
} from '@stratakv/core'
import type { Statements } from './sqlite-schema.ts'

/** Maximum number of rows per query. A seek fetches only `expectedCount` rows if that is lower. */
const maxReadAheadCount = 32

interface Row {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/**
 * Returns the exclusive upper bound of a range as a `(cf, key)` pair for SQL comparison. An empty key means the end of
 * the column family.
 */
export function toUpperBound(family: number, key: Uint8Array): [number, Uint8Array] {
  return key.length === 0 ? [family + 1, emptyBytes] : [family, key]
}

/** Returns the smallest key that is greater than `key`. */
const nextKey = (key: Uint8Array) => concatBytes(key, Uint8Array.of(0))
const maxKey = (left: Uint8Array, right: Uint8Array) => (compareBytes(left, right) >= 0 ? left : right)

/** Held by a snapshot or iterator to prevent the rows of its version from being pruned. */
export interface Pin {
  readonly version: number
  release(): void
}

/** A cursor that reads a few rows ahead, and queries again when it changes direction. */
export class SqliteIterator implements EngineIterator {
  readonly #statements: Statements
  readonly #pin: Pin
  readonly #family: number
  readonly #lower: Uint8Array
  readonly #upper: Uint8Array
  readonly #keysOnly: boolean
  readonly #expectedCount: number
  readonly #onClose: () => void
  #rows: readonly Row[] = []
  #position = 0
  #direction: 'forward' | 'backward' = 'forward'
  #isOpen = true

  constructor(statements: Statements, pin: Pin, cf: ColumnFamily, options: IterateOptions, onClose: () => void) {
    this.#statements = statements
    this.#pin = pin
    this.#family = columnFamilies.indexOf(cf)
    // Copies, because the caller may reuse the bounds once the cursor is created.
    this.#lower = concatBytes(options.lowerBound ?? emptyBytes)
    this.#upper = concatBytes(options.upperBound ?? emptyBytes)
    this.#keysOnly = options.keysOnly ?? false
    this.#expectedCount = options.expectedCount ?? maxReadAheadCount
    this.#onClose = onClose
  }

  get valid(): boolean {
    return this.#position < this.#rows.length
  }

  get key(): Uint8Array {
    return this.#row().key
  }

  get value(): Uint8Array {
    return this.#row().value
  }

  seek(key: Uint8Array): boolean {
    return this.#load('forward', maxKey(key, this.#lower), this.#upper, this.#expectedCount)
  }

  seekForPrev(key: Uint8Array): boolean {
    const isBeyond = this.#upper.length > 0 && compareBytes(key, this.#upper) >= 0
    return this.#load('backward', this.#lower, isBeyond ? this.#upper : nextKey(key), this.#expectedCount)
  }

  seekToFirst(): boolean {
    return this.#load('forward', this.#lower, this.#upper, this.#expectedCount)
  }

  seekToLast(): boolean {
    return this.#load('backward', this.#lower, this.#upper, this.#expectedCount)
  }

  next(): boolean {
    return this.#step('forward', () => [nextKey(this.key), this.#upper])
  }

  prev(): boolean {
    return this.#step('backward', () => [this.#lower, this.key])
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#rows = []
    this.#pin.release()
    this.#onClose()
  }

  #row(): Row {
    const row = this.#rows[this.#position]
    assert(row !== undefined, 'iterator must be valid')
    return row
  }

  /** @param remainingRange returns the range beyond the current row, in the given direction */
  #step(direction: 'forward' | 'backward', remainingRange: () => [start: Uint8Array, end: Uint8Array]): boolean {
    if (!this.#isOpen) throw new ClosedError('engine iterator')
    this.#row()
    if (direction === this.#direction && this.#position + 1 < this.#rows.length) {
      this.#position++
      return true
    }
    return this.#load(direction, ...remainingRange(), maxReadAheadCount)
  }

  #load(direction: 'forward' | 'backward', start: Uint8Array, end: Uint8Array, count: number): boolean {
    if (!this.#isOpen) throw new ClosedError('engine iterator')
    const { version } = this.#pin
    const family = this.#family
    const limit = Math.min(Math.max(count, 1), maxReadAheadCount)
    const from = [family, start, ...toUpperBound(family, end)]
    this.#rows = this.#statements[direction].all([
      this.#keysOnly ? 1 : 0,
      ...from,
      version,
      version,
      limit,
    ]) as unknown as Row[]
    this.#position = 0
    this.#direction = direction
    return this.valid
  }
}
