import { compareBytes, emptyBytes, type KeyRange, type Region } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { AdaptivePageSize } from '../adaptive-page-size.ts'
import { keyAfter } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { type KeyValue, maxScanPageSize } from '../raw-options.ts'
import type { RegionRequests } from '../region-requests.ts'
import { txnCommands } from './commands.ts'
import { keyToString } from './key-to-string.ts'
import { encodeTxnRange, intersectWithRegion } from './region-boundary.ts'
import type { SnapshotReads } from './snapshot-reads.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

/** Options of a scan in a snapshot or a transaction. */
export interface TxnScanOptions extends TxnCallOptions {
  /** Maximum number of pairs to return. Default: no limit. */
  readonly limit?: number | undefined
  /** If true, values are not fetched and are returned as empty. */
  readonly keyOnly?: boolean | undefined
  /** False asks the stores not to cache what they read, as suits a scan of much data that is not read again. Default: true. */
  readonly fillCache?: boolean | undefined
  /** Number of pairs fetched per request, from 1 to 10,240. Default: 256. */
  readonly pageSize?: number | undefined
}

/** Default number of pairs per scan request, as in client-go. */
export const defaultScanPageSize = 256

export const validScanOptions = is.options<TxnScanOptions>({
  signal: is.abortSignal,
  limit: is.integer(0),
  keyOnly: is.boolean,
  fillCache: is.boolean,
  pageSize: is.integer(1, maxScanPageSize),
})

const scanKind = { name: 'txn_scan', isWrite: false }

/**
 * Scans `range` and yields its pairs in pages. The caller owns the keys, but a value may be the store's own: see
 * `TxnBytes.toOwned`. Each page is a separate call with its own backoff budget.
 */
export async function* scanPages(
  env: TxnEnv,
  reads: SnapshotReads,
  range: KeyRange,
  options: TxnScanOptions,
  reverse: boolean,
): AsyncGenerator<readonly KeyValue[], void, undefined> {
  const scan = new SnapshotScan(env.regions, reads, range, options, reverse)
  for (;;) {
    const page = await env.call(scanKind, options.signal, async (scope) => {
      const pairs = await scan.nextPage(scope)
      if (pairs !== undefined) await reads.checkSafePoint(scope)
      return pairs
    })
    if (page === undefined) return
    yield page
  }
}

/**
 * How far a scan has got in its range. It only moves down this list, and may skip a state.
 *
 * - `first-region`: it has not crossed a region boundary.
 * - `later-region`: it has crossed one, and a part of the range remains.
 * - `exhausted`: nothing of the range remains.
 */
type ScanPosition = 'first-region' | 'later-region' | 'exhausted'

/** The state of a scan. Each page is one request to one region. */
class SnapshotScan {
  readonly #regions: RegionRequests
  readonly #reads: SnapshotReads
  readonly #keyOnly: boolean
  readonly #fillCache: boolean
  readonly #reverse: boolean
  readonly #pageSize: AdaptivePageSize
  /**
   * Bounds of the remaining range. They are encoded, because a region may end at bytes that are not a valid
   * transactional key.
   */
  #start: Uint8Array
  #end: Uint8Array
  #remainingCount: number
  #position: ScanPosition = 'first-region'

  constructor(
    regions: RegionRequests,
    reads: SnapshotReads,
    range: KeyRange,
    options: TxnScanOptions,
    reverse: boolean,
  ) {
    const { start, end } = encodeTxnRange(range)
    this.#regions = regions
    this.#reads = reads
    this.#start = start
    this.#end = end
    this.#keyOnly = options.keyOnly ?? false
    this.#fillCache = options.fillCache ?? true
    this.#reverse = reverse
    this.#remainingCount = options.limit ?? Number.POSITIVE_INFINITY
    this.#pageSize = new AdaptivePageSize(options.pageSize ?? defaultScanPageSize)
    if (end.length > 0 && compareBytes(start, end) >= 0) this.#position = 'exhausted'
  }

