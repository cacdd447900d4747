/**
 * The JSON bodies of `GET /locks`, `GET /history` and `GET /memory`. This entry point also loads in a browser.
 *
 * @packageDocumentation
 */

export type { HistoryReport } from './history/history-report.ts'
export {
  type ActiveWaitReport,
  expiredLocks,
  type LockReport,
  type LocksReport,
  type WaitReport,
} from './locks-report.ts'
export type { HolderPeriod, HolderReport, MemoryHistoryReport, MemoryReport } from './memory/memory-report.ts'
