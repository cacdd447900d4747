/**
 * A TSO timestamp: physical milliseconds since the Unix epoch shifted left by 18, plus an 18-bit logical counter.
 * It is a bigint because it exceeds 2^53.
 */
export type Timestamp = bigint

/** Width of the logical part, in bits. */
export const logicalBits = 18n
/** Exclusive upper bound of the logical part. */
export const logicalCount = 1 << 18
/** Greater than every timestamp that PD allocates. A read at this timestamp sees the newest versions. */
export const maxTimestamp: Timestamp = 2n ** 64n - 1n

/**
 * Builds a timestamp. `physicalMs` is integer milliseconds since the Unix epoch, and `logical` must be below
 * 2^18.
 */
export function composeTimestamp(physicalMs: number, logical: number): Timestamp {
  return (BigInt(physicalMs) << logicalBits) + BigInt(logical)
}

/** Returns the physical part of a timestamp, in milliseconds since the Unix epoch. */
export function physicalMs(timestamp: Timestamp): number {
  return Number(timestamp >> logicalBits)
}

/** The counter that orders the timestamps of one millisecond. */
export function logicalPart(timestamp: Timestamp): number {
  return Number(timestamp & ((1n << logicalBits) - 1n))
}
