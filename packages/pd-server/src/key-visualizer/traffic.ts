/** Read and write traffic of a key range. */
export interface Traffic {
  readonly bytesWritten: number
  readonly bytesRead: number
  readonly keysWritten: number
  readonly keysRead: number
}

/** The fields of {@link Traffic} in their persisted order, which must not change. */
export const trafficKinds = ['bytesWritten', 'bytesRead', 'keysWritten', 'keysRead'] as const
export const trafficKindCount = trafficKinds.length

/**
 * Number of encoded values per doubling of the rate. Adjacent encoded values represent rates that differ by 0.07%,
 * which is invisible in a heatmap.
 */
const stepsPerDoubling = 1024
const maxCode = 0xffff
const powersOfTwo = Float64Array.from({ length: 64 }, (_, exponent) => 2 ** exponent)
const fractions = Float64Array.from({ length: stepsPerDoubling }, (_, step) => 2 ** (step / stepsPerDoubling))

/** Encodes a rate in 16 bits, on a logarithmic scale. 0 stays 0. The largest rate is 2^64. */
export function encodeRate(rate: number): number {
  return Math.min(maxCode, Math.round(Math.log2(1 + rate) * stepsPerDoubling))
}

export function decodeRate(code: number): number {
  return powersOfTwo[code >> 10]! * fractions[code & (stepsPerDoubling - 1)]! - 1
}
