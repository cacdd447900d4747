/**
 * Scratch buffer for converting between a bigint and its bytes or 32-bit halves. Shifts and masks on a bigint would
 * allocate at each step. The buffer holds no state between calls.
 */
const scratch = new DataView(new ArrayBuffer(8))

/** A 64-bit value as two integers in [0, 2^32). */
export interface Uint64Halves {
  high: number
  low: number
}

/** Stores the two halves of `value`, modulo 2^64, in `into`. */
export function splitUint64(value: bigint, into: Uint64Halves): void {
  scratch.setBigUint64(0, value)
  into.high = scratch.getUint32(0)
  into.low = scratch.getUint32(4)
}

/** Joins two halves into one value. Only the low 32 bits of each are used. */
export function joinUint64(high: number, low: number): bigint {
  scratch.setUint32(0, high)
  scratch.setUint32(4, low)
  return scratch.getBigUint64(0)
}

/** Writes `value` modulo 2^64 at `offset`, big endian. `target` must have room for eight bytes. */
export function writeUint64(target: Uint8Array, offset: number, value: bigint): void {
  scratch.setBigUint64(0, value)
  for (let index = 0; index < 8; index++) target[offset + index] = scratch.getUint8(index)
}

/** Writes the bitwise complement of `value`, big endian: greater values sort first. */
export function writeUint64Descending(target: Uint8Array, offset: number, value: bigint): void {
  scratch.setBigUint64(0, value)
  for (let index = 0; index < 8; index++) target[offset + index] = ~scratch.getUint8(index)
}

/** Reads eight bytes, big endian. The caller must have checked the bounds. */
export function readUint64(source: Uint8Array, offset: number): bigint {
  for (let index = 0; index < 8; index++) scratch.setUint8(index, source[offset + index]!)
  return scratch.getBigUint64(0)
}

/** The inverse of {@link writeUint64Descending}. */
export function readUint64Descending(source: Uint8Array, offset: number): bigint {
  for (let index = 0; index < 8; index++) scratch.setUint8(index, ~source[offset + index]!)
  return scratch.getBigUint64(0)
}
