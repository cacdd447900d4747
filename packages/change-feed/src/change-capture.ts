import {
  type AppliedWrite,
  EpochNotMatchError,
  type KeyRange,
  NotLeaderError,
  type Peer,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  ServerIsBusyError,
  type StrataError,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { encodeKey, withReader } from '@stratakv/mvcc'
import { CaptureMetrics } from './capture-metrics.ts'
import type { ChangeQueue } from './change-queue.ts'
import type { ChangeRow } from './change-row.ts'
import { intersectRanges } from './change-scan.ts'
import { type CaptureSource, type IncrementalScanOptions, IncrementalScanRunner } from './incremental-scan-runner.ts'
import { rawRows } from './raw-rows.ts'
import { Subscription, type SubscriptionRequest } from './subscription.ts'
import { transactionRows } from './transaction-rows.ts'
import { oldValueSteps } from './transaction-scan.ts'

export interface ChangeCaptureDeps extends CaptureSource {
  readonly telemetry: Telemetry
  /** Registers an observer for the regions of the store. Returns a function that removes it. */
  observe(observer: RegionObserver): () => void
  /** The peer that leads a region, as far as this store knows. */
  leaderOf(regionId: RegionId): Peer | undefined
  /** The region's last resolved timestamp (see `resolve`); `undefined` if there is none yet. */
  resolvedTs(regionId: RegionId): Timestamp | undefined
  /**
   * Requests that the resolved timestamp be advanced. Called whenever a subscriber starts waiting for a resolved
   * timestamp: after it has received a committed change, and after its incremental scan has finished. Called
   * frequently. Must not throw.
   */
  requestResolvedTs(): void
}

/**
 * Change data capture for the regions that this store leads. Without subscribers it observes no writes and has no
 * overhead.
 *
 * A subscription ends when the range or the leader of its region changes. Its last event carries the error that the
 * subscriber should act on.
 */
export class ChangeCapture {
  readonly #deps: ChangeCaptureDeps
  readonly #scans: IncrementalScanRunner
  readonly #metrics: CaptureMetrics
  readonly #byRegion = new Map<RegionId, Set<Subscription>>()
  #stopObserving: (() => void) | undefined

  constructor(deps: ChangeCaptureDeps, options: IncrementalScanOptions) {
    this.#deps = deps
    this.#metrics = new CaptureMetrics(deps.telemetry)
    this.#scans = new IncrementalScanRunner({ ...deps, metrics: this.#metrics }, options)
  }

  get regionCount(): number {
    return this.#byRegion.size
  }

  /** The regions with subscribers. */
  get regionIds(): IterableIterator<RegionId> {
    return this.#byRegion.keys()
  }

  /**
   * Starts a subscription. Its events are pushed to `queue`, possibly before this call returns. The caller may `end`
   * the subscription at any time.
   */
  subscribe(request: SubscriptionRequest, queue: ChangeQueue): Subscription {
    const subscription: Subscription = new Subscription(request, {
      queue,
      readOldValues: (rows) => this.#readOldValues(request.regionId, rows),
      onEnd: () => this.#unregister(subscription),
    })
    void this.#initialize(subscription)
    return subscription
  }

  /**
   * Publishes a resolved timestamp: no further change of the region will commit at or below it. The store's region
   * observers must already have been notified of every write in the engine.
   */
  resolve(regionId: RegionId, timestamp: Timestamp): void {
    for (const subscription of this.#byRegion.get(regionId) ?? []) subscription.resolve(timestamp)
  }

  /** True if a subscription covers some of these user keys. */
  isSubscribed(range: KeyRange): boolean {
    return this.#subscriptionsTo(range).length > 0
  }

  /** Ends the subscriptions to user keys that have been deleted without Raft. Subscribing again then fails. */
  onRangeDestroyed(range: KeyRange): void {
    for (const subscription of this.#subscriptionsTo(range))
      subscription.end(new ServerIsBusyError('the range has been destroyed'))
  }

  #subscriptionsTo(range: KeyRange): Subscription[] {
    const all = [...this.#byRegion.values()].flatMap((subscriptions) => [...subscriptions])
    return all.filter(({ request }) => intersectRanges(request.range, range) !== undefined)
  }

  async #initialize(subscription: Subscription): Promise<void> {
    try {
      await this.#scans.run(subscription, () => this.#register(subscription))
      // Send the current resolved timestamp now. If a lock keeps it from advancing, `resolve` is not called again
      // until that lock is released.
      subscription.resolve(this.#deps.resolvedTs(subscription.request.regionId) ?? 0n)
      if (!subscription.isEnded) this.#deps.requestResolvedTs()
    } catch (error) {
      // Report any scan error to the subscriber.
      subscription.end(error as StrataError)
    }
  }

  readonly #observer: RegionObserver = {
    onWrite: ({ id }, write) => {
      const subscriptions = this.#byRegion.get(id)
      if (subscriptions !== undefined) this.#onWrite(subscriptions, write)
    },
    onLoseLeadership: ({ id }) => this.#endSubscriptions(id, () => new NotLeaderError(id, this.#deps.leaderOf(id))),
    onRegionChange: (change) => this.#onRegionChange(change),
  }

  #register(subscription: Subscription): void {
    const { regionId } = subscription.request
    const subscriptions = this.#byRegion.get(regionId)
    if (subscriptions === undefined) this.#byRegion.set(regionId, new Set([subscription]))
    else subscriptions.add(subscription)
    this.#stopObserving ??= this.#deps.observe(this.#observer)
    this.#metrics.setRegionCount(this.#byRegion.size)
  }

  #unregister(subscription: Subscription): void {
    const { regionId } = subscription.request
    const remaining = this.#byRegion.get(regionId)
    remaining?.delete(subscription)
    if (remaining?.size === 0) this.#byRegion.delete(regionId)
    this.#metrics.setRegionCount(this.#byRegion.size)
    if (this.#byRegion.size > 0) return
    this.#stopObserving?.()
    this.#stopObserving = undefined
  }

  #onWrite(subscriptions: ReadonlySet<Subscription>, { index, changes }: AppliedWrite): void {
    // Rows are built once per kind (raw or transactional) and shared by all subscribers of that kind.
    const rowsByKind = new Map<'raw' | 'transactional', readonly ChangeRow[]>()
    let isResolvedTsDue = false
    for (const subscription of [...subscriptions]) {
      const kind = subscription.request.mode === 'raw' ? 'raw' : 'transactional'
      try {
        let rows = rowsByKind.get(kind)
        if (rows === undefined) {
          rows = kind === 'raw' ? rawRows(changes, this.#deps.apiVersion) : transactionRows(changes)
          rowsByKind.set(kind, rows)
        }
        if (subscription.onWrite(index, rows) && subscription.request.lowLatency !== false) isResolvedTsDue = true
      } catch (error) {
        // The write contains a corrupt record. End the subscription, because an observer must not throw.
        subscription.end(error as StrataError)
      }
    }
    if (isResolvedTsDue) this.#deps.requestResolvedTs()
  }

  #onRegionChange(change: RegionChange): void {
    const { region } = change
    const regions = change.type === 'split' ? [region, ...change.created] : [region]
    this.#endSubscriptions(region.id, ({ epoch }) => {
      // Only a newer epoch version ends a subscription. A conf change does not change the version. A version older
      // than the subscriber's only means that this store is still catching up on the Raft log.
      if (region.epoch.version <= epoch.version) return undefined
      return new EpochNotMatchError(region.id, epoch, regions)
    })
  }

  /** Ends each subscription of the region for which `errorFor` returns an error. */
  #endSubscriptions(regionId: RegionId, errorFor: (request: SubscriptionRequest) => StrataError | undefined): void {
    for (const subscription of [...(this.#byRegion.get(regionId) ?? [])]) {
      const error = errorFor(subscription.request)
      if (error !== undefined) subscription.end(error)
    }
  }

  async #readOldValues(regionId: RegionId, rows: readonly ChangeRow[]): Promise<readonly ChangeRow[]> {
    const { snapshot } = await this.#deps.snapshot({ regionId })
    try {
      return await withReader(snapshot, undefined, function* (reader) {
        const rowsWithOldValues: ChangeRow[] = []
        for (const row of rows) rowsWithOldValues.push(yield* oldValueSteps(reader, encodeKey(row.key), row))
        return rowsWithOldValues
      })
    } finally {
      snapshot.release()
    }
  }
}
