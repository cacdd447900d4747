import type { LockReport } from '../../src/locks-report.ts'

const kindTexts = {
  put: 'put',
  delete: 'delete',
  lock: 'lock',
  pessimistic: 'pessimistic',
} as const

/** Formats the lock type. */
export function kindText({ kind, place }: Pick<LockReport, 'kind' | 'place'>): string {
  return place === 'memory' ? `${kindTexts[kind]} (in memory)` : kindTexts[kind]
}
