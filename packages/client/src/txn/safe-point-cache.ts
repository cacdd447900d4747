import type { Clock, Instant, MaybePromise, PlacementDriver, Timestamp } from '@stratakv/core'
import { askUntilAnswered, type CallScope } from '../call-scope.ts'
import { SnapshotTooOldError, TimestampUnavailableError } from './errors.ts'

/** Longest time that a known safe point is used, in milliseconds, as in client-go. */
export const maxSafePointAgeMs = 10_000

export interface SafePointCacheDeps {
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
}

/**
 * Checks the timestamps of reads against the safe point, which TiKV stores do not do. One request to the placement driver serves all reads for
 * ten seconds. Garbage collectors wait at least that long between moving the safe point and dropping versions.
 */
export class SafePointCache {
  readonly #deps: SafePointCacheDeps
  #safePoint: Timestamp = 0n
  #freshUntil: Instant = Number.NEGATIVE_INFINITY
  #refreshing: Promise<void> | undefined

  constructor(deps: SafePointCacheDeps) {
    this.#deps = deps
  }

  /**
   * To be called after the read, so that the check covers what was read.
   * @throws SnapshotTooOldError, BackoffExhaustedError, CallAbortedError
   */
  check(scope: CallScope, readTs: Timestamp): MaybePromise<void> {
    if (this.#deps.clock.now() < this.#freshUntil) return this.#judge(readTs)
    const failed = (cause: unknown) => new TimestampUnavailableError('safe point', cause)
    return askUntilAnswered(scope, () => this.#refreshed(), failed).then(() => this.#judge(readTs))
  }

  /** Many reads may find the value outdated at the same moment. They share one request. */
  #refreshed(): Promise<void> {
    this.#refreshing ??= this.#refresh().finally(() => {
      this.#refreshing = undefined
    })
    return this.#refreshing
  }

  async #refresh(): Promise<void> {
    const { placementDriver, clock } = this.#deps
    const askedAt = clock.now()
    // Advancing to 0 only returns the transaction safe point. Clients follow that one; it moves before the GC safe point, on which stores
    // act. Older garbage collectors move only the second.
    const told = await Promise.all([placementDriver.advanceTxnSafePoint(0n), placementDriver.gcSafePoint()])
    for (const safePoint of told) if (safePoint > this.#safePoint) this.#safePoint = safePoint
    this.#freshUntil = askedAt + maxSafePointAgeMs
  }

  #judge(readTs: Timestamp): void {
    if (readTs < this.#safePoint) throw new SnapshotTooOldError(readTs, this.#safePoint)
  }
}
