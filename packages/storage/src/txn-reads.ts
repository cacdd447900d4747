import { keyModeOf } from '@stratakv/api-v2'
import { modeRangeOf } from '@stratakv/api-v2/internal'
import {
  type ApiVersion,
  type Clock,
  chain,
  compareBytes,
  concatBytes,
  emptyBytes,
  type KeyRange,
  type Kv,
  type KvSnapshot,
  type MaybePromise,
  type RangeScan,
  type ReplicaRead,
  type Timestamp,
} from '@stratakv/core'
import { type ByteQuota, withFinally } from '@stratakv/core/internal'
import {
  batchGet,
  decodeKey,
  encodeKey,
  encodeKeys,
  entriesOf,
  findKeyByStartTs,
  type KeyHistory,
  KeyIsLockedError,
  keyHistory,
  type LockInfo,
  lockInfo,
  MvccError,
  openScanner,
  pointGet,
  type ReadOutcome,
  type ReadView,
  scanLocks,
} from '@stratakv/mvcc'
import type { CommandCounter } from './command-counter.ts'
import type { ConcurrencyManager } from './concurrency-manager.ts'
import { invalidRequestRangeError } from './errors.ts'
import { awaitMemoryLocks } from './memory-lock-wait.ts'
import { type RangeScanRequest, SnapshotRangeScan } from './range-scan.ts'
import type { ReadPool } from './read-pool.ts'
import { checkKeyInRegion, readSnapshot } from './region-snapshot.ts'
import type {
  BatchGetRequest,
  GetRequest,
  KvPair,
  MvccGetByKeyRequest,
  MvccGetByStartTsRequest,
  ReadContext,
  RequestContext,
  ScanLockRequest,
  ScanRequest,
} from './request.ts'
import type { ResponseBudget, ResponseMemory } from './response-budget.ts'
import { repeat, startTimeSlice, type TimeSlice } from './time-slice.ts'

export interface TxnReadsDeps {
  readonly kv: Kv
  readonly apiVersion: ApiVersion
  readonly clock: Clock
  readonly readPool: ReadPool
  readonly responseMemory: ResponseMemory
  readonly concurrency: ConcurrencyManager
  readonly commandCounter: CommandCounter
  readonly leavesLocksToClients?: boolean | undefined
  readonly checkSafePoint?: ((readTs: Timestamp) => void) | undefined
}

export interface TxnReadsOptions {
  /** The memory quota of range scans. */
  readonly quota: ByteQuota
  readonly readSliceMs: number
}

/** Number of entries read between clock checks. Reading one such page takes well under a millisecond. */
const pageEntryCount = 128
const scanPageEntryCount = 256

/** A range scan can run for seconds, and every other request waits for one of its slices at each step. */
const rangeScanSliceMs = 0.5

/**
 * Transactional reads. Each raises `max_ts`, waits for conflicting memory locks, takes its snapshot and reads. The order matters:
 * see ConcurrencyManager.
 */
export class TxnReads {
  readonly #deps: TxnReadsDeps
  readonly #options: TxnReadsOptions

  constructor(deps: TxnReadsDeps, options: TxnReadsOptions) {
    this.#deps = deps
    this.#options = options
  }

