/**
 * A client for PD's HTTP API: stores, regions, schedulers and the cluster status.
 *
 * @packageDocumentation
 */

export { fetchClusterProblems, fetchClusterStatus, pdLostRunbook } from './cluster-status.ts'
export type {
  ClusterProblem,
  ClusterProblems,
  ClusterStatus,
  OperatorCount,
  RegionCounts,
  SchedulerStatus,
  StoreStatus,
} from './cluster-status-report.ts'
export { DrainWatcher, type DrainWatcherDeps, type DrainWatcherOptions } from './drain-watcher.ts'
export { type HttpClientResponse, type HttpRequestOptions, sendHttpRequest } from './http-request.ts'
export {
  type HttpTransport,
  PdHttpClient,
  type PdHttpOptions,
  PdHttpStatusError,
  PdHttpUnreachableError,
} from './pd-http.ts'
export type { PdPeer, PdRegion, PdRegions, PdStore, PdStores } from './pd-responses.ts'
export { getStoreDrain, type StoreDrain, StoreDrainClient } from './store-drain-client.ts'
