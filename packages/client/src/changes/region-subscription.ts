import type { ClusterId, MaybePromise, RegionWithLeader, RpcStatusError, Timestamp } from '@stratakv/core'
import { isPromise } from '@stratakv/core'
import { ChangeDataRequest, type Event_Row, type Error as FeedError } from '@stratakv/proto/cdcpb'
import type { ChangeMerger } from './change-merger.ts'
import type { EventStream, Subscription } from './event-stream.ts'
import { RowReader, type RowReaderDeps } from './row-reader.ts'
import type { Span } from './span.ts'

/**
 * The TiCDC version sent to stores. If it is 4.0.8 or later, stores batch the resolved timestamps of many regions into
 * one message.
 */
const ticdcProtocolVersion = '6.1.0'

/** The feed that owns a subscription. Each `on...` callback except `onProgress` ends the subscription. */
export interface SubscriptionOwner {
  readonly merger: ChangeMerger
  readonly rowReaderDeps: RowReaderDeps
  /** Throws if changes after `timestamp` may have been garbage collected. */
  checkSafePoint(timestamp: Timestamp): MaybePromise<void>
  /** The store has ended the subscription. */
  onRejected(subscription: RegionSubscription, error: FeedError): void
  onDisconnected(subscription: RegionSubscription, error: RpcStatusError | undefined): void
  /** A commit arrived for a prewrite whose value was dropped to save memory. */
  onValueMissing(subscription: RegionSubscription): void
  /**
   * The subscription's resolved timestamp has reached the cutoff timestamp (see {@link ChangeMerger}), so its further
   * changes would be discarded.
   */
  onCutoffReached(subscription: RegionSubscription): void
  /** The resolved timestamp may have advanced outside of a stream message. */
  onProgress(): void
  /** A non-retryable error occurred. */
  onFailed(error: unknown): void
}

export interface SubscriptionOptions {
  readonly requestId: number
  readonly clusterId: ClusterId
  readonly kvApi: ChangeDataRequest['kvApi']
  readonly route: RegionWithLeader
  /** The subscribed spans of the region, all from the same source. */
  readonly spans: readonly Span[]
}

/** A subscription to the changes of one region on one store. */
export class RegionSubscription implements Subscription {
  readonly requestId: number
  readonly request: ChangeDataRequest
  readonly route: RegionWithLeader
  readonly spans: readonly Span[]
  /** The stream that carries the subscription. Undefined until the store's address is known. */
  stream: EventStream | undefined
  readonly #owner: SubscriptionOwner
  readonly #rowReader: RowReader
  #state: 'scanning' | 'checking' | 'live' | 'ended' = 'scanning'
  /** The latest resolved timestamp received from the store. */
  #resolvedTs: Timestamp = 0n
  /**
   * Highest timestamp of the changes received so far. It starts at the spans' resolved timestamp, because the store
   * does not resend the changes up to that timestamp on this subscription.
   */
  #maxDeliveredTs: Timestamp
  /** True if changes above the cutoff timestamp arrived and were discarded. */
  #hasDroppedChanges = false

  constructor(owner: SubscriptionOwner, { requestId, clusterId, route, spans, kvApi }: SubscriptionOptions) {
    const { source, resolvedTs } = spans[0]!
    const { id: regionId, epoch } = route.region
    this.requestId = requestId
    this.route = route
    this.spans = spans
    this.#owner = owner
    this.#maxDeliveredTs = resolvedTs
    this.#rowReader = new RowReader(source, owner.rowReaderDeps)
    this.request = ChangeDataRequest.create({
      header: { clusterId, ticdcVersion: ticdcProtocolVersion },
      regionId,
      regionEpoch: { confVer: epoch.confVer, version: epoch.version },
      checkpointTs: resolvedTs,
      startKey: spans[0]!.keys.start,
      endKey: spans[spans.length - 1]!.keys.end,
      requestId,
      kvApi,
    })
  }

  get isEnded(): boolean {
    return this.#state === 'ended'
  }

  get hasDroppedChanges(): boolean {
    return this.#hasDroppedChanges
  }

  /** Drops the buffered prewrites, to free their memory. */
  dropPrewrites(): void {
    this.#rowReader.dropPrewrites()
  }

  /**
   * Marks the subscription as ended, so that further events are ignored. Call it once the owner has taken over the
   * spans.
   */
  end(): void {
    this.#state = 'ended'
    this.#rowReader.dropPrewrites()
  }

  onRows(rows: readonly Event_Row[]): void {
    if (this.#state === 'ended') return
    const { merger } = this.#owner
    const isComplete = this.#rowReader.read(rows, (change) => {
      if (!merger.add(change)) this.#hasDroppedChanges = true
      if (change.timestamp > this.#maxDeliveredTs) this.#maxDeliveredTs = change.timestamp
    })
    if (!isComplete) this.#owner.onValueMissing(this)
    else if (this.#rowReader.isInitialized && this.#state === 'scanning') this.#checkSafePointAndGoLive()
  }

  onResolved(timestamp: Timestamp): void {
    if (this.#state === 'ended' || !this.#rowReader.isInitialized) return
    if (timestamp > this.#resolvedTs) this.#resolvedTs = timestamp
    if (this.#state === 'live') this.#advance()
  }

  onError(error: FeedError): void {
    if (this.#state !== 'ended') this.#owner.onRejected(this, error)
  }

  onDisconnected(error: RpcStatusError | undefined): void {
    if (this.#state !== 'ended') this.#owner.onDisconnected(this, error)
  }

  /** Called after the feed has dropped its newest buffered changes to free memory. */
  onChangesDropped(): void {
    if (this.#maxDeliveredTs > this.#owner.merger.cutoffTs) this.#hasDroppedChanges = true
  }

  /**
   * Checks the GC safe point. This is done after the incremental scan, so that it also detects GC that ran during the
   * scan.
   */
  #checkSafePointAndGoLive(): void {
    this.#state = 'checking'
    const goLive = () => {
      if (this.#state !== 'checking') return
      this.#state = 'live'
      for (const span of this.spans) span.scope = undefined
      this.#advance()
    }
    try {
      const checked = this.#owner.checkSafePoint(this.request.checkpointTs)
      if (isPromise(checked)) {
        checked.then(
          () => {
            goLive()
            // If this subscription was the last to reach the cutoff, no further message will wake the consumer.
            this.#owner.onProgress()
          },
          (error: unknown) => this.#owner.onFailed(error),
        )
      } else goLive()
    } catch (error) {
      this.#owner.onFailed(error)
    }
  }

  #advance(): void {
    const { merger } = this.#owner
    const { cutoffTs } = merger
    const cappedResolvedTs = this.#hasDroppedChanges && this.#resolvedTs > cutoffTs ? cutoffTs : this.#resolvedTs
    for (const span of this.spans) merger.advance(span, cappedResolvedTs)
    if (this.#hasDroppedChanges && cappedResolvedTs >= cutoffTs) this.#owner.onCutoffReached(this)
  }
}
