/**
 * The JSON bodies of `GET /locks` and `GET /history`. This entry point also loads in a browser.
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
