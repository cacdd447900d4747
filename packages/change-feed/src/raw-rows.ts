import { keyModeOf } from '@stratakv/api-v2'
import { type ApiVersion, assert, type Modify, type StoredVersion } from '@stratakv/core'
import { type ChangeRow, noBytes } from './change-row.ts'
import { RowArena } from './row-arena.ts'

/**
 * The versions of raw keys that one write of a region adds. The rows share no memory with `changes`. A range delete
 * produces no rows, because it writes no versions.
 * @throws MalformedRawDataError
 */
export function rawRows(changes: readonly Modify[], apiVersion: ApiVersion): ChangeRow[] {
  const { rawVersions } = apiVersion
  const rows: ChangeRow[] = []
  const arena = RowArena.for(changes)
  for (const change of changes) {
    if (change.type !== 'put' || change.cf !== 'default' || keyModeOf(change.key) !== 'raw') continue
    assert(rawVersions !== undefined, 'raw keys of this API version have no history')
    rows.push(rawRow(rawVersions.splitVersionKey(change.key), change.value, apiVersion, arena))
  }
  return rows
}

/**
 * The row of one stored version. An expired value is a put like any other: the row carries its expiry time.
 * @throws MalformedRawDataError
 */
export function rawRow(
  { key, timestamp }: StoredVersion,
  storedValue: Uint8Array,
  apiVersion: ApiVersion,
  arena: RowArena,
): ChangeRow {
  // At time 0 nothing has expired, so only a deletion has no value.
  const written = apiVersion.decodeRawValue(storedValue, 0)
  return {
    stage: 'committed',
    operation: written === undefined ? 'delete' : 'put',
    key: apiVersion.decodeRawKey(key),
    startTs: timestamp,
    commitTs: timestamp,
    value: arena.copy(written?.value ?? noBytes),
    expiresAtUnixSeconds: written?.expiresAtUnixSeconds ?? 0,
    oldValueTs: undefined,
    oldValue: undefined,
  }
}
