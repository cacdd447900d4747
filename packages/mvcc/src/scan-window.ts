import { KiB, MiB } from '@stratakv/core'
import { decodePackedKeys } from '@stratakv/wasm/internal'
import { ByteBuffer } from './byte-buffer.ts'
import { decodeKey } from './key.ts'

export const maxWindowRows = 512
/** With one more key of the largest size, the keys of a window still fit into one call of the kernel. */
const maxWindowKeyBytes = KiB(28)

/** What the value range of a row holds. */
export const rowKind = {
  /** The value. */
  value: 0,
  /** The timestamp suffix of the value's key in the default column family. */
  longValue: 1,
  /** Nothing: reading the key fails with `ScanWindow.error`, unless its lock decides the outcome. */
  error: 2,
} as const

/** Allocating the buffers would cost as much as a short scan. */
const spareWindows: ScanWindow[] = []
const maxSpareCount = 4
const maxSpareBytes = MiB(1)

/** The memory of one scan: the rows that it has found and not yet returned, in scan order, and its scratch buffers. */
export class ScanWindow {
  count = 0
  /** The values, then the decoded keys, and then whatever the current batch adds. */
  readonly data = new ByteBuffer()
  /** Four for each row, as in `PairBatch`. Those of the keys are set by `decodeKeys`. */
  readonly offsets = new Int32Array(4 * maxWindowRows)
  readonly kinds = new Uint8Array(maxWindowRows)
  /** The encoded keys, back to back. That of row `i` is between `keyBounds[i]` and `keyBounds[i + 1]`. */
  readonly keys = new ByteBuffer()
  readonly keyBounds = new Int32Array(maxWindowRows + 1)
  /** The error of the row of the kind `error`, which is the last. */
  error: unknown
  /** The offsets of the current batch. */
  readonly batchOffsets = new Int32Array(4 * maxWindowRows)
  readonly currentKey = new ByteBuffer()
  readonly lastDeletedKey = new ByteBuffer()
  readonly valueKey = new ByteBuffer()
  readonly writeRecord = new ByteBuffer()
  readonly valueRecord = new ByteBuffer()
  readonly #keyLengths = new Int32Array(maxWindowRows)

  static acquire(): ScanWindow {
    const window = spareWindows.pop() ?? new ScanWindow()
    window.clear()
    return window
  }

  /** Nothing may use the window afterwards. */
  release(): void {
    const isSmall = this.data.bytes.length + this.valueRecord.bytes.length <= maxSpareBytes
    if (isSmall && spareWindows.length < maxSpareCount) spareWindows.push(this)
  }

  clear(): void {
    this.count = this.data.length = this.keys.length = 0
    this.error = undefined
  }

  get hasRoomForKey(): boolean {
    return this.keys.length < maxWindowKeyBytes
  }

  /** Adds a row for `currentKey`, whose value range is the end of `data` from `valueStart` on. */
  addRow(kind: number, valueStart: number): void {
    const row = this.count++
    this.keys.appendRange(this.currentKey, 0, this.currentKey.length)
    this.keyBounds[row + 1] = this.keys.length
    this.kinds[row] = kind
    this.offsets[4 * row + 2] = valueStart
    this.offsets[4 * row + 3] = this.data.length
  }

  /** Returns the encoded key of a row in a new array. */
  encodedKey(row: number): Uint8Array {
    return this.keys.bytes.slice(this.keyBounds[row], this.keyBounds[row + 1])
  }

  /** Decodes the keys of all rows. The window ends at a malformed one, which becomes an error row. */
  decodeKeys(): void {
    const { count, data, keys, keyBounds, offsets } = this
    if (count === 0) return
    const lengths = this.#keyLengths
    for (let row = 0; row < count; row++) lengths[row] = keyBounds[row + 1]! - keyBounds[row]!
    data.reserve(keys.length)
    if (!decodePackedKeys(keys.bytes.subarray(0, keys.length), lengths, count, data.bytes.subarray(data.length))) {
      this.#decodeEachKey()
      return
    }
    for (let row = 0; row < count; row++) {
      offsets[4 * row] = data.length
      data.length += lengths[row]!
      offsets[4 * row + 1] = data.length
    }
  }

  #decodeEachKey(): void {
    for (let row = 0; row < this.count; row++) {
      try {
        this.offsets[4 * row] = this.data.length
        this.data.append(decodeKey(this.encodedKey(row)))
        this.offsets[4 * row + 1] = this.data.length
      } catch (error) {
        this.count = row + 1
        this.kinds[row] = rowKind.error
        this.error = error
      }
    }
  }
}
