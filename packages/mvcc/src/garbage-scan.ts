import {
  type ColumnFamily,
  compareBytes,
  type EngineIterator,
  type EngineReader,
  isPromise,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { isVersionOf, keyOf } from './key.ts'
import { PackedVersions } from './packed-versions.ts'
import { skipNewerVersions, skipRemainingVersions, timestampSuffix } from './version-cursor.ts'
import { decodeWrite } from './write-record.ts'

export interface GarbageScanOptions {
  /** Encoded key, inclusive; empty is unbounded. */
  readonly start: Uint8Array
  /** Encoded key, exclusive; empty is unbounded. */
  readonly end: Uint8Array
  readonly safePoint: Timestamp
  /** Maximum number of keys to scan, with or without garbage. Limits how long the scan blocks the event loop. */
  readonly maxKeyCount: number
  /** The format of the versioned records to scan. Default: transactional write records. */
  readonly versions?: VersionedRecordFormat
}

/**
 * Describes versioned records: their column family, and how to recognize a live value. Their keys have the format of
 * {@link appendTs}.
 */
export interface VersionedRecordFormat {
  readonly cf: ColumnFamily
  /**
   * True if the record holds a value that reads can return. GC must keep such a record if it is the key's newest
   * version at or below the safe point.
   */
  isLive(record: Uint8Array): boolean
}

const writeRecords: VersionedRecordFormat = { cf: 'write', isLive: (record) => decodeWrite(record).kind === 'put' }

export interface GarbagePage {
  /** Encoded keys that have obsolete versions for `gcKey` to remove, in key order. */
  readonly keys: readonly Uint8Array[]
  /** Encoded key at which the next page starts; `undefined` on the last page. */
  readonly next: Uint8Array | undefined
}

/**
 * Finds keys with versions that no reader at or above the safe point can see. Only records at or below the
 * safe point matter: a key has garbage if the newest of them is not live (a put), or if there is more than one.
 * @throws MvccCorruptionError
 */
export function scanGarbage(source: EngineReader, scan: GarbageScanOptions): MaybePromise<GarbagePage> {
  return runSteps(garbageScanSteps(source, scan))
}

function* garbageScanSteps(source: EngineReader, scan: GarbageScanOptions): Steps<GarbagePage> {
  const { start, end, safePoint, maxKeyCount, versions = writeRecords } = scan
  const keys: Uint8Array[] = []
  if (end.length > 0 && compareBytes(start, end) >= 0) return { keys, next: undefined }
  const suffix = timestampSuffix(safePoint)
  const cursor = source.iterate(versions.cf, { lowerBound: start, upperBound: end })
  try {
    yield* wait(cursor.seekToFirst())
    for (let keyCount = 0; cursor.valid; keyCount++) {
      keyCount += findPackedGarbage(cursor, { suffix, versions, maxKeyCount: maxKeyCount - keyCount }, keys)
      const key = keyOf(cursor.key)
      if (keyCount === maxKeyCount) return { keys, next: key }
      yield* skipNewerVersions(cursor, key, suffix)
      if (cursor.valid && isVersionOf(cursor.key, key)) {
        const newest = cursor.value
        const moved = cursor.next()
        if (isPromise(moved)) yield* awaitPromise(moved)
        if (!versions.isLive(newest) || (cursor.valid && isVersionOf(cursor.key, key))) keys.push(key)
        yield* skipRemainingVersions(cursor, key)
      }
    }
    return { keys, next: undefined }
  } finally {
    cursor.close()
  }
}

/** Checks the keys whose versions the cursor has all read, moves it to the next key, and returns their number. */
function findPackedGarbage(
  cursor: EngineIterator,
  { suffix, versions, maxKeyCount }: { suffix: Uint8Array; versions: VersionedRecordFormat; maxKeyCount: number },
  keys: Uint8Array[],
): number {
  const packed = PackedVersions.at(cursor)
  if (packed === undefined) return 0
  let [start, keyCount] = [0, 0]
  for (; keyCount < maxKeyCount && packed.isVersioned(start); keyCount++) {
    const end = packed.endOfKey(start)
    if (end === packed.count) break
    const oldest = end - 1
    const hasSeveral = oldest > start && packed.isAtOrBelow(oldest - 1, suffix)
    if (hasSeveral || (packed.isAtOrBelow(oldest, suffix) && !versions.isLive(packed.value(oldest))))
      keys.push(packed.key(start))
    start = end
  }
  cursor.skip!(start)
  return keyCount
}
