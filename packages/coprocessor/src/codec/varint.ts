import { malformed } from '../errors.ts'

/** The offset after the LEB128 varint that starts at `at`. */
export function varintEnd(bytes: Uint8Array, at: number): number {
  const last = Math.min(at + 10, bytes.length)
  for (let end = at; end < last; end++) if (bytes[end]! < 0x80) return end + 1
  throw malformed('a varint is truncated')
}

/** Returns a number if the value is a safe integer, and otherwise a bigint. */
export function readVarint(bytes: Uint8Array, at: number): number | bigint {
  const end = varintEnd(bytes, at)
  let value = 0
  for (let index = end - 1; index >= at; index--) value = value * 128 + (bytes[index]! & 0x7f)
  if (Number.isSafeInteger(value)) return value
  let large = 0n
  for (let index = end - 1; index >= at; index--) large = (large << 7n) | BigInt(bytes[index]! & 0x7f)
  return BigInt.asUintN(64, large)
}

export function zigzagDecode(value: number | bigint): number | bigint {
  if (typeof value === 'number') return value % 2 === 0 ? value / 2 : -(value + 1) / 2
  const decoded = (value >> 1n) ^ -(value & 1n)
  return Number.isSafeInteger(Number(decoded)) ? Number(decoded) : decoded
}

export function encodeVarint(value: number): Uint8Array {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
  return Uint8Array.of(...bytes, rest)
}
