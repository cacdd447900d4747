import {
  type ColumnFamily,
  compareBytes,
  type EngineReader,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { openVersionStream } from './version-stream.ts'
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

  const options = { lowerBound: start, upperBound: end, timestamp: safePoint, reusesBuffer: true }
  const stream = openVersionStream(source, versions.cf, options)
  let keyCount = 0
  /** The number of versions at or below the safe point that the current key has had so far. */
  let oldCount = 0
  let hasGarbage = false

  try {
    while (yield* wait(hasGarbage ? stream.skipKey() : oldCount === 0 ? stream.skipNewer() : stream.refill())) {
      while (stream.hasRecord) {
        if (stream.isAtNextKey()) {
          stream.enterKey()
          if (keyCount++ === maxKeyCount) return { keys, next: stream.copyKey() }
          oldCount = 0
          hasGarbage = false
        }

        stream.take()
        if (hasGarbage || stream.isNewer()) continue
        hasGarbage = ++oldCount > 1 || !versions.isLive(stream.value())
        if (hasGarbage) keys.push(stream.copyKey())
      }
    }
    return { keys, next: undefined }
  } finally {
    stream.close()
  }
}
