import {
  type ApiVersion,
  assert,
  type EngineIterator,
  type KvSnapshot,
  type MaybePromise,
  type RequestRange,
  type Timestamp,
} from '@stratakv/core'
import { runSteps, type Steps, wait } from '@stratakv/mvcc'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { type ChangeScan, leaveKey, maxPageBytes, maxPageRecords } from './change-scan.ts'
import { rawRow } from './raw-rows.ts'
import { RowMemory } from './row-memory.ts'

export interface RawScanOptions {
  /** The keys to scan, encoded. All of them are raw keys. */
  readonly range: RequestRange
  /** Versions above this timestamp are wanted. */
  readonly checkpoint: Timestamp
  readonly apiVersion: ApiVersion
}

/**
 * Reads all versions of raw keys that were written after the checkpoint, also deletions and expired values. In key order, the newest version of a
 * key first. TiKV gives only the newest one. But then a subscriber that was away for a moment would miss the versions before it, and could not say
 * what the keys were at any time in between.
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
    return runSteps(this.#page())
  }

  close(): void {
    this.#cursor.close()
  }

  *#page(): Steps<readonly ChangeRow[] | undefined> {
    const cursor = this.#cursor
    const { checkpoint, apiVersion } = this.#options
    if (!this.#isStarted) {
      this.#isStarted = true
      yield* wait(cursor.seekToFirst())
    }
    if (!cursor.valid) return undefined
    const { rawVersions } = apiVersion
    assert(rawVersions !== undefined, 'raw keys of this API version have no history')
    const rows: ChangeRow[] = []
    const memory = new RowMemory(maxPageBytes)
    let pageBytes = 0
    for (let count = 0; count < maxPageRecords && pageBytes < maxPageBytes && cursor.valid; count++) {
      const version = rawVersions.splitVersionKey(cursor.key)
      if (version.timestamp <= checkpoint) {
        yield* leaveKey(cursor, version.key)
        continue
      }
      const row = rawRow(version, cursor.value, apiVersion, memory)
      rows.push(row)
      pageBytes += rowBytes(row)
      yield* wait(cursor.next())
    }
    return rows
  }
}
