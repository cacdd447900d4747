import { type KeyspaceMode, keyspaceKey, keyspaceRange, splitKeyspaceKey, v1, v1Ttl, v2 } from '@stratakv/api-v2'
import {
  type ColumnFamily,
  compareBytes,
  type EngineReader,
  emptyBytes,
  equalBytes,
  type KeyRange,
  MiB,
  maxTimestamp,
  type Region,
  type Timestamp,
} from '@stratakv/core'
import {
  decodeKey,
  decodeLock,
  decodeWrite,
  encodeKey,
  isEncodedFrom,
  keyOf,
  MvccCorruptionError,
  MvccReader,
  openScanner,
  timestampBytes,
  tsOf,
} from '@stratakv/mvcc'
import type { Cluster, ScanRequest } from '../backup/cluster.ts'
import type { Pair } from '../backup/pair-checksum.ts'
import type { StoppedStore } from './stopped-store.ts'

const maxBatchPairs = 1024
const maxBatchBytes = MiB(4)

/** Merges the regions' ranges where they touch, in key order. */
export function rangesOf(regions: readonly Region[]): KeyRange[] {
  const ranges: KeyRange[] = []
  for (const { startKey, endKey } of regions.toSorted((left, right) => compareBytes(left.startKey, right.startKey))) {
    const last = ranges.at(-1)
    if (last === undefined || isBelow(last.end, startKey)) ranges.push({ start: startKey, end: endKey })
    else if (endKey.length === 0 || isBelow(last.end, endKey)) ranges[ranges.length - 1] = { ...last, end: endKey }
  }
  return ranges
}

/** The ranges between sorted, disjoint `ranges`. */
export function gapsOf(ranges: readonly KeyRange[]): KeyRange[] {
  const gaps: KeyRange[] = []
  let start: Uint8Array = emptyBytes
  for (const range of ranges) {
    if (range.start.length > 0) gaps.push({ start, end: range.start })
    if (range.end.length === 0) return gaps
    start = range.end
  }
  return [...gaps, { start, end: emptyBytes }]
}

/** The non-empty parts of `ranges` that lie within `bounds`. */
export function clip(ranges: readonly KeyRange[], bounds: KeyRange): KeyRange[] {
  return ranges
    .map(({ start, end }) => ({
      start: compareBytes(start, bounds.start) > 0 ? start : bounds.start,
      end: bounds.end.length === 0 || isBelow(end, bounds.end) ? end : bounds.end,
    }))
    .filter(({ start, end }) => end.length === 0 || compareBytes(start, end) < 0)
}

/** Compares an end key, where empty means unbounded, with a key. */
const isBelow = (end: Uint8Array, key: Uint8Array) => end.length > 0 && compareBytes(end, key) < 0

/** Yields views that are valid until the next entry. */
async function* entriesIn(reader: EngineReader, cf: ColumnFamily, ranges: readonly KeyRange[]) {
  for (const { start, end } of ranges) {
    const cursor = reader.iterate(cf, { lowerBound: start, upperBound: end })
    try {
      for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) yield cursor
    } finally {
      cursor.close()
    }
  }
}

/** The range in which an API V2 store keeps a keyspace's keys. */
export function storedKeyspaceRange(mode: KeyspaceMode, id: number): KeyRange {
  const { start, end } = keyspaceRange(mode, id)
  return { start: encodeKey(start), end: encodeKey(end) }
}

/** The ranges of TiDB's keys, which have no keyspace in API V2. They begin with `m` or `t`. */
export const tidbRanges = [0x6d, 0x74].map((byte) => ({ start: Uint8Array.of(byte), end: Uint8Array.of(byte + 1) }))

/** The first key in `ranges` that has a record in `mode`. */
export async function firstKeyIn(reader: EngineReader, mode: KeyspaceMode, ranges: readonly KeyRange[]) {
  for await (const { key } of entriesIn(reader, mode === 'raw' ? 'default' : 'write', ranges)) return key.slice()
  return undefined
}

