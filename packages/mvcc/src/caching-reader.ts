import {
  type ColumnFamily,
  chain,
  type EngineReader,
  type EngineSnapshot,
  type KeyRange,
  type MaybePromise,
  type Timestamp,
} from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import { timestampBytes } from './key.ts'

/** A stored key and its value. */
export interface EngineEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** What the scan cache knows about a range, for reads at a timestamp and later. */
export type DeletedRangeMode =
  /** It has no lock, no value at the timestamp, and no later write record. */
  | 'txn'
  /** Each of its raw keys in the `default` column family is deleted, or has expired by the timestamp. */
  | 'raw'
  /** It has no lock, but may have values. That does not depend on time, so it holds from timestamp 0. */
  | 'lock'

/**
 * A reader that may have the record cache beneath it. The cache's snapshots implement these methods, and raftstore's
 * pass them on. They are optional, so every `EngineReader` is one, and gives the same results more slowly.
 */
export interface CachingReader extends EngineReader {
  /**
   * Returns the first entry whose key differs from `key` only in its timestamp suffix, which in `key` is eight zero
   * bytes. It spares a point read its own iterator.
   */
  getNewestVersion?(cf: ColumnFamily, key: Uint8Array): MaybePromise<EngineEntry | undefined>
  /** Returns the first range that overlaps `bounds`, or the last with `isReverse`, that a scan at `readTs` may skip. */
  findDeletedRange?(
    mode: DeletedRangeMode,
    bounds: KeyRange,
    readTs: Timestamp,
    isReverse: boolean,
  ): KeyRange | undefined
  /** Reports such a range, which a scan of this reader has found. Its end is not empty. */
  addDeletedRange?(mode: DeletedRangeMode, range: KeyRange, readTs: Timestamp): void
}

export interface CachingSnapshot extends EngineSnapshot, CachingReader {}

/** Calls `CachingReader.getNewestVersion`, or else {@link seekNewestVersion}. */
export function getNewestVersion(
  reader: CachingReader,
  cf: ColumnFamily,
  key: Uint8Array,
): MaybePromise<EngineEntry | undefined> {
  return reader.getNewestVersion === undefined ? seekNewestVersion(reader, cf, key) : reader.getNewestVersion(cf, key)
}

/** Implements `CachingReader.getNewestVersion` with an iterator, whose bounds keep the engine from reading further. */
export function seekNewestVersion(
  reader: EngineReader,
  cf: ColumnFamily,
  key: Uint8Array,
): MaybePromise<EngineEntry | undefined> {
  const upperBound = new Uint8Array(key.length + 1)
  upperBound.set(key)
  for (let at = key.length - timestampBytes; at < key.length; at++) upperBound[at] = 0xff
  const cursor = reader.iterate(cf, {
    lowerBound: key,
    upperBound,
    expectedCount: 1,
    prefixSeekSuffixBytes: timestampBytes,
  })
  const read = (isValid: boolean) =>
    isValid && cursor.key.length === key.length ? { key: cursor.key, value: cursor.value } : undefined
  return withFinally(
    () => chain(cursor.seek(key), read),
    () => cursor.close(),
  )
}
