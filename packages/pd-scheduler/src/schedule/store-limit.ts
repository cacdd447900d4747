import type { Instant, StoreId } from '@stratakv/core'

export type StoreLimitType = 'add-peer' | 'remove-peer'

/**
 * Token cost of adding or removing a replica of a large region. It is also the minimum bucket capacity, so that one
 * such replica can move immediately (pd v6.1.0, server/core/storelimit).
 */
const largeCost = 1000
const smallCost = 200
const largeAboveMiB = 20
const emptyUpToMiB = 1
const minuteMs = 60_000

/** Token cost of adding or removing a replica; 0 for an empty region. */
export function moveCost(sizeMiB: number): number {
  if (sizeMiB <= emptyUpToMiB) return 0
  return sizeMiB > largeAboveMiB ? largeCost : smallCost
}

/**
 * Limits how fast replicas are added to a store and removed from it, with one token bucket per store and limit type.
 */
export class StoreLimits {
  readonly #perMinute: (id: StoreId, flow: StoreLimitType) => number
  readonly #buckets = new Map<string, { tokens: number; at: Instant }>()

  /** @param perMinute returns a store's current limit, in replicas of large regions per minute */
  constructor(perMinute: (id: StoreId, flow: StoreLimitType) => number) {
    this.#perMinute = perMinute
  }

  isAvailable(id: StoreId, flow: StoreLimitType, sizeMiB: number, now: Instant): boolean {
    return this.#tokens(id, flow, now) >= moveCost(sizeMiB)
  }

  /**
   * Consumes the tokens for adding or removing a replica. The bucket may go negative if `isAvailable` was not checked
   * first.
   */
  take(id: StoreId, flow: StoreLimitType, sizeMiB: number, now: Instant): void {
    const cost = moveCost(sizeMiB)
    if (cost === 0) return
    this.#buckets.set(`${flow} ${id}`, { tokens: this.#tokens(id, flow, now) - cost, at: now })
  }

  #tokens(id: StoreId, flow: StoreLimitType, now: Instant): number {
    const perMs = (this.#perMinute(id, flow) * largeCost) / minuteMs
    // At a rate above one large replica per second, a bucket holds the tokens of one second. Otherwise the rate could not be reached.
    const capacity = Math.max(largeCost, perMs * 1000)
    const bucket = this.#buckets.get(`${flow} ${id}`)
    if (bucket === undefined) return capacity
    return Math.min(capacity, bucket.tokens + perMs * (now - bucket.at))
  }
}
