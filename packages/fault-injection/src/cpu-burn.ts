import type { Clock } from '@stratakv/core'

/** Number of iterations between clock checks. One such round takes less than a millisecond. */
const iterationsPerRound = 20_000

/**
 * Upper bound on rounds per millisecond, higher than any CPU achieves. Without this bound, the loop would never end
 * under a simulated clock, which does not advance while the loop runs.
 */
const maxRoundsPerMs = 200

/** Busy-loops for `burnMs`. This function's name appears in CPU profiles. The result is meaningless. */
export function burnCpu(clock: Clock, burnMs: number): number {
  const end = clock.now() + burnMs
  let value = 1
  for (let round = 0; round < burnMs * maxRoundsPerMs && clock.now() < end; round++) {
    for (let step = 0; step < iterationsPerRound; step++) value = (Math.imul(value, 1_103_515_245) + 12_345) >>> 0
  }
  return value
}
