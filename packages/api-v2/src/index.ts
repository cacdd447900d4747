/**
 * How TiKV's API versions store raw keys and values, and which requests each version accepts.
 *
 * @packageDocumentation
 * @example
 * const version = v2()
 * const key = keyspaceKey('raw', 0, new TextEncoder().encode('city'))
 * version.checkKeys(2, 'raw', 'raw_put', [key])
 * const stored = version.encodeRawValue(value, 0)
 */
export { type KeyMode, keyModeOf, rangeModeOf } from './key-mode.ts'
export {
  type KeyspaceKey,
  type KeyspaceMode,
  keyspaceKey,
  keyspacePrefix,
  keyspacePrefixBytes,
  keyspaceRange,
  maxKeyspaceId,
  splitKeyspaceKey,
} from './keyspace.ts'
export { intersection, isEmpty, KeyRangeSet, subtract } from './migration/key-range-set.ts'
export {
  initialMigrationState,
  type MigrationPhase,
  MigrationRecordError,
  type MigrationState,
  migrationRecordPrefix,
  migrationStateName,
  parseMigrationState,
  type StoreReport,
  storeIdOfReport,
  storeReportName,
  type V1ClientActivity,
} from './migration/migration-record.ts'
export {
  commitBlockers,
  enterPhase,
  laggingStores,
  type MigrationView,
  minV1IdleSeconds,
  nextState,
  pendingRanges,
  persistentBlockers,
} from './migration/migration-steps.ts'
export {
  isReservedKey,
  isTidbKey,
  isVersionedKey,
  migrationTargetRange,
  toV1Range,
  toV2Key,
  toV2Range,
  type V1KeyKind,
  v1KeyKindOf,
  v1KeyOf,
} from './migration/v1-key.ts'
export { requestVersionName } from './request-version.ts'
export { v1 } from './v1.ts'
export { v1Ttl } from './v1-ttl.ts'
export { v2 } from './v2.ts'
