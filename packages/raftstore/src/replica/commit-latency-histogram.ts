/** Upper bound of the first bucket. */
const firstBucketMs = 0.1
/** Ratio between consecutive bucket bounds, and thus the maximum factor by which a percentile is overestimated. */
const bucketGrowthFactor = 1.2
/** Number of buckets. The last bound is about two minutes, and higher latencies are counted in the last bucket. */
const bucketCount = 78

/** A histogram of the time from proposal to commit, over all writes of a store. */
export class CommitLatencyHistogram {
  readonly #counts = new Uint32Array(bucketCount)
  #count = 0

  add(latencyMs: number): void {
    const bucket =
      latencyMs <= firstBucketMs ? 0 : Math.ceil(Math.log(latencyMs / firstBucketMs) / Math.log(bucketGrowthFactor))
    this.#counts[Math.min(bucket, bucketCount - 1)]!++
    this.#count++
  }

  /** Returns the 99th percentile in ms and resets the histogram. Returns `undefined` if the histogram is empty. */
  takeP99(): number | undefined {
    if (this.#count === 0) return undefined
    let remaining = Math.ceil(this.#count * 0.99)
    const bucket = this.#counts.findIndex((count) => {
      remaining -= count
      return remaining <= 0
    })
    this.#counts.fill(0)
    this.#count = 0
    return firstBucketMs * bucketGrowthFactor ** bucket
  }
}
