import type { Clock, PlacementDriver, Timer, Timestamp } from '@stratakv/core'
import { askUntilAnswered, type CallScope } from '../call-scope.ts'
import { TimestampUnavailableError } from '../txn/errors.ts'
import type { HistoryFor } from './change.ts'
import { ChangesGoneError } from './errors.ts'

/** The hold is renewed this many times before it would expire. */
const renewalCount = 3
/** A consumer that keeps up holds garbage collection back by about this long, however long its hold lasts. */
const maxRenewalSeconds = 60
/** The placement driver knows holds by name. Ours begin like this, so that nobody else's is replaced. */
const namePrefix = 'changes/'

export interface HistoryHoldDeps {
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  /** For the waits while the placement driver does not answer. Its signal ends the hold's requests. */
  readonly scope: CallScope
  /** Called when a renewal has failed for good: the client or PD is closed, or the hold expired and GC has passed it. */
  readonly onFailed: (error: unknown) => void
}

/** Keeps garbage collection from removing the changes that a consumer has not read yet. */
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

  /** Resolves once all changes after `from` that are there now will stay. @throws ChangesGoneError */
  static async open(deps: HistoryHoldDeps, consumer: HistoryFor, from: Timestamp): Promise<HistoryHold> {
    const hold = new HistoryHold(deps, consumer, from)
    await hold.#renew()
    return hold
  }

  /** Changes up to `timestamp` are not needed any more. The placement driver learns it with the next renewal. */
  release(timestamp: Timestamp): void {
    this.#from = timestamp
  }

  /** The history stays for as long as the consumer wished. Idempotent. */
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
