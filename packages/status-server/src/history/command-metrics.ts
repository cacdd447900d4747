import type { MetricDistribution } from '@stratakv/core'
import type { MetricValues } from './metric-ring.ts'

/** Cumulative counters since startup, by command type such as `kv_get`. */
export interface CommandCounts {
  readonly durations: ReadonlyMap<string, Pick<MetricDistribution, 'bounds' | 'counts'>>
  readonly failures: ReadonlyMap<string, number>
}

/** Excludes streams and empty requests, whose duration is chosen by the client and says nothing about latency. */
const isCommand = (kind: string) => !/^(batch_commands|empty)/.test(kind)

/**
 * Computes command metrics between two samples: `rate:KIND` and `failures:KIND` in calls per second, and `p99_ms:KIND`,
 * the 99th percentile latency. Commands that were never called are omitted.
 */
export function commandMetrics(before: CommandCounts, after: CommandCounts, seconds: number): MetricValues {
  const metrics = new Map<string, number>()
  for (const [kind, { bounds, counts }] of after.durations) {
    if (!isCommand(kind)) continue
    const previous = before.durations.get(kind)?.counts
    const bucketDeltas = counts.map((count, bucket) => count - (previous?.[bucket] ?? 0))
    const count = bucketDeltas.reduce((sum, each) => sum + each, 0)
    metrics.set(`rate:${kind}`, count / seconds)
    if (count > 0) metrics.set(`p99_ms:${kind}`, quantile(0.99, bounds, bucketDeltas) * 1000)
  }
  for (const [kind, count] of after.failures) {
    metrics.set(`failures:${kind}`, (count - (before.failures.get(kind) ?? 0)) / seconds)
  }
  return metrics
}

/**
 * Estimates a quantile by linear interpolation within its bucket, like Prometheus' `histogram_quantile`.
 *
 * @param counts the number of observations per bucket. It has one more element than `bounds`, for the `+Inf` bucket. If
 * the quantile falls into that bucket, the highest bound is returned.
 */
export function quantile(q: number, bounds: readonly number[], counts: ArrayLike<number>): number {
  let remaining = 0
  for (let bucket = 0; bucket < counts.length; bucket++) remaining += counts[bucket]!
  remaining *= q
  for (const [bucket, bound] of bounds.entries()) {
    const count = counts[bucket]!
    const lower = bucket === 0 ? 0 : bounds[bucket - 1]!
    if (remaining <= count && count > 0) return lower + (bound - lower) * (remaining / count)
    remaining -= count
  }
  return bounds.at(-1) ?? 0
}