  get({ context, key, version }: GetRequest): MaybePromise<Uint8Array | undefined> {
    this.#countAndCheckKeys('get', context, [key])
    const encodedKey = encodeKey(key)
    const view = readView(version, context)
    this.#deps.concurrency.updateMaxTs(version)
    const unlocked = awaitMemoryLocks(this.#deps, context, view, (check) =>
      this.#deps.concurrency.checkKey(encodedKey, check),
    )
    const replicaRead = needsReplicaReadCheck(context)
      ? { readTs: version, ranges: [singleKeyRange(encodedKey)] }
      : undefined
    const read = (snapshot: KvSnapshot) => {
      checkKeyInRegion(encodedKey, snapshot.region)
      this.#deps.checkSafePoint?.(version)
      return pointGet(snapshot, encodedKey, view)
    }
    return chain(unlocked, () => readSnapshot(this.#deps, context, read, replicaRead))
  }

  batchGet({ context, keys, version }: BatchGetRequest): MaybePromise<readonly KvPair[]> {
    this.#countAndCheckKeys('batch_get', context, keys)

    const encodedKeys = encodeKeys(keys)
    const view = readView(version, context)
    this.#deps.concurrency.updateMaxTs(version)
    const unlocked = awaitMemoryLocks(this.#deps, context, view, (check) => {
      for (const key of encodedKeys) this.#deps.concurrency.checkKey(key, check)
    })

    const slice = this.#startTimeSlice('batch_get', context)
    const replicaRead = needsReplicaReadCheck(context)
      ? { readTs: version, ranges: encodedKeys.map(singleKeyRange) }
      : undefined

    const read = (snapshot: KvSnapshot, budget: ResponseBudget) => {
      const pairs: KvPair[] = []
      const add = (outcome: ReadOutcome, index: number) => {
        if (outcome === undefined) return
        const key = keys[index]!
        const pair: KvPair = outcome instanceof MvccError ? { key, error: outcome } : { key, value: outcome }
        chargePair(budget, pair)
        pairs.push(pair)
      }

      for (const key of encodedKeys) checkKeyInRegion(key, snapshot.region)
      this.#deps.checkSafePoint?.(version)
      let readCount = 0
      const done = repeat(slice, () =>
        chain(batchGet(snapshot, encodedKeys.slice(readCount, readCount + pageEntryCount), view), (outcomes) => {
          for (const [offset, outcome] of outcomes.entries()) add(outcome, readCount + offset)
          readCount += outcomes.length
          return readCount < encodedKeys.length
        }),
      )
      return chain(done, () => pairs)
    }

    return chain(unlocked, () => this.#readWithBudget(context, read, replicaRead))
  }

  scan(request: ScanRequest): MaybePromise<readonly KvPair[]> {
    const { context, startKey, endKey, version, reverse = false } = request
    const { apiVersion, concurrency, commandCounter } = this.#deps
    commandCounter('scan')
    const requested = encodeScanBounds(startKey, endKey, reverse)
    const isTidbOnV2 = apiVersion.hasKeyspaces && (context.apiVersion ?? 0) === 0
    const range = isTidbOnV2 && endKey.length === 0 ? limitToTidbPrefix(requested, startKey, reverse) : requested
    apiVersion.checkRanges(context.apiVersion ?? 0, 'txn', 'scan', [range])
    const view = readView(version, context)
    concurrency.updateMaxTs(version)
    const unlocked = awaitMemoryLocks(this.#deps, context, view, (check) =>
      concurrency.checkRange(range.start, range.end, check),
    )
    const replicaRead = needsReplicaReadCheck(context) ? { readTs: version, ranges: [range] } : undefined
    const read = (snapshot: KvSnapshot, budget: ResponseBudget) => {
      checkRangeInRegion(requested, snapshot)
      this.#deps.checkSafePoint?.(version)
      if (request.limit <= 0 || isEmptyRange(range)) return []
      return this.#scanPages(snapshot, range, view, request, budget)
    }
    return chain(unlocked, () => this.#readWithBudget(context, read, replicaRead))
  }

  async scanRanges<T>(request: RangeScanRequest, consume: (scan: RangeScan) => MaybePromise<T>): Promise<T> {
    const { context, version } = request
    const { apiVersion, concurrency } = this.#deps
    const ranges = request.ranges.map((raw) => Object.assign(encodeScanBounds(raw.start, raw.end, false), { raw }))
    apiVersion.checkRanges(context.apiVersion ?? 0, 'txn', 'scan', ranges)

    const view = readView(version, context)
    concurrency.updateMaxTs(version)
    const unlocked = awaitMemoryLocks(this.#deps, context, view, (check) => {
      for (const { start, end } of ranges) concurrency.checkRange(start, end, check)
    })
    if (unlocked !== undefined) await unlocked

    const slice = startTimeSlice('scan', context, this.#deps, rangeScanSliceMs)
    const read = async (snapshot: KvSnapshot) => {
      for (const range of ranges) checkRangeInRegion(range, snapshot)
      this.#deps.checkSafePoint?.(version)
      const deps = { snapshot, view, slice, quota: this.#options.quota, fillCache: !context.notFillCache }
      const scan = new SnapshotRangeScan(
        deps,
        ranges.filter((range) => !isEmptyRange(range)),
        request.reverse,
      )
      try {
        return await consume(scan)
      } finally {
        scan.close()
      }
    }

    return readSnapshot(
      this.#deps,
      context,
      read,
      needsReplicaReadCheck(context) ? { readTs: version, ranges } : undefined,
    )
  }

  scanLock({ context, startKey, endKey, maxVersion, limit }: ScanLockRequest): MaybePromise<readonly LockInfo[]> {
    const { concurrency, commandCounter } = this.#deps
    // As in TiKV, the API version is not checked: GC scans the locks of whole regions, regardless of key format.
    commandCounter('scan_lock')

    const range = encodeScanBounds(startKey, endKey, false)
    concurrency.updateMaxTs(maxVersion)
    // `checkMemoryLockConflict` is not used here, because it ignores some kinds of lock and a lock scan must report
    // all kinds.
    concurrency.checkRange(range.start, range.end, (lock, key) => {
      if (lock.startTs <= maxVersion) throw new KeyIsLockedError(lockInfo(key, lock))
    })
    if (isEmptyRange(range)) return []

    const slice = this.#startTimeSlice('scan_lock', context)
    return this.#readWithBudget(context, (snapshot, budget) => {
      const found: LockInfo[] = []
      let start = range.start
      const done = repeat(slice, () => {
        const pageLimit = limit === 0 ? pageEntryCount : Math.min(pageEntryCount, limit - found.length)
        const scan = { start, end: range.end, maxTs: maxVersion, limit: pageLimit }
        const page = scanLocks(snapshot, scan, snapshot.locks)
        return chain(page, ({ locks, hasMore }) => {
          for (const { key, lock } of locks) {
            const info = lockInfo(key, lock)
            budget.charge(info.key, info.primary)
            found.push(info)
          }

          const last = locks.at(-1)
          if (!hasMore || last === undefined || found.length === limit) return false
          start = concatBytes(last.key, Uint8Array.of(0))
          return true
        })
      })
      return chain(done, () => found)
    })
  }

  mvccGetByKey({ context, key }: MvccGetByKeyRequest): MaybePromise<KeyHistory> {
    this.#deps.commandCounter('mvcc_get_by_key')
    const encodedKey = encodeKey(key)
    return readSnapshot(this.#deps, context, (snapshot) => {
      checkKeyInRegion(encodedKey, snapshot.region)
      return keyHistory(snapshot, encodedKey, snapshot.locks)
    })
  }

  mvccGetByStartTs({
    context,
    startTs,
  }: MvccGetByStartTsRequest): MaybePromise<{ readonly key: Uint8Array; readonly history: KeyHistory } | undefined> {
    this.#deps.commandCounter('mvcc_get_by_start_ts')
    return readSnapshot(this.#deps, context, (snapshot) =>
      chain(findKeyByStartTs(snapshot, startTs), (encodedKey) =>
        encodedKey === undefined
          ? undefined
          : chain(keyHistory(snapshot, encodedKey, snapshot.locks), (history) => ({
              key: decodeKey(encodedKey),
              history,
            })),
      ),
    )
  }

  #readWithBudget<T>(
    context: RequestContext,
    read: (snapshot: KvSnapshot, budget: ResponseBudget) => MaybePromise<T>,
    replicaRead?: ReplicaRead,
  ): MaybePromise<T> {
    return this.#deps.responseMemory.run(context, (budget) =>
      readSnapshot(this.#deps, context, (snapshot) => read(snapshot, budget), replicaRead),
    )
  }

