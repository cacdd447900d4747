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
import type { LockCfScanner, LockScanResult } from './lock-cf-scanner.ts'
import type { LockManager } from './lock-manager.ts'
import { type ListedLock, oldestLocks } from './oldest-locks.ts'

/** Serves a store's locks and lock waiters at `GET /locks`. */
export function createLocksHandler(clock: Clock, manager: LockManager, lockScanner: LockCfScanner): HttpHandler {
  return ({ method, path }) => {
    if (path !== '/locks') return undefined
    if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'method not allowed: use GET\n')
    return lockScanner.list().then((scanResult) => jsonResponse(200, toLocksReport(clock, manager, scanResult)))
  }
}

function toLocksReport(
  clock: Clock,
  { table, waiterManager, recentDeadlocks }: LockManager,
  { locks: onDisk, foundCount, isComplete }: LockScanResult,
): LocksReport {
  const now = clock.unixMs()
  const inMemory = table
    .locks()
    .map(({ regionId, key, lock }): ListedLock => ({ regionId, key, lock: lockFromMemory(lock), place: 'memory' }))
  return {
    locks: oldestLocks([...inMemory, ...onDisk]).map((lock) => lockReport(lock, now)),
    lock_count: inMemory.length + foundCount,
    is_complete: isComplete,
    waits: waiterManager.activeWaits.map(({ edge, startedAt }) => ({
      ...waitReport(edge),
      waited_ms: Math.round(clock.now() - startedAt),
    })),
    deadlocks: recentDeadlocks.map(({ unixMs, deadlock }) => ({
      time: new Date(unixMs).toISOString(),
      chain: deadlock.chain.map(waitReport),
    })),
  }
}

function lockReport({ regionId, key, lock, place }: ListedLock, now: number): LockReport {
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
