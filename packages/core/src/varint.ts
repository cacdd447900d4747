import { emptyBytes } from './byte-order.ts'

/** Size of the longest varint, which has 64 bits of data. */
export const maxVarintBytes = 10

/** Returned by {@link VarintCursor.next} if the input ends inside a varint. */
export const varintTruncated = -1
/** Returned by {@link VarintCursor.next} if the value has more than 64 bits. */
export const varintOverflow = -2
/** Returned by {@link VarintCursor.next} if the value is above 2^53 - 1. The cursor still advances past it. */
export const varintUnsafe = -3

/** Size in bytes of a non-negative safe integer as a varint. */
export function varintBytes(value: number): number {
  let bytes = 1
  for (let remaining = value; remaining >= 0x80; remaining = Math.floor(remaining / 0x80)) bytes++
  return bytes
}

/**
 * Writes a safe integer as unsigned LEB128: seven bits per byte, low bits first. Returns the offset after it. `target`
 * must have space for {@link varintBytes} bytes.
 */
export function putVarint(target: Uint8Array, offset: number, value: number): number {
  let position = offset
  let remaining = value
  // JavaScript's bitwise operators truncate to 32 bits, so use division until the remaining value fits in 31 bits.
  while (remaining > 0x7fff_ffff) {
    target[position++] = (remaining % 0x80) | 0x80
    remaining = Math.floor(remaining / 0x80)
  }
  while (remaining >= 0x80) {
    target[position++] = (remaining & 0x7f) | 0x80
    remaining >>>= 7
  }
  target[position++] = remaining
  return position
}

/** Reads consecutive varints without allocating objects or bigints. */
export class VarintCursor {
  /** The input. */
  bytes: Uint8Array = emptyBytes
  /** Offset of the next varint. */
  at = 0
  /** End of the readable bytes. */
  end = 0

  /** Points the cursor at the range `[at, end)` of `bytes`, without copying. */
  reset(bytes: Uint8Array, at: number, end: number): this {
    this.bytes = bytes
    this.at = at
    this.end = end
    return this
  }

  /**
   * Reads the next varint. On failure, returns {@link varintTruncated}, {@link varintOverflow} or {@link varintUnsafe}.
   * Accepts non-minimal encodings, as TiKV's Raft Engine does.
   */
  next(): number {
    const { bytes, end } = this
    let at = this.at
    if (at >= end) return varintTruncated
    let byte = bytes[at++]!
    if (byte < 0x80) {
      this.at = at
      return byte
    }
    let low = byte & 0x7f
    for (let shift = 7; shift < 28; shift += 7) {
      if (at >= end) return varintTruncated
      byte = bytes[at++]!
      low |= (byte & 0x7f) << shift
      if (byte < 0x80) {
        this.at = at
        return low
      }
    }
    return this.#readLong(at, low)
  }

  /** Reads the rest of a varint of five or more bytes. `low` holds its first 28 bits; up to 36 more follow. */
  #readLong(startOffset: number, low: number): number {
    const { bytes, end } = this
    let high = 0
    let multiplier = 1
    for (let at = startOffset, byteCount = 5; ; byteCount++) {
      if (at >= end) return varintTruncated
      const byte = bytes[at++]!
      if (byteCount === maxVarintBytes && byte > 1) return varintOverflow
      high += (byte & 0x7f) * multiplier
      multiplier *= 0x80
      if (byte >= 0x80) continue
      this.at = at
      return high < 2 ** 25 ? high * 2 ** 28 + low : varintUnsafe
    }
  }
}
