/**
 * The name, the type and the codec of each record that a StrataKV cluster keeps in PD. It also has the labels, request
 * sources and headers on which nodes and clients agree. It opens no connection: callers pass a `ClusterRecords`.
 *
 * @packageDocumentation
 */
export {
  accessModeRecord,
  accessRecordsPrefix,
  clusterTokenRecord,
  type Grant,
  grantRecords,
  type Role,
} from './access.ts'
export {
  type BackupFollower,
  type BackupMarks,
  backupFollowerRecords,
  backupMarkRecords,
  restoreRecords,
  type UnfinishedRestore,
} from './backups.ts'
export { findRecordError, ownRecordPrefixes } from './catalog.ts'
export {
  builtInGcCaller,
  builtInGcServiceId,
  externalGcRecord,
  gcCursorRecord,
  type SnapshotPeriod,
  snapshotUseRecords,
  tenantServicePrefix,
  txnSafePointRecord,
} from './gc.ts'
export { keyspaceDeletionRecords, keyspaceLimitKeys } from './keyspaces.ts'
export { MalformedRecordError, type RecordCodec, type RecordFamily, type TypedRecord } from './record.ts'
export { formatRejection, parseRejection, type Rejection } from './rejection.ts'
export { backupSource, operatorSources, rangeDeletionSource, tenantFeedHeader } from './request-sources.ts'
export { drainLabelKey, formatStoreDrain, parseStoreDrain, type StoreDrain } from './store-drain.ts'
export {
  apiVersionRecord,
  generationRecords,
  type RangeDeletion,
  type RecordedGeneration,
  type RemovedStore,
  rangeDeletionRecords,
  removedStoreRecords,
  type StoreRangeDeletions,
  startCountRecords,
} from './stores.ts'
export {
  decodeTidbServer,
  externalTimestampRecord,
  hasTidbSchema,
  isTidbRegistered,
  readLiveTidbAddresses,
  type TidbServer,
  tidbServersPrefix,
} from './tidb.ts'