  #scanPages(
    snapshot: KvSnapshot,
    range: Bounds,
    view: ReadView,
    request: ScanRequest,
    budget: ResponseBudget,
  ): MaybePromise<KvPair[]> {
    const { limit, sampleStep = 0 } = request
    const scanner = openScanner(snapshot, {
      readTs: view.readTs,
      isolation: view.isolation,
      resolvedLocks: view.resolvedLocks,
      committedLocks: view.committedLocks,
      lowerBound: range.start,
      upperBound: range.end,
      order: request.reverse ? 'descending' : 'ascending',
      keysOnly: request.keyOnly ?? false,
      expectedCount: limit * Math.max(1, sampleStep),
      fillCache: !request.context.notFillCache,
    })

    const slice = this.#startTimeSlice('scan', request.context)
    const pairs: KvPair[] = []
    let visibleCount = 0
    const readPage = () => {
      // With sampling, only one entry in `sampleStep` is used, so the page has to be larger. Entries beyond the
      // limit are dropped.
      const pageLimit = Math.min(scanPageEntryCount, (limit - pairs.length) * Math.max(1, sampleStep))
      return chain(scanner.read(pageLimit), (batch) => {
        for (const entry of entriesOf(batch)) {
          const isSampled = entry.error === undefined && sampleStep > 1
          if (isSampled && visibleCount++ % sampleStep !== 0) continue
          chargePair(budget, entry)
          // A view would keep the dropped entries alive.
          pairs.push(isSampled ? { key: new Uint8Array(entry.key), value: new Uint8Array(entry.value) } : entry)
          if (pairs.length === limit) return false
        }
        return !batch.isLast
      })
    }

    const done = withFinally(
      () => repeat(slice, readPage),
      () => scanner.close(),
    )
    return chain(done, () => pairs)
  }

  #countAndCheckKeys(command: string, context: RequestContext, keys: readonly Uint8Array[]): void {
    this.#deps.commandCounter(command)
    this.#deps.apiVersion.checkKeys(context.apiVersion ?? 0, 'txn', command, keys)
  }

  #startTimeSlice(command: string, context: RequestContext): TimeSlice {
    return startTimeSlice(command, context, this.#deps, this.#options.readSliceMs)
  }
}

