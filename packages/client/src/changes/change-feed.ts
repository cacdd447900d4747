import {
  type Clock,
  ClosedError,
  type ClusterId,
  type MaybePromise,
  type PlacementDriver,
  type RegionWithLeader,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  type Timestamp,
} from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { changeDataMethods } from '@stratakv/proto'
import { type Error as FeedError, ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import { type CallScope, type CallScopeFactory, retryPdRequest } from '../call-scope.ts'
import { CallRejectedError, RetryableRegionError, RouteUnknownError } from '../errors.ts'
import type { StoreCache } from '../store-cache.ts'
import { SnapshotTooOldError } from '../txn/errors.ts'
import type { SafePointCache } from '../txn/safe-point-cache.ts'
import { AbandonedLockResolver, type ResolveLocks } from './abandoned-lock-resolver.ts'
import type { ChangeBatch, ChangeRetention } from './change.ts'
import { ChangeMerger } from './change-merger.ts'
import type { ChangeSource } from './change-source.ts'
import { ConsumerSafePoint } from './consumer-safe-point.ts'
import { ChangesExpiredError } from './errors.ts'
import { EventStream } from './event-stream.ts'
import { classifyFeedError, isFatal, type RetryPlan, regionMissRetry, throwIfOtherCluster } from './feed-error.ts'
import { RegionSubscription, type SubscriptionOwner } from './region-subscription.ts'
import type { RowReaderDeps } from './row-reader.ts'
import { isWithinRegion, mergeAdjacentSpans, type Span, splitRangeByRegion } from './span.ts'
import type { TxnFeedApi } from './txn-feed-api.ts'

export interface ChangeFeedDeps {
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly scopes: CallScopeFactory
  readonly stores: StoreCache
  readonly safePoints: SafePointCache
  /** Takes bytes from an RPC message and returns an array that the caller may keep and modify, copying if necessary. */
  readonly toOwned: (bytes: Uint8Array) => Uint8Array
  readonly resolveLocks: ResolveLocks
  /** See `tenantFeedHeader`. */
  readonly isTenant: boolean
  readonly txnFeedApi: TxnFeedApi
}

export interface ChangeFeedOptions {
  readonly clusterId: ClusterId
  readonly sources: readonly ChangeSource[]
  readonly from: Timestamp
  readonly maxBufferBytes: number
  readonly maxSpillBytes: number
  readonly checkpointIntervalMs: number
  readonly retention: ChangeRetention | undefined
  readonly lowLatency: boolean
}

/** Soft limit on the number of changes per batch. The transaction that reaches the limit is still included in full. */
const maxBatchSize = 1024
/** Maximum number of regions fetched from PD per request. */
const maxRouteCount = 128

/**
 * Subscribes to all regions in a key range. Each iteration over `Changes` has its own feed. When a region subscription
 * ends, the feed resubscribes to that subscription's spans, starting from their resolved timestamp.
 */
export class ChangeFeed implements SubscriptionOwner {
  readonly merger: ChangeMerger
  readonly rowReaderDeps: RowReaderDeps
  readonly #deps: ChangeFeedDeps
  readonly #options: ChangeFeedOptions
  /** Aborted on close, to cancel the feed's pending backoffs and requests. */
  readonly #abortController = new AbortController()
  /**
   * Keyed by key kind (raw or transactional) and store address. Each kind needs its own stream, because one region can
   * hold both kinds and a stream allows only one subscription per region.
   */
  readonly #streams = new Map<string, EventStream>()
  /** Keyed by key kind and region ID. */
  readonly #subscriptions = new Map<string, RegionSubscription>()
  /**
   * Spans left unsubscribed because their resolved timestamp reached the cutoff timestamp (see {@link ChangeMerger}).
   * They are resubscribed once the cutoff is cleared.
   */
  #suspendedSpans: Span[] = []
  #lastRequestId = 0
  /** True while the merger is full and the consumer is not waiting. It applies to all streams, including new ones. */
  #isPaused = false
  /**
   * When the last batch was emitted. The initial value lets the first batch be emitted as soon as all regions are
   * subscribed.
   */
  #lastBatchAt = Number.NEGATIVE_INFINITY
  /** Checkpoint of the last batch. */
  #lastCheckpoint: Timestamp | undefined
  /** The value of `ChangeMerger.blockedTs` when the feed last asked stores for newer resolved timestamps. */
  #resolvedTsRequestedFor: Timestamp | undefined
  #safePoint: ConsumerSafePoint | undefined
  readonly #lockResolver: AbandonedLockResolver
  /** The consumer's call that waits for a batch. There is at most one. */
  #pendingNext: { resolve(batch: ChangeBatch): void; reject(error: unknown): void } | undefined
  /** Set once, by `close`. From then on, the feed has no streams, no subscriptions and no `#pendingNext`. */
  #closeReason: { readonly error: unknown } | undefined
  /** Called once, when the feed has ended. */
  onClosed: () => void = () => {}

  constructor(deps: ChangeFeedDeps, options: ChangeFeedOptions) {
    const { from, maxBufferBytes, maxSpillBytes, sources } = options
    this.#deps = deps
    this.rowReaderDeps = { memory: { bytes: 0 }, toOwned: deps.toOwned }
    this.#options = options
    this.merger = new ChangeMerger({ from, maxBytes: maxBufferBytes, maxSpillBytes, maxBatchSize })
    const spans = sources.map((source): Span => {
      return { source, keys: source.encodedRange, resolvedTs: from, scope: undefined }
    })
    this.merger.replace([], spans)
    this.#lockResolver = new AbandonedLockResolver({
      clock: deps.clock,
      resolveLocks: deps.resolveLocks,
      signal: this.#abortController.signal,
      slowestSpans: () => this.#slowestSpans(),
      onFailed: (error) => this.close(error),
    })
    void this.#start(spans)
  }

  /**
   * Waits for the next batch. Calls must not run concurrently. Rejects with the error that the feed was closed with.
   */
  next(): Promise<ChangeBatch> {
    if (checksInvariants) assert(this.#pendingNext === undefined, 'calls of next must not overlap')
    if (this.#closeReason !== undefined) return Promise.reject(this.#closeReason.error)
    // The caller has requested the next batch, so it has finished processing the previous one.
    if (this.#lastCheckpoint !== undefined) this.#safePoint?.advance(this.#lastCheckpoint)
    const batch = this.#takeBatch()
    if (batch !== undefined) return Promise.resolve(batch)
    // Reading the spill file may have failed.
    if (this.#closeReason !== undefined) return this.next()
    return new Promise((resolve, reject) => {
      this.#pendingNext = { resolve, reject }
      this.#pauseOrResume()
    })
  }

  /** Closes all streams. From then on, `next` rejects with `error`. Only the first call has an effect. */
  close(error: unknown = new ClosedError('change feed')): void {
    if (this.#closeReason !== undefined) return
    this.#closeReason = { error }
    this.#safePoint?.close()
    this.#lockResolver.close()
    this.merger.close()
    this.#abortController.abort()
    for (const subscription of this.#subscriptions.values()) subscription.end()
    this.#subscriptions.clear()
    for (const stream of this.#streams.values()) stream.close()
    this.#streams.clear()
    const pendingNext = this.#pendingNext
    this.#pendingNext = undefined
    pendingNext?.reject(error)
    this.onClosed()
  }

  checkSafePoint(timestamp: Timestamp): MaybePromise<void> {
    const rethrowAsExpired = (error: unknown): never => {
      if (error instanceof SnapshotTooOldError) throw new ChangesExpiredError(timestamp, error.safePoint)
      throw error
    }
    try {
      const checked = this.#deps.safePoints.check(this.#openScope(), timestamp)
      return checked?.catch(rethrowAsExpired)
    } catch (error) {
      return rethrowAsExpired(error)
    }
  }

  onRejected(subscription: RegionSubscription, error: FeedError): void {
    if (error.compatibility !== undefined && subscription.request.kvApi === KvApi.TxnKV) {
      void this.#retryAsTidb(subscription, error)
      return
    }
    try {
      const { route, stream } = subscription
      this.#resubscribe(subscription, classifyFeedError(error, route, pickTargetPeer(route).storeId))
      // A duplicate request means that the store still has an earlier subscription to the region, because it does not
      // support deregistration (TiKV up to 7.1). Only closing the stream removes that subscription.
      if (error.duplicateRequest !== undefined) stream?.restart()
    } catch (fatalError) {
      this.close(fatalError)
    }
  }

  async #retryAsTidb(subscription: RegionSubscription, error: FeedError): Promise<void> {
    const { route, spans } = subscription
    try {
      const mayRetry = await this.#deps.txnFeedApi.fallBack(spans[0]!.source, this.#abortController.signal)
      if (subscription.isEnded || this.#abortController.signal.aborted) return
      this.#resubscribe(
        subscription,
        mayRetry ? regionMissRetry() : classifyFeedError(error, route, pickTargetPeer(route).storeId),
      )
    } catch (fatalError) {
      this.close(fatalError)
    }
  }

  onDisconnected(subscription: RegionSubscription, error: RpcStatusError | undefined): void {
    const store = this.#deps.stores.entry(pickTargetPeer(subscription.route).storeId)
    if (error !== undefined && isFatal(error)) {
      const reason = 'this store does not serve CDC: it needs the `cdc` module'
      const cause =
        error.status === rpcStatus.unimplemented ? new RpcStatusError(error.status, reason, { cause: error }) : error
      this.close(new CallRejectedError(store.address ?? `store ${store.id}`, changeDataMethods.eventFeed.path, cause))
      return
    }
    // The store may have restarted at a different address, and the leader may have changed.
    this.#deps.stores.invalidate(store)
    const cause = error ?? new RetryableRegionError('stream_ended', subscription.route.region.id, 'CDC stream closed')
    this.#resubscribe(subscription, { backoff: 'tikv-rpc', cause, retryAfterMs: 0, routes: [] })
  }

  onValueMissing(subscription: RegionSubscription): void {
    const { route } = subscription
    const detail = 'the client evicted a buffered prewrite value to save memory before its commit arrived'
    const cause = new RetryableRegionError('value_dropped', route.region.id, detail)
    this.#resubscribe(subscription, { backoff: 'region-miss', cause, retryAfterMs: 0, routes: [route] })
  }

  onCutoffReached(subscription: RegionSubscription): void {
    this.#unsubscribe(subscription)
    this.#suspendedSpans.push(...subscription.spans)
  }

  onFailed(error: unknown): void {
    this.close(error)
  }

  #resubscribe(subscription: RegionSubscription, retry: RetryPlan): void {
    this.#unsubscribe(subscription)
    for (const span of subscription.spans) void this.#locateAndSubscribe(span, retry)
  }

  #unsubscribe(subscription: RegionSubscription): void {
    subscription.end()
    this.#subscriptions.delete(subscriptionKey(subscription.spans[0]!, subscription.route))
    subscription.stream?.deregister(subscription)
  }

  async #start(spans: readonly Span[]): Promise<void> {
    const { placementDriver, clock } = this.#deps
    const { retention, from } = this.#options
    try {
      if (retention !== undefined) {
        const onFailed = (error: unknown) => this.close(error)
        const safePoint = await ConsumerSafePoint.open(
          { placementDriver, clock, scope: this.#openScope(), onFailed },
          retention,
          from,
        )
        this.#safePoint = safePoint
        if (this.#closeReason !== undefined) safePoint.close()
      }
      for (const span of spans) void this.#locateAndSubscribe(span)
    } catch (error) {
      this.close(error)
    }
  }

  /** Finds the regions of a span and subscribes to them. */
  async #locateAndSubscribe(span: Span, retry?: RetryPlan): Promise<void> {
    try {
      if (retry !== undefined) {
        span.scope ??= this.#openScope()
        await span.scope.backoff(retry.backoff, retry.cause, retry.retryAfterMs)
      }
      // Changes above the cutoff timestamp are dropped, so subscribing now would be useless.
      if (span.resolvedTs >= this.merger.cutoffTs) {
        this.#suspendedSpans.push(span)
        return
      }
      const knownRoutes = retry?.routes ?? []
      const routes = knownRoutes.length > 0 ? knownRoutes : await this.#loadRoutes(span)
      if (this.#closeReason === undefined) this.#subscribe(span, routes)
    } catch (error) {
      this.close(error)
    }
  }

  #loadRoutes(span: Span): Promise<readonly RegionWithLeader[]> {
    const { start, end } = span.keys
    const wrapError = (cause: unknown) => new RouteUnknownError('regions of the subscribed range', { cause })
    span.scope ??= this.#openScope()
    return retryPdRequest(
      span.scope,
      () => this.#deps.placementDriver.regionsInRange(start, end, maxRouteCount),
      wrapError,
    )
  }

  #subscribe(span: Span, routes: readonly RegionWithLeader[]): void {
    const { subranges, rest } = splitRangeByRegion(span.keys, routes)
    const spans = subranges.map(({ keys }): Span => ({ ...span, keys, scope: span.scope?.fork() }))
    const remainingSpans = rest === undefined ? [] : [{ ...span, keys: rest }]
    this.merger.replace([span], [...spans, ...remainingSpans])
    for (const [index, { route }] of subranges.entries()) this.#subscribeToRegion(spans[index]!, route)
    // If PD returned some regions, fetch the next page of regions immediately. Otherwise PD does not know the region
    // yet, so back off first.
    for (const remainingSpan of remainingSpans)
      void this.#locateAndSubscribe(remainingSpan, subranges.length > 0 ? undefined : regionMissRetry())
  }

  /**
   * Subscribes to `span` in one region. After a region merge, the feed may already have a subscription to the region's
   * pre-merge range. That subscription is replaced by one that covers both its spans and `span`.
   */
  #subscribeToRegion(span: Span, route: RegionWithLeader): void {
    const existing = this.#subscriptions.get(subscriptionKey(span, route))
    if (existing !== undefined) this.#unsubscribe(existing)
    const spansToMerge = [span]
    for (const existingSpan of existing?.spans ?? []) {
      // The region's range may also have shrunk since then. A store silently clips a subscription to its region, so
      // keys outside the region must be located again.
      if (isWithinRegion(existingSpan.keys, route)) spansToMerge.push(existingSpan)
      else void this.#locateAndSubscribe(existingSpan, regionMissRetry())
    }
    const spans = mergeAdjacentSpans(spansToMerge)
    this.merger.replace(spansToMerge, spans)
    const { clusterId } = this.#options
    const subscription = new RegionSubscription(this, {
      kvApi: this.#deps.txnFeedApi.apiOf(spans[0]!.source),
      requestId: ++this.#lastRequestId,
      clusterId,
      route,
      spans,
    })
    this.#subscriptions.set(subscriptionKey(span, route), subscription)
    void this.#send(subscription)
  }

  async #send(subscription: RegionSubscription): Promise<void> {
    try {
      const store = this.#deps.stores.entry(pickTargetPeer(subscription.route).storeId)
      const address = store.address ?? (await this.#deps.stores.load(this.#openScope(), store))
      if (subscription.isEnded) return
      if (address === undefined) {
        const cause = new RouteUnknownError(`address of store ${store.id}`)
        this.#resubscribe(subscription, { backoff: 'region-miss', cause, retryAfterMs: 0, routes: [] })
      } else {
        subscription.stream = this.#getStream(subscription, address)
        subscription.stream.register(subscription)
      }
    } catch (error) {
      this.close(error)
    }
  }

  #getStream(subscription: RegionSubscription, address: string): EventStream {
    const streamKey = `${subscription.spans[0]!.source.kind} ${address}`
    const existing = this.#streams.get(streamKey)
    if (existing !== undefined) return existing
    const stream: EventStream = new EventStream({
      rpc: this.#deps.rpc,
      address,
      lowLatency: this.#options.lowLatency,
      isTenant: this.#deps.isTenant,
      onMessageDispatched: () => this.onProgress(stream),
      onEnd: () => {
        this.#streams.delete(streamKey)
      },
    })
    if (this.#isPaused) stream.pause()
    this.#streams.set(streamKey, stream)
    return stream
  }

  #openScope(): CallScope {
    // A feed retries indefinitely, until the caller stops it.
    const { signal } = this.#abortController
    return this.#deps.scopes.open({
      maxBackoffMs: Number.POSITIVE_INFINITY,
      signal,
      checkRetryable: throwIfOtherCluster,
    })
  }

  /** Delivers the next batch if the consumer is waiting. `sender` is the stream that sent a message, if any. */
  onProgress(sender?: EventStream): void {
    if (this.#closeReason !== undefined) return
    this.#enforceMemoryLimit()
    const pendingNext = this.#pendingNext
    const batch = pendingNext && this.#takeBatch()
    if (batch !== undefined) {
      this.#pendingNext = undefined
      pendingNext?.resolve(batch)
    } else if (pendingNext !== undefined) this.#requestResolvedTsFromOthers(sender)
    this.#pauseOrResume()
  }

  /**
   * If a change cannot be emitted because some stores' resolved timestamps are behind it, asks those stores for newer
   * resolved timestamps, once per blocked change. `sender`, the stream that just delivered a message, is skipped,
   * because a store advances its resolved timestamp promptly after sending a change anyway.
   */
  #requestResolvedTsFromOthers(sender: EventStream | undefined): void {
    const { blockedTs } = this.merger
    if (blockedTs === undefined || blockedTs === this.#resolvedTsRequestedFor) return
    this.#resolvedTsRequestedFor = blockedTs
    if (this.#streams.size < 2 || !this.#options.lowLatency) return
    const lagging = new Set<EventStream>()
    for (const { stream, spans } of this.#subscriptions.values()) {
      if (stream !== undefined && stream !== sender && spans.some(({ resolvedTs }) => resolvedTs < blockedTs))
        lagging.add(stream)
    }
    for (const stream of lagging) stream.requestResolvedTs()
  }

  #takeBatch(): ChangeBatch | undefined {
    let batch: ChangeBatch | undefined
    try {
      batch = this.merger.take()
    } catch (error) {
      this.close(error)
    }
    if (batch === undefined) return undefined
    if (this.merger.tryClearCutoff()) this.#resubscribeSuspendedSpans()
    this.#pauseOrResume()
    const now = this.#deps.clock.now()
    if (batch.changes.length === 0 && now - this.#lastBatchAt < this.#options.checkpointIntervalMs) return undefined
    this.#lastBatchAt = now
    this.#lastCheckpoint = batch.checkpoint
    return batch
  }

  #slowestSpans(): readonly Span[] {
    const { frontier } = this.merger
    const spans = [...this.#subscriptions.values()].flatMap((subscription) => subscription.spans)
    return spans.filter(({ source, resolvedTs }) => source.kind === 'txn' && resolvedTs === frontier)
  }

  #enforceMemoryLimit(): void {
    if (this.merger.shrink()) for (const subscription of this.#subscriptions.values()) subscription.onChangesDropped()
    if (this.rowReaderDeps.memory.bytes <= this.#options.maxBufferBytes) return
    for (const subscription of this.#subscriptions.values()) subscription.dropPrewrites()
  }

  /** Resubscribes to all spans whose changes were discarded above the cutoff timestamp. */
  #resubscribeSuspendedSpans(): void {
    for (const subscription of [...this.#subscriptions.values()])
      if (subscription.hasDroppedChanges) this.onCutoffReached(subscription)
    const spans = this.#suspendedSpans
    this.#suspendedSpans = []
    for (const span of spans) void this.#locateAndSubscribe(span)
  }

  #pauseOrResume(): void {
    const shouldPause = this.#pendingNext === undefined && this.merger.isFull
    if (shouldPause === this.#isPaused) return
    this.#isPaused = shouldPause
    for (const stream of this.#streams.values()) {
      if (shouldPause) stream.pause()
      else stream.resume()
    }
  }
}

/**
 * Picks the peer to subscribe to. If that peer is not the leader, it responds with a NotLeader error that names the
 * leader.
 */
function pickTargetPeer({ region, leader }: RegionWithLeader): RegionWithLeader['region']['peers'][number] {
  return leader ?? region.peers.find((peer) => peer.role !== 'learner') ?? region.peers[0]!
}

/** A store allows one subscription per region and key kind. */
function subscriptionKey({ source }: Span, { region }: RegionWithLeader): string {
  return `${source.kind} ${region.id}`
}
