// For StrataKV's other packages. This is not a public API.
export { fetchClusterProblems, fetchClusterStatus, pdLostRunbook } from './cluster-status.ts'
export type {
  ClusterProblem,
  ClusterProblems,
  ClusterStatus,
  MemberStatus,
  SchedulerStatus,
  StoreStatus,
} from './cluster-status-report.ts'
export { DrainWatcher } from './drain-watcher.ts'
export { sendHttpRequest } from './http-request.ts'
export { type KeyspaceResponse, listKeyspaces } from './keyspace-list.ts'
export { fetchSafePointServices } from './safe-point-services.ts'
export { getStoreDrain, type PdRequests, StoreDrainClient } from './store-drain-client.ts'
