import type { Clock, PlacementDriver, Timer, Timestamp } from '@stratakv/core'
import { type CallScope, retryPdRequest } from '../call-scope.ts'
import { TimestampUnavailableError } from '../txn/errors.ts'
import type { ChangeRetention } from './change.ts'
import { ChangesExpiredError } from './errors.ts'

/** Number of times the safe point is renewed per TTL period. */
const renewalsPerTtl = 3
/**
 * Maximum renewal interval. PD learns of a consumer's progress only at renewals, so even an up-to-date consumer delays
 * GC by up to this long, regardless of its TTL.
 */
const maxRenewalSeconds = 60
/** Prefix of the service IDs, so that consumer names cannot collide with the IDs of other services. */
const serviceIdPrefix = 'changes/'

export interface ConsumerSafePointDeps {
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  /** Used for backoff while PD is unavailable. Its signal aborts the safe point's requests. */
  readonly scope: CallScope
  /**
   * Called when a renewal fails permanently: the client or PD is closed, or the safe point expired and GC has passed
   * it.
   */
  readonly onFailed: (error: unknown) => void
}

/** A service safe point that keeps GC from deleting the changes a consumer has not processed yet. */
export class ConsumerSafePoint {
  readonly #deps: ConsumerSafePointDeps
  readonly #retention: ChangeRetention
  #safePointTs: Timestamp
  #timer: Timer | undefined
  #isClosed = false

  private constructor(deps: ConsumerSafePointDeps, retention: ChangeRetention, from: Timestamp) {
    this.#deps = deps
    this.#retention = retention
    this.#safePointTs = from
  }

  /** Resolves once all existing changes after `from` are protected. @throws ChangesExpiredError */
  static async open(
    deps: ConsumerSafePointDeps,
    retention: ChangeRetention,
    from: Timestamp,
  ): Promise<ConsumerSafePoint> {
    const safePoint = new ConsumerSafePoint(deps, retention, from)
    await safePoint.#renew()
    return safePoint
  }

  /** Allows GC of the changes up to `timestamp`. PD is updated at the next renewal. */
  advance(timestamp: Timestamp): void {
    this.#safePointTs = timestamp
  }

  /** Stops renewing. The changes stay protected for the consumer's TTL. Idempotent. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #renew(): Promise<void> {
    const { placementDriver, clock, scope } = this.#deps
    const { name, ttlSeconds: retentionSeconds } = this.#retention
    const wrapError = (cause: unknown) => new TimestampUnavailableError('safe point', cause)
    const from = this.#safePointTs
    const renewalSeconds = Math.min(retentionSeconds / renewalsPerTtl, maxRenewalSeconds)
    // Changes must stay protected for the full retention time after the consumer stops. Add one renewal interval to
    // the TTL, because the consumer may stop just before the next renewal. Add one more second, because PD rounds its
    // clock down to whole seconds.
    const ttlSeconds = retentionSeconds + Math.ceil(renewalSeconds) + 1
    const update = () => placementDriver.updateServiceSafePoint(`${serviceIdPrefix}${name}`, from, ttlSeconds)
    const minSafePoint = await retryPdRequest(scope, update, wrapError)
    // PD silently ignores a service safe point below the current minimum.
    if (minSafePoint.safePoint > from) throw new ChangesExpiredError(from, minSafePoint.safePoint)
    if (this.#isClosed) return
    const renew = () => {
      this.#renew().catch(this.#deps.onFailed)
    }
    this.#timer = clock.after(renewalSeconds * 1000, renew)
  }
}
