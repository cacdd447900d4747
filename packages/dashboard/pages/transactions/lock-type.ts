import type { LockReport } from '@stratakv/status-server/internal/reports'

const lockTypeLabels = {
  put: 'put',
  delete: 'delete',
  lock: 'lock',
  pessimistic: 'pessimistic',
} as const

/** Formats the lock type, and marks in-memory locks. `place` is where the lock is stored. */
export function formatLockType({ kind, place }: Pick<LockReport, 'kind' | 'place'>): string {
  return place === 'memory' ? `${lockTypeLabels[kind]} (in memory)` : lockTypeLabels[kind]
}
