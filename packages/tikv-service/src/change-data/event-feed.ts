import { type KeyMode, keyModeOf, keyModeRanges } from '@stratakv/api-v2'
import {
  type ChangeCapture,
  ChangeFeedError,
  ChangeQueue,
  type Subscription,
  type SubscriptionId,
} from '@stratakv/change-feed'
import {
  type ApiVersion,
  type Clock,
  type ClusterId,
  compareBytes,
  emptyBytes,
  type Instant,
  type KeyRange,
  type MemoryHolder,
  type RegionId,
  RegionNotFoundError,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  ServerIsBusyError,
  type StrataError,
  type Timer,
} from '@stratakv/core'
import type { ByteQuota } from '@stratakv/core/internal'
import { queueMicrotask } from '@stratakv/core/internal'
import { decodeKey, MvccCorruptionError } from '@stratakv/mvcc'
import type * as cdcpb from '@stratakv/proto/cdcpb'
import { ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import { ExtraOp } from '@stratakv/proto/kvrpcpb'
import { RequestError } from '../request-error.ts'
import { UnsupportedKvApiError, WrongClusterError } from './errors.ts'
import { maxMessageBytes, toEventMessages } from './event-message.ts'
import { type StreamFeatures, streamFeatures } from './stream-features.ts'
import { describeSubscriber, mergeRanges } from './subscriber-description.ts'

export interface EventFeedDeps {
  readonly clock: Clock
  readonly clusterId: ClusterId
  readonly apiVersion: ApiVersion
  readonly capture: Pick<ChangeCapture, 'subscribe'>
  /** `cdc.sink-memory-quota`, shared by all streams of the store. */
  readonly memoryQuota: ByteQuota
  /** The open streams of the store. Each adds and removes itself. */
  readonly feeds: Set<EventFeed>
  /** Called for logging when a subscription ends with an error. */
  readonly onSubscriptionError: (regionId: RegionId, error: StrataError, peer: string) => void
  /**
   * Called when a client has buffered changes from other stores and cannot emit them until this store's resolved
   * timestamp advances.
   */
  readonly onResolvedTsRequested: () => void
}

export type ChangeDataStream = RpcStream<cdcpb.ChangeDataRequest, cdcpb.ChangeDataEvent>

/** A stream is aborted if its client reads nothing for this long while events are pending. TiKV also uses 5 minutes. */
const stallTimeoutMs = 5 * 60 * 1000
/** A client is reported as stalled once its stream has been blocked for this long. */
const stallReportMs = 5000
/** Maximum number of subscriptions per stream. It exceeds the number of regions on any store. */
const maxSubscriptions = 65_536
/** Number of unsent events at which the stream stops reading requests. */
const pauseThresholdEventCount = 4096
/** The share of the memory quota that one slow stream may use. */
const maxQuotaShare = 1 / 2
/**
 * How long rows are buffered for batching. Sending one message per write would cost more than the write itself. Clients
 * that emit changes in commit order see no extra latency: they must wait for the next resolved timestamp anyway, and
 * sending it flushes the rows.
 */
const batchDelayMs = 5
/** The batching delay of a stream with the header `stratakv-low-latency: false`, such as that of a backup. */
const longBatchDelayMs = 200

const kvApiNames: Readonly<Record<number, string>> = { [KvApi.RawKV]: 'RawKV', [KvApi.TxnKV]: 'TxnKV' }

/**
 * Serves one CDC `EventFeed` stream: handles the client's subscription requests and sends the events of all subscribed
 * regions. (TiKV `components/cdc/src/service.rs`.)
 */
export class EventFeed {
  readonly #deps: EventFeedDeps
  readonly #stream: ChangeDataStream
  readonly #isMultiplexed: boolean
  readonly #lowLatency: boolean
  readonly #queue: ChangeQueue
  /** Keyed by {@link subscriptionKey}. An ended subscription stays until its last event is sent. */
  readonly #subscriptions = new Map<string, Subscription>()
  /** Determined by the first request. */
  #features: StreamFeatures | undefined
  #isFlushScheduled = false
  #isBlocked = false
  #isClosed = false
  #stallTimer: Timer | undefined
  /** Flushes the buffered rows. */
  #batchTimer: Timer | undefined
  #blockedAt: Instant | undefined
  /** All that the client has subscribed to. It is remembered, because a full queue ends the subscriptions. */
  #subscribed: { readonly kvApi: number; readonly range: KeyRange } | undefined

  constructor(deps: EventFeedDeps, stream: ChangeDataStream, isMultiplexed: boolean) {
    this.#deps = deps
    this.#stream = stream
    this.#isMultiplexed = isMultiplexed
    this.#lowLatency = stream.metadata('stratakv-low-latency') !== 'false'
    this.#queue = new ChangeQueue({
      sharedQuota: deps.memoryQuota,
      maxStreamBytes: deps.memoryQuota.limitBytes * maxQuotaShare,
      onEvent: (when) => this.#scheduleFlush(when),
    })
    deps.feeds.add(this)
    stream.onMessage((request) => this.#receive(request))
    stream.onHalfClose(() => {
      this.close()
      stream.end()
    })
    stream.onDrain(() => this.#onDrain())
    stream.signal.addEventListener('abort', () => this.close(), { once: true })
  }

  /** The memory of the unsent events. `undefined` if there are none, unless the client is stalled. */
  get memoryHolder(): MemoryHolder | undefined {
    const bytes = this.#queue.reservedBytes
    const isStalled = this.#blockedAt !== undefined && this.#deps.clock.now() - this.#blockedAt >= stallReportMs
    if (this.#subscribed === undefined || (bytes === 0 && !isStalled)) return undefined
    const { kvApi, range } = this.#subscribed
    const description = describeSubscriber({
      range,
      kvApi: kvApiNames[kvApi],
      userAgent: this.#stream.metadata('user-agent'),
    })
    return { name: this.#stream.peer, bytes, isStalled, description }
  }

  /** Ends all subscriptions, and sends nothing more. Idempotent. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#deps.feeds.delete(this)
    this.#stallTimer?.cancel()
    this.#batchTimer?.cancel()
    // Close the queue first. Otherwise, ending each subscription would scan the queue to remove that subscription's
    // events.
    this.#queue.close()
    for (const subscription of this.#subscriptions.values()) subscription.end()
  }

  #receive(request: cdcpb.ChangeDataRequest): void {
    // After closing, the transport may still deliver messages that were in flight.
    if (this.#isClosed) return
    if (request.requestId === Number.MAX_SAFE_INTEGER) {
      // The decoder clamps larger ids to this value, so the original id is lost and no response could be matched.
      this.#fail(new RpcStatusError(rpcStatus.invalidArgument, 'request ids must be less than 2^53 - 1'))
      return
    }
    this.#features ??= streamFeatures(request.header?.ticdcVersion ?? '', this.#isMultiplexed)
    if (request.request?.case === 'deregister') this.#deregister(request)
    // TiKV ignores transaction status notifications too.
    else if (request.request?.case !== 'notifyTxnStatus') this.#register(request)
    // Every request can add an event, so stop reading requests while the client is not reading events.
    if (this.#isBlocked && this.#queue.eventCount >= pauseThresholdEventCount) this.#stream.pause()
  }

  #register(request: cdcpb.ChangeDataRequest): void {
    const { regionId, requestId, regionEpoch } = request
    const rejection = this.#validate(request)
    if (rejection !== undefined) {
      this.#queue.push({ type: 'ended', subscription: { regionId, requestId }, error: rejection })
      return
    }
    const subscription = this.#deps.capture.subscribe(
      {
        regionId,
        requestId,
        epoch: { confVer: regionEpoch?.confVer ?? 0, version: regionEpoch?.version ?? 0 },
        checkpoint: request.checkpointTs,
        mode: this.#deps.apiVersion.hasKeyspaces ? toKeyMode(request) : 'transactional',
        range: requestedRange(request),
        includeOldValues: request.extraOp === ExtraOp.ReadOldValue,
        lowLatency: this.#lowLatency,
      },
      this.#queue,
    )
    this.#subscriptions.set(subscriptionKey(request), subscription)
    this.#subscribed = { kvApi: request.kvApi, range: mergeRanges(subscription.request.range, this.#subscribed?.range) }
  }

  #validate(request: cdcpb.ChangeDataRequest): StrataError | undefined {
    const { regionId, header, kvApi } = request
    const { clusterId, apiVersion } = this.#deps
    const requestClusterId = header?.clusterId ?? 0n
    if (this.#features?.sendsClusterId && requestClusterId !== clusterId)
      return new WrongClusterError(clusterId, requestClusterId)
    if (kvApi !== KvApi.TiDB && (!apiVersion.hasKeyspaces || kvApiNames[kvApi] === undefined)) {
      return new UnsupportedKvApiError(kvApiNames[kvApi] ?? `API ${kvApi}`)
    }
    if (apiVersion.hasKeyspaces && toKeyMode(request) === 'tidb' && !overlapsTidbKeys(requestedRange(request))) {
      return new UnsupportedKvApiError("API V1 keys outside TiDB's key ranges")
    }
    const existing = this.#subscriptions.get(subscriptionKey(request))
    if (existing !== undefined && !existing.isEnded)
      return new RequestError(
        'CHANGE_DATA_DUPLICATE_SUBSCRIPTION',
        `region ${regionId} is already subscribed with this request id`,
      )
    if (this.#subscriptions.size >= maxSubscriptions) {
      return new ServerIsBusyError(`the stream has reached the limit of ${maxSubscriptions} subscriptions`)
    }
    return undefined
  }

  /**
   * Ends one subscription or, if the region id is 0, all subscriptions with the request id. As in TiKV, the client gets
   * `region_not_found` for each.
   */
  #deregister({ regionId, requestId }: cdcpb.ChangeDataRequest): void {
    // StrataKV's client deregisters region id 0 with request id 0 to ask for an early resolved timestamp. This matches
    // no subscription, because that client's request ids start at 1.
    if (regionId === 0 && requestId === 0) this.#deps.onResolvedTsRequested()
    for (const subscription of this.#subscriptions.values()) {
      const { request } = subscription
      if (request.requestId !== requestId || (regionId !== 0 && request.regionId !== regionId)) continue
      if (subscription.isEnded) continue
      this.#queue.drop(request)
      subscription.end(new RegionNotFoundError(request.regionId))
    }
  }

  /**
   * Schedules a flush: after `batchDelayMs` for `soon`, or in a microtask for `now`, so that events queued together
   * share a message.
   */
  #scheduleFlush(when: 'soon' | 'now'): void {
    if (this.#isFlushScheduled) return
    if (when === 'soon') {
      this.#batchTimer ??= this.#deps.clock.after(this.#lowLatency ? batchDelayMs : longBatchDelayMs, () =>
        this.#flush(),
      )
      return
    }
    this.#isFlushScheduled = true
    queueMicrotask(() => {
      this.#isFlushScheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    this.#batchTimer?.cancel()
    this.#batchTimer = undefined
    while (!this.#isClosed && !this.#isBlocked && this.#queue.eventCount > 0) {
      const events = this.#queue.shift(maxMessageBytes)
      for (const event of events) if (event.type === 'ended') this.#onSubscriptionEnded(event.subscription, event.error)
      if (this.#isClosed) return
      for (const message of toEventMessages(events, this.#features!)) {
        if (!this.#stream.write(message)) this.#isBlocked = true
      }
    }
    if (!this.#isBlocked || this.#isClosed) return
    this.#blockedAt ??= this.#deps.clock.now()
    this.#stallTimer ??= this.#deps.clock.after(stallTimeoutMs, () => this.#abortStalled())
  }

  #onSubscriptionEnded(subscriptionId: SubscriptionId, error: StrataError): void {
    this.#deps.onSubscriptionError(subscriptionId.regionId, error, this.#stream.peer)
    // Fail the stream: the protocol has no event for unreadable data, and clients would retry a region error forever.
    if (error instanceof ChangeFeedError && error.code === 'CHANGE_FEED_SCAN_CORRUPTION')
      this.#fail(new RpcStatusError(rpcStatus.dataLoss, error.message))
    if (this.#subscriptions.get(subscriptionKey(subscriptionId))?.isEnded)
      this.#subscriptions.delete(subscriptionKey(subscriptionId))
  }

  #onDrain(): void {
    this.#isBlocked = false
    this.#blockedAt = undefined
    this.#stallTimer?.cancel()
    this.#stallTimer = undefined
    this.#stream.resume()
    this.#flush()
  }

  /** Aborts the stream of a client that has stopped reading. */
  #abortStalled(): void {
    this.#stallTimer = undefined
    if (this.#queue.eventCount > 0)
      this.#fail(new RpcStatusError(rpcStatus.aborted, 'the client has stopped reading CDC events'))
  }

  #fail(error: RpcStatusError): void {
    if (this.#isClosed) return
    this.close()
    this.#stream.fail(error)
  }
}

function subscriptionKey({ regionId, requestId }: SubscriptionId): string {
  return `${requestId} ${regionId}`
}

/** TiKV serves the transactional keys of keyspaces only under the `kv_api` TiDB, so its clients ask for them that way. */
function toKeyMode({ kvApi, startKey }: cdcpb.ChangeDataRequest): KeyMode {
  if (kvApi === KvApi.RawKV) return 'raw'
  return kvApi === KvApi.TxnKV || keyModeOf(startKey) === 'txn' ? 'txn' : 'tidb'
}

/**
 * True if the range can contain TiDB keys, which begin with `m` or `t`. With API V2, these are the only keys outside
 * all keyspaces.
 */
function overlapsTidbKeys({ start, end }: KeyRange): boolean {
  return keyModeRanges('tidb').some(
    (tidb) => compareBytes(start, tidb.end) < 0 && (end.length === 0 || compareBytes(tidb.start, end) < 0),
  )
}

/** The request's range as user keys. As in TiKV, it is unbounded if a bound is not a validly encoded key. */
function requestedRange({ startKey, endKey }: cdcpb.ChangeDataRequest): KeyRange {
  try {
    return { start: decodeBound(startKey), end: decodeBound(endKey) }
  } catch (error) {
    if (error instanceof MvccCorruptionError) return { start: emptyBytes, end: emptyBytes }
    throw error
  }
}

function decodeBound(key: Uint8Array): Uint8Array {
  return key.length === 0 ? key : decodeKey(key)
}
