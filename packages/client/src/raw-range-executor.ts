import { isVersionedKey } from '@stratakv/api-v2/internal'
import { compareBytes, type KeyRange, type Region } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { AdaptivePageSize } from './adaptive-page-size.ts'
import { keyAfter } from './bytes.ts'
import type { CallKind } from './call-runner.ts'
import type { CallScope } from './call-scope.ts'
import { type ReadFrom, rawReadContext } from './follower-reader.ts'
import type { KeyValue, RawChecksum, RawClientOptions } from './raw-options.ts'
import { throwIfServerError, toOwnedPairs } from './raw-responses.ts'
import type { RegionCommand, RegionRequests } from './region-requests.ts'
import type { TxnDataGuard } from './txn-data-guard.ts'

export interface RawRangeExecutorDeps {
  readonly requests: RegionRequests
  /** Takes bytes from an RPC message and returns an array that the caller may keep and modify, copying if necessary. */
  readonly toOwned: (bytes: Uint8Array) => Uint8Array
}

export interface RawScan {
  readonly kind: CallKind
  readonly cf: string
  readonly keyOnly: boolean
  readonly fillCache: boolean
  readonly readFrom: ReadFrom | undefined
  /** If true, scans in descending order. */
  readonly reverse: boolean
  /** Number of pairs per page, adapted to the pair sizes seen during the scan. */
  readonly pageSize: AdaptivePageSize
  /** If set, the values of transactions are left out. */
  readonly guard: TxnDataGuard | undefined
  /** The number of pages that were requested so far. */
  pageCount: number
}

export interface RawPage {
  /** The pairs in scan order. May be empty even if more pairs follow. */
  readonly pairs: readonly KeyValue[]
  /** The remaining range, or `undefined` if the scan is complete. */
  readonly rest: KeyRange | undefined
}

/** Range commands on raw keys, executed region by region. */
export class RawRangeExecutor {
  readonly #deps: RawRangeExecutorDeps
  readonly #scan: RegionCommand<kvrpcpb.RawScanRequest, kvrpcpb.RawScanResponse>
  readonly #deleteRange: RegionCommand<kvrpcpb.RawDeleteRangeRequest, kvrpcpb.RawDeleteRangeResponse>
  readonly #checksum: RegionCommand<kvrpcpb.RawChecksumRequest, kvrpcpb.RawChecksumResponse>

  constructor(deps: RawRangeExecutorDeps, options: RawClientOptions) {
    this.#deps = deps
    const { timeoutMs, rangeTimeoutMs } = options
    this.#scan = { method: tikvMethods.rawScan, batchName: 'rawScan', timeoutMs }
    this.#deleteRange = { method: tikvMethods.rawDeleteRange, batchName: 'rawDeleteRange', timeoutMs: rangeTimeoutMs }
    // BatchCommands does not support this command.
    this.#checksum = { method: tikvMethods.rawChecksum, timeoutMs: rangeTimeoutMs }
  }

  /** Reads a page from one region: up to `maxCount` pairs from the start of `range` (its end, if `scan.reverse`). */
  async readPage(
    scope: CallScope,
    range: KeyRange,
    scan: RawScan,
    maxCount = Number.POSITIVE_INFINITY,
  ): Promise<RawPage> {
    if (isEmpty(range)) return { pairs: [], rest: undefined }

    const { requests } = this.#deps
    // A scan that has gone beyond its first page is likely to visit more regions.
    const prefetches = scan.pageCount++ > 0
    for (;;) {
      const region = await (scan.reverse
        ? requests.locateBefore(scope, range.end)
        : prefetches
          ? requests.locateWithPrefetch(scope, range.start, range.end)
          : requests.locate(scope, range.start))

      const { start, end } = clipToRegion(region, range)
      const upperBound = end.length > 0 ? end : (requests.endOfKeys ?? end)
      const limit = Math.min(scan.pageSize.count, maxCount)
      const request = kvrpcpb.RawScanRequest.create({
        context: rawReadContext(scan.readFrom, scan.fillCache),
        // In a reverse scan, `start_key` is the upper bound.
        startKey: scan.reverse ? upperBound : start,
        endKey: scan.reverse ? start : end,
        limit,
        keyOnly: scan.keyOnly,
        reverse: scan.reverse,
        cf: scan.cf,
      })

      try {
        const response = await requests.callRegion(scope, this.#scan, region, request)
        if (response === 'stale-route') continue
        const pairs = toOwnedPairs(scan.kind, response.kvs, this.#deps.toOwned)
        scan.pageSize.observe(pairs)
        const rest = remainingRange(region, range, pairs, limit, scan.reverse)
        if (!scan.guard || !pairs.some(({ key }) => isVersionedKey(key))) return { pairs, rest }
        return { pairs: await scan.guard.withoutTxnValues(pairs), rest }
      } catch (error) {
        if (!scan.pageSize.shrinkOnError(error, limit)) throw error
      }
    }
  }

  /** Returns at most `limit` pairs from the beginning of `range`. */
  async scanUpTo(scope: CallScope, range: KeyRange, scan: RawScan, limit: number): Promise<KeyValue[]> {
    const pairs: KeyValue[] = []
    let rest: KeyRange | undefined = range
    while (rest !== undefined && pairs.length < limit) {
      const page: RawPage = await this.readPage(scope, rest, scan, limit - pairs.length)
      pairs.push(...page.pairs)
      rest = page.rest
    }
    return pairs
  }

  async deleteRange(scope: CallScope, kind: CallKind, range: KeyRange, cf: string): Promise<void> {
    await this.#forEachRegion(scope, range, async (region, { start: startKey, end: endKey }) => {
      const request = kvrpcpb.RawDeleteRangeRequest.create({ startKey, endKey, cf })
      const response = await this.#deps.requests.callRegion(scope, this.#deleteRange, region, request)
      if (response === 'stale-route') return 'stale-route'
      throwIfServerError(kind, response)
      return 'done'
    })
  }

