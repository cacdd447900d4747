import { MvccCorruptionError, type RecordKind } from './corruption-error.ts'
import { joinUint64, readUint64 } from './uint64.ts'

/**
 * Reads the fields of one stored record in order. A read past the end throws MvccCorruptionError. Byte strings are
 * views into the record.
 */
export class RecordReader {
  private readonly source: Uint8Array
  private readonly recordKind: RecordKind
  private offset = 0

  constructor(source: Uint8Array, recordKind: RecordKind) {
    this.source = source
    this.recordKind = recordKind
  }

  get isAtEnd(): boolean {
    return this.offset >= this.source.length
  }

  corrupted(detail: string): MvccCorruptionError {
    return new MvccCorruptionError(this.recordKind, this.source, detail)
  }

  byte(): number {
    if (this.offset >= this.source.length) throw this.corrupted('truncated')
    return this.source[this.offset++]!
  }

  bytes(length: number): Uint8Array {
    if (length > this.source.length - this.offset) throw this.corrupted('truncated')
    const view = this.source.subarray(this.offset, this.offset + length)
    this.offset += length
    return view
  }

  uint64(): bigint {
    if (this.source.length - this.offset < 8) throw this.corrupted('truncated')
    const value = readUint64(this.source, this.offset)
    this.offset += 8
    return value
  }

  /**
   * Reads an LEB128 varint of at most 64 bits. To avoid bigint arithmetic, the value is accumulated in three numbers of
   * 28, 28 and 8 bits.
   */
  varint(): bigint {
    let low = 0
    let middle = 0
    let high = 0
    for (let index = 0; index < 10; index++) {
      const byte = this.byte()
      const bits = byte & 0x7f
      if (index < 4) low |= bits << (7 * index)
      else if (index < 8) middle |= bits << (7 * (index - 4))
      else if (index === 8) high = bits
      else if (byte > 1) throw this.corrupted('varint exceeds 64 bits')
      else high |= bits << 7
      if (byte < 0x80) return joinUint64((middle >>> 4) | (high << 24), low | (middle << 28))
    }
    throw this.corrupted('varint exceeds 64 bits')
  }

  /**
   * Reads a varint as a number. Values above 2^53 - 1 are returned as 2^53 - 1. This is harmless, because a TTL or
   * count that large is effectively unlimited.
   */
  varintNumber(): number {
    // Lengths and TTLs have at most four bytes, and need no bigint.
    for (let index = 0, value = 0; index < 4 && this.offset + index < this.source.length; index++) {
      const byte = this.source[this.offset + index]!
      value |= (byte & 0x7f) << (7 * index)
      if (byte >= 0x80) continue
      this.offset += index + 1
      return value
    }
    return clampToSafeInteger(this.varint())
  }

  /** Like `varintNumber`, but reads a fixed-width, 8-byte integer. */
  uint64Number(): number {
    return clampToSafeInteger(this.uint64())
  }

  compactBytes(): Uint8Array {
    const zigzag = this.varintNumber()
    if (zigzag % 2 === 1) throw this.corrupted('negative length prefix')
    return this.bytes(zigzag / 2)
  }
}

function clampToSafeInteger(value: bigint): number {
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER)
}
