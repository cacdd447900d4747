import {
  type ApiVersion,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { VersionStream } from '@stratakv/mvcc'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { type ChangeScan, maxPageBytes, maxPageRecords, openChanges } from './change-scan.ts'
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
  readonly #versions: VersionStream
  /** True if the rest of the current key is not above the checkpoint. */
  #isKeyDone = false
  #hasEnded = false

  constructor(snapshot: KvSnapshot, options: RawScanOptions) {
    this.#options = options
    this.#versions = openChanges(snapshot, 'default', options)
  }

  next(): MaybePromise<readonly ChangeRow[] | undefined> {
    return this.#hasEnded ? undefined : runSteps(this.#readPage())
  }

  close(): void {
    this.#versions.close()
  }

  *#readPage(): Steps<readonly ChangeRow[]> {
    const versions = this.#versions
    const { apiVersion } = this.#options
    const { rawVersions } = apiVersion
    assert(rawVersions !== undefined, 'a raw CDC scan requires an API version with versioned raw keys (API V2)')
    const rows: ChangeRow[] = []
    const arena = new RowArena(maxPageBytes)
    let pageBytes = 0
    for (let count = 0; count < maxPageRecords && pageBytes < maxPageBytes; count++) {
      if (!versions.hasRecord) this.#hasEnded = !(yield* wait(this.#isKeyDone ? versions.skipKey() : versions.refill()))
      if (this.#hasEnded) break
      if (versions.isAtNextKey()) versions.enterKey()
      versions.take()
      this.#isKeyDone = !versions.isNewer()
      if (this.#isKeyDone) continue
      const row = rawRow(rawVersions.splitVersionKey(versions.storedKey()), versions.value(), apiVersion, arena)
      rows.push(row)
      pageBytes += rowBytes(row)
    }
    return rows
  }
}
