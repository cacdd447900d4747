import { keyModeOf } from '@stratakv/api-v2'
import type { ApiVersion, Modify, StoredVersion } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type ChangeRow, noBytes } from './change-row.ts'
import { RowArena } from './row-arena.ts'

/**
 * Builds the rows for the raw key versions that one write adds. The rows share no memory with `changes`. A range delete
 * produces no rows, because it writes no versions.
 * @throws STORAGE_MALFORMED_RAW_DATA
 */
export function rawRows(changes: readonly Modify[], apiVersion: ApiVersion): ChangeRow[] {
  const { rawVersions } = apiVersion
  const rows: ChangeRow[] = []
  const arena = RowArena.for(changes)
  for (const change of changes) {
    if (change.type !== 'put' || change.cf !== 'default' || keyModeOf(change.key) !== 'raw') continue
    assert(rawVersions !== undefined, 'capturing raw writes requires an API version with versioned raw keys (API V2)')
    rows.push(rawRow(rawVersions.splitVersionKey(change.key), change.value, apiVersion, arena))
  }
  return rows
}

/**
 * Builds the row for one stored version. An expired value is still reported as a put, with its expiry time.
 * @throws STORAGE_MALFORMED_RAW_DATA
 */
export function rawRow(
  { key, timestamp }: StoredVersion,
  storedValue: Uint8Array,
  apiVersion: ApiVersion,
  arena: RowArena,
): ChangeRow {
  // Decode as of time 0, when nothing has expired, so that `undefined` can only mean a deletion.
  const decoded = apiVersion.decodeRawValue(storedValue, 0)
  return {
    stage: 'committed',
    operation: decoded === undefined ? 'delete' : 'put',
    key: apiVersion.decodeRawKey(key),
    startTs: timestamp,
    commitTs: timestamp,
    value: arena.copy(decoded?.value ?? noBytes),
    expiresAtUnixSeconds: decoded?.expiresAtUnixSeconds ?? 0,
    oldValueTs: undefined,
    oldValue: undefined,
  }
}