/** The ids of the keyspaces that have data of `mode` in an API V2 store. */
export async function keyspacesWithData(reader: EngineReader, mode: KeyspaceMode): Promise<number[]> {
  const ids: number[] = []
  let { start } = storedKeyspaceRange(mode, 0)
  const end = Uint8Array.of(start[0]! + 1)
  for (;;) {
    const key = await firstKeyIn(reader, mode, clip([{ start, end }], { start: emptyBytes, end }))
    if (key === undefined) return ids
    // The first group of the encoding has the prefix unchanged.
    const { keyspaceId } = splitKeyspaceKey(key)!
    ids.push(keyspaceId)
    start = storedKeyspaceRange(mode, keyspaceId).end
  }
}

/** The outcome of the transactions that have locks, by start timestamp. */
export interface LockOutcomes {
  readonly committed: ReadonlySet<Timestamp>
  readonly rolledBack: ReadonlySet<Timestamp>
  /** Nothing in the store shows their outcome. */
  readonly undecided: ReadonlySet<Timestamp>
  /** The highest timestamp of any commit. */
  readonly highestTs: Timestamp
}

/**
 * Decides the locked transactions as far as one store can. The primary key may be in a region that the store lacks, or
 * lags in, so a commit record on any key counts.
 */
export async function decideLocks(reader: EngineReader, ranges: readonly KeyRange[]): Promise<LockOutcomes> {
  const locked = new Map<Timestamp, { count: number; asyncKeyCount?: number }>()
  let highestTs = 1n
  for await (const { key, value } of entriesIn(reader, 'lock', ranges)) {
    const lock = decodeLock(value)
    if (lock.kind === 'pessimistic') continue
    const txn = locked.get(lock.startTs) ?? { count: 0 }
    locked.set(lock.startTs, txn)
    // A lock without the flag means that the transaction has fallen back to two-phase commit.
    if (!lock.useAsyncCommit) continue
    txn.count++
    if (isEncodedFrom(key, lock.primary)) txn.asyncKeyCount = lock.secondaries.length + 1
    if (lock.minCommitTs > highestTs) highestTs = lock.minCommitTs
  }
  // An async-commit transaction is committed once all its keys are locked.
  const committed = new Set([...locked].flatMap(([ts, txn]) => (txn.count === txn.asyncKeyCount ? [ts] : [])))
  const rolledBack = new Set<Timestamp>()
  for await (const { key, value } of entriesIn(reader, 'write', ranges)) {
    const { kind, startTs } = decodeWrite(value)
    if (locked.has(startTs)) (kind === 'rollback' ? rolledBack : committed).add(startTs)
    if (kind !== 'rollback' && tsOf(key) > highestTs) highestTs = tsOf(key)
  }
  for (const startTs of committed) rolledBack.delete(startTs)
  const undecided = new Set([...locked.keys()].filter((startTs) => !committed.has(startTs) && !rolledBack.has(startTs)))
  return { committed, rolledBack, undecided, highestTs }
}

/** With API V1, the long values of transactions are stored among the raw keys. */
async function isTxnValue(reader: EngineReader, stored: Uint8Array): Promise<boolean> {
  // An encoded key consists of groups of 9 bytes.
  if (stored.length <= timestampBytes || (stored.length - timestampBytes) % 9 !== 0) return false
  const [key, startTs] = [keyOf(stored), tsOf(stored)]
  const mvcc = new MvccReader(reader)
  try {
    decodeKey(key)
    return (await mvcc.loadLock(key))?.startTs === startTs || (await mvcc.commitRecord(key, startTs)).type === 'record'
  } catch (error) {
    if (error instanceof MvccCorruptionError) return false
    throw error
  } finally {
    mvcc.close()
  }
}

