import { type Random, randomBelow } from '@stratakv/core'

/** One implementation in a microbenchmark of small synchronous operations. */
export interface Contender {
  readonly impl: string
  /**
   * Runs the operation `count` times and returns a number that depends on every result, to prevent dead code
   * elimination.
   */
  run(count: number): number
}

export interface RoundsOptions {
  /** Each contender runs one trial per round, in random order. */
  readonly rounds: number
  /**
   * Approximate duration of a trial in milliseconds. It should be well below the OS scheduler's time slice, so that
   * most trials are not preempted.
   */
  readonly trialMs: number
  /** Randomizes the order. With a fixed order, a noisy neighbor could hit the same contender every round. */
  readonly random: Random
}

/**
 * Returns the median nanoseconds per operation, by `impl`. Contenders alternate in short trials in the same process, so
 * that a noisy neighbor or a CPU frequency change affects all of them, and the median discards the affected trials.
 */
export function measureInRounds(contenders: readonly Contender[], options: RoundsOptions): Map<string, number> {
  const counts = contenders.map((contender) => calibrate(contender, options.trialMs))
  const samples = contenders.map(() => [] as number[])
  for (let round = 0; round < options.rounds; round++) {
    for (const index of shuffled(contenders.length, options.random)) {
      samples[index]!.push(timeNs(contenders[index]!, counts[index]!) / counts[index]!)
    }
  }
  return new Map(contenders.map((contender, index) => [contender.impl, median(samples[index]!)]))
}

/**
 * Returns the servers in this round's order. The order rotates, because a server may leave work behind, such as dirty
 * pages and compactions, that slows the next one.
 */
export function rotateForRound<T>(servers: readonly T[], round: number): T[] {
  const first = round % servers.length
  return [...servers.slice(first), ...servers.slice(0, first)]
}

/** Warms up the optimizing compiler, and returns the number of operations that take about `trialMs`. */
function calibrate(contender: Contender, trialMs: number): number {
  const warmupNs = 30e6
  let count = 64
  for (let spentNs = 0; ;) {
    const elapsedNs = timeNs(contender, count)
    spentNs += elapsedNs
    if (elapsedNs < trialMs * 1e6) count *= 2
    else if (spentNs > warmupNs) return Math.max(1, Math.round((count * trialMs * 1e6) / elapsedNs))
  }
}

function timeNs(contender: Contender, count: number): number {
  const startNs = process.hrtime.bigint()
  const result = contender.run(count)
  const elapsedNs = Number(process.hrtime.bigint() - startNs)
  // Use the result, so that the work cannot be optimized away.
  if (Number.isNaN(result)) throw new Error(`${contender.impl} returned NaN instead of a result`)
  return elapsedNs
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((left, right) => left - right)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

function shuffled(count: number, random: Random): number[] {
  const order = Array.from({ length: count }, (_, index) => index)
  for (let last = count - 1; last > 0; last--) {
    const randomIndex = randomBelow(random, last + 1)
    const swapped = order[last]!
    order[last] = order[randomIndex]!
    order[randomIndex] = swapped
  }
  return order
}
