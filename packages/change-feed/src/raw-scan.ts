import {
  type ApiVersion,
  type EngineIterator,
  isPromise,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { assert, awaitPromise } from '@stratakv/core/internal'
import { timestampSuffix } from '@stratakv/mvcc'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { type ChangeScan, maxPageBytes, maxPageRecords, skipOldVersions } from './change-scan.ts'
import { rawRow } from './raw-rows.ts'
import { RowArena } from './row-arena.ts'

export interface RawScanOptions {
  /** The keys to scan, encoded. All of them are raw keys. */
  readonly range: KeyRange
  /** Only versions above this timestamp are returned. */
  readonly checkpoint: Timestamp
  readonly apiVersion: ApiVersion
}

/**
 * Reads all versions of raw keys written after the checkpoint, including deletions and expired values, in key order and
 * newest first. This differs from TiKV, which returns only the newest version. With that behavior, a subscriber that
 * was briefly disconnected would miss the earlier versions, and could not reconstruct the values at intermediate
 * timestamps.
 */
export class RawScan implements ChangeScan {
  readonly #options: RawScanOptions
  readonly #cursor: EngineIterator
  #isStarted = false

  constructor(snapshot: KvSnapshot, options: RawScanOptions) {
    this.#options = options
    const { start: lowerBound, end: upperBound } = options.range
    this.#cursor = snapshot.iterate('default', { lowerBound, upperBound, expectedCount: maxPageRecords })
  }

  next(): MaybePromise<readonly ChangeRow[] | undefined> {
    return runSteps(this.#readPage())
  }

  close(): void {
    this.#cursor.close()
  }

  *#readPage(): Steps<readonly ChangeRow[] | undefined> {
    const cursor = this.#cursor
    const { checkpoint, apiVersion } = this.#options
    if (!this.#isStarted) {
      this.#isStarted = true
      yield* wait(cursor.seekToFirst())
    }
    if (!cursor.valid) return undefined
    const { rawVersions } = apiVersion
    assert(rawVersions !== undefined, 'a raw CDC scan requires an API version with versioned raw keys (API V2)')
    const rows: ChangeRow[] = []
    const arena = new RowArena(maxPageBytes)
    const suffix = timestampSuffix(checkpoint)
    let pageBytes = 0
    for (let count = 0; count < maxPageRecords && pageBytes < maxPageBytes && cursor.valid; count++) {
      const version = rawVersions.splitVersionKey(cursor.key)
      if (version.timestamp <= checkpoint) {
        count += (yield* skipOldVersions(cursor, suffix)) - 1
        continue
      }
      const row = rawRow(version, cursor.value, apiVersion, arena)
      rows.push(row)
      pageBytes += rowBytes(row)
      const moved = cursor.next()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
    return rows
  }
}
