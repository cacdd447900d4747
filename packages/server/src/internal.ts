/**
 * Access to the data directory of a stopped node, for `@stratakv/admin`. These functions do not check their
 * arguments, and may change in any release.
 *
 * @packageDocumentation
 */

export { readPlacementDriverRecords } from '@stratakv/pd-server'
export { applyJoinList, memberEndpoints } from './config/join-list.ts'
export { memoryBudgets } from './config/memory-budgets.ts'
export { clientTlsOptions } from './config/security.ts'
export {
  customEngineDirectory,
  customLogDirectory,
  engineDirectory,
  isEmptyOrMissing,
  lockDirectory,
  normalizeDirectoryPath,
  openDataDirectory,
  placementDriverDirectory,
  type RaftLogDirectory,
  raftDbDirectory,
  raftEngineDirectory,
  validateMarker,
} from './data-directory/data-directory.ts'
export {
  formatVersion,
  type Marker,
  type MarkerReadResult,
  markerFileName,
  readMarker,
  writeMarker,
} from './data-directory/marker.ts'
export { openRaftLogAt, type RaftLogDeps } from './parts/open-raft-log.ts'
