import {
  compareBytes,
  concatBytes,
  type EngineReader,
  isPromise,
  type MaybePromise,
  type MemoryLocks,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { decodeLock, type Lock, lockFromMemory } from './lock-record.ts'

export interface LockScanOptions {
  /** Encoded key, inclusive; empty is unbounded. */
  readonly start: Uint8Array
  /** Encoded key, exclusive; empty is unbounded. */
  readonly end: Uint8Array
  /** Highest start timestamp of a lock to return. */
  readonly maxTs: Timestamp
  /**
   * Maximum number of locks to return; 0 means no limit. Without a limit, keep the range small, because the whole
   * result is held in memory.
   */
  readonly limit: number
  /** An additional filter on locks, for example by kind or by transaction. */
  readonly accepts?: (lock: Lock) => boolean
}

export interface LockedKey {
  /** Encoded key. */
  readonly key: Uint8Array
  readonly lock: Lock
}

export interface LockScanPage {
  readonly locks: readonly LockedKey[]
  /** True if the scan stopped at its limit. This does not guarantee that another matching lock exists. */
  readonly hasMore: boolean
}

/**
 * Scans locks in key order: the persisted locks and, if `memoryLocks` is given, the in-memory pessimistic locks.
 * In-memory locks are not part of the snapshot, so a lock that is prewritten during the scan may be missed, as if it
 * had been acquired after the scan.
 * @throws MvccCorruptionError, and errors from `memoryLocks`
 */
export function scanLocks(
  source: EngineReader,
  scan: LockScanOptions,
  memoryLocks?: MemoryLocks,
): MaybePromise<LockScanPage> {
  return runSteps(lockScanSteps(source, scan, memoryLocks))
}

/** Generator form of {@link scanLocks}, for use with `yield*`. */
export function* lockScanSteps(
  source: EngineReader,
  scan: LockScanOptions,
  memoryLocks?: MemoryLocks,
): Steps<LockScanPage> {
  if (scan.end.length > 0 && compareBytes(scan.start, scan.end) >= 0) return { locks: [], hasMore: false }

  const inMemory = memoryLocks === undefined ? [].values() : locksInMemory(memoryLocks, scan)
  const cursor = source.iterate('lock', { lowerBound: scan.start, upperBound: scan.end })
  const locks: LockedKey[] = []
  try {
    yield* wait(cursor.seekToFirst())
    let next = inMemory.next()
    while (cursor.valid || !next.done) {
      if (scan.limit > 0 && locks.length >= scan.limit) return { locks, hasMore: true }

      // Negative: the next lock is on disk. Positive: it is in memory. Zero: the same key has a lock in both.
      const order = next.done ? -1 : cursor.valid ? compareBytes(cursor.key, next.value.key) : 1
      const onDisk = order <= 0 ? { key: cursor.key, lock: decodeLock(cursor.value) } : undefined
      const found = effectiveLock(onDisk, order >= 0 ? next.value : undefined)
      if (found.lock.startTs <= scan.maxTs && (scan.accepts === undefined || scan.accepts(found.lock))) {
        locks.push(found)
      }

      if (order >= 0) next = inMemory.next()
      if (order > 0) continue
      const moved = cursor.next()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
    return { locks, hasMore: false }
  } finally {
    cursor.close()
  }
}

/** Number of in-memory locks that are copied at a time. */
const memoryPageSize = 256

function* locksInMemory(memoryLocks: MemoryLocks, { start, end }: LockScanOptions): Generator<LockedKey, undefined> {
  let from = start
  for (;;) {
    const page = memoryLocks.scan(from, end, memoryPageSize)
    for (const { key, lock } of page) yield { key, lock: lockFromMemory(lock) }
    if (page.length < memoryPageSize) return
    // In bytewise order, the successor of the page's last key is that key with a zero byte appended.
    from = concatBytes(page.at(-1)!.key, Uint8Array.of(0))
  }
}

/**
 * Chooses between a key's on-disk lock and its in-memory lock. If both exist:
 * - An on-disk pessimistic lock is superseded by the in-memory lock, because the transaction has locked the key again
 *   in memory.
 * - Any other on-disk lock takes precedence, because a prewrite persists its lock shortly before the in-memory lock is
 *   removed.
 */
function effectiveLock(onDisk: LockedKey | undefined, inMemory: LockedKey | undefined): LockedKey {
  if (onDisk === undefined) return inMemory!
  return inMemory === undefined || onDisk.lock.kind !== 'pessimistic' ? onDisk : inMemory
}
