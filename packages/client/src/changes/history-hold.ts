import type { Clock, PlacementDriver, Timer, Timestamp } from '@stratakv/core'
import { askUntilAnswered, type CallScope } from '../call-scope.ts'
import { TimestampUnavailableError } from '../txn/errors.ts'
import type { HistoryFor } from './change.ts'
import { ChangesGoneError } from './errors.ts'

/** Number of renewals per TTL period. */
const renewalCount = 3
/** Maximum renewal interval. A consumer that keeps up delays GC by about this long, regardless of its TTL. */
const maxRenewalSeconds = 60
/** Prefix of the service IDs, which keeps them from replacing the safe points of other services. */
const namePrefix = 'changes/'

export interface HistoryHoldDeps {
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
export class HistoryHold {
  readonly #deps: HistoryHoldDeps
  readonly #consumer: HistoryFor
  #from: Timestamp
  #timer: Timer | undefined
  #isClosed = false

  private constructor(deps: HistoryHoldDeps, consumer: HistoryFor, from: Timestamp) {
    this.#deps = deps
    this.#consumer = consumer
    this.#from = from
  }

  /** Resolves once all existing changes after `from` are protected. @throws ChangesGoneError */
  static async open(deps: HistoryHoldDeps, consumer: HistoryFor, from: Timestamp): Promise<HistoryHold> {
    const hold = new HistoryHold(deps, consumer, from)
    await hold.#renew()
    return hold
  }

  /** Releases the changes up to `timestamp`. PD is updated at the next renewal. */
  release(timestamp: Timestamp): void {
    this.#from = timestamp
  }

  /** Stops renewing. The changes stay protected for the consumer's TTL. Idempotent. */
  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #renew(): Promise<void> {
    const { placementDriver, clock, scope } = this.#deps
    const { name, seconds } = this.#consumer
    const failed = (cause: unknown) => new TimestampUnavailableError('safe point', cause)
    const from = this.#from
    const renewalSeconds = Math.min(seconds / renewalCount, maxRenewalSeconds)
    // The consumer may stop just before the next renewal, and PD rounds its clock down to whole seconds.
    const ttlSeconds = seconds + Math.ceil(renewalSeconds) + 1
    const hold = () => placementDriver.updateServiceSafePoint(`${namePrefix}${name}`, from, ttlSeconds)
    const lowest = await askUntilAnswered(scope, hold, failed)
    // PD ignores a service safe point below the lowest one, without an error.
    if (lowest.safePoint > from) throw new ChangesGoneError(from, lowest.safePoint)
    if (this.#isClosed) return
    const again = () => {
      this.#renew().catch(this.#deps.onFailed)
    }
    this.#timer = clock.after(renewalSeconds * 1000, again)
  }
}
