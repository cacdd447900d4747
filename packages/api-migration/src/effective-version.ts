import { isTidbKey, rangeModeOf, v1, v2 } from '@stratakv/api-v2'
import type { ApiVersion, KeyRange } from '@stratakv/core'
import { TxnDuringMigrationError } from './errors.ts'

/**
 * Returns an `ApiVersion` that validates requests against the cluster's current version, switching to V2 when the
 * migration commits. During the migration, it rejects transactional writes that API V2 could not read. Raw commands are
 * routed by `RawRequestRouter` instead, because their data encoding changes too.
 */
export function migrationAwareVersion(
  configured: ApiVersion,
  migration: () => { readonly isCommitted: boolean; readonly isMigrating: boolean } | undefined,
): ApiVersion {
  if (configured.name === 'V2') return configured
  const target = v2()
  const current = () => (migration()?.isCommitted ? target : configured)
  return {
    ...configured,
    checkKeys(requestVersion, kind, command, keys) {
      current().checkKeys(requestVersion, kind, command, keys)
      if (kind !== 'txn' || !migration()?.isMigrating || command === 'get' || command === 'batch_get') return
      for (const key of keys) if (!isTidbKey(key)) throw new TxnDuringMigrationError(command, key)
    },
    checkRanges(requestVersion, kind, command, ranges) {
      current().checkRanges(requestVersion, kind, command, ranges)
      if (command === 'delete_range' && migration()?.isMigrating) for (const range of ranges) checkRangeDeletion(range)
    },
    encodeRawKey: (key) => current().encodeRawKey(key),
  }
}

/**
 * Rejects a range deletion outside TiDB's keys during the migration, because it could delete the API V2 copies.
 * @throws TxnDuringMigrationError
 */
export function checkRangeDeletion(range: KeyRange): void {
  if (rangeModeOf(range) !== 'tidb') throw new TxnDuringMigrationError('a range deletion', range.start)
}

/**
 * Returns the API version that the cluster migrates from. A store already configured for API V2 needs that version only
 * to delete the API V1 data.
 */
export function sourceApiVersion(configured: ApiVersion): ApiVersion {
  return configured.name === 'V2' ? v1() : configured
}

/**
 * Returns the API version that GC uses. Until a migration finishes, API V1 raw keys are interleaved with API V2 MVCC
 * versions and GC could mistake the former for the latter. So until then GC handles only transactional data, which both
 * API versions encode identically.
 */
export function gcApiVersion(
  configured: ApiVersion,
  migration: { readonly isFinished: boolean } | undefined,
): ApiVersion {
  if (migration === undefined) return configured
  return migration.isFinished ? v2() : sourceApiVersion(configured)
}
