import {
  apiVersionNamed,
  keyModeOf,
  keyModeRanges,
  keyspacePrefix,
  keyspaceRange,
  splitKeyspaceKey,
} from '@stratakv/api-v2'
import {
  type ColumnFamily,
  compareBytes,
  concatBytes,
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
import type { Cluster, Keyspace } from '../backup/cluster.ts'
import { clip, isBelow } from '../backup/key-ranges.ts'
import { defaultKeyspace } from '../backup/keyspace-catalog.ts'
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

/** The keyspaces that have data in an API V2 store. Only PD has their names, so they are named after their IDs. */
export async function keyspacesWithData(reader: EngineReader): Promise<Keyspace[]> {
  const ids = new Set<number>()
  for (const [mode, cf] of [
    ['raw', 'default'],
    ['txn', 'write'],
    ['txn', 'lock'],
  ] as const) {
    const cursor = reader.iterate(cf, {
      lowerBound: keyspacePrefix(mode, 0),
      upperBound: keyModeRanges(mode)[0]!.end,
    })
    try {
      for (let found = await cursor.seekToFirst(); found;) {
        // The first group of the encoding has the prefix unchanged.
        const { keyspaceId } = splitKeyspaceKey(cursor.key)!
        ids.add(keyspaceId)
        found = await cursor.seek(keyspaceRange(mode, keyspaceId).end)
      }
    } finally {
      cursor.close()
    }
  }

  return [...ids]
    .sort((left, right) => left - right)
    .map((id) => (id === 0 ? defaultKeyspace : { ...defaultKeyspace, id, name: `recovered-${id}` }))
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
  readonly keyspaces: readonly Keyspace[]
  readonly locks: LockOutcomes
  readonly nowUnixSeconds: number
}

/** Presents a stopped store to the backup writer as a cluster that never changes. */
export function storeSource({ clusterId, storeId, apiVersion }: StoppedStore, options: StoreSourceOptions): Cluster {
  const { reader, keyspaces, locks, nowUnixSeconds } = options
  const version = apiVersionNamed(apiVersion)
  const mixesRawAndTxnKeys = version.hasTransactions && !version.hasKeyspaces

  async function* rawPairs(ranges: readonly KeyRange[]): AsyncGenerator<Pair> {
    let previousKey: Uint8Array | undefined
    for await (const entry of entriesIn(reader, 'default', ranges)) {
      const key = version.rawVersions?.splitVersionKey(entry.key).key ?? entry.key
      // The newest version comes first.
      if (previousKey !== undefined && equalBytes(key, previousKey)) continue
      previousKey = Uint8Array.from(key)
      if (mixesRawAndTxnKeys && (await isTxnValue(reader, previousKey))) continue
      const found = version.decodeRawValue(Uint8Array.from(entry.value), nowUnixSeconds)
      if (found === undefined) continue
      const userKey = version.rawVersions ? decodeKey(previousKey) : previousKey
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
          yield { key: entry.key, value: Uint8Array.from(entry.value) }
        }
      } finally {
        scanner.close()
      }
    }
  }

  return {
    clusterId,
    storeId,
    apiVersion,
    keyspaces: async () => keyspaces,
    timestamp: async () => locks.highestTs,
    updateServiceSafePoint: async () => 0n,
    async *scan({ range }) {
      const isRaw = keyModeOf(range.start) === 'raw'
      const prefix = version.hasKeyspaces ? emptyBytes : keyspacePrefix(isRaw ? 'raw' : 'txn', 0)
      const toStored = (bound: Uint8Array) => {
        const key = bound.subarray(prefix.length)
        return key.length > 0 && (!isRaw || version.rawVersions !== undefined) ? encodeKey(key) : key
      }
      const ranges = clip(options.ranges, { start: toStored(range.start), end: toStored(range.end) })
      let [batch, batchBytes]: [Pair[], number] = [[], 0]
      for await (const found of isRaw ? rawPairs(ranges) : txnPairs(ranges, locks)) {
        const pair = { ...found, key: concatBytes(prefix, found.key) }
        batchBytes += pair.key.length + pair.value.length
        if (batch.push(pair) < maxBatchPairs && batchBytes < maxBatchBytes) continue
        yield batch
        ;[batch, batchBytes] = [[], 0]
      }
      if (batch.length > 0) yield batch
    },
  }
}
