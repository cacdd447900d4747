import { assert } from '@stratakv/core/internal'
import { maxEncodedBytes, protoEncodeError, protoTooLargeError } from './errors.ts'

const scratchUint64 = new BigUint64Array(1)
const scratchInt64 = new BigInt64Array(scratchUint64.buffer)
const scratchUint32 = new Uint32Array(scratchUint64.buffer)
const lowWordIndex = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1 ? 0 : 1
const highWordIndex = 1 - lowWordIndex

const twoPow32 = 2 ** 32
const utf8 = new TextEncoder()

/** Size of the scratch buffer, in which a message is encoded if it fits. */
const scratchBytes = 1024 * 1024
/** Maximum length of a typed array that V8 allocates on its own heap, which is as cheap as allocating any object. */
const maxOnHeapBytes = 64
/**
 * Maximum length of an encoded message that is allocated from a shared slab. Allocating a separate ArrayBuffer would
 * take six times as long as encoding a small response.
 */
const maxSlabAllocationBytes = 2 * 1024
/** Size of a slab, the same as Node's own Buffer pool. Retaining one small result keeps its whole slab in memory. */
const slabBytes = 8 * 1024
/** Every write of a primitive first reserves this much space: enough for a tag and a varint (5 + 10 bytes at most). */
const maxPrimitiveBytes = 16
/** Minimum length of a byte string that is never copied to the scratch buffer. A second pass costs less than that copy. */
const minLongBytes = 16 * 1024
/**
 * Maximum length of a byte string that is copied with a loop, which is faster than TypedArray.set for short strings.
 */
const maxLoopCopyBytes = 24

/**
 * Writes protobuf back to front: callers write the last field first, and each value before its tag. The length of a
 * nested message precedes its body but is known only once the body is written. Writing backwards avoids both
 * precomputing sizes and moving the body.
 *
 * A message that outgrows the scratch buffer, or has a long byte string, is only measured in the first pass. A second
 * pass writes it into a buffer of its exact size. So byte strings are copied only into the result.
 */
export class WireWriter {
  readonly #scratch = new Uint8Array(scratchBytes)
  /** The scratch buffer in the first pass, and the result in the second. */
  #bytes = this.#scratch
  /** Offset of the first byte in use. */
  #pos = scratchBytes
  /** Offset at which the message would end in `#bytes` if no byte had been skipped. */
  #end = scratchBytes
  /** Minimum length of a byte string that is counted but not copied. It is 0 once any byte has been skipped. */
  #minSkippedBytes = minLongBytes
  #slab = new ArrayBuffer(slabBytes)
  #slabUsed = 0

  /**
   * Returns the bytes that `writeTo` writes. The writer never modifies them afterwards.
   * @param writeTo may be called twice, and must write the same both times
   * @throws PROTO_TOO_LARGE, or PROTO_ENCODE for a value that does not fit its field
   */
  encode<T>(writeTo: (writer: WireWriter, message: T) => void, message: T): Uint8Array {
    this.#bytes = this.#scratch
    this.#pos = this.#end = scratchBytes
    this.#minSkippedBytes = minLongBytes
    writeTo(this, message)
    return this.#minSkippedBytes === 0 ? this.#runSecondPass(writeTo, message) : this.#copyScratch()
  }

  #runSecondPass<T>(writeTo: (writer: WireWriter, message: T) => void, message: T): Uint8Array {
    const length = this.size
    if (length > maxEncodedBytes) throw protoTooLargeError()
    const result = new Uint8Array(length)
    this.#bytes = result
    this.#pos = this.#end = length
    // Every byte string is shorter than its message, so none is skipped.
    this.#minSkippedBytes = length
    writeTo(this, message)
    // The writer must not keep the result alive.
    this.#bytes = this.#scratch
    assert(this.#pos === 0, 'both passes must write the same message')
    return result
  }

  #copyScratch(): Uint8Array {
    const length = scratchBytes - this.#pos
    if (length <= maxOnHeapBytes || length > maxSlabAllocationBytes) return this.#scratch.slice(this.#pos)
    const start = this.#slabUsed + length <= slabBytes ? this.#slabUsed : 0
    if (start === 0) this.#slab = new ArrayBuffer(slabBytes)
    this.#slabUsed = start + length
    const result = new Uint8Array(this.#slab, start, length)
    result.set(this.#scratch.subarray(this.#pos))
    return result
  }

  /**
   * Number of bytes written so far. Save it before writing a nested message, then pass it to {@link length} as `mark`.
   */
  get size(): number {
    return this.#end - this.#pos
  }

  /** Prepends the number of bytes written since {@link size} was equal to `mark`. */
  length(mark: number): void {
    this.uint32(this.size - mark)
  }

  /** Writes a single-byte tag, that is, a tag below 128 (fields 1 to 15). */
  tag1(tag: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    this.#bytes[--this.#pos] = tag
  }

  tag(tag: number): void {
    this.uint32(tag)
  }

  uint32(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    if (value >= 0 && value < 0x80 && value === (value | 0)) this.#bytes[--this.#pos] = value
    else if (value !== value >>> 0) throw protoEncodeError('uint32', value)
    else this.#varint(value, 0)
  }

  int32(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    if (value !== (value | 0)) throw protoEncodeError('int32', value)
    if (value >= 0 && value < 0x80) this.#bytes[--this.#pos] = value
    else this.#varint(value >>> 0, value < 0 ? 0xffffffff : 0)
  }

  sint32(value: number): void {
    if (value !== (value | 0)) throw protoEncodeError('sint32', value)
    this.uint32(((value << 1) ^ (value >> 31)) >>> 0)
  }

  bool(value: boolean): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    this.#bytes[--this.#pos] = value ? 1 : 0
  }

