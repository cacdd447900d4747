import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  compareBytes,
  emptyBytes,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
} from '@stratakv/core'
import { scanCursor, withCursor } from './cursor-scan.ts'
import { invalidKeyRangesError } from './errors.ts'
import { createRawReader } from './newest-versions.ts'
import type { RawPair } from './raw-request.ts'
import { checkBoundInRegion } from './region-snapshot.ts'
import type { ResponseBudget } from './response-budget.ts'
import type { TimeSlice } from './time-slice.ts'
import type { VersionDensity } from './version-density.ts'

/** Settings of a scan. All ranges of a batch scan share them. */
export interface RawScanOptions {
  readonly apiVersion: ApiVersion
  readonly density: VersionDensity
  readonly cf: ColumnFamily
  /** Maximum number of pairs from each range. */
  readonly limit: number
  readonly keyOnly: boolean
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
  const { apiVersion, cf, reverse, keyOnly, limit } = scan
  // In a reverse scan, an empty start means that there is no upper bound. In a forward scan, it is the smallest key.
  const encodedStart = start.length === 0 && reverse ? emptyBytes : apiVersion.encodeRawKey(start)
  const encodedEnd = end.length === 0 ? emptyBytes : apiVersion.encodeRawKey(end)
  if (encodedStart.length !== 0 || !reverse) checkBoundInRegion(encodedStart, snapshot.region)
  const [lowerBound, upperBound] = reverse ? [encodedEnd, encodedStart] : [encodedStart, encodedEnd]
  if (upperBound.length !== 0 && compareBytes(lowerBound, upperBound) >= 0) return []
  const pairs: RawPair[] = []
  const visit = (storedKey: Uint8Array, storedValue: Uint8Array): boolean => {
    const decoded = apiVersion.decodeRawValue(storedValue, scan.nowUnixSeconds)
    if (decoded === undefined) return true
    const pair = { key: apiVersion.decodeRawKey(storedKey), value: keyOnly ? emptyBytes : decoded.value }
    scan.budget.charge(pair.key, pair.value)
    pairs.push(pair)
    return pairs.length < limit
  }
  const cursor = createRawReader(apiVersion, snapshot, scan.density).iterate(cf, {
    lowerBound,
    upperBound,
    expectedCount: limit,
    // The expiry time is stored in the value, so values must be read.
    keysOnly: keyOnly && !apiVersion.hasTtl,
  })
  return withCursor(cursor, () =>
    chain(scanCursor(cursor, reverse ? 'descending' : 'ascending', scan.slice, visit), () => pairs),
  )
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
