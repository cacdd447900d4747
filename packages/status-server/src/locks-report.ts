/** A locked key. Timestamps are strings, because they exceed the precision of JSON numbers. */
export interface LockReport {
  readonly region_id: number
  readonly key: string
  readonly start_ts: string
  readonly primary: string
  /** The lock type. `pessimistic` means that the key has not been prewritten yet. */
  readonly kind: 'put' | 'delete' | 'lock' | 'pessimistic'
  /** Where the lock is stored. A pessimistic lock may exist only in the store's memory. */
  readonly place: 'disk' | 'memory'
  /** Time since the transaction began. */
  readonly age_ms: number
  /** The lock's TTL, measured from the start of the transaction. See {@link expiredLocks}. */
  readonly ttl_ms: number
}

export interface WaitReport {
  /** The transaction that waits. */
  readonly start_ts: string
  /** The transaction that holds the lock. */
  readonly waits_for_ts: string
  readonly key: string
}

export interface ActiveWaitReport extends WaitReport {
  readonly waited_ms: number
}

/** A store's response to `GET /locks`. Keys are strings in the format of `toEscapedText` from `@stratakv/core`. */
export interface LocksReport {
  /** Locks in the regions that the store leads, oldest transaction first. */
  readonly locks: readonly LockReport[]
  /** Number of locks found. `locks` contains only the oldest of them, at most 1000. */
  readonly lock_count: number
  /** False if the scan of the on-disk locks ran out of time. */
  readonly is_complete: boolean
  readonly waits: readonly ActiveWaitReport[]
  /** Recent deadlocks, each with its wait-for cycle. The last transaction in `chain` was aborted. */
  readonly deadlocks: readonly { readonly time: string; readonly chain: readonly WaitReport[] }[]
}

/**
 * Returns the locks whose TTL has expired, which other transactions may resolve. A client's heartbeats extend only the
 * TTL of the primary lock, so the primary's TTL decides whether the secondary locks have expired too. If the primary
 * lock is not in `locks`, each lock's own TTL applies.
 *
 * @param locks the locks of all stores, because the primary may be on another store
 */
export function expiredLocks<Lock extends LockReport>(locks: readonly Lock[]): ReadonlySet<Lock> {
  const lockIdOf = (startTs: string, key: string) => `${startTs} ${key}`
  const locksById = new Map(locks.map((lock) => [lockIdOf(lock.start_ts, lock.key), lock]))
  return new Set(
    locks.filter((lock) => {
      const { age_ms, ttl_ms } = locksById.get(lockIdOf(lock.start_ts, lock.primary)) ?? lock
      return age_ms > ttl_ms
    }),
  )
}
