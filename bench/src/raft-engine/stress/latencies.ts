import { assert } from '@stratakv/core/internal'

/** Number of linear sub-buckets per power of two. */
const subBucketCount = 64
/** Exponent of the first bucket. The buckets range from 2^-4 to 2^36 microseconds (about 19 hours). */
const minExponent = -4
const exponentCount = 40

/**
 * Latency statistics in microseconds. Minimum, maximum and average are exact; percentiles are at most 1.6% too high.
 */
export interface LatencySummary {
  readonly count: number
  readonly minUs: number
  readonly avgUs: number
  readonly p50Us: number
  readonly p90Us: number
  readonly p95Us: number
  readonly p99Us: number
  readonly p999Us: number
  readonly maxUs: number
}

/** A latency histogram with a fixed size of 20 KiB. */
export class LatencyHistogram {
  readonly #counts = new Float64Array(subBucketCount * exponentCount)
  #count = 0
  #sumUs = 0
  #minUs = Number.POSITIVE_INFINITY
  #maxUs = 0

  add(us: number): void {
    assert(us >= 0, 'duration must not be negative')
    this.#count++
    this.#sumUs += us
    this.#minUs = Math.min(this.#minUs, us)
    this.#maxUs = Math.max(this.#maxUs, us)
    this.#counts[bucketIndex(us)]!++
  }

  summary(): LatencySummary {
    return {
      count: this.#count,
      minUs: this.#count === 0 ? 0 : this.#minUs,
      avgUs: this.#count === 0 ? 0 : this.#sumUs / this.#count,
      p50Us: this.#percentile(0.5),
      p90Us: this.#percentile(0.9),
      p95Us: this.#percentile(0.95),
      p99Us: this.#percentile(0.99),
      p999Us: this.#percentile(0.999),
      maxUs: this.#maxUs,
    }
  }

  /** Returns the percentile for a fraction between 0 and 1. */
  #percentile(fraction: number): number {
    const rank = Math.ceil(this.#count * fraction)
    let seen = 0
    for (let bucket = 0; bucket < this.#counts.length; bucket++) {
      seen += this.#counts[bucket]!
      if (seen >= rank && seen > 0) return Math.min(upperBound(bucket), this.#maxUs)
    }
    return this.#maxUs
  }
}

function bucketIndex(us: number): number {
  if (us < 2 ** minExponent) return 0
  const exponent = Math.floor(Math.log2(us))
  const subBucket = Math.floor((us / 2 ** exponent - 1) * subBucketCount)
  const bucket = (exponent - minExponent) * subBucketCount + Math.min(Math.max(subBucket, 0), subBucketCount - 1)
  return Math.min(Math.max(bucket, 0), subBucketCount * exponentCount - 1)
}

function upperBound(bucket: number): number {
  const exponent = Math.floor(bucket / subBucketCount) + minExponent
  return 2 ** exponent * (1 + ((bucket % subBucketCount) + 1) / subBucketCount)
}
