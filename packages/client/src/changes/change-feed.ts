import {
  type Clock,
  ClosedError,
  type ClusterId,
  type MaybePromise,
  type PlacementDriver,
  type RegionWithLeader,
  type Rpc,
  type RpcStatusError,
  type Timestamp,
} from '@stratakv/core'
import { changeDataMethods } from '@stratakv/proto'
import type { Error as FeedError } from '@stratakv/proto/cdcpb'
import { askUntilAnswered, type CallScope, type CallScopes } from '../call-scope.ts'
import { CallRefusedError, RegionErrorMet, RouteUnknownError } from '../errors.ts'
import type { StoreCache } from '../store-cache.ts'
import { SnapshotTooOldError } from '../txn/errors.ts'
import type { SafePointCache } from '../txn/safe-point-cache.ts'
import { AbandonedLocks, type ResolveLocks } from './abandoned-locks.ts'
import type { ChangeBatch, HistoryFor } from './change.ts'
import type { ChangeSource } from './change-source.ts'
import { ChangesGoneError } from './errors.ts'
import { EventStream } from './event-stream.ts'
import { isFatal, judgeFeedError, type Retry, routeMiss } from './feed-error.ts'
import { HistoryHold } from './history-hold.ts'
import { MergedChanges } from './merged-changes.ts'
import { type FollowerHost, RegionFollower } from './region-follower.ts'
import type { RowReaderDeps } from './row-reader.ts'
import { divideKeys, isWithinRegion, joinSpans, type Span } from './span.ts'

export interface ChangeFeedDeps {
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly scopes: CallScopes
  readonly stores: StoreCache
  readonly safePoints: SafePointCache
  /** Returns a message's bytes in a form that the caller may keep and modify, copying them if necessary. */
  readonly own: (bytes: Uint8Array) => Uint8Array
  readonly resolveLocks: ResolveLocks
}

export interface ChangeFeedOptions {
  readonly clusterId: ClusterId
  readonly sources: readonly ChangeSource[]
  readonly from: Timestamp
  readonly maxBufferBytes: number
  readonly checkpointIntervalMs: number
  readonly keepFor: HistoryFor | undefined
}

/** Soft limit on the number of changes per batch. The transaction that reaches the limit is still included in full. */
const maxBatchCount = 1024
/** Maximum number of regions fetched from PD per request. */
const maxRouteCount = 128

/**
 * Subscribes to all regions in the key range of one iteration. When a subscription ends, its keys are resubscribed from
 * their resolved timestamp.
 */
export class ChangeFeed implements FollowerHost {
  readonly merged: MergedChanges
  readonly rows: RowReaderDeps
  readonly #deps: ChangeFeedDeps
  readonly #options: ChangeFeedOptions
  /** Aborts all waits of this feed. */
  readonly #abort = new AbortController()
  /** Keyed by key kind and store address, because a stream allows only one subscription per region. */
  readonly #streams = new Map<string, EventStream>()
  /** Keyed by key kind and region ID. */
  readonly #followers = new Map<string, RegionFollower>()
  /** Spans that have reached the ceiling. They are resubscribed once it is lifted. */
  #parked: Span[] = []
  #requestCount = 0
  #isPaused = false
  /** The first batch is emitted as soon as all regions are subscribed. */
  #lastBatchAt = Number.NEGATIVE_INFINITY
  /** Checkpoint of the last batch. */
  #given: Timestamp | undefined
  /** Timestamp of the change for which newer resolved timestamps were last requested. */
  #hurriedFor: Timestamp | undefined
  #hold: HistoryHold | undefined
  readonly #abandoned: AbandonedLocks
  #waiting: { resolve(batch: ChangeBatch): void; reject(error: unknown): void } | undefined
  #end: { readonly error: unknown } | undefined
  /** Called once, when the feed has ended. */
  onClosed: () => void = () => {}

