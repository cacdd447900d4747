import type { EngineIterator, PackedEntries } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { timestampBytes } from './key.ts'

/**
 * The versioned records that a cursor has already read, beginning with the current one at index 0. They are examined in the
 * engine's buffer, so a version that is passed over costs no object.
 */
export class PackedVersions {
  readonly count: number
  readonly #entries: PackedEntries
  readonly #bytes: Uint8Array

  constructor(entries: PackedEntries) {
    assert(
      entries.offsets[2 * entries.end]! <= entries.buffer.byteLength,
      'packed entries must end within their buffer',
    )
    this.count = entries.end - entries.start
    this.#entries = entries
    this.#bytes = new Uint8Array(entries.buffer)
  }

  /** Returns `undefined` if the cursor has no packed entries in ascending order. */
  static at(cursor: EngineIterator): PackedVersions | undefined {
    const entries = cursor.peek?.()
    return entries === undefined || entries.isReverse ? undefined : new PackedVersions(entries)
  }

  /** False if the key is too short for a timestamp. The other methods must not be called for such a record. */
  isVersioned(index: number): boolean {
    return this.#timestampAt(index) >= this.#keyAt(index)
  }

  /** @param suffix a result of `timestampSuffix` */
  isAtOrBelow(index: number, suffix: Uint8Array): boolean {
    const start = this.#timestampAt(index)
    for (let at = 0; at < timestampBytes; at++) {
      const difference = this.#bytes[start + at]! - suffix[at]!
      if (difference !== 0) return difference > 0
    }
    return true
  }

  /** Returns the index after the last version of the key at `index`, which is `count` if more may follow. */
  endOfKey(index: number): number {
    const bytes = this.#bytes
    const key = this.#keyAt(index)
    const length = this.#timestampAt(index) - key
    for (let next = index + 1; next < this.count; next++) {
      const other = this.#keyAt(next)
      if (this.#timestampAt(next) - other !== length) return next
      for (let at = length - 1; at >= 0; at--) if (bytes[key + at] !== bytes[other + at]) return next
    }
    return this.count
  }

  /** The key without its timestamp, as a view. */
  key(index: number): Uint8Array {
    return this.#bytes.subarray(this.#keyAt(index), this.#timestampAt(index))
  }

  value(index: number): Uint8Array {
    const { offsets, start } = this.#entries
    return this.#bytes.subarray(offsets[2 * (start + index) + 1], offsets[2 * (start + index) + 2])
  }

  #keyAt(index: number): number {
    const { offsets, start, keyPrefixBytes } = this.#entries
    return offsets[2 * (start + index)]! + keyPrefixBytes
  }

  #timestampAt(index: number): number {
    const { offsets, start } = this.#entries
    return offsets[2 * (start + index) + 1]! - timestampBytes
  }
}
