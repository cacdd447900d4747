import { assert, putVarint, varintBytes } from '@stratakv/core/internal'
import { splitUint64, type Uint64Halves, writeUint64 } from './uint64.ts'

/** Length of `value` as a varint. */
export function varint64Bytes(value: bigint): number {
  const halves: Uint64Halves = { high: 0, low: 0 }
  splitUint64(value, halves)
  const bits = halves.high === 0 ? 32 - Math.clz32(halves.low) : 64 - Math.clz32(halves.high)
  return Math.max(1, Math.ceil(bits / 7))
}

/** Encoded length of `value` as compact bytes, including the length prefix. */
export function compactBytesLength(value: Uint8Array): number {
  return varintBytes(value.length * 2) + value.length
}

/** Maximum length for which a byte-by-byte copy is faster than TypedArray.prototype.set. */
const maxLoopedCopyBytes = 32

/** Builds one record. Its exact length must be known beforehand, and each record needs a new writer. */
export class RecordWriter {
  private readonly buffer: Uint8Array
  private length = 0

  constructor(length: number) {
    this.buffer = new Uint8Array(length)
  }

  byte(value: number): void {
    this.buffer[this.length++] = value
  }

  bytes(value: Uint8Array): void {
    if (value.length <= maxLoopedCopyBytes) {
      for (let index = 0; index < value.length; index++) this.buffer[this.length + index] = value[index]!
    } else this.buffer.set(value, this.length)
    this.length += value.length
  }

  /** Writes a fixed-width, 8-byte big-endian integer. */
  uint64(value: bigint): void {
    writeUint64(this.buffer, this.length, value)
    this.length += 8
  }

  /** Writes an LEB128 varint. */
  varint(value: bigint): void {
    const halves: Uint64Halves = { high: 0, low: 0 }
    splitUint64(value, halves)
    let { high, low } = halves
    while (high !== 0 || low > 0x7f) {
      this.byte((low & 0x7f) | 0x80)
      low = ((low >>> 7) | (high << 25)) >>> 0
      high >>>= 7
    }
    this.byte(low)
  }

  /** Writes a non-negative safe integer as an LEB128 varint. */
  varintNumber(value: number): void {
    this.length = putVarint(this.buffer, this.length, value)
  }

  /** Writes TiKV's compact bytes encoding: the length as a zigzag varint, then the bytes. */
  compactBytes(value: Uint8Array): void {
    this.varintNumber(value.length * 2)
    this.bytes(value)
  }

  /** Returns the record. It must have the length that the constructor was given. */
  finish(): Uint8Array {
    assert(this.length === this.buffer.length, 'record length does not match the precomputed length')
    return this.buffer
  }
}
