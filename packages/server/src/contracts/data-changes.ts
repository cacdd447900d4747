import { firstKeyFrom } from '@stratakv/client/internal'
import {
  type ApiVersion,
  type AppliedWrite,
  type CommandKind,
  keyInRange,
  type Modify,
  StrataError,
  type Timestamp,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { appendTs, decodeKey, decodeWrite, splitTs } from '@stratakv/mvcc'

/** A key that a raw write or a committed transaction has set or deleted. */
export interface KeyWrite {
  readonly type: 'put' | 'delete'
  readonly kind: CommandKind
  /** As in requests: with API V2, it starts with the keyspace prefix. */
  readonly key: Uint8Array
  /**
   * `undefined` for a deletion. Also `undefined` if a two-phase commit has stored the value in its first phase, as it does
   * with more than 255 bytes. Read such a value from a snapshot at `timestamp`.
   */
  readonly value: Uint8Array | undefined
  /** The commit timestamp, or the version of a raw key. 0 for the raw keys of API V1, which have no versions. */
  readonly timestamp: Timestamp
}

/** The keys in `[start, end)` have been deleted with all their versions. An empty `end` is the end of the region. */
export interface RangeDeletion {
  readonly type: 'delete-range'
  readonly kind: CommandKind
  readonly start: Uint8Array
  readonly end: Uint8Array
}

/** What an applied write has changed for clients. */
export type DataChange = KeyWrite | RangeDeletion

/** See `Store.decodeWrite`. */
export function decodeDataChanges(apiVersion: ApiVersion, { changes }: AppliedWrite): DataChange[] {
  // A raw write has one column family. A transaction never writes to `default` alone.
  const isRaw = changes.every(({ cf }) => cf === 'default')
  const longValues = new Map<string, Uint8Array>()
  for (const change of isRaw ? [] : changes)
    if (change.type === 'put' && change.cf === 'default') longValues.set(toHex(change.key), change.value)
  return changes.flatMap((change) => {
    try {
      return (isRaw ? decodeRaw(apiVersion, change) : decodeCommit(change, longValues)) ?? []
    } catch (error) {
      // With API V1, a raw client can write any bytes to the other column families. That must not stop the store.
      if (error instanceof StrataError) return []
      throw error
    }
  })
}

function decodeRaw(apiVersion: ApiVersion, change: Modify): DataChange | undefined {
  const { rawVersions } = apiVersion
  if (change.type === 'delete-range') {
    const decode = rawVersions === undefined ? copy : firstKeyFrom
    return { type: change.type, kind: 'raw', start: decode(change.start), end: decode(change.end) }
  }
  // With versions, a deletion is a tombstone, and only GC deletes records.
  if (
    rawVersions &&
    (change.type === 'delete' || !keyInRange(change.key, rawVersions.range.start, rawVersions.range.end))
  )
    return undefined
  const { key, timestamp } = rawVersions?.splitVersionKey(change.key) ?? { key: change.key, timestamp: 0n }
  const value = change.type === 'put' ? apiVersion.decodeRawValue(change.value, 0)?.value : undefined
  return {
    type: value ? 'put' : 'delete',
    kind: 'raw',
    key: copy(apiVersion.decodeRawKey(key)),
    value: value && copy(value),
    timestamp,
  }
}

function decodeCommit(change: Modify, longValues: ReadonlyMap<string, Uint8Array>): DataChange | undefined {
  if (change.cf !== 'write' || change.type === 'delete') return undefined
  if (change.type === 'delete-range')
    return { type: change.type, kind: 'txn', start: firstKeyFrom(change.start), end: firstKeyFrom(change.end) }
  const { key, timestamp } = splitTs(change.key)
  const { kind: type, startTs, shortValue, gcFence } = decodeWrite(change.value)
  // A record with a GC fence is an earlier commit that a rollback has rewritten.
  if ((type !== 'put' && type !== 'delete') || gcFence !== undefined) return undefined
  const value = type === 'put' ? (shortValue ?? longValues.get(toHex(appendTs(key, startTs)))) : undefined
  return { type, kind: 'txn', key: copy(decodeKey(key)), value: value && copy(value), timestamp }
}

function copy(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes)
}
