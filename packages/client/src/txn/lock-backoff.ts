import type { Clock, Timestamp } from '@stratakv/core'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { BackoffKind } from '../backoff-config.ts'
import type { CallScope } from '../call-scope.ts'
import { KeyLockedError } from './errors.ts'

/** With more writes than this waiting for one transaction, they share what they learn about it. */
const maxIndependentCount = 16
/** For how long a transaction that has blocked one write is assumed to block the others. */
const blockedValidMs = 50
/** A pessimistic transaction can release some of its locks early, so each write still retries now and then. */
const maxSkipCount = 10

/**
 * The backoff of optimistic writes that have met a live lock. The store has no wait queue for them, so they poll. The
 * retries of thousands of writes would use up the CPU of the client and the store, and all get the same response.
 */
export class LockBackoff {
  readonly #clock: Clock
  readonly #blockers = new Map<Timestamp, { waiterCount: number; blockedAt: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves when the write that `lock` has just blocked should retry. @throws the errors of `CallScope.backoff` */
  async wait(scope: CallScope, kind: BackoffKind, { key, lockVersion }: kvrpcpb.LockInfo): Promise<void> {
    const blocker = this.#blockers.get(lockVersion) ?? { waiterCount: 0, blockedAt: 0 }
    this.#blockers.set(lockVersion, blocker)
    blocker.waiterCount++
    blocker.blockedAt = this.#clock.now()
    const cause = new KeyLockedError(key, lockVersion)
    try {
      for (let skipCount = 0; skipCount <= maxSkipCount; skipCount++) {
        await scope.backoff(kind, cause)
        if (blocker.waiterCount <= maxIndependentCount || this.#clock.now() >= blocker.blockedAt + blockedValidMs)
          return
      }
    } finally {
      if (--blocker.waiterCount === 0) this.#blockers.delete(lockVersion)
    }
  }
}
