import { tenantFeedHeader } from '@stratakv/cluster-records'
import type { Rpc, RpcCallStream, RpcStatusError, Timestamp } from '@stratakv/core'
import { changeDataMethods } from '@stratakv/proto'
import { type ChangeDataEvent, ChangeDataRequest, type Event_Row, type Error as FeedError } from '@stratakv/proto/cdcpb'

/** A subscription to one region, as seen by its stream. */
export interface Subscription {
  /** Echoed in responses. Unique within a stream. */
  readonly requestId: number
  readonly request: ChangeDataRequest
  onRows(rows: readonly Event_Row[]): void
  onResolved(timestamp: Timestamp): void
  /** The store has ended the subscription. */
  onError(error: FeedError): void
  /** The connection broke, or the store has ended the stream. */
  onDisconnected(error: RpcStatusError | undefined): void
}

export interface EventStreamDeps {
  readonly rpc: Rpc
  readonly address: string
  readonly lowLatency: boolean
  /** See `tenantFeedHeader`. */
  readonly isTenant: boolean
  /** Called after each message from the store, once its rows and timestamps have been dispatched. */
  readonly onMessageDispatched: () => void
  /** Called once when the stream ends, before the subscriptions are notified of the disconnect. */
  readonly onEnd: () => void
}

/** One EventFeed stream, which carries the subscriptions to all regions of one store. */
export class EventStream {
  readonly #deps: EventStreamDeps
  readonly #call: RpcCallStream<ChangeDataRequest, ChangeDataEvent>
  readonly #subscriptions = new Map<number, Subscription>()
  #isEnded = false
  /** True once the store has responded to `requestResolvedTs` with an error, which arrives as an event for region 0. */
  #isResolvedTsRequestUnsupported = false

  /** @throws ClosedError */
  constructor(deps: EventStreamDeps) {
    this.#deps = deps
    const metadata = {
      ...(!deps.lowLatency && { 'stratakv-low-latency': 'false' }),
      ...(deps.isTenant && { [tenantFeedHeader]: 'true' }),
    }
    this.#call = deps.rpc.stream(deps.address, changeDataMethods.eventFeed, { metadata })
    this.#call.onMessage((message) => this.#receive(message))
    this.#call.onEnd((error) => this.#end(error))
  }

  /**
   * A stream allows one subscription per region, so an earlier subscription to the same region must have been
   * deregistered.
   */
  register(subscription: Subscription): void {
    this.#subscriptions.set(subscription.request.regionId, subscription)
    // Requests are small and bounded by the number of regions, so backpressure is ignored.
    this.#call.write(subscription.request)
  }

  deregister({ request, requestId }: Subscription): void {
    if (this.#subscriptions.get(request.regionId)?.requestId !== requestId) return
    this.#subscriptions.delete(request.regionId)
    if (this.#isEnded) return
    this.#call.write(ChangeDataRequest.create({ ...request, request: { case: 'deregister', value: {} } }))
  }

  /**
   * Asks the store for newer resolved timestamps, which an idle store sends only periodically.
   *
   * The CDC protocol has no such request, so it is encoded as a deregistration of a subscription that does not exist.
   * TiKV ignores this request, except up to 7.1, which takes it for a registration and responds with an error.
   */
  requestResolvedTs(): void {
    if (this.#isEnded || this.#isResolvedTsRequestUnsupported) return
    const { header } = [...this.#subscriptions.values()][0]?.request ?? {}
    this.#call.write(ChangeDataRequest.create({ header, request: { case: 'deregister', value: {} } }))
  }

  pause(): void {
    this.#call.pause()
  }

  resume(): void {
    this.#call.resume()
  }

  /** Cancels the call without notifying the subscriptions. */
  close(): void {
    this.#isEnded = true
    this.#subscriptions.clear()
    this.#call.cancel()
  }

  /** Cancels the call and notifies all subscriptions of the disconnect, so that they resubscribe on a new stream. */
  restart(): void {
    this.#call.cancel()
    this.#end(undefined)
  }

  #receive(message: ChangeDataEvent): void {
    if (this.#isEnded) return
    for (const { regionId, requestId, event } of message.events) {
      if (regionId === 0) this.#isResolvedTsRequestUnsupported = true
      const subscription = this.#subscriptions.get(regionId)
      // Events for a deregistered subscription may still be in flight.
      if (subscription === undefined || subscription.requestId !== requestId) continue
      if (event?.case === 'entries') subscription.onRows(event.value.entries)
      else if (event?.case === 'resolvedTs') subscription.onResolved(event.value)
      else if (event?.case === 'error') {
        this.#subscriptions.delete(regionId)
        subscription.onError(event.value)
      }
    }
    const { resolvedTs } = message
    if (resolvedTs !== undefined) {
      for (const regionId of resolvedTs.regions) this.#subscriptions.get(regionId)?.onResolved(resolvedTs.ts)
    }
    this.#deps.onMessageDispatched()
  }

  #end(error: RpcStatusError | undefined): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#deps.onEnd()
    const disconnected = [...this.#subscriptions.values()]
    this.#subscriptions.clear()
    for (const subscription of disconnected) subscription.onDisconnected(error)
  }
}