  /** The next page, which is never empty; `undefined` when there are no more pairs. */
  async nextPage(scope: CallScope): Promise<readonly KeyValue[] | undefined> {
    while (this.#position !== 'exhausted' && this.#remainingCount > 0) {
      const region = await this.#locate(scope)
      const range = intersectWithRegion(region, { start: this.#start, end: this.#end })
      if (range === undefined) {
        this.#advancePastRegion(region)
        continue
      }

      const limit = Math.min(this.#pageSize.count, this.#remainingCount)
      const result = await this.#fetchPage(scope, region, range, limit)
      if (result === 'retry') continue
      if ('lock' in result) {
        await this.#reads.resolveReadLocks(scope, [result.lock])
        continue
      }

      const { pairs } = result
      this.#pageSize.observe(pairs)
      const page = pairs.some(({ error }) => error !== undefined) ? await this.#rereadLockedKeys(scope, pairs) : pairs
      if (pairs.length < limit) this.#advancePastRegion(region)
      else this.#advancePastKey(pairs.at(-1)!)
      if (page.length === 0) continue
      this.#remainingCount -= page.length
      return page
    }
    return undefined
  }

  /**
   * Returns `'retry'` if the cached region is stale or the page size had to be reduced, and `{ lock }` if a lock blocks
   * the whole request.
   */
  async #fetchPage(
    scope: CallScope,
    region: Region,
    range: KeyRange,
    limit: number,
  ): Promise<'retry' | { readonly lock: kvrpcpb.LockInfo } | { readonly pairs: readonly kvrpcpb.KvPair[] }> {
    try {
      const response = await this.#regions.callRegion(
        scope,
        txnCommands.scan,
        region,
        this.#buildRequest(region, range, limit),
      )
      if (response === 'stale-route') return 'retry'
      if (response.error !== undefined) return { lock: this.#reads.extractLock(response.error) }
      return { pairs: response.pairs }
    } catch (error) {
      if (this.#pageSize.shrinkOnError(error, limit)) return 'retry'
      throw error
    }
  }

  #locate(scope: CallScope): Region | Promise<Region> {
    if (this.#reverse) return this.#regions.locateBefore(scope, this.#end)
    // A scan that has left its first region is likely to visit more.
    return this.#position === 'later-region'
      ? this.#regions.locateWithPrefetch(scope, this.#start, this.#end)
      : this.#regions.locate(scope, this.#start)
  }

  #buildRequest(region: Region, range: KeyRange, limit: number): kvrpcpb.ScanRequest {
    const isOpen = range.end.length === 0 && region.endKey.length === 0
    const upperBound = isOpen ? (this.#regions.endOfKeys ?? range.end) : range.end
    const context = this.#reads.context(range.start)
    return kvrpcpb.ScanRequest.create({
      context: this.#fillCache ? context : kvrpcpb.Context.create({ ...context, notFillCache: true }),
      // In a reverse scan the protocol's start is the exclusive upper bound.
      startKey: this.#reverse ? upperBound : range.start,
      endKey: this.#reverse ? range.start : range.end,
      limit,
      version: this.#reads.timestamp,
      keyOnly: this.#keyOnly,
      reverse: this.#reverse,
    })
  }

  /** Locked keys are returned without a value, so they are read again after their locks are resolved. */
  async #rereadLockedKeys(scope: CallScope, pairs: readonly kvrpcpb.KvPair[]): Promise<KeyValue[]> {
    const locks = pairs.flatMap(({ error }) => (error === undefined ? [] : [this.#reads.extractLock(error)]))
    await this.#reads.resolveReadLocks(scope, locks)
    const values = await this.#reads.batchGet(
      scope,
      locks.map(({ key }) => key),
    )
    const page: KeyValue[] = []
    for (const { error, key, value } of pairs) {
      if (error === undefined) {
        page.push({ key, value })
        continue
      }
      const lockedKey = error.locked!.key
      const lockedKeyValue = values.get(keyToString(lockedKey))
      if (lockedKeyValue !== undefined)
        page.push({ key: lockedKey, value: this.#keyOnly ? emptyBytes : lockedKeyValue })
    }
    return page
  }

  /** Continues after the last pair of a full page, because more may follow in the same region. */
  #advancePastKey({ key, error }: kvrpcpb.KvPair): void {
    const lastKey = error?.locked?.key ?? key
    if (this.#reverse) this.#end = encodeBytes(lastKey)
    else this.#start = encodeBytes(keyAfter(lastKey))
    if (this.#end.length > 0 && compareBytes(this.#start, this.#end) >= 0) this.#position = 'exhausted'
  }

  /** Continues with the next region, because this one has no more keys in the range. */
  #advancePastRegion({ startKey, endKey }: Region): void {
    const next = this.#reverse ? startKey : endKey
    if (this.#reverse) this.#end = next
    else this.#start = next
    const isLast = next.length === 0 || (this.#end.length > 0 && compareBytes(this.#start, this.#end) >= 0)
    this.#position = isLast ? 'exhausted' : 'later-region'
  }
}
