import type { Instant, StoreId } from '@stratakv/core'

export type StoreLimitType = 'add-peer' | 'remove-peer'

/**
 * Token cost of adding or removing a replica of a large region. It is also the minimum bucket capacity, so that one
 * such replica can move immediately (pd v6.1.0, server/core/storelimit).
 */
const largeRegionCost = 1000
const smallRegionCost = 200
const smallRegionThresholdMiB = 20
const emptyRegionSizeMiB = 1
const minuteMs = 60_000

/** Token cost of adding or removing a replica; 0 for an empty region. */
export function storeLimitCost(sizeMiB: number): number {
  if (sizeMiB <= emptyRegionSizeMiB) return 0
  return sizeMiB > smallRegionThresholdMiB ? largeRegionCost : smallRegionCost
}

/**
 * Limits how fast replicas are added to a store and removed from it, with one token bucket per store and limit type.
 */
export class StoreLimits {
  readonly #perMinute: (id: StoreId, limitType: StoreLimitType) => number
  readonly #buckets = new Map<string, { tokens: number; updatedAt: Instant }>()

  /** @param perMinute returns a store's current limit, in replicas of large regions per minute */
  constructor(perMinute: (id: StoreId, limitType: StoreLimitType) => number) {
    this.#perMinute = perMinute
  }

  isAvailable(id: StoreId, limitType: StoreLimitType, sizeMiB: number, now: Instant): boolean {
    return this.#tokens(id, limitType, now) >= storeLimitCost(sizeMiB)
  }

  /**
   * Consumes the tokens for adding or removing a replica. The bucket may go negative if `isAvailable` was not checked
   * first.
   */
  take(id: StoreId, limitType: StoreLimitType, sizeMiB: number, now: Instant): void {
    const cost = storeLimitCost(sizeMiB)
    if (cost === 0) return
    this.#buckets.set(`${limitType} ${id}`, { tokens: this.#tokens(id, limitType, now) - cost, updatedAt: now })
  }

  #tokens(id: StoreId, limitType: StoreLimitType, now: Instant): number {
    const perMs = (this.#perMinute(id, limitType) * largeRegionCost) / minuteMs
    // If the limit exceeds one large region per second, the bucket holds one second's worth of tokens. With a smaller
    // bucket, the configured rate could not be reached.
    const capacity = Math.max(largeRegionCost, perMs * 1000)
    const bucket = this.#buckets.get(`${limitType} ${id}`)
    if (bucket === undefined) return capacity
    return Math.min(capacity, bucket.tokens + perMs * (now - bucket.updatedAt))
  }
}