export interface StoreSourceOptions {
  readonly reader: EngineReader
  /** The stored keys to read. */
  readonly ranges: readonly KeyRange[]
  readonly keyspaceId: number | undefined
  /** `undefined` for raw data. */
  readonly locks: LockOutcomes | undefined
  readonly nowUnixSeconds: number
}

/** Presents a stopped store to the backup writer as a cluster that never changes. */
export function storeSource({ clusterId, apiVersion }: StoppedStore, options: StoreSourceOptions): Cluster {
  const { reader, keyspaceId, locks, nowUnixSeconds } = options
  const version = { V1: v1, V1ttl: v1Ttl, V2: v2 }[apiVersion]()
  const withPrefix = ({ mode }: ScanRequest, key: Uint8Array) =>
    keyspaceId === undefined ? key : keyspaceKey(mode, keyspaceId, key)
  const withoutPrefix = (key: Uint8Array) => (keyspaceId === undefined ? key : splitKeyspaceKey(key)!.userKey)

  async function* rawPairs(ranges: readonly KeyRange[]): AsyncGenerator<Pair> {
    let previousKey: Uint8Array | undefined
    for await (const entry of entriesIn(reader, 'default', ranges)) {
      const key = version.rawVersions?.splitVersionKey(entry.key).key ?? entry.key
      // The newest version comes first.
      if (previousKey !== undefined && equalBytes(key, previousKey)) continue
      previousKey = Uint8Array.from(key)
      if (apiVersion === 'V1' && (await isTxnValue(reader, previousKey))) continue
      const found = version.decodeRawValue(Uint8Array.from(entry.value), nowUnixSeconds)
      if (found === undefined) continue
      const userKey = withoutPrefix(version.rawVersions ? decodeKey(previousKey) : previousKey)
      yield { key: userKey, value: found.value, expiresAt: found.expiresAtUnixSeconds }
    }
  }

  async function* txnPairs(ranges: readonly KeyRange[], outcomes: LockOutcomes): AsyncGenerator<Pair> {
    const resolvedLocks = new Set([...outcomes.rolledBack, ...outcomes.undecided])
    const view = {
      readTs: maxTimestamp - 1n,
      isolation: 'si',
      resolvedLocks,
      committedLocks: outcomes.committed,
    } as const
    for (const { start, end } of ranges) {
      const scanner = openScanner(reader, { ...view, order: 'ascending', lowerBound: start, upperBound: end })
      try {
        for (let entry = await scanner.next(); entry !== undefined; entry = await scanner.next()) {
          if (entry.error !== undefined) throw entry.error
          yield { key: withoutPrefix(entry.key), value: Uint8Array.from(entry.value) }
        }
      } finally {
        scanner.close()
      }
    }
  }

  return {
    clusterId,
    keyspace: keyspaceId === undefined ? undefined : keyspaceId === 0 ? 'DEFAULT' : `recovered-${keyspaceId}`,
    hasTtl: async () => version.hasTtl,
    timestamp: async () => locks?.highestTs ?? 0n,
    updateServiceSafePoint: async () => 0n,
    write: () => Promise.reject(new TypeError('a stopped store is read-only')),
    async *scan(request) {
      // An export has no end key. It has a start key when it resumes.
      const userStart = withPrefix(request, request.range.start)
      const isEncoded = userStart.length > 0 && (locks !== undefined || version.rawVersions !== undefined)
      const ranges = clip(options.ranges, { start: isEncoded ? encodeKey(userStart) : userStart, end: emptyBytes })
      let [batch, batchBytes]: [Pair[], number] = [[], 0]
      for await (const pair of locks === undefined ? rawPairs(ranges) : txnPairs(ranges, locks)) {
        batchBytes += pair.key.length + pair.value.length
        if (batch.push(pair) < maxBatchPairs && batchBytes < maxBatchBytes) continue
        yield batch
        ;[batch, batchBytes] = [[], 0]
      }
      if (batch.length > 0) yield batch
    },
  }
}
