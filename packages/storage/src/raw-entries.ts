import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  type EngineReader,
  emptyBytes,
  type IterateOptions,
  isPromise,
  type MaybePromise,
  runSteps,
  type Steps,
  wait,
} from '@stratakv/core'
import { assert, awaitPromise, withFinally } from '@stratakv/core/internal'
import {
  getNewestVersion,
  keyOf,
  newestVersionKey,
  openVersionStream,
  timestampBytes,
  type VersionStream,
} from '@stratakv/mvcc'
import { repeat, type TimeSlice } from './time-slice.ts'
import type { VersionDensity } from './version-density.ts'

/** Number of records visited between clock checks. */
const recordsPerClockCheck = 64

/** The bounds are keys as encoded by `ApiVersion.encodeRawKey`. `expectedCount` counts keys, not versions. */
export interface RawEntriesOptions
  extends Pick<IterateOptions, 'lowerBound' | 'upperBound' | 'expectedCount' | 'keysOnly' | 'fillCache'> {
  readonly apiVersion: ApiVersion
  readonly density: VersionDensity
  readonly cf: ColumnFamily
  readonly isReverse: boolean
  readonly slice: TimeSlice
}

/** Receives an encoded key without a timestamp and its stored value, and may keep both. Returns false to end the scan. */
type Visitor = (key: Uint8Array, value: Uint8Array) => boolean

/**
 * Visits each raw key of a range once, with its newest version if keys are versioned. Tombstones and expired values are
 * included, because only the caller knows the current time. Yields to the event loop between time slices.
 */
export function visitRawEntries(source: EngineReader, options: RawEntriesOptions, visit: Visitor): MaybePromise<void> {
  const scan = new RawEntryScan(source, options, visit)
  return withFinally(
    () => repeat(options.slice, () => runSteps(scan.advance())),
    () => scan.close(),
  )
}

class RawEntryScan {
  readonly #source: EngineReader
  readonly #options: RawEntriesOptions
  readonly #visit: Visitor
  readonly #isVersioned: boolean
  /** If most versions are old, only keys are scanned, and the newest values are looked up. */
  readonly #looksUpValues: boolean
  readonly #versions: VersionStream
  /** Descending: the newest version so far of the current key. It is final when the next key begins. */
  #pendingKey: Uint8Array | undefined
  #pendingValue: Uint8Array = emptyBytes
  #keyCount = 0
  #versionCount = 0

  constructor(source: EngineReader, options: RawEntriesOptions, visit: Visitor) {
    const { apiVersion, density, cf, lowerBound = emptyBytes, upperBound = emptyBytes, keysOnly = false } = options
    const { expectedCount, fillCache, isReverse } = options
    const isVersioned = apiVersion.rawVersions !== undefined
    this.#source = source
    this.#options = options
    this.#visit = visit
    this.#isVersioned = isVersioned
    this.#looksUpValues = isVersioned && !keysOnly && density.isHigh
    this.#versions = openVersionStream(source, cf, {
      lowerBound,
      upperBound,
      isReverse,
      fillCache,
      keysOnly: keysOnly || this.#looksUpValues,
      expectedCount: isVersioned && expectedCount ? density.estimateEntryCount(expectedCount) : expectedCount,
      ...(isVersioned && { newestOnlySuffixBytes: timestampBytes }),
    })
  }

  /** Reads some records. Returns false when the scan has ended. */
  *advance(): Steps<boolean> {
    const versions = this.#versions
    for (let count = 0; count < recordsPerClockCheck; count++) {
      if (!versions.hasRecord) {
        if (this.#pendingKey !== undefined && versions.hasManyVersions) yield* this.#lookUpPending()
        const moved = this.#isVersioned ? versions.skipKey() : versions.refill()
        if (!(isPromise(moved) ? yield* awaitPromise(moved) : moved)) {
          yield* wait(this.#visitPending())
          return false
        }
      }
      const visited = this.#readRecord()
      if (!(isPromise(visited) ? yield* awaitPromise(visited) : visited)) return false
    }
    return true
  }

  close(): void {
    if (this.#isVersioned && !this.#versions.hasSkippedVersions)
      this.#options.density.recordScan(this.#versionCount, this.#keyCount)
    this.#versions.close()
  }

  #readRecord(): MaybePromise<boolean> {
    const versions = this.#versions
    if (!this.#isVersioned) {
      versions.take()
      return this.#visit(versions.storedKey(), versions.value())
    }
    const isNextKey = versions.isAtNextKey()
    if (isNextKey && this.#pendingKey !== undefined) return this.#visitPending()
    if (isNextKey) {
      versions.enterKey()
      this.#keyCount++
    }
    versions.take()
    this.#versionCount++
    if (!this.#options.isReverse) return !isNextKey || this.#visitVersion(versions.storedKey(), versions.value())
    this.#pendingKey = versions.storedKey()
    this.#pendingValue = versions.value()
    return true
  }

  *#lookUpPending(): Steps<void> {
    const key = newestVersionKey(this.#versions.copyKey())
    const newest = yield* wait(getNewestVersion(this.#source, this.#options.cf, key))
    assert(newest !== undefined, 'the snapshot has no version of a key that its iterator returned')
    this.#pendingKey = newest.key
    this.#pendingValue = this.#options.keysOnly ? emptyBytes : newest.value
  }

  #visitPending(): MaybePromise<boolean> {
    const versionKey = this.#pendingKey
    this.#pendingKey = undefined
    return versionKey === undefined || this.#visitVersion(versionKey, this.#pendingValue)
  }

  #visitVersion(versionKey: Uint8Array, value: Uint8Array): MaybePromise<boolean> {
    if (!this.#looksUpValues) return this.#visit(keyOf(versionKey), value)
    return chain(this.#source.get(this.#options.cf, versionKey), (found) => {
      assert(found !== undefined, 'the snapshot has no value for a key that its iterator returned')
      return this.#visit(keyOf(versionKey), found)
    })
  }
}