  async checksum(scope: CallScope, kind: CallKind, range: KeyRange): Promise<RawChecksum> {
    let sum: RawChecksum = { crc64Xor: 0n, pairCount: 0, totalBytes: 0 }
    await this.#forEachRegion(scope, range, async (region, { start: startKey, end: endKey }) => {
      const request = kvrpcpb.RawChecksumRequest.create({ ranges: [{ startKey, endKey }] })
      const response = await this.#deps.requests.callRegion(scope, this.#checksum, region, request)
      if (response === 'stale-route') return 'stale-route'
      throwIfServerError(kind, response)
      sum = {
        crc64Xor: sum.crc64Xor ^ response.checksum,
        pairCount: sum.pairCount + response.totalKvs,
        totalBytes: sum.totalBytes + response.totalBytes,
      }
      return 'done'
    })
    return sum
  }

  /**
   * Visits the regions of a range in order, passing each its subrange. A region whose route is stale is looked up
   * again.
   */
  async #forEachRegion(
    scope: CallScope,
    range: KeyRange,
    visit: (region: Region, subrange: KeyRange) => Promise<'done' | 'stale-route'>,
  ): Promise<void> {
    let rest: KeyRange | undefined = isEmpty(range) ? undefined : range
    while (rest !== undefined) {
      const region = await this.#deps.requests.locateWithPrefetch(scope, rest.start, rest.end)
      if ((await visit(region, clipToRegion(region, rest))) === 'done') rest = rangeAfter(region, rest)
    }
  }
}

/** True when the range cannot contain a key. An empty bound means no limit. */
function isEmpty({ start, end }: KeyRange): boolean {
  return end.length > 0 && compareBytes(start, end) >= 0
}

/** Clips a range to the region. */
function clipToRegion(region: Region, { start, end }: KeyRange): KeyRange {
  const endsInside = end.length > 0 && (region.endKey.length === 0 || compareBytes(end, region.endKey) <= 0)
  return {
    start: compareBytes(start, region.startKey) >= 0 ? start : region.startKey,
    end: endsInside ? end : region.endKey,
  }
}

function rangeAfter(region: Region, range: KeyRange): KeyRange | undefined {
  if (region.endKey.length === 0) return undefined
  const rest = { start: region.endKey, end: range.end }
  return isEmpty(rest) ? undefined : rest
}

function rangeBefore(region: Region, range: KeyRange): KeyRange | undefined {
  if (compareBytes(region.startKey, range.start) <= 0) return undefined
  return { start: range.start, end: region.startKey }
}

function remainingRange(
  region: Region,
  range: KeyRange,
  pairs: readonly KeyValue[],
  limit: number,
  isReverse: boolean,
): KeyRange | undefined {
  if (pairs.length < limit) return isReverse ? rangeBefore(region, range) : rangeAfter(region, range)
  // Copy the key, because the caller may modify it during the scan.
  const lastKey = new Uint8Array(pairs[pairs.length - 1]!.key)
  // No key precedes the empty key, and using it as the end bound would mean "unbounded".
  if (isReverse && lastKey.length === 0) return undefined
  return isReverse ? { start: range.start, end: lastKey } : { start: keyAfter(lastKey), end: range.end }
}
