import { checkArgument, is } from '@stratakv/core'

/** A locked key. Timestamps are texts, because JSON's numbers are too small for them. */
export interface LockReport {
  readonly region_id: number
  readonly key: string
  readonly start_ts: string
  readonly primary: string
  /** What the transaction will do with the key. `pessimistic`: it has only reserved the key until now. */
  readonly kind: 'put' | 'delete' | 'lock' | 'pessimistic'
  /** Some pessimistic locks are only in the memory of the store. */
  readonly place: 'disk' | 'memory'
  /** Time since the transaction began. */
  readonly age_ms: number
  /** Time to live of the lock, counted from the beginning of the transaction: see {@link expiredLocks}. */
  readonly ttl_ms: number
}

export interface WaitReport {
  /** The transaction that waits. */
  readonly start_ts: string
  /** The transaction that has the lock. */
  readonly waits_for_ts: string
  readonly key: string
}

export interface RunningWaitReport extends WaitReport {
  readonly waited_ms: number
}

/** The answer of a store to `GET /locks`. Keys are texts as `toEscapedText` of `@stratakv/core` writes them. */
export interface LocksReport {
  /** In the regions that the store leads. The oldest transaction comes first. */
  readonly locks: readonly LockReport[]
  /** Number of locks that were found. `locks` has at most 1000 of them: the oldest. */
  readonly lock_count: number
  /** False when there was no time to look at all locks on disk. */
  readonly is_whole: boolean
  readonly waits: readonly RunningWaitReport[]
  /** The newest deadlocks, each with its transactions in a circle. The last one was told to give up. */
  readonly deadlocks: readonly { readonly time: string; readonly chain: readonly WaitReport[] }[]
}

const lockReportCheck = is.having<LockReport>({
  region_id: is.anyNumber,
  key: is.string,
  start_ts: is.string,
  primary: is.string,
  kind: is.oneOf('lock', 'put', 'delete', 'pessimistic'),
  place: is.oneOf('memory', 'disk'),
  age_ms: is.anyNumber,
  ttl_ms: is.anyNumber,
})
const locksCheck = is.arrayOf(lockReportCheck)

/**
 * The locks of transactions whose clients have not been heard of for too long. Others may remove them. A living client extends only the time of the
 * lock on its first key, so that lock decides about all. If it is not listed, a lock's own time counts.
 *
 * @param locks of all stores, because the first key can be on another one
 */
export function expiredLocks<Lock extends LockReport>(locks: readonly Lock[]): ReadonlySet<Lock> {
  checkArgument('locks', locks, locksCheck)
  const nameOf = (startTs: string, key: string) => `${startTs} ${key}`
  const byName = new Map(locks.map((lock) => [nameOf(lock.start_ts, lock.key), lock]))
  return new Set(
    locks.filter((lock) => {
      const { age_ms, ttl_ms } = byName.get(nameOf(lock.start_ts, lock.primary)) ?? lock
      return age_ms > ttl_ms
    }),
  )
}
