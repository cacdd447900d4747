// For StrataKV's other packages. This is not a public API.

export { type ClusterEndpoints, describeClusters, groupByCluster } from './cluster-identity.ts'
export { ClusterSnapshot } from './cluster-snapshot.ts'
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
export { isReported, regionsAtRisk, regionsWithLaggingPeer } from './quorum-check.ts'
export { findReadinessObstacle } from './readiness.ts'
export { fetchSafePointServices } from './safe-point-services.ts'
export { getStoreDrain, type PdRequests, StoreDrainClient } from './store-drain-client.ts'
