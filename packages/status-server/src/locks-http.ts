import { type Clock, type HttpRoute, jsonResponse, physicalMs, type WaitForEdge } from '@stratakv/core'
import { toEscapedText } from '@stratakv/core/internal'
import { decodeKey, lockFromMemory } from '@stratakv/mvcc'
import type { InternalStore } from '@stratakv/server/internal'
import { LockCfScanner, type LockScanResult } from './lock-cf-scanner.ts'
import type { LockReport, LocksReport, WaitReport } from './locks-report.ts'
import { type ListedLock, oldestLocks } from './oldest-locks.ts'

/** Serves a store's locks and lock waiters at `GET /locks`. */
export function locksRoute(clock: Clock, store: InternalStore): HttpRoute {
  const scanner = new LockCfScanner({ engine: store.engine, clock, regions: () => store.raftStore.views() })
  const handle = async () => jsonResponse(200, toLocksReport(clock, store, await scanner.list()))
  return { method: 'GET', path: '/locks', handle }
}

function toLocksReport(
  clock: Clock,
  { lockTable, lockManager }: InternalStore,
  { locks: onDisk, foundCount, isComplete }: LockScanResult,
): LocksReport {
  const now = clock.unixMs()
  const inMemory = lockTable
    .locks()
    .map(({ regionId, key, lock }): ListedLock => ({ regionId, key, lock: lockFromMemory(lock), place: 'memory' }))
  return {
    locks: oldestLocks([...inMemory, ...onDisk]).map((lock) => lockReport(lock, now)),
    lock_count: inMemory.length + foundCount,
    is_complete: isComplete,
    waits: (lockManager?.waiterManager.activeWaits ?? []).map(({ edge, startedAt }) => ({
      ...waitReport(edge),
      waited_ms: Math.round(clock.now() - startedAt),
    })),
    deadlocks: (lockManager?.recentDeadlocks ?? []).map(({ unixMs, deadlock }) => ({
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
