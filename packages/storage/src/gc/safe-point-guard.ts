import { type Clock, type Instant, type PlacementDriver, physicalMs, type Timer, type Timestamp } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { retryLaterError } from '../errors.ts'
import { StorageError } from '../storage-error.ts'
import { maxSafePointAgeMs } from './gc-worker.ts'

export interface SafePointGuardDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'gcSafePoint'>
}

/**
 * Rejects timestamps below the GC safe point. Every GC worker waits {@link maxSafePointAgeMs} before it uses a new safe
 * point, so a safe point that this guard fetched within that time is at least as high as the safe point that any store
 * has run GC with.
 */
export class SafePointGuard {
  readonly #deps: SafePointGuardDeps
  readonly #lifeTimeMs: () => number
  #safePoint: Timestamp = 0n
  #validUntil: Instant = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #isClosed = false

  /**
   * @param lifeTimeMs returns `gc.life-time`. While PD is unreachable, timestamps younger than this are assumed to be above the
   * safe point
   */
  constructor(deps: SafePointGuardDeps, lifeTimeMs: () => number) {
    this.#deps = deps
    this.#lifeTimeMs = lifeTimeMs
  }

  /**
   * Polls PD until `close`. Resolves when the first request has completed. Never rejects, because the GC worker already
   * reports failures to read the safe point.
   */
  async start(): Promise<void> {
    await this.gcSafePoint().catch(() => {})
    if (!this.#isClosed) this.#timer = this.#deps.clock.after(maxSafePointAgeMs / 2, () => void this.start())
  }

  /** Reads the safe point from PD and enforces it from now on. @throws any error of the PD request */
  async gcSafePoint(): Promise<Timestamp> {
    const requestedAt = this.#deps.clock.now()
    const safePoint = await this.#deps.placementDriver.gcSafePoint()
    if (safePoint > this.#safePoint) this.#safePoint = safePoint
    this.#validUntil = Math.max(this.#validUntil, requestedAt + maxSafePointAgeMs)
    return safePoint
  }

  /**
   * Checks that GC has not passed `timestamp`. Call this after the request has taken its snapshot.
   * @throws KV:Storage:BelowSafePoint
   * @throws RegionError if the cached safe point has expired and the timestamp is older than `gc.life-time`
   */
  check(timestamp: Timestamp): void {
    if (timestamp < this.#safePoint)
      throw overLimit(
        'safe-point',
        new StorageError(
          'KV:Storage:BelowSafePoint',
          `timestamp ${timestamp} is below the GC safe point ${this.#safePoint}: use a newer one, or raise gc.life-time`,
        ),
      )
    const { clock } = this.#deps
    if (clock.now() >= this.#validUntil && physicalMs(timestamp) < clock.unixMs() - this.#lifeTimeMs()) {
      throw overLimit('safe-point', retryLaterError(0, 'cannot read the GC safe point from PD'))
    }
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }
}
