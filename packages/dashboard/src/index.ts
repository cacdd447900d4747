/**
 * The web dashboard that a node serves on its status port, and its HTTP API. The node provides cluster access through
 * {@link ClusterAccess}; the dashboard itself is stateless.
 *
 * @packageDocumentation
 */
export type {
  ClusterStatus,
  OperatorCount,
  RegionCounts,
  SchedulerStatus,
  StoreStatus,
} from './cluster-status.ts'
export { type ClusterAccess, dashboardHttp } from './dashboard-http.ts'
export type { HistoryReport } from './history-report.ts'
export {
  type ActiveWaitReport,
  expiredLocks,
  type LockReport,
  type LocksReport,
  type WaitReport,
} from './locks-report.ts'
export { type SignInFailure, signInPage } from './sign-in-page.ts'
export { openSite, type Site } from './site.ts'
