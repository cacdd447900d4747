import type { RegionId, Timestamp } from '@stratakv/core'
import type { BatchTsoProvider } from './batch-tso-provider.ts'
import type { RawWritesInFlight } from './raw-writes-in-flight.ts'

/** Assigns timestamps to raw writes and tracks the writes until they finish. */
export class RawWriteTracker implements RawWritesInFlight {
  readonly #provider: BatchTsoProvider
  /**
   * Timestamps of the in-flight writes, by region. They are allocated in ascending order, so the first element of each
   * set is the lowest.
   */
  readonly #timestamps = new Map<RegionId, Set<Timestamp>>()

  constructor(provider: BatchTsoProvider) {
    this.#provider = provider
  }

  advanceMinTs(timestamp: Timestamp): void {
    this.#provider.advanceMinTs(timestamp)
  }

  minInFlightTs(regionId: RegionId): Timestamp | undefined {
    const [lowest] = this.#timestamps.get(regionId) ?? []
    return lowest
  }

  /**
   * Allocates a timestamp and registers the write as in flight. Returns `undefined` if no timestamp is available: call
   * {@link refill} and retry.
   */
  begin(regionId: RegionId): Timestamp | undefined {
    // Taking and registering the timestamp is one synchronous step, so the resolved timestamp cannot pass it in
    // between.
    const timestamp = this.#provider.take()
    if (timestamp === undefined) return undefined
    const writes = this.#timestamps.get(regionId)
    if (writes === undefined) this.#timestamps.set(regionId, new Set([timestamp]))
    else writes.add(timestamp)
    return timestamp
  }

  /** Call when the write is applied or definitely never will be. Idempotent. */
  end(regionId: RegionId, timestamp: Timestamp): void {
    const writes = this.#timestamps.get(regionId)
    if (writes?.delete(timestamp) && writes.size === 0) this.#timestamps.delete(regionId)
  }

  /** See {@link BatchTsoProvider.refill}. */
  refill(): Promise<void> {
    return this.#provider.refill()
  }
}