  constructor(deps: ChangeFeedDeps, options: ChangeFeedOptions) {
    const { from, maxBufferBytes, sources } = options
    this.#deps = deps
    this.rows = { memory: { bytes: 0 }, own: deps.own }
    this.#options = options
    this.merged = new MergedChanges({ from, maxBytes: maxBufferBytes, maxBatchCount })
    const spans = sources.map((source): Span => {
      return { source, keys: source.boundaries, resolved: from, scope: undefined }
    })
    this.merged.replace([], spans)
    this.#abandoned = new AbandonedLocks({
      clock: deps.clock,
      resolveLocks: deps.resolveLocks,
      signal: this.#abort.signal,
      slowest: () => this.#slowest(),
      onFailed: (error) => this.close(error),
    })
    void this.#begin(spans)
  }

  /**
   * Waits for the next batch. Calls must not run concurrently. Rejects with the error that the feed was closed with.
   */
  next(): Promise<ChangeBatch> {
    if (this.#end !== undefined) return Promise.reject(this.#end.error)
    // The caller has requested the next batch, so it has finished processing the previous one.
    if (this.#given !== undefined) this.#hold?.release(this.#given)
    const batch = this.#take()
    if (batch !== undefined) return Promise.resolve(batch)
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject }
      this.#pauseOrResume()
    })
  }

  /** Closes all streams. From then on, `next` rejects with `error`. Only the first call has an effect. */
  close(error: unknown = new ClosedError('change feed')): void {
    if (this.#end !== undefined) return
    this.#end = { error }
    this.#hold?.close()
    this.#abandoned.close()
    this.#abort.abort()
    for (const follower of this.#followers.values()) follower.end()
    this.#followers.clear()
    for (const stream of this.#streams.values()) stream.close()
    this.#streams.clear()
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.reject(error)
    this.onClosed()
  }

  checkHistory(timestamp: Timestamp): MaybePromise<void> {
    const asGone = (error: unknown): never => {
      if (error instanceof SnapshotTooOldError) throw new ChangesGoneError(timestamp, error.safePoint)
      throw error
    }
    try {
      const checked = this.#deps.safePoints.check(this.#openScope(), timestamp)
      return checked?.catch(asGone)
    } catch (error) {
      return asGone(error)
    }
  }

  onRefused(follower: RegionFollower, error: FeedError): void {
    try {
      const { route, stream } = follower
      this.#again(follower, judgeFeedError(error, route, targetOf(route).storeId))
      // The store still has an earlier subscription to the region, because it does not support deregistration (e.g.
      // TiKV 6.1).
      if (error.duplicateRequest !== undefined) stream?.restart()
    } catch (final) {
      this.close(final)
    }
  }

  onLost(follower: RegionFollower, error: RpcStatusError | undefined): void {
    const store = this.#deps.stores.entry(targetOf(follower.route).storeId)
    if (error !== undefined && isFatal(error)) {
      this.close(new CallRefusedError(store.address ?? `store ${store.id}`, changeDataMethods.eventFeed.path, error))
      return
    }
    // The store may have restarted at a different address, and the leader may have changed.
    this.#deps.stores.doubt(store)
    const cause = error ?? new RegionErrorMet('stream_ended', follower.route.region.id, '')
    this.#again(follower, { backoff: 'tikv-rpc', cause, retryAfterMs: 0, routes: [] })
  }

  onValueMissing(follower: RegionFollower): void {
    const { route } = follower
    const cause = new RegionErrorMet('value_dropped', route.region.id, '')
    this.#again(follower, { backoff: 'region-miss', cause, retryAfterMs: 0, routes: [route] })
  }

  onCeiling(follower: RegionFollower): void {
    this.#leave(follower)
    this.#parked.push(...follower.spans)
  }

  onFailed(error: unknown): void {
    this.close(error)
  }

  #again(follower: RegionFollower, retry: Retry): void {
    this.#leave(follower)
    for (const span of follower.spans) void this.#follow(span, retry)
  }

  #leave(follower: RegionFollower): void {
    follower.end()
    this.#followers.delete(nameOf(follower.spans[0]!, follower.route))
    follower.stream?.leave(follower)
  }

  async #begin(spans: readonly Span[]): Promise<void> {
    const { placementDriver, clock } = this.#deps
    const { keepFor, from } = this.#options
    try {
      if (keepFor !== undefined) {
        const onFailed = (error: unknown) => this.close(error)
        const hold = await HistoryHold.open(
          { placementDriver, clock, scope: this.#openScope(), onFailed },
          keepFor,
          from,
        )
        this.#hold = hold
        if (this.#end !== undefined) hold.close()
      }
      for (const span of spans) void this.#follow(span)
    } catch (error) {
      this.close(error)
    }
  }

  /** Finds the regions of a span and subscribes to them. */
  async #follow(span: Span, retry?: Retry): Promise<void> {
    try {
      if (retry !== undefined) {
        span.scope ??= this.#openScope()
        await span.scope.backoff(retry.backoff, retry.cause, retry.retryAfterMs)
      }
      // Changes above the ceiling are dropped, so subscribing now would be useless.
      if (span.resolved >= this.merged.ceiling) {
        this.#parked.push(span)
        return
      }
      const known = retry?.routes ?? []
      const routes = known.length > 0 ? known : await this.#routesOf(span)
      if (this.#end === undefined) this.#subscribe(span, routes)
    } catch (error) {
      this.close(error)
    }
  }

  #routesOf(span: Span): Promise<readonly RegionWithLeader[]> {
    const { start, end } = span.keys
    const failed = (cause: unknown) => new RouteUnknownError('regions of the subscribed range', { cause })
    span.scope ??= this.#openScope()
    return askUntilAnswered(
      span.scope,
      () => this.#deps.placementDriver.regionsInRange(start, end, maxRouteCount),
      failed,
    )
  }

  #subscribe(span: Span, routes: readonly RegionWithLeader[]): void {
    const { parts, rest } = divideKeys(span.keys, routes)
    const spans = parts.map(({ keys }): Span => ({ ...span, keys, scope: span.scope?.fork() }))
    const others = rest === undefined ? [] : [{ ...span, keys: rest }]
    this.merged.replace([span], [...spans, ...others])
    for (const [index, { route }] of parts.entries()) this.#join(spans[index]!, route)
    // If some regions were found, the remainder is just the next page. Otherwise the region is temporarily unknown.
    for (const other of others) void this.#follow(other, parts.length > 0 ? undefined : routeMiss())
  }

  /**
   * After a merge, the region may already have a subscription for its previous range. One subscription then covers
   * both.
   */
  #join(span: Span, route: RegionWithLeader): void {
    const earlier = this.#followers.get(nameOf(span, route))
    if (earlier !== undefined) this.#leave(earlier)
    const old = [span]
    for (const other of earlier?.spans ?? []) {
      // The region may also have lost keys since. A store silently clips a subscription to its region, so those need a new route.
      if (isWithinRegion(other.keys, route)) old.push(other)
      else void this.#follow(other, routeMiss())
    }
    const spans = joinSpans(old)
    this.merged.replace(old, spans)
    const { clusterId } = this.#options
    const follower = new RegionFollower(this, { requestId: ++this.#requestCount, clusterId, route, spans })
    this.#followers.set(nameOf(span, route), follower)
    void this.#send(follower)
  }

  async #send(follower: RegionFollower): Promise<void> {
    try {
      const store = this.#deps.stores.entry(targetOf(follower.route).storeId)
      const address = store.address ?? (await this.#deps.stores.load(this.#openScope(), store))
      if (follower.isEnded) return
      if (address === undefined) {
        const cause = new RouteUnknownError(`address of store ${store.id}`)
        this.#again(follower, { backoff: 'region-miss', cause, retryAfterMs: 0, routes: [] })
      } else {
        follower.stream = this.#stream(follower, address)
        follower.stream.join(follower)
      }
    } catch (error) {
      this.close(error)
    }
  }

  #stream(follower: RegionFollower, address: string): EventStream {
    const name = `${follower.spans[0]!.source.kind} ${address}`
    const known = this.#streams.get(name)
    if (known !== undefined) return known
    const stream: EventStream = new EventStream({
      rpc: this.#deps.rpc,
      address,
      onMessageEnd: () => this.#onNews(stream),
      onEnd: () => {
        this.#streams.delete(name)
      },
    })
    if (this.#isPaused) stream.pause()
    this.#streams.set(name, stream)
    return stream
  }

  #openScope(): CallScope {
    // A feed retries indefinitely, until the caller stops it.
    return this.#deps.scopes.open({ budgetMs: Number.POSITIVE_INFINITY, signal: this.#abort.signal })
  }

  #onNews(from: EventStream): void {
    if (this.#end !== undefined) return
    this.#limitMemory()
    const waiting = this.#waiting
    const batch = waiting && this.#take()
    if (batch !== undefined) {
      this.#waiting = undefined
      waiting?.resolve(batch)
    } else if (waiting !== undefined) this.#hurryOthers(from)
    this.#pauseOrResume()
  }

  /**
   * Requests newer resolved timestamps from the stores that block a change, once per blocked change. The store that
   * just sent a message is skipped, because it advances its resolved timestamp promptly after a change anyway.
   */
  #hurryOthers(from: EventStream): void {
    const { blocked } = this.merged
    if (blocked === undefined || blocked === this.#hurriedFor) return
    this.#hurriedFor = blocked
    if (this.#streams.size < 2) return
    const behind = new Set<EventStream>()
    for (const { stream, spans } of this.#followers.values()) {
      if (stream !== undefined && stream !== from && spans.some(({ resolved }) => resolved < blocked))
        behind.add(stream)
    }
    for (const stream of behind) stream.hurry()
  }

  #take(): ChangeBatch | undefined {
    const batch = this.merged.take()
    if (batch === undefined) return undefined
    if (this.merged.liftCeiling()) this.#unpark()
    this.#pauseOrResume()
    const now = this.#deps.clock.now()
    if (batch.changes.length === 0 && now - this.#lastBatchAt < this.#options.checkpointIntervalMs) return undefined
    this.#lastBatchAt = now
    this.#given = batch.checkpoint
    return batch
  }

  #slowest(): readonly Span[] {
    const { frontier } = this.merged
    const spans = [...this.#followers.values()].flatMap((follower) => follower.spans)
    return spans.filter(({ source, resolved }) => source.kind === 'txn' && resolved === frontier)
  }

  #limitMemory(): void {
    if (this.merged.shrink()) for (const follower of this.#followers.values()) follower.onShrunk()
    if (this.rows.memory.bytes <= this.#options.maxBufferBytes) return
    for (const follower of this.#followers.values()) follower.forgetPrewrites()
  }

  /** Resubscribes all spans that were parked at the ceiling. */
  #unpark(): void {
    for (const follower of [...this.#followers.values()]) if (follower.isCut) this.onCeiling(follower)
    const spans = this.#parked
    this.#parked = []
    for (const span of spans) void this.#follow(span)
  }

  #pauseOrResume(): void {
    const shouldPause = this.#waiting === undefined && this.merged.isFull
    if (shouldPause === this.#isPaused) return
    this.#isPaused = shouldPause
    for (const stream of this.#streams.values()) {
      if (shouldPause) stream.pause()
      else stream.resume()
    }
  }
}

/** Picks the peer to subscribe to. If it is not the leader, its error names the leader. */
function targetOf({ region, leader }: RegionWithLeader): RegionWithLeader['region']['peers'][number] {
  return leader ?? region.peers.find((peer) => peer.role !== 'learner') ?? region.peers[0]!
}

/** A store allows one subscription per region and key kind. */
function nameOf({ source }: Span, { region }: RegionWithLeader): string {
  return `${source.kind} ${region.id}`
}
