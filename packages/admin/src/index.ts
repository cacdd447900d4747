/**
 * Backup, restore, disaster recovery and data directory checks for StrataKV, as a library.
 *
 * @packageDocumentation
 */

export { MvccCorruptionError, type RecordKind } from '@stratakv/mvcc'
export { MetadataError, PdRequestError } from '@stratakv/pd-server'
export { AdminError } from './admin-error.ts'
export {
  type BackupOptions,
  backUpCluster,
  describeBackup,
  type RestoreOptions,
  restoreCluster,
  type VerifyOptions,
  verifyBackup,
} from './backup/backup-api.ts'
export { BackupError } from './backup/backup-error.ts'
export type { BackupProgress } from './backup/backup-progress.ts'
export type { BackupSummary } from './backup/backup-summary.ts'
export type { ClusterAccess, RemoteCluster } from './backup/cluster-connection.ts'
export { generateBackupKeyPair } from './backup/encryption.ts'
export {
  BackupCorruptedError,
  S3RequestError,
} from './backup/errors.ts'
export { forgetBackup } from './backup/follower-record.ts'
export { type PruneDecision, type PruneOptions, pruneBackups } from './backup/prune-backups.ts'
export type { KeyCounts, RestorePlan, RestoreSummary } from './backup/restore-backup.ts'
export type { BackupMode, KeySelection } from './backup/scope.ts'
export { inspectCluster } from './doctor/cluster-check.ts'
export type { DirectoryInfo, DoctorProgress, DoctorReport } from './doctor/directory-inspection.ts'
export { type DoctorOptions, inspectDataDirectory } from './doctor/doctor.ts'
export type { Finding, FindingCode, RepairKind } from './doctor/finding.ts'
export type { RecordCounts } from './doctor/mvcc-record-checker.ts'
export { collectGarbage, type GcOptions, type GcPlan } from './maintenance/collect-garbage.ts'
export { deleteKeyspace } from './maintenance/delete-keyspace.ts'
export { type ExportOptions, type ExportPlan, exportStore } from './recovery/export-store.ts'
export {
  type FailedStoresPlan,
  type RemoveFailedStoresOptions,
  removeFailedStores,
} from './recovery/failed-stores.ts'
export { type PdRebuildOptions, type PdRebuildPlan, rebuildPd, writeSurvey } from './recovery/rebuild-pd.ts'
export type { StoppedStoreOptions } from './recovery/stopped-store.ts'
