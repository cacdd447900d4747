import {
  type Clock,
  type HttpHandler,
  jsonResponse,
  physicalMs,
  textResponse,
  toEscapedText,
  type WaitForEdge,
} from '@stratakv/core'
import type { LockReport, LocksReport, WaitReport } from '@stratakv/dashboard'
import { decodeKey, lockFromMemory } from '@stratakv/mvcc'
import type { LockManager } from './lock-manager.ts'
import { type FoundLock, oldestLocks } from './oldest-locks.ts'
import type { StoredLockList, StoredLocks } from './stored-locks.ts'

/** Serves a store's locks and lock waiters at `GET /locks`. */
export function locksHttp(clock: Clock, manager: LockManager, storedLocks: StoredLocks): HttpHandler {
  return ({ method, path }) => {
    if (path !== '/locks') return undefined
    if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'method not allowed: use GET\n')
    return storedLocks.list().then((stored) => jsonResponse(200, reportOf(clock, manager, stored)))
  }
}

function reportOf(
  clock: Clock,
  { table, waits, recentDeadlocks }: LockManager,
  { locks: onDisk, foundCount, isComplete }: StoredLockList,
): LocksReport {
  const now = clock.unixMs()
  const inMemory = table
    .locks()
    .map(({ regionId, key, lock }): FoundLock => ({ regionId, key, lock: lockFromMemory(lock), place: 'memory' }))
  return {
    locks: oldestLocks([...inMemory, ...onDisk]).map((found) => lockReport(found, now)),
    lock_count: inMemory.length + foundCount,
    is_complete: isComplete,
    waits: waits.running.map(({ edge, startedAt }) => ({
      ...waitReport(edge),
      waited_ms: Math.round(clock.now() - startedAt),
    })),
    deadlocks: recentDeadlocks.map(({ unixMs, deadlock }) => ({
      time: new Date(unixMs).toISOString(),
      chain: deadlock.chain.map(waitReport),
    })),
  }
}

function lockReport({ regionId, key, lock, place }: FoundLock, now: number): LockReport {
  return {
    region_id: regionId,
    key: toEscapedText(decodeKey(key)),
    start_ts: String(lock.startTs),
    primary: toEscapedText(lock.primary),
    kind: lock.kind,
    place,
    age_ms: Math.max(0, now - physicalMs(lock.startTs)),
    ttl_ms: lock.ttlMs,
  }
}

function waitReport({ startTs, waitsForTs, key }: WaitForEdge): WaitReport {
  return { start_ts: String(startTs), waits_for_ts: String(waitsForTs), key: toEscapedText(key) }
}
