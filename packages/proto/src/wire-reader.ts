import type { FieldBudget } from '@stratakv/core'
import { type DecodeErrorReason, maxNestingDepth, ProtoDecodeError } from './errors.ts'
import { maxCachedStringBytes, StringCache } from './string-cache.ts'

/** The default of every `bytes` field. */
export const emptyBytes = new Uint8Array(0)
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

// Typed-array views of one 64-bit scratch value: the cheapest way to build a bigint from two 32-bit halves.
const scratchU64 = new BigUint64Array(1)
const scratchI64 = new BigInt64Array(scratchU64.buffer)
const scratchU32 = new Uint32Array(scratchU64.buffer)
const lowWordIndex = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1 ? 0 : 1
const highWordIndex = 1 - lowWordIndex

const twoPow32 = 2 ** 32

const stringCache = new StringCache()

/** Matches the type names of client commands and their responses. */
const commandMessagePattern = /^(kvrpcpb|coprocessor|tikvpb\.BatchCommands)/

/**
 * Reads protobuf primitives from one buffer. Values of `bytes` fields are views of that buffer. They are always a plain
 * `Uint8Array`, never a Node `Buffer`.
 */
export class WireReader {
  pos = 0
  readonly #bytes: Uint8Array
  readonly #messageType: string
  readonly #budget: FieldBudget | undefined
  #high = 0
  #depth = 0

  constructor(messageType: string, bytes: Uint8Array, budget?: FieldBudget) {
    this.#budget = budget
    this.#messageType = messageType
    this.#bytes = bytes
  }

  fail(reason: DecodeErrorReason): never {
    throw new ProtoDecodeError(this.#messageType, reason, this.pos)
  }

  /** Checks that the last field of a message ends exactly where the message does. */
  close(end: number): void {
    if (this.pos !== end) this.fail('truncated')
  }

  /** Reads a tag: field number and wire type. */
  tag(): number {
    this.#budget?.take(1)
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first
    }
    const tag = this.#readVarint()
    if (this.#high !== 0) this.fail('bad-varint')
    return tag
  }

  /**
   * True if the packed list that ends at `end` has another element. Packed elements have no tag, so they are counted
   * here against the `FieldBudget`, which limits the number of decoded fields.
   */
  hasElement(end: number): boolean {
    if (this.pos >= end) return false
    this.#budget?.take(1)
    return true
  }

  uint32(): number {
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first
    }
    return this.#readVarint()
  }

  int32(): number {
    return this.uint32() | 0
  }

  sint32(): number {
    const raw = this.uint32()
    return (raw >>> 1) ^ -(raw & 1)
  }

  bool(): boolean {
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first !== 0
    }
    return (this.#readVarint() | this.#high) !== 0
  }

