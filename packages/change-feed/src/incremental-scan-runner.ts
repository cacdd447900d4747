import {
  type ApiVersion,
  ApiVersionError,
  type Clock,
  EngineCorruptionError,
  type KeyRange,
  type KvContext,
  type KvSnapshot,
  type LogIndex,
  type MaybePromise,
  ServerIsBusyError,
  type Timestamp,
} from '@stratakv/core'
import { encodeKey, MvccCorruptionError } from '@stratakv/mvcc'
import type { CaptureMetrics } from './capture-metrics.ts'
import { ChangeFeedError } from './change-feed-error.ts'
import type { ChangeQueue } from './change-queue.ts'
import { rowBytes } from './change-row.ts'
import { type ChangeScan, intersectRanges } from './change-scan.ts'
import { CheckpointBelowSafePointError } from './errors.ts'
import { RawScan } from './raw-scan.ts'
import { ScanLimiter } from './scan-limiter.ts'
import { Semaphore } from './semaphore.ts'
import type { Subscription, SubscriptionRequest } from './subscription.ts'
import { TransactionScan } from './transaction-scan.ts'

/** A region snapshot and its applied index: it contains all writes up to that index, and no later ones. */
export interface IndexedSnapshot {
  readonly snapshot: KvSnapshot
  readonly index: LogIndex
}

/** The store operations that change capture depends on. */
export interface CaptureSource {
  readonly clock: Clock
  readonly apiVersion: ApiVersion
  /** Like `Kv.snapshot`: throws or rejects with a RegionError. */
  snapshot(context: KvContext): MaybePromise<IndexedSnapshot>
  /**
   * Fetches the GC safe point from PD. Must send a new request, not reuse a cached value or a request in flight.
   */
  safePoint(): Promise<Timestamp>
  /**
   * Resolves to a timestamp after the last deletion that has destroyed versions in this range of user keys, or to 0. Must
   * not be cached either. Default: there is none.
   */
  destroyedBefore?(range: KeyRange): Promise<Timestamp>
}

export interface IncrementalScanRunnerDeps extends CaptureSource {
  readonly metrics: CaptureMetrics
}

export interface IncrementalScanOptions {
  /** `cdc.incremental-scan-concurrency`: maximum number of concurrent scans. */
  readonly scanConcurrency: number
  /**
   * `cdc.incremental-scan-concurrency-limit`: maximum number of running and queued scans. Further subscriptions are
   * rejected.
   */
  readonly maxScanCount: number
  /** `cdc.incremental-scan-speed-limit` */
  readonly scanBytesPerSecond: number
}

/** The scans of one stream that have not ended. */
interface StreamScans {
  count: number
  /** Limits the snapshots that a subscriber can keep open by not reading. */
  readonly slots: Semaphore
}

/**
 * Runs the incremental scans of new subscriptions, which find the changes since their checkpoints. While a scan waits for
 * its subscriber, it counts against no limit that other streams share.
 */
export class IncrementalScanRunner {
  readonly #deps: IncrementalScanRunnerDeps
  readonly #options: IncrementalScanOptions
  readonly #limiter: ScanLimiter
  readonly #streams = new Map<ChangeQueue, StreamScans>()
  #totalScanCount = 0

  constructor(deps: IncrementalScanRunnerDeps, options: IncrementalScanOptions) {
    this.#deps = deps
    this.#options = options
    const { scanConcurrency: concurrency, scanBytesPerSecond: bytesPerSecond } = options
    this.#limiter = new ScanLimiter(deps.clock, { concurrency, bytesPerSecond })
  }

