import { type Random, randomBelow } from '@stratakv/core'

/** The relative change of a metric across many paired measurements; 0.01 means an increase of 1%. */
export interface RelativeChange {
  readonly median: number
  /** The 95 % confidence interval of the median. */
  readonly low: number
  readonly high: number
}

export interface Pair {
  readonly before: number
  readonly after: number
}

/**
 * Combines the two trials of a crossover experiment, in which two nodes run concurrently. Each trial holds one
 * measurement per node. The change under test is applied to the first node in `firstTrial`, and to the second node in
 * `secondTrial`. Taking geometric means cancels out the differences between the nodes and between the trials.
 */
export function combineCrossover(firstTrial: readonly [number, number], secondTrial: readonly [number, number]): Pair {
  return { before: Math.sqrt(firstTrial[1] * secondTrial[0]), after: Math.sqrt(firstTrial[0] * secondTrial[1]) }
}

const resampleCount = 4000

/**
 * The median change with its bootstrap confidence interval: the pairs are resampled with replacement, and the interval
 * is the middle 95 % of the resulting medians.
 */
export function medianChange(pairs: readonly Pair[], random: Random): RelativeChange {
  const changes = pairs.map(({ before, after }) => after / before - 1)
  const medians = Array.from({ length: resampleCount }, () =>
    quantile(
      changes.map(() => changes[randomBelow(random, changes.length)]!),
      0.5,
    ),
  )
  return { median: quantile(changes, 0.5), low: quantile(medians, 0.025), high: quantile(medians, 0.975) }
}

/** Returns a quantile, with linear interpolation. */
export function quantile(values: readonly number[], fraction: number): number {
  const sorted = values.toSorted((left, right) => left - right)
  const rank = (sorted.length - 1) * fraction
  const lower = sorted[Math.floor(rank)]!
  return lower + (sorted[Math.ceil(rank)]! - lower) * (rank % 1)
}
