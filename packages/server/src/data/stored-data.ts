import { type KeyVersion, type KeyVersions, maxScanPageSize } from '@stratakv/client'
import { assert, toHex } from '@stratakv/core'
import type { EmbeddedCalls } from '../composed-node.ts'
import type { DataRequest, ListRequest } from './data-request.ts'

/** A value, or its beginning. */
export interface ValueReport {
  /** Hexadecimal digits. */
  readonly start: string
  /** Size of the whole value. */
  readonly byte_count: number
}

/** One line of the list of keys. */
export interface ListedKey {
  /** Hexadecimal digits. */
  readonly key: string
  /** `null`: it was not read, because the values before it are too large together. */
  readonly value: ValueReport | null
}

/** What `GET /dashboard/api/data/keys` tells of the keys. */
export interface KeyList {
  readonly keys: readonly ListedKey[]
  /** The first key that is left out, in hexadecimal digits. `null`: these are all. */
  readonly next: string | null
}

/** One version of a transactional key. Timestamps are texts, because JSON's numbers are too small for them. */
export interface VersionReport {
  readonly kind: KeyVersion['kind']
  readonly start_ts: string
  readonly commit_ts: string
  readonly value: ValueReport | null
}

/** What `GET /dashboard/api/data/key` tells of a key. */
export interface KeyReport {
  /** The present value. `null`: there is none. */
  readonly value: ValueReport | null
  readonly lock: { readonly kind: KeyVersion['kind']; readonly start_ts: string; readonly primary: string } | null
  /** At most 100 versions of a transactional key, the newest first. Empty for a raw key. */
  readonly versions: readonly VersionReport[]
  /** Number of all versions. */
  readonly version_count: number
}

/** Values in a list are for a glance. */
const maxListedBytes = 256
/** This much of one value can be read by a person. All of it can be downloaded. */
const maxShownBytes = 64 * 1024
/** When the values of a list have this size together, the rest is not read. */
const maxReadBytes = 32 * 1024 * 1024
const maxVersionCount = 100

/**
 * Lists keys with the beginning of their values. Values are read one at a time, so that the node never holds more than one of them. Locks of
 * running transactions are ignored: a person who looks at data must not wait for them.
 */
export async function listKeys(calls: EmbeddedCalls, request: ListRequest, signal: AbortSignal): Promise<KeyList> {
  const { mode, start, end, limit } = request
  const reader = mode === 'raw' ? calls.raw : await calls.snapshot({ isolation: 'rc', signal })
  const pageSize = limit + 1
  assert(pageSize <= maxScanPageSize, 'a list is one page of a scan')
  const range = { start, ...(end.length === 0 ? {} : { end }) }
  const found: Uint8Array[] = []
  for await (const { key } of reader.scan(range, { keyOnly: true, pageSize, signal })) {
    found.push(key)
    if (found.length === pageSize) break
  }
  const next = found.length > limit ? found.pop()! : undefined
  const keys: ListedKey[] = []
  let readBytes = 0
  for (const key of found) {
    const value = readBytes < maxReadBytes ? await reader.get(key, { signal }) : undefined
    readBytes += value?.length ?? 0
    // A key that was deleted after it was found stays in the list, without a value.
    keys.push({ key: toHex(key), value: reportOf(value, maxListedBytes) })
  }
  return { keys, next: next === undefined ? null : toHex(next) }
}

/** Everything about one key. */
export async function describeKey(
  calls: EmbeddedCalls,
  { mode }: DataRequest,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<KeyReport> {
  if (mode === 'raw') {
    const value = reportOf(await calls.raw.get(key, { signal }), maxShownBytes)
    return { value, lock: null, versions: [], version_count: 0 }
  }
  const { lock, versions } = await calls.versions(key, { signal })
  return {
    value: reportOf(presentValue({ versions }), maxShownBytes),
    lock: lock === undefined ? null : { kind: lock.kind, start_ts: String(lock.startTs), primary: toHex(lock.primary) },
    versions: versions.slice(0, maxVersionCount).map(({ kind, startTs, commitTs, value }) => ({
      kind,
      start_ts: String(startTs),
      commit_ts: String(commitTs),
      value: reportOf(value, maxListedBytes),
    })),
    version_count: versions.length,
  }
}

/** The whole value of a key. `undefined`: it has none. */
export async function readValue(
  calls: EmbeddedCalls,
  { mode }: DataRequest,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  if (mode === 'raw') return calls.raw.get(key, { signal })
  return (await calls.snapshot({ isolation: 'rc', signal })).get(key, { signal })
}

/** Puts a value, or deletes the key when `value` is `undefined`. */
export async function changeKey(
  calls: EmbeddedCalls,
  { mode }: DataRequest,
  key: Uint8Array,
  value: Uint8Array | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (mode === 'txn') {
    await calls.txn((txn) => (value === undefined ? txn.delete(key) : txn.put(key, value)), { signal })
  } else if (value === undefined) await calls.raw.delete(key, { signal })
  else await calls.raw.put(key, value, { signal })
}

/** Transactions that only locked the key, or were rolled back, have not changed the value. */
function presentValue({ versions }: Pick<KeyVersions, 'versions'>): Uint8Array | undefined {
  return versions.find(({ kind }) => kind === 'put' || kind === 'delete')?.value
}

function reportOf(value: Uint8Array | undefined, maxBytes: number): ValueReport | null {
  return value === undefined ? null : { start: toHex(value.subarray(0, maxBytes)), byte_count: value.length }
}