/** Encoded keys: inclusive start, exclusive end, empty is unbounded. */
interface Bounds {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

/**
 * True if the read may be served by a follower, so that the leader must check its memory locks. False for the read
 * committed isolation level, which ignores locks.
 */
function needsReplicaReadCheck({ kv, isolation }: ReadContext): boolean {
  return kv.replicaRead === true && isolation !== 'rc'
}

/** The range that contains only this key. */
function singleKeyRange(key: Uint8Array): KeyRange {
  return { start: key, end: concatBytes(key, Uint8Array.of(0)) }
}

/** Encodes the bounds of a scan. In a reverse scan, `startKey` is the upper bound. */
function encodeScanBounds(startKey: Uint8Array, endKey: Uint8Array, reverse: boolean): Bounds {
  const [lower, upper] = reverse ? [endKey, startKey] : [startKey, endKey]
  return {
    start: lower.length === 0 ? emptyBytes : encodeKey(lower),
    end: upper.length === 0 ? emptyBytes : encodeKey(upper),
  }
}

/**
 * Ends an open scan that starts in TiDB's prefix `m` or `t` at the edge of that prefix. API V2 rejects open ranges, but
 * TiDB reads its DDL history with one.
 */
function limitToTidbPrefix(range: Bounds, startKey: Uint8Array, reverse: boolean): Bounds {
  if (keyModeOf(startKey) !== 'tidb') return range
  const { start, end } = modeRangeOf(startKey)
  return reverse ? { start: encodeKey(start), end: range.end } : { start: range.start, end: encodeKey(end) }
}

function isEmptyRange({ start, end }: Bounds): boolean {
  return end.length !== 0 && compareBytes(start, end) >= 0
}

/**
 * Checks that both bounds are within the region; otherwise the client's region cache is stale. An empty bound is
 * clamped to the region.
 */
function checkRangeInRegion({ start, end }: Bounds, { region }: KvSnapshot): void {
  const below = start.length !== 0 && compareBytes(start, region.startKey) < 0
  const above = end.length !== 0 && region.endKey.length !== 0 && compareBytes(end, region.endKey) > 0
  if (below || above) throw invalidRequestRangeError(start, end, region.startKey, region.endKey)
}

function readView(readTs: Timestamp, { isolation = 'si', resolvedLocks, committedLocks }: ReadContext): ReadView {
  return {
    readTs,
    isolation,
    resolvedLocks: resolvedLocks?.length ? new Set(resolvedLocks) : undefined,
    committedLocks: committedLocks?.length ? new Set(committedLocks) : undefined,
  }
}

function chargePair(budget: ResponseBudget, pair: KvPair): void {
  budget.charge(
    pair.key,
    pair.value ?? emptyBytes,
    pair.error instanceof KeyIsLockedError ? pair.error.lockInfo : undefined,
  )
}
