import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  compareBytes,
  composeTimestamp,
  concatBytes,
  emptyBytes,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  type Timestamp,
} from '@stratakv/core'
import { type CachingReader, versionsEnd } from '@stratakv/mvcc'
import { invalidKeyRangesError } from './errors.ts'
import { visitRawEntries } from './raw-entries.ts'
import type { RawPair } from './raw-request.ts'
import { checkBoundInRegion } from './region-snapshot.ts'
import type { ResponseBudget } from './response-budget.ts'
import { repeat, type TimeSlice } from './time-slice.ts'
import type { VersionDensity } from './version-density.ts'

/** Settings of a scan. All ranges of a batch scan share them. */
export interface RawScanOptions {
  readonly apiVersion: ApiVersion
  readonly density: VersionDensity
  readonly cf: ColumnFamily
  /** Maximum number of pairs from each range. */
  readonly limit: number
  readonly keyOnly: boolean
  readonly fillCache: boolean
  readonly reverse: boolean
  readonly nowUnixSeconds: number
  readonly slice: TimeSlice
  readonly budget: ResponseBudget
}

/**
 * Scans one range within the region: forward `[start, end)` ascending, reverse `[end, start)` descending. Expired
 * values are skipped and do not count toward the limit.
 */
export function scanRawRange(
  snapshot: KvSnapshot,
  { start, end }: KeyRange,
  scan: RawScanOptions,
): MaybePromise<readonly RawPair[]> {
  const { apiVersion, reverse } = scan
  // In a reverse scan, an empty start means that there is no upper bound. In a forward scan, it is the smallest key.
  const encodedStart = start.length === 0 && reverse ? emptyBytes : apiVersion.encodeRawKey(start)
  const encodedEnd = end.length === 0 ? emptyBytes : apiVersion.encodeRawKey(end)
  if (encodedStart.length !== 0 || !reverse) checkBoundInRegion(encodedStart, snapshot.region)
  const [lowerBound, upperBound] = reverse ? [encodedEnd, encodedStart] : [encodedStart, encodedEnd]
  if (upperBound.length !== 0 && compareBytes(lowerBound, upperBound) >= 0) return []
  const range = { start: lowerBound, end: upperBound.length === 0 ? snapshot.region.endKey : upperBound }
  return new RawRangeScan(snapshot, scan).read(range)
}

/** Skipping a range takes a seek, which costs about as much as stepping over this many keys. */
const minDeletedCount = 16

const timestampsPerSecond = Number(composeTimestamp(1000, 0))

/** Skips the ranges that the snapshot knows to have no live key, and reports those that it finds. */
class RawRangeScan {
  readonly #snapshot: CachingReader
  readonly #scan: RawScanOptions
  /** The time by which keys expire, as a timestamp. */
  readonly #readTs: Timestamp
  readonly #pairs: RawPair[] = []

  constructor(snapshot: KvSnapshot, scan: RawScanOptions) {
    this.#snapshot = snapshot
    this.#scan = scan
    this.#readTs = BigInt(scan.nowUnixSeconds * timestampsPerSecond)
  }

  read(range: KeyRange): MaybePromise<readonly RawPair[]> {
    const { cf, reverse, limit, slice } = this.#scan
    let { start, end } = range
    let followsDeleted = false
    const done = repeat(slice, () => {
      const deleted =
        cf === 'default' ? this.#snapshot.findDeletedRange?.('raw', { start, end }, this.#readTs, reverse) : undefined
      const part = reverse ? { start: deleted?.end ?? start, end } : { start, end: deleted?.start ?? end }
      const coversStart = deleted !== undefined && compareBytes(deleted.start, start) <= 0
      const coversEnd = deleted !== undefined && end.length > 0 && compareBytes(deleted.end, end) >= 0
      return chain((reverse ? coversEnd : coversStart) ? undefined : this.#readPart(part, followsDeleted), () => {
        if (deleted === undefined || this.#pairs.length >= limit) return false
        followsDeleted = true
        if (reverse) end = deleted.start
        else start = deleted.end
        return !(reverse ? coversStart : coversEnd)
      })
    })
    return chain(done, () => this.#pairs)
  }

  #readPart({ start, end }: KeyRange, followsDeleted: boolean): MaybePromise<void> {
    const { apiVersion, density, cf, reverse, keyOnly, limit, nowUnixSeconds, budget, slice } = this.#scan
    const pairs = this.#pairs
    const isVersioned = apiVersion.rawVersions !== undefined
    const after = (key: Uint8Array) => (isVersioned ? versionsEnd(key) : concatBytes(key, Uint8Array.of(0)))

    let liveKey: Uint8Array | undefined
    // Without versions, the engine steps over deleted keys itself, and does not say how many.
    let deletedCount = !isVersioned ? minDeletedCount : followsDeleted ? minDeletedCount - 1 : 0
    const endRun = (key: Uint8Array | undefined) => {
      const [low, high] = reverse ? [key, liveKey] : [liveKey, key]
      const run = { start: low === undefined ? start : after(low), end: high ?? end }
      if (cf === 'default' && compareBytes(run.start, run.end) < 0)
        this.#snapshot.addDeletedRange?.('raw', run, this.#readTs)
    }

    const visit = (storedKey: Uint8Array, storedValue: Uint8Array): boolean => {
      const decoded = apiVersion.decodeRawValue(storedValue, nowUnixSeconds)
      if (decoded === undefined) {
        deletedCount++
        return true
      }

      if (deletedCount >= minDeletedCount) endRun(storedKey)
      liveKey = storedKey
      deletedCount = 0

      const key = apiVersion.decodeRawKey(storedKey)
      // A view of the key would keep the value alive.
      const pair = keyOnly ? { key: new Uint8Array(key), value: emptyBytes } : { key, value: decoded.value }
      budget.charge(pair.key, pair.value)
      return pairs.push(pair) < limit
    }

    const options = {
      apiVersion,
      density,
      cf,
      slice,
      isReverse: reverse,
      lowerBound: start,
      upperBound: end,
      expectedCount: limit - pairs.length,
      fillCache: this.#scan.fillCache,
      // The expiry time is stored in the value, so values must be read.
      keysOnly: keyOnly && !apiVersion.hasTtl,
    }
    return chain(visitRawEntries(this.#snapshot, options, visit), () => {
      if (deletedCount >= minDeletedCount) endRun(undefined)
    })
  }
}

/**
 * Replaces each empty end in the ranges of a batch scan by the start of the next range.
 * @throws STORAGE_INVALID_KEY_RANGES when a range is empty, or ends before it starts
 */
export function fillRangeEnds(ranges: readonly KeyRange[], reverse: boolean): readonly KeyRange[] {
  return ranges.map(({ start, end: requestedEnd }, index) => {
    const end = requestedEnd.length === 0 ? (ranges[index + 1]?.start ?? emptyBytes) : requestedEnd
    if (end.length !== 0) {
      const order = compareBytes(start, end)
      if (reverse ? order <= 0 : order >= 0) throw invalidKeyRangesError()
    }
    return { start, end }
  })
}