  uint64Number(): number {
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first
    }
    const low = this.#readVarint()
    const value = this.#high * twoPow32 + low
    return value > Number.MAX_SAFE_INTEGER ? this.#clampOrFail(value) : value
  }

  int64Number(): number {
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first
    }
    const low = this.#readVarint()
    const value = (this.#high | 0) * twoPow32 + low
    return Number.isSafeInteger(value) ? value : this.#clampOrFail(value)
  }

  /**
   * Handles a 64-bit integer outside the safe range of a `number`.
   *
   * In client commands and their responses, the value is clamped, because clients send durations such as 2^63 - 1 to
   * mean "unlimited". A clamped region ID or term matches no region, so that command fails without affecting the other
   * commands in its batch.
   *
   * In messages between stores, to PD and on disk, such a value is a decode error, because the receiver would accept a
   * clamped term or epoch as correct.
   */
  #clampOrFail(value: number): number {
    if (!commandMessagePattern.test(this.#messageType)) this.fail('unsafe-integer')
    return value < 0 ? Number.MIN_SAFE_INTEGER : Number.MAX_SAFE_INTEGER
  }

  uint64(): bigint {
    scratchU32[lowWordIndex] = this.#readVarint()
    scratchU32[highWordIndex] = this.#high
    return scratchU64[0]!
  }

  int64(): bigint {
    scratchU32[lowWordIndex] = this.#readVarint()
    scratchU32[highWordIndex] = this.#high
    return scratchI64[0]!
  }

  fixed32(): number {
    const bytes = this.#bytes
    const pos = this.#advance(4)
    return (bytes[pos]! | (bytes[pos + 1]! << 8) | (bytes[pos + 2]! << 16) | (bytes[pos + 3]! << 24)) >>> 0
  }

  fixed64(): bigint {
    scratchU32[lowWordIndex] = this.fixed32()
    scratchU32[highWordIndex] = this.fixed32()
    return scratchU64[0]!
  }

  double(): number {
    const pos = this.#advance(8)
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + pos, 8).getFloat64(0, true)
  }

  float(): number {
    const pos = this.#advance(4)
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + pos, 4).getFloat32(0, true)
  }

  bytes(): Uint8Array {
    const length = this.#readLength()
    if (length === 0) return emptyBytes
    const pos = this.#advance(length)
    // Avoid `subarray`: on a `Buffer` it returns another `Buffer`, whose `slice()` does not copy.
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + pos, length)
  }

  string(): string {
    const length = this.#readLength()
    if (length === 0) return ''
    const bytes = this.#bytes
    const pos = this.#advance(length)
    if (length <= maxCachedStringBytes) {
      const text = stringCache.get(bytes, pos, this.pos)
      if (text !== undefined) return text
    }
    try {
      return utf8.decode(bytes.subarray(pos, this.pos))
    } catch {
      return this.fail('bad-utf8')
    }
  }

  /**
   * Reads the length prefix of a nested message or packed list, and returns the offset at which that message or list
   * ends.
   */
  end(): number {
    const length = this.#readLength()
    const end = this.pos + length
    if (end > this.#bytes.length) this.fail('truncated')
    return end
  }

  /** Call this before reading a recursive message, and `leave` after it. */
  enter(): void {
    if (++this.#depth > maxNestingDepth) this.fail('too-deep')
  }

  leave(): void {
    this.#depth--
  }

  /**
   * Skips an unknown field. `known` lists the message's field numbers; a known field reaches this method only if its
   * wire type is wrong.
   */
  skip(tag: number, known: readonly number[]): void {
    const field = tag >>> 3
    if (field === 0) this.fail('bad-tag')
    if (known.includes(field)) this.fail('wrong-wire-type')
    switch (tag & 7) {
      case 0:
        this.#readVarint()
        return
      case 1:
        this.#advance(8)
        return
      case 2:
        this.#advance(this.#readLength())
        return
      case 5:
        this.#advance(4)
        return
      default:
        this.fail((tag & 7) <= 4 ? 'group' : 'bad-tag')
    }
  }

  #readLength(): number {
    const first = this.#bytes[this.pos]!
    if (first < 0x80) {
      this.pos++
      return first
    }
    const length = this.#readVarint()
    if (this.#high !== 0) this.fail('truncated')
    return length
  }

  #advance(length: number): number {
    const pos = this.pos
    if (pos + length > this.#bytes.length) this.fail('truncated')
    this.pos = pos + length
    return pos
  }

  /** Reads a varint. Returns its low 32 bits, and leaves the high 32 bits in `#high`. */
  #readVarint(): number {
    const bytes = this.#bytes
    let pos = this.pos
    let low = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[pos++]
      if (byte === undefined) this.fail('truncated')
      low |= (byte & 0x7f) << shift
      if (byte < 0x80) {
        this.pos = pos
        this.#high = 0
        return low
      }
    }
    let byte = bytes[pos++]
    if (byte === undefined) this.fail('truncated')
    low |= (byte & 0x7f) << 28
    let high = (byte & 0x7f) >>> 4
    for (let shift = 3; byte >= 0x80; shift += 7) {
      if (shift > 31) this.fail('bad-varint')
      byte = bytes[pos++]
      if (byte === undefined) this.fail('truncated')
      high |= (byte & 0x7f) << shift
    }
    this.pos = pos
    this.#high = high >>> 0
    return low >>> 0
  }
}
