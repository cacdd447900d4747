import type { Clock, Instant, MaybePromise, PlacementDriver, Timestamp } from '@stratakv/core'
import { type CallScope, retryPdRequest } from '../call-scope.ts'
import { SnapshotTooOldError, TimestampUnavailableError } from './errors.ts'

/** How long a fetched safe point is cached, in milliseconds. client-go polls it at the same interval. */
const maxSafePointAgeMs = 10_000

export interface SafePointCacheDeps {
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
}

/**
 * Checks read and start timestamps against the safe point, which TiKV stores do not do. The safe point is cached for ten
 * seconds. GC waits at least that long between advancing the safe point and deleting versions.
 */
export class SafePointCache {
  readonly #deps: SafePointCacheDeps
  #safePoint: Timestamp = 0n
  #expiresAt: Instant = Number.NEGATIVE_INFINITY
  #refreshing: Promise<void> | undefined

  constructor(deps: SafePointCacheDeps) {
    this.#deps = deps
  }

  /**
   * Checks `readTs` against the safe point. Call it after the read, so that it also detects GC that ran during the
   * read.
   * @throws SnapshotTooOldError, BackoffExhaustedError, CallAbortedError
   */
  check(scope: CallScope, readTs: Timestamp): MaybePromise<void> {
    if (this.#deps.clock.now() < this.#expiresAt) return this.#throwIfTooOld(readTs)
    const wrapError = (cause: unknown) => new TimestampUnavailableError('safe point', cause)
    return retryPdRequest(scope, () => this.#refreshSingleFlight(), wrapError).then(() => this.#throwIfTooOld(readTs))
  }

  /** Concurrent reads that find the cache expired share one request. */
  #refreshSingleFlight(): Promise<void> {
    this.#refreshing ??= this.#refresh().finally(() => {
      this.#refreshing = undefined
    })
    return this.#refreshing
  }

  async #refresh(): Promise<void> {
    const { placementDriver, clock } = this.#deps
    const requestedAt = clock.now()
    // Advancing the transaction safe point to 0 changes nothing and returns its current value. Clients must respect
    // that safe point, because it advances ahead of the GC safe point that stores use. The GC safe point is read as
    // well, because older GC implementations do not advance the transaction safe point.
    const safePoints = await Promise.all([placementDriver.advanceTxnSafePoint(0n), placementDriver.gcSafePoint()])
    for (const safePoint of safePoints) if (safePoint > this.#safePoint) this.#safePoint = safePoint
    this.#expiresAt = requestedAt + maxSafePointAgeMs
  }

  #throwIfTooOld(readTs: Timestamp): void {
    if (readTs < this.#safePoint) throw new SnapshotTooOldError(readTs, this.#safePoint)
  }
}
