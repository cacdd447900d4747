/**
 * Access to the data directory of a stopped node, for `@stratakv/admin`. These functions do not check their
 * arguments, and may change in any release.
 *
 * @packageDocumentation
 */

export { readToken, rotateToken } from '@stratakv/grpc/internal'
export { readPlacementDriverRecords } from '@stratakv/pd-server'
export { isLoopback, parseAddress } from './config/addresses.ts'
export { readToml } from './config/config-schema.ts'
export { configFileError } from './config/errors.ts'
export { applyJoinList, memberEndpoints } from './config/join-list.ts'
export { type ConfigKeyName, configKeys } from './config/keys.ts'
export { memoryBudgets } from './config/memory-budgets.ts'
export { formatDuration, formatSize, parseDuration, parseSize } from './config/quantities.ts'
export { raftStoreOptions } from './config/raft-options.ts'
export { clientTlsOptions, firstExpiryMs } from './config/security.ts'
export { type InternalStore, internalsOf } from './contracts/internal-store.ts'
export {
  customEngineDirectory,
  customLogDirectory,
  engineDirectory,
  engineOfFiles,
  isEmptyOrMissing,
  lockDirectory,
  normalizeDirectoryPath,
  openDataDirectory,
  placementDriverDirectory,
  type RaftLogDirectory,
  raftDbDirectory,
  raftEngineDirectory,
  recordedEngine,
  sqliteDirectory,
  validateMarker,
} from './data-directory/data-directory.ts'
export {
  dataDirectoryIncompleteError,
  engineUnavailableError,
  foreignDataDirectoryError,
} from './data-directory/errors.ts'
export {
  formatVersion,
  type Marker,
  type MarkerReadResult,
  markerFileName,
  readMarker,
  writeMarker,
} from './data-directory/marker.ts'
export { embeddedPdOf } from './node/placement-driver-node.ts'
export { findRocksdbFailure, selectEngine } from './parts/default-engine.ts'
export { lazyImports } from './parts/lazy-imports.ts'
export { openNodeFileSystem } from './parts/node-file-system.ts'
export { openRaftLogAt, type RaftLogDeps } from './parts/open-raft-log.ts'
export { redactKeys } from './runtime/log-redaction.ts'
