/** What is read and written in a key range. */
export interface Traffic {
  readonly bytesWritten: number
  readonly bytesRead: number
  readonly keysWritten: number
  readonly keysRead: number
}

/** The figures of {@link Traffic} in the order in which they are saved. It must not change. */
export const trafficKinds = ['bytesWritten', 'bytesRead', 'keysWritten', 'keysRead'] as const
export const trafficKindCount = trafficKinds.length

/** Steps for each doubling. Neighbouring codes differ by 0.07%, which no picture shows. */
const stepsPerDoubling = 1024
const maxCode = 0xffff
const doublings = Float64Array.from({ length: 64 }, (_, exponent) => 2 ** exponent)
const fractions = Float64Array.from({ length: stepsPerDoubling }, (_, step) => 2 ** (step / stepsPerDoubling))

/** A rate in 16 bits, on a logarithmic scale. 0 stays 0. The largest rate is 2^64. */
export function encodeRate(rate: number): number {
  return Math.min(maxCode, Math.round(Math.log2(1 + rate) * stepsPerDoubling))
}

export function decodeRate(code: number): number {
  return doublings[code >> 10]! * fractions[code & (stepsPerDoubling - 1)]! - 1
}
