/** A ratio, with its 95% confidence interval. */
export interface Effect {
  readonly ratio: number
  readonly low: number
  readonly high: number
}

/** The 97.5% quantiles of Student's t distribution, for 1 to 30 degrees of freedom. */
// biome-ignore format: a table
const tQuantiles = [
  12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.16, 2.145, 2.131,
  2.12, 2.11, 2.101, 2.093, 2.086, 2.08, 2.074, 2.069, 2.064, 2.06, 2.056, 2.052, 2.048, 2.045, 2.042,
]

const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length

export const geometricMean = (values: readonly number[]): number => Math.exp(mean(values.map(Math.log)))

/**
 * Compares the first variant with each variant, including itself. Every value comes from a cluster of its own, so the
 * intervals include the variation between processes.
 *
 * This is the analysis of a randomized complete block design, on logarithms. A round is a block: its clusters ran
 * interleaved, so a slow period of the machine cancels out. What neither the round nor the variant explains is noise,
 * which is assumed to be the same for all variants.
 *
 * @param rounds `rounds[round][variant]` is positive. There must be at least two of each.
 */
export function effectsAgainstFirst(rounds: readonly (readonly number[])[]): Effect[] {
  const logs = rounds.map((round) => round.map(Math.log))
  const variantMeans = logs[0]!.map((_, variant) => mean(logs.map((round) => round[variant]!)))
  const grandMean = mean(variantMeans)

  const residuals = logs.flatMap((round) =>
    round.map((value, variant) => value - mean(round) - variantMeans[variant]! + grandMean),
  )
  const degreesOfFreedom = (rounds.length - 1) * (variantMeans.length - 1)
  const variance = residuals.reduce((sum, residual) => sum + residual ** 2, 0) / degreesOfFreedom
  const tQuantile = tQuantiles[Math.min(degreesOfFreedom, tQuantiles.length) - 1]!
  const margin = Math.exp(tQuantile * Math.sqrt((2 * variance) / rounds.length))

  return variantMeans.map((variantMean) => {
    const ratio = Math.exp(variantMeans[0]! - variantMean)
    return { ratio, low: ratio / margin, high: ratio * margin }
  })
}

/** True if the ratio is further from 1 than anything in the interval of `control`, which compares two equal clusters. */
export function isMeasurable({ ratio }: Effect, control: Effect): boolean {
  return Math.max(ratio, 1 / ratio) > Math.max(control.high, 1 / control.low)
}