  uint64Number(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    if (value >= 0 && value < 0x80 && value === (value | 0)) this.#bytes[--this.#pos] = value
    else if (value >= 0 && Number.isSafeInteger(value)) this.#varint(value >>> 0, Math.floor(value / twoPow32))
    else throw protoEncodeError('uint64 below 2^53', value)
  }

  int64Number(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    if (value >= 0 && value < 0x80 && value === (value | 0)) this.#bytes[--this.#pos] = value
    else if (Number.isSafeInteger(value)) this.#varint(value >>> 0, Math.floor(value / twoPow32) >>> 0)
    else throw protoEncodeError('int64 between -2^53 and 2^53', value)
  }

  uint64(value: bigint): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    scratchUint64[0] = value
    if (scratchUint64[0] !== value) throw protoEncodeError('uint64', value)
    this.#varint(scratchUint32[lowWordIndex]!, scratchUint32[highWordIndex]!)
  }

  int64(value: bigint): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    scratchInt64[0] = value
    if (scratchInt64[0] !== value) throw protoEncodeError('int64', value)
    this.#varint(scratchUint32[lowWordIndex]!, scratchUint32[highWordIndex]!)
  }

  fixed32(value: number): void {
    if (value !== value >>> 0) throw protoEncodeError('fixed32', value)
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    const bytes = this.#bytes
    const pos = this.#pos - 4
    bytes[pos] = value & 0xff
    bytes[pos + 1] = (value >>> 8) & 0xff
    bytes[pos + 2] = (value >>> 16) & 0xff
    bytes[pos + 3] = value >>> 24
    this.#pos = pos
  }

  fixed64(value: bigint): void {
    scratchUint64[0] = value
    if (scratchUint64[0] !== value) throw protoEncodeError('fixed64', value)
    const low = scratchUint32[lowWordIndex]!
    this.fixed32(scratchUint32[highWordIndex]!)
    this.fixed32(low)
  }

  double(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    this.#pos -= 8
    new DataView(this.#bytes.buffer, this.#pos, 8).setFloat64(0, value, true)
  }

  float(value: number): void {
    if (this.#pos < maxPrimitiveBytes) this.#makeRoom()
    this.#pos -= 4
    new DataView(this.#bytes.buffer, this.#pos, 4).setFloat32(0, value, true)
  }

  /** Writes a byte string and its length. */
  bytes(value: Uint8Array): void {
    const length = value.length
    if (length >= this.#minSkippedBytes) {
      this.#skip(length)
      this.uint32(length)
      return
    }
    if (this.#pos < maxPrimitiveBytes + length) this.#makeRoom()
    const pos = this.#pos - length
    const bytes = this.#bytes
    if (length <= maxLoopCopyBytes) for (let at = 0; at < length; at++) bytes[pos + at] = value[at]!
    else bytes.set(value, pos)
    this.#pos = pos
    this.uint32(length)
  }

  /** Writes a string as UTF-8, and its length. */
  string(value: string): void {
    const length = value.length
    if (length < minLongBytes) {
      if (this.#pos < maxPrimitiveBytes + length) this.#makeRoom()
      const bytes = this.#bytes
      const pos = this.#pos - length
      let at = length - 1
      for (; at >= 0; at--) {
        const unit = value.charCodeAt(at)
        if (unit >= 0x80) break
        bytes[pos + at] = unit
      }
      if (at < 0) {
        this.#pos = pos
        this.uint32(length)
        return
      }
    }
    // The string is long, or not ASCII.
    this.bytes(utf8.encode(value))
  }

  #varint(low: number, high: number): void {
    const bytes = this.#bytes
    if (high === 0) {
      let pos = this.#pos - (low < 0x80 ? 1 : low < 0x4000 ? 2 : low < 0x200000 ? 3 : low < 0x10000000 ? 4 : 5)
      this.#pos = pos
      while (low >= 0x80) {
        bytes[pos++] = (low & 0x7f) | 0x80
        low >>>= 7
      }
      bytes[pos] = low
      return
    }
    // The low 32 bits fill the first four bytes. The fifth byte holds the last 4 bits of `low` and the first 3 bits of
    // `high`. The remaining bytes come from `high`.
    const rest = high >>> 3
    const restBytes =
      rest === 0 ? 0 : rest < 0x80 ? 1 : rest < 0x4000 ? 2 : rest < 0x200000 ? 3 : rest < 0x10000000 ? 4 : 5
    let pos = this.#pos - 5 - restBytes
    this.#pos = pos
    bytes[pos++] = (low & 0x7f) | 0x80
    bytes[pos++] = ((low >>> 7) & 0x7f) | 0x80
    bytes[pos++] = ((low >>> 14) & 0x7f) | 0x80
    bytes[pos++] = ((low >>> 21) & 0x7f) | 0x80
    const fifthByte = (low >>> 28) | ((high & 7) << 4)
    if (restBytes === 0) {
      bytes[pos] = fifthByte
      return
    }
    bytes[pos++] = fifthByte | 0x80
    let remaining = rest
    while (remaining >= 0x80) {
      bytes[pos++] = (remaining & 0x7f) | 0x80
      remaining >>>= 7
    }
    bytes[pos] = remaining
  }

  /** Counts `length` bytes without keeping them, which makes a second pass necessary. */
  #skip(length: number): void {
    this.#end += length
    this.#minSkippedBytes = 0
    if (this.size > maxEncodedBytes) throw protoTooLargeError()
  }

  /** Empties the scratch buffer. The buffer of the second pass always has room. */
  #makeRoom(): void {
    if (this.#bytes !== this.#scratch) return
    const usedBytes = scratchBytes - this.#pos
    this.#pos = scratchBytes
    this.#skip(usedBytes)
  }
}