  /**
   * Scans the subscription's region. Resolves when all changes in the snapshot have been emitted, or when the
   * subscription has ended.
   *
   * @param onBegin called right before the snapshot is taken: the subscription must observe all writes from then on
   * @throws RegionError, CHANGE_FEED_SCAN_CORRUPTION, CheckpointBelowSafePointError
   */
  async run(subscription: Subscription, onBegin: () => void): Promise<void> {
    const { queue } = subscription
    if (this.#isAtLimit(queue)) throw new ServerIsBusyError('too many pending incremental scans')
    const stream = this.#streams.get(queue) ?? { count: 0, slots: new Semaphore(this.#options.scanConcurrency) }
    this.#streams.set(queue, stream)
    stream.count++
    this.#totalScanCount++
    await stream.slots.acquire()
    await this.#limiter.slots.acquire()
    try {
      this.#updateMetrics()
      if (queue.isFull) await this.#waitForSubscriber(queue)
      if (subscription.isEnded) return
      onBegin()
      await this.#scan(subscription)
    } finally {
      this.#limiter.slots.release()
      stream.slots.release()
      if (--stream.count === 0) this.#streams.delete(queue)
      this.#totalScanCount--
      this.#updateMetrics()
    }
  }

  #isAtLimit(ownQueue: ChangeQueue): boolean {
    const { maxScanCount } = this.#options
    if (this.#totalScanCount < maxScanCount) return false
    let count = 0
    for (const [queue, stream] of this.#streams) if (queue === ownQueue || !queue.isFull) count += stream.count
    return count >= maxScanCount
  }

  /** Lets another scan have this one's slot until the subscriber has read some events. */
  async #waitForSubscriber(queue: ChangeQueue): Promise<void> {
    this.#limiter.slots.release()
    this.#updateMetrics()
    await queue.waitForCapacity()
    await this.#limiter.slots.acquire()
    this.#updateMetrics()
  }

  async #scan(subscription: Subscription): Promise<void> {
    const { clock, metrics } = this.#deps
    const { regionId, epoch, checkpoint } = subscription.request
    const startedAt = clock.now()
    const { snapshot, index } = await this.#deps.snapshot({ regionId, epoch })
    try {
      subscription.onScanStart(index)
      // Fetch the safe point after taking the snapshot. This guarantees that any GC that affected the snapshot ran
      // with a safe point no higher than the fetched one.
      const safePoint = await this.#fetchSafePoint(subscription.request.range)
      if (checkpoint < safePoint) throw new CheckpointBelowSafePointError(regionId, checkpoint, safePoint)
      await this.#read(subscription, snapshot)
    } finally {
      snapshot.release()
    }
    subscription.onScanEnd()
    metrics.observeScan(clock.now() - startedAt)
  }

  /** The lowest checkpoint from which all changes of the range still exist. */
  async #fetchSafePoint(range: KeyRange): Promise<Timestamp> {
    try {
      const [safePoint, destroyedBefore = 0n] = await Promise.all([
        this.#deps.safePoint(),
        this.#deps.destroyedBefore?.(range),
      ])
      if (destroyedBefore > safePoint) return destroyedBefore
      return safePoint
    } catch (cause) {
      throw new ServerIsBusyError(`failed to get the GC safe point: ${String(cause)}`)
    }
  }

  async #read(subscription: Subscription, snapshot: KvSnapshot): Promise<void> {
    const scan = this.#openScan(subscription.request, snapshot)
    if (scan === undefined) return

    try {
      let timeSliceStart = this.#deps.clock.now()
      while (!subscription.isEnded) {
        const rows = await scan.next()
        if (rows === undefined) return

        const readBytes = rows.reduce((sum, row) => sum + rowBytes(row), 0)
        this.#deps.metrics.addScanBytes(readBytes)
        subscription.onScanRows(rows)

        timeSliceStart = await this.#limiter.throttle(timeSliceStart, readBytes)
        if (subscription.queue.isFull) await this.#waitForSubscriber(subscription.queue)
      }
    } catch (error) {
      const isCorrupt =
        error instanceof MvccCorruptionError ||
        (error instanceof ApiVersionError && error.code === 'STORAGE_MALFORMED_RAW_DATA') ||
        error instanceof EngineCorruptionError
      throw isCorrupt
        ? new ChangeFeedError(
            'CHANGE_FEED_SCAN_CORRUPTION',
            `cannot read the changes of region ${subscription.request.regionId}: ${error.message}. Repair or exclude the corrupt keys`,
            {
              cause: error,
            },
          )
        : error
    } finally {
      scan.close()
    }
  }

  /** Returns `undefined` if the subscribed range contains no key of the region. */
  #openScan(
    { range: requested, checkpoint, mode, includeOldValues }: SubscriptionRequest,
    snapshot: KvSnapshot,
  ): ChangeScan | undefined {
    const apiVersion = this.#deps.apiVersion
    const { startKey, endKey } = snapshot.region
    const encoded = { start: encodedBound(requested.start), end: encodedBound(requested.end) }
    const range = intersectRanges(encoded, { start: startKey, end: endKey })
    const rawKeyRange = mode === 'raw' ? apiVersion.rawVersions?.range : undefined
    const scanRange = range && rawKeyRange ? intersectRanges(range, rawKeyRange) : range
    if (scanRange === undefined) return undefined
    return mode === 'raw'
      ? new RawScan(snapshot, { range: scanRange, checkpoint, apiVersion })
      : new TransactionScan(snapshot, { range: scanRange, checkpoint, includeOldValues })
  }

  #updateMetrics(): void {
    this.#deps.metrics.setScanCounts(this.#totalScanCount, this.#limiter.slots.heldCount)
  }
}

/** Encodes a range bound. An empty bound means unbounded and stays empty. */
function encodedBound(key: Uint8Array): Uint8Array {
  return key.length === 0 ? key : encodeKey(key)
}
