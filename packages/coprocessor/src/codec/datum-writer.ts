import { countCopied } from '../step-budget.ts'
import { type Cell, flag, type Int } from './datum.ts'
import { type Decimal, encodeDecimal } from './decimal.ts'
import type { Duration } from './duration.ts'
import type { Json } from './json.ts'

/** Copying in a loop is faster than creating a view up to about this size. */
const maxLoopBytes = 48
/** The size of a plan limits how many shorter copies a step makes. */
const maxUncountedBytes = 256

/** Appends datums to a growing buffer. */
export class DatumWriter {
  length = 0
  #buffer: Buffer

  constructor(capacity = 256) {
    this.#buffer = Buffer.allocUnsafe(capacity)
  }

  /** A view of what has been written. It is valid until the next write. */
  view(): Uint8Array {
    return this.#buffer.subarray(0, this.length)
  }

  /** Returns a copy of what has been written, and starts over. */
  take(): Uint8Array {
    const bytes = new Uint8Array(this.view())
    this.length = 0
    return bytes
  }

  /** Like `take`, with one character for each byte. */
  takeString(): string {
    const text = this.#buffer.toString('latin1', 0, this.length)
    this.length = 0
    return text
  }

  null(): void {
    this.#reserve(1)[this.length++] = flag.null
  }

  int(value: Int, isUnsigned = false): void {
    const buffer = this.#reserve(9)
    if (typeof value === 'number' && Math.abs(value) < 2 ** 52) {
      buffer[this.length++] = isUnsigned ? flag.uvarint : flag.varint
      this.#varint(isUnsigned ? value : value < 0 ? -2 * value - 1 : 2 * value)
      return
    }
    buffer[this.length] = isUnsigned ? flag.uint : flag.int
    const bits = BigInt.asUintN(64, BigInt(value)) ^ (isUnsigned ? 0n : 1n << 63n)
    this.length = buffer.writeBigUInt64BE(bits, this.length + 1)
  }

  real(value: number): void {
    const buffer = this.#reserve(9)
    buffer[this.length] = flag.float
    const start = this.length + 1
    this.length = buffer.writeDoubleBE(value, start)
    if (buffer[start]! < 0x80) buffer[start]! |= 0x80
    else for (let at = start; at < this.length; at++) buffer[at]! ^= 0xff
  }

  decimal(value: Decimal, minScale: number): void {
    this.#reserve(1)[this.length++] = flag.decimal
    this.raw(encodeDecimal(value, minScale))
  }

  string(bytes: Uint8Array, start = 0, end = bytes.length): void {
    this.#reserve(9)[this.length++] = flag.bytes
    this.#varint(2 * (end - start))
    this.raw(bytes, start, end)
  }

  duration({ micros }: Duration): void {
    const buffer = this.#reserve(9)
    buffer[this.length] = flag.duration
    this.length = buffer.writeBigUInt64BE(BigInt.asUintN(64, BigInt(micros) * 1000n) ^ (1n << 63n), this.length + 1)
  }

  json({ type, payload }: Json): void {
    const buffer = this.#reserve(2)
    buffer[this.length++] = flag.json
    buffer[this.length++] = type
    this.raw(payload)
  }

  /** Writes a value without decoding it. */
  cell(cell: Cell): void {
    const { bytes, start, end } = cell
    if (cell.flag === flag.bytes) {
      this.string(bytes, start, end)
    } else if (cell.flag !== flag.littleInt && cell.flag !== flag.littleUint) {
      this.#reserve(1)[this.length++] = cell.flag
      this.raw(bytes, start, end)
    } else if (end - start !== 8) {
      this.int(cell.int(), cell.flag === flag.littleUint)
    } else {
      const buffer = this.#reserve(9)
      buffer[this.length++] = cell.flag === flag.littleInt ? flag.int : flag.uint
      for (let at = end - 1; at >= start; at--) buffer[this.length++] = bytes[at]!
      if (cell.flag === flag.littleInt) buffer[this.length - 8]! ^= 0x80
    }
  }

  /** Appends bytes that are already encoded. */
  raw(bytes: Uint8Array, start = 0, end = bytes.length): void {
    if (end - start > maxUncountedBytes) countCopied(end - start)
    const buffer = this.#reserve(end - start)
    let to = this.length
    this.length += end - start
    if (end - start > maxLoopBytes) buffer.set(bytes.subarray(start, end), to)
    else for (let at = start; at < end; at++) buffer[to++] = bytes[at]!
  }

  #varint(value: number): void {
    let rest = value
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#buffer[this.length++] = (rest % 0x80) | 0x80
    this.#buffer[this.length++] = rest
  }

  #reserve(size: number): Buffer {
    if (this.length + size > this.#buffer.length) {
      const growth = Math.max(size, 4 * Math.min(this.length, 2 ** 20), this.length >> 1)
      const larger = Buffer.allocUnsafe(this.length + growth)
      this.#buffer.copy(larger, 0, 0, this.length)
      this.#buffer = larger
    }
    return this.#buffer
  }
}
