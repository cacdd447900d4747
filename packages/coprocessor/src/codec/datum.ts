import { emptyBytes } from '@stratakv/core'
import { decodeBytes, MemcomparableError } from '@stratakv/wasm'
import { malformed } from '../errors.ts'
import { type Decimal, decimalSize, decodeDecimal } from './decimal.ts'
import { jsonSize } from './json.ts'
import { type Time, unpackTime } from './time.ts'
import { readVarint, varintEnd, zigzagDecode } from './varint.ts'

/** The first byte of a datum, TiDB's encoding of one value (`util/codec`). The last two are cells of row format 2. */
export const flag = {
  null: 0,
  comparableBytes: 1,
  bytes: 2,
  int: 3,
  uint: 4,
  float: 5,
  decimal: 6,
  duration: 7,
  varint: 8,
  uvarint: 9,
  json: 10,
  littleInt: 16,
  littleUint: 17,
} as const

/** An integer of up to 64 bits: a number if it is a safe integer, and only otherwise a bigint. So `===` compares two. */
export type Int = number | bigint

export function toInt(value: bigint): Int {
  return value >= -Number.MAX_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER ? Number(value) : value
}

/** The integer with the same 64 bits. */
export function reinterpret(value: Int, asUnsigned: boolean): Int {
  if (typeof value === 'number' && (value >= 0 || !asUnsigned)) return value
  return toInt(asUnsigned ? BigInt.asUintN(64, BigInt(value)) : BigInt.asIntN(64, BigInt(value)))
}

export const intRange = { min: -(2n ** 63n), max: 2n ** 63n - 1n, maxUnsigned: 2n ** 64n - 1n } as const

export function fitsInt(value: bigint, isUnsigned: boolean): boolean {
  return isUnsigned ? value >= 0n && value <= intRange.maxUnsigned : value >= intRange.min && value <= intRange.max
}

const scratch = new DataView(new ArrayBuffer(8))

/**
 * The location of one encoded value: its flag and its payload in `bytes[start, end)`. A row reuses one cell for all of
 * its values, so use a cell before asking for the next.
 */
export class Cell {
  flag: number = flag.null
  bytes: Uint8Array = emptyBytes
  start = 0
  end = 0

  set(cellFlag: number, bytes: Uint8Array, start = 0, end = bytes.length): this {
    if (end > bytes.length || start > end) throw malformed('a value is truncated')
    this.flag = cellFlag
    this.bytes = bytes
    this.start = start
    this.end = end
    return this
  }

  /** Points the cell at the datum that starts at `at`. The next datum starts at `end`. */
  parse(bytes: Uint8Array, at: number): this {
    const start = at + 1
    const datumFlag = bytes[at]
    switch (datumFlag) {
      case flag.null:
        return this.set(datumFlag, bytes, start, start)
      case flag.comparableBytes: {
        let end = start + 9
        while (bytes[end - 1] === 0xff) end += 9
        return this.set(datumFlag, bytes, start, end)
      }
      case flag.bytes: {
        const data = varintEnd(bytes, start)
        return this.set(datumFlag, bytes, data, data + Number(zigzagDecode(readVarint(bytes, start))))
      }
      case flag.int:
      case flag.uint:
      case flag.float:
      case flag.duration:
        return this.set(datumFlag, bytes, start, start + 8)
      case flag.decimal:
        return this.set(datumFlag, bytes, start, start + decimalSize(bytes, start))
      case flag.varint:
      case flag.uvarint:
        return this.set(datumFlag, bytes, start, varintEnd(bytes, start))
      case flag.json:
        return this.set(datumFlag, bytes, start, start + jsonSize(bytes, start))
      default:
        throw malformed(datumFlag === undefined ? 'a value is missing' : `the datum flag ${datumFlag} is unknown`)
    }
  }

  int(): Int {
    const { bytes, start } = this
    switch (this.flag) {
      case flag.littleInt:
      case flag.littleUint:
        return this.#littleEndian(this.flag === flag.littleInt)
      case flag.int:
      case flag.duration:
        this.#checkSize(8)
        return joinWords(bigEndianWord(bytes, start) ^ 0x8000_0000, bigEndianWord(bytes, start + 4))
      case flag.uint:
        this.#checkSize(8)
        return joinWords(bigEndianWord(bytes, start) >>> 0, bigEndianWord(bytes, start + 4))
      case flag.varint:
        return zigzagDecode(readVarint(bytes, start))
      case flag.uvarint:
        return readVarint(bytes, start)
      default:
        throw this.#mismatch('an integer')
    }
  }

  real(): number {
    if (this.flag !== flag.float) throw this.#mismatch('a floating-point number')
    this.#checkSize(8)
    // To make the bytes sort like the numbers, a positive one has its sign bit set and a negative one is inverted.
    const high = bigEndianWord(this.bytes, this.start)
    const low = bigEndianWord(this.bytes, this.start + 4)
    scratch.setInt32(0, high < 0 ? high & 0x7fff_ffff : ~high)
    scratch.setInt32(4, high < 0 ? low : ~low)
    return scratch.getFloat64(0)
  }

  decimal(): Decimal {
    if (this.flag !== flag.decimal) return { unscaled: BigInt(this.int()), scale: 0 }
    this.#checkSize(decimalSize(this.bytes, this.start))
    return decodeDecimal(this.bytes, this.start)
  }

  time(type: number, precision: number): Time {
    const { bytes, start } = this
    // The usual case needs no bigint.
    if (this.flag === flag.littleUint && this.end - start === 8)
      return unpackTime(littleEndianWord(bytes, start + 4), littleEndianWord(bytes, start), type, precision)
    const bits = BigInt(this.int())
    return unpackTime(Number(bits >> 32n), Number(bits & 0xffff_ffffn), type, precision)
  }

  /** The result may be a view of the row. */
  string(): Uint8Array {
    if (this.flag === flag.bytes) return this.bytes.subarray(this.start, this.end)
    if (this.flag !== flag.comparableBytes) throw this.#mismatch('a string')
    try {
      return decodeBytes(this.bytes, this.start).key
    } catch (error) {
      throw error instanceof MemcomparableError ? malformed(error.message) : error
    }
  }

  json(): Uint8Array {
    if (this.flag !== flag.json) throw this.#mismatch('a JSON value')
    return this.bytes.subarray(this.start, this.end)
  }

  #littleEndian(isSigned: boolean): Int {
    const { bytes, start } = this
    const size = this.end - start
    if (size === 1) return isSigned ? (bytes[start]! << 24) >> 24 : bytes[start]!
    if (size === 2) {
      const value = bytes[start]! | (bytes[start + 1]! << 8)
      return isSigned ? (value << 16) >> 16 : value
    }
    const low = littleEndianWord(bytes, start)
    if (size === 4) return isSigned ? low : low >>> 0
    this.#checkSize(8)
    const high = littleEndianWord(bytes, start + 4)
    return joinWords(isSigned ? high : high >>> 0, low)
  }

  #checkSize(size: number): void {
    if (this.end - this.start !== size) throw malformed(`a value has ${this.end - this.start} bytes, not ${size}`)
  }

  #mismatch(expected: string): Error {
    return malformed(`a value with the flag ${this.flag} is not ${expected}`)
  }
}

function bigEndianWord(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!
}

export function littleEndianWord(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
}

function joinWords(high: number, low: number): Int {
  const value = high * 2 ** 32 + (low >>> 0)
  return Number.isSafeInteger(value) ? value : (BigInt(high) << 32n) + BigInt(low >>> 0)
}
