import type { KeyVersion, KeyVersions } from '@stratakv/client'
import { maxScanPageSize } from '@stratakv/client/internal'
import { assert, toHex } from '@stratakv/core/internal'
import type { EmbeddedClientApi } from '@stratakv/server'
import { DashboardError } from '../dashboard-error.ts'
import { isTupleKey } from '../notation/key-text.ts'
import { putRecord, type StoredRecord, toRecord } from '../notation/value-text.ts'
import type { DataRequest, ListRequest } from './data-request.ts'

/** A value, possibly truncated, without the header of `@stratakv/kv`. */
export interface ValueReport {
  /** A prefix of the value, hex-encoded. */
  readonly prefix: string
  /** Size of the whole value. */
  readonly byte_count: number
  /** When a record of `@stratakv/kv` expires, in Unix milliseconds. Omitted if it does not. */
  readonly expires_at_ms?: number | undefined
}

/** One row of the key list. */
export interface ListedKey {
  /** Hex-encoded. */
  readonly key: string
  /** `null` if the preceding values used up the read budget (`maxReadBytes`), or the key was deleted after the scan. */
  readonly value: ValueReport | null
}

/** The keys in the response of `GET /dashboard/api/data/keys`. */
export interface KeyList {
  readonly keys: readonly ListedKey[]
  /** The hex-encoded start key of the next page; `null` on the last page. */
  readonly next: string | null
}

/** One version of a transactional key. Timestamps are strings, because they exceed the precision of JSON numbers. */
export interface VersionReport {
  readonly kind: KeyVersion['kind']
  readonly start_ts: string
  readonly commit_ts: string
  readonly value: ValueReport | null
}

/** The key details in the response of `GET /dashboard/api/data/key`. */
export interface KeyReport {
  /** The current value; `null` if there is none. */
  readonly value: ValueReport | null
  readonly lock: { readonly kind: KeyVersion['kind']; readonly start_ts: string; readonly primary: string } | null
  /** At most 100 versions of a transactional key, the newest first. Empty for a raw key. */
  readonly versions: readonly VersionReport[]
  /** Total number of versions. */
  readonly version_count: number
}

/** Maximum size of a value preview in a list. */
const maxPreviewBytes = 256
/** Maximum size of a value in the detail view. The full value can be downloaded. */
const maxDetailBytes = 64 * 1024
/** Maximum total size of the values read for one list. Further values are skipped. */
const maxReadBytes = 32 * 1024 * 1024
const maxVersionCount = 100

/**
 * Lists keys with value previews. Values are read one at a time to bound memory use. Locks are ignored, so that
 * browsing never waits for a transaction.
 */
export async function listKeys(client: EmbeddedClientApi, request: ListRequest, signal: AbortSignal): Promise<KeyList> {
  const { mode, start, end, limit } = request
  const reader = mode === 'raw' ? client.raw : await client.snapshot({ isolation: 'rc', signal })
  const pageSize = limit + 1
  assert(pageSize <= maxScanPageSize, 'a key list must fit in one scan page')
  const range = { start, ...(end.length === 0 ? {} : { end }) }
  const scannedKeys: Uint8Array[] = []
  for await (const { key } of reader.scan(range, { keyOnly: true, pageSize, signal })) {
    scannedKeys.push(key)
    if (scannedKeys.length === pageSize) break
  }
  const nextKey = scannedKeys.length > limit ? scannedKeys.pop()! : undefined
  const keys: ListedKey[] = []
  let readBytes = 0
  for (const key of scannedKeys) {
    const value = readBytes < maxReadBytes ? await reader.get(key, { signal }) : undefined
    readBytes += value?.length ?? 0
    // A key that was deleted after the scan returned it stays in the list, without a value.
    keys.push({ key: toHex(key), value: toValueReport(recordOf(mode, key, value), maxPreviewBytes) })
  }
  return { keys, next: nextKey === undefined ? null : toHex(nextKey) }
}

/** Returns a key's value, lock and versions. */
export async function describeKey(
  client: EmbeddedClientApi,
  { mode }: DataRequest,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<KeyReport> {
  if (mode === 'raw') {
    const value = toValueReport(recordOf(mode, key, await client.raw.get(key, { signal })), maxDetailBytes)
    return { value, lock: null, versions: [], version_count: 0 }
  }
  const { lock, versions } = await client.versions(key, { signal })
  return {
    value: toValueReport(recordOf(mode, key, currentValue({ versions })), maxDetailBytes),
    lock: lock === undefined ? null : { kind: lock.kind, start_ts: String(lock.startTs), primary: toHex(lock.primary) },
    versions: versions.slice(0, maxVersionCount).map(({ kind, startTs, commitTs, value }) => ({
      kind,
      start_ts: String(startTs),
      commit_ts: String(commitTs),
      value: toValueReport(recordOf(mode, key, value), maxPreviewBytes),
    })),
    version_count: versions.length,
  }
}

/** Returns a key's full value, or `undefined` if it has none. */
export async function readValue(
  client: EmbeddedClientApi,
  { mode }: DataRequest,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  if (mode === 'raw') return client.raw.get(key, { signal })
  const snapshot = await client.snapshot({ isolation: 'rc', signal })
  return recordOf(mode, key, await snapshot.get(key, { signal }))?.value
}

/** Puts a value, or deletes the key when `record` is `undefined`. @throws SERVER_DATA_REQUEST */
export async function writeKey(
  client: EmbeddedClientApi,
  { mode }: DataRequest,
  key: Uint8Array,
  record: StoredRecord | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (record?.expiresAtMs !== undefined && (mode === 'raw' || !isTupleKey(key)))
    throw new DashboardError('SERVER_DATA_REQUEST', 'expires_at_ms requires a transactional tuple key')
  if (mode === 'txn') {
    await client.txn((txn) => (record === undefined ? txn.delete(key) : putRecord(txn, key, record)), { signal })
  } else if (record === undefined) await client.raw.delete(key, { signal })
  else await client.raw.put(key, record.value, { signal })
}

function recordOf(mode: DataRequest['mode'], key: Uint8Array, value: Uint8Array | undefined): StoredRecord | undefined {
  return value && (mode === 'raw' ? { value } : toRecord(key, value))
}

/** Returns the value of the newest put or delete, skipping lock and rollback records. */
function currentValue({ versions }: Pick<KeyVersions, 'versions'>): Uint8Array | undefined {
  return versions.find(({ kind }) => kind === 'put' || kind === 'delete')?.value
}

function toValueReport(record: StoredRecord | undefined, maxBytes: number): ValueReport | null {
  if (record === undefined) return null
  const { value, expiresAtMs } = record
  return { prefix: toHex(value.subarray(0, maxBytes)), byte_count: value.length, expires_at_ms: expiresAtMs }
}
