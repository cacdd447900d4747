import {
  type Clock,
  ClosedError,
  type Counter,
  emptyBytes,
  isPromise,
  type MaybePromise,
  type PlacementDriver,
  type Random,
  type Region,
  type Rpc,
  type RpcStatusCode,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { regionFromMessage } from '@stratakv/proto'
import type * as errorpb from '@stratakv/proto/errorpb'
import { boundWithinPrefix } from './bytes.ts'
import type { CallScope } from './call-scope.ts'
import { type CommandTransport, NotSentError } from './command-transport.ts'
import { CallRejectedError, DiskFullError, markUndetermined, RouteUnknownError, requestRejected } from './errors.ts'
import { FollowerReader, isFollowerRead, toLeaderRead } from './follower-reader.ts'
import { RegionCache, type RegionCacheOptions } from './region-cache.ts'
import { classifyRegionError, toRegionRejectedError, toRetryableRegionError } from './region-error-policy.ts'
import { RegionLookup } from './region-lookup.ts'
import type {
  RegionCommand,
  RegionGroup,
  RegionRequest,
  RegionRequests,
  RegionResponse,
  StaleRoute,
} from './region-requests.ts'
import { type ContextDefaults, RegionRoute } from './region-route.ts'
import { RouteSender } from './route-sender.ts'
import { StoreCache, type StoreEntry } from './store-cache.ts'

export interface RegionDispatcherDeps {
  readonly placementDriver: PlacementDriver
  readonly rpc: Rpc
  readonly transport: CommandTransport
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
}

export interface RegionDispatcherOptions {
  readonly cache: RegionCacheOptions
  readonly context: ContextDefaults
  /** See `ClientOptions.retriesDiskFull`. Default: true. */
  readonly retriesDiskFull?: boolean | undefined
}

/** Non-retryable gRPC statuses. All others indicate a connection or server failure that may be transient. */
export const nonRetryableStatuses: ReadonlySet<RpcStatusCode> = new Set([
  rpcStatus.invalidArgument,
  rpcStatus.notFound,
  rpcStatus.permissionDenied,
  rpcStatus.failedPrecondition,
  // Almost always caused by a message that exceeds the receiver's size limit.
  rpcStatus.resourceExhausted,
  rpcStatus.outOfRange,
  rpcStatus.unimplemented,
])

/**
 * Result of one attempt, and the store that it was sent to. The store is recorded here because concurrent calls to a
 * region share one route, and another call may have switched the route to a different store in the meantime.
 */
type AttemptResult<Res> = { readonly store: StoreEntry } & ({ readonly response: Res } | { readonly error: unknown })

/** Where a request is retried: in the same region (`retry`), or in the region that now holds its key (`stale-route`). */
type RetryTarget = 'retry' | 'stale-route'

/** State of one request over all its attempts. */
interface RetryState {
  attemptCount: number
  /**
   * The peers that NotLeader errors have named. Each is tried without backoff only once, because two peers may each name
   * the other as leader, which would cause a busy loop.
   */
  readonly namedPeerIds: number[]
  /** Number of this region's peers on which an attempt has failed. */
  failedPeerCount: number
  isUndetermined: boolean
  /**
   * True after an attempt got no response. Later attempts are sent as unary calls, so that a request that broke the
   * shared BatchCommands stream cannot break it again.
   */
  hadNoResponse: boolean
}

/**
 * Implements {@link RegionRequests} with a region cache and a transport. If the region is cached and its store responds
 * synchronously, no promise is created.
 */
export class RegionDispatcher implements RegionRequests {
  readonly endOfKeys: Uint8Array = boundWithinPrefix(emptyBytes)
  readonly #retriesDiskFull: boolean
  readonly #clock: Clock
  readonly #transport: CommandTransport
  readonly #sender: RouteSender
  readonly #stores: StoreCache
  readonly #cache: RegionCache
  readonly #lookup: RegionLookup
  readonly #followerReader: FollowerReader
  readonly #createRoute: (region: Region, leader: Region['peers'][number] | undefined) => RegionRoute
  readonly #regionErrors: Counter
  readonly #rpcErrors: Counter

  constructor(deps: RegionDispatcherDeps, options: RegionDispatcherOptions) {
    this.#clock = deps.clock
    this.#transport = deps.transport
    this.#retriesDiskFull = options.retriesDiskFull ?? true
    this.#stores = new StoreCache(deps.placementDriver)
    this.#sender = new RouteSender({ ...deps, stores: this.#stores })
    this.#createRoute = (region, leader) => new RegionRoute(region, leader, this.#stores, options.context)
    this.#cache = new RegionCache({ ...deps, createRoute: this.#createRoute }, options.cache)
    this.#lookup = new RegionLookup(this.#cache)
    this.#followerReader = new FollowerReader({
      ...deps,
      stores: this.#stores,
      onRegionError: (error) => this.#regionErrors.add(1, classifyRegionError(error).label),
    })
    this.#regionErrors = deps.telemetry.counter({
      name: 'tikv_client_region_err_total',
      help: 'Region errors returned by stores, by type.',
      labels: ['type'],
    })
    this.#rpcErrors = deps.telemetry.counter({
      name: 'tikv_client_rpc_err_total',
      help: 'Calls to stores that failed without a response, by gRPC status.',
      labels: ['type'],
    })
  }

  callKey<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
  ): MaybePromise<Res> {
    scope.throwIfAborted()
    if (isFollowerRead(request)) return this.#callKeyOnFollower(scope, command, key, request)
    const route = this.#cache.peek(key)
    route?.skipUnreachable(this.#clock)
    if (route?.store.address === undefined) return this.#callKeyWithRetry(scope, command, key, request, route)
    return this.#sendOnce(scope, command, route, request, (outcome) =>
      this.#callKeyWithRetry(scope, command, key, request, route, outcome),
    )
  }

  callRegion<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    region: Region,
    request: Req,
  ): MaybePromise<Res | StaleRoute> {
    scope.throwIfAborted()
    assert(region instanceof RegionRoute, 'the region must come from locate or groupByRegion')
    if (!region.isCurrent) return 'stale-route'
    if (isFollowerRead(request)) return this.#callRegionOnFollower(scope, command, region, request)
    const retryState = newRetryState()
    region.skipUnreachable(this.#clock)
    if (region.store.address === undefined)
      return this.#callRegionWithRetry(scope, command, region, request, retryState)
    return this.#sendOnce<Req, Res, Res | StaleRoute>(scope, command, region, request, (outcome) =>
      this.#callRegionWithRetry(scope, command, region, request, retryState, outcome),
    )
  }

  locate(scope: CallScope, key: Uint8Array): MaybePromise<RegionRoute> {
    return this.#lookup.locate(scope, key)
  }

  locateWithPrefetch(scope: CallScope, key: Uint8Array, end: Uint8Array): MaybePromise<Region> {
    return this.#lookup.locateWithPrefetch(scope, key, end)
  }

  locateBefore(scope: CallScope, end: Uint8Array): MaybePromise<Region> {
    return this.#lookup.locateBefore(scope, end)
  }

  groupByRegion(scope: CallScope, keys: readonly Uint8Array[]): MaybePromise<readonly RegionGroup[]> {
    return this.#lookup.groupByRegion(scope, keys)
  }

  close(): void {
    this.#sender.close()
  }

  async #callKeyOnFollower<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
  ): Promise<Res> {
    const response = await this.#followerReader.tryRead(scope, command, await this.locate(scope, key), request)
    return response ?? this.callKey(scope, command, key, toLeaderRead(request))
  }

  async #callRegionOnFollower<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    request: Req,
  ): Promise<Res | StaleRoute> {
    const response = await this.#followerReader.tryRead(scope, command, route, request)
    return response ?? this.callRegion(scope, command, route, toLeaderRead(request))
  }

  /** Makes one attempt. A successful response is returned directly, and any other outcome is passed to `recover`. */
  #sendOnce<Req extends RegionRequest, Res extends RegionResponse, Recovered>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    request: Req,
    recover: (outcome: AttemptResult<Res>) => Promise<Recovered>,
  ): MaybePromise<Res | Recovered> {
    const { timeoutMs } = command
    request.context =
      request.context === undefined ? route.context(timeoutMs) : route.buildContext(request.context, timeoutMs)
    const { store } = route
    let result: MaybePromise<Res>
    try {
      result = this.#sender.send(route, store.address!, command, request, scope.signal)
    } catch (error) {
      return recover({ store, error })
    }
    if (!isPromise(result)) return result.regionError === undefined ? result : recover({ store, response: result })
    return result.then<Res | Recovered, Recovered>(
      (response) => (response.regionError === undefined ? response : recover({ store, response })),
      (error: unknown) => recover({ store, error }),
    )
  }

  async #callKeyWithRetry<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
    firstRoute: RegionRoute | undefined,
    firstOutcome?: AttemptResult<Res>,
  ): Promise<Res> {
    const retryState = newRetryState()
    let outcome = firstOutcome
    let route = firstRoute
    for (;;) {
      // Do not relocate the key while the first attempt's outcome is unhandled. That outcome must be handled with the
      // route that the attempt used, even if the route has since been invalidated.
      if (route === undefined || (outcome === undefined && !route.isCurrent)) {
        try {
          route = await this.locate(scope, key)
        } catch (error) {
          if (retryState.isUndetermined) markUndetermined(error)
          throw error
        }
        retryState.failedPeerCount = 0
      }

      const result = await this.#callRegionWithRetry(scope, command, route, request, retryState, outcome)
      if (result !== 'stale-route') return result
      outcome = undefined
      route = undefined
    }
  }

  /**
   * Retries the request until it succeeds or the region's route becomes stale. `outcome` is the result of an earlier
   * attempt, if any.
   */
  async #callRegionWithRetry<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    request: Req,
    retryState: RetryState,
    outcome?: AttemptResult<Res>,
  ): Promise<Res | StaleRoute> {
    try {
      let lastOutcome = outcome
      for (;;) {
        if (lastOutcome !== undefined) {
          retryState.attemptCount++
          if ('response' in lastOutcome && lastOutcome.response.regionError === undefined) return lastOutcome.response
          const next =
            'response' in lastOutcome
              ? await this.#onRegionError(
                  scope,
                  route,
                  lastOutcome.store,
                  lastOutcome.response.regionError!,
                  retryState,
                )
              : await this.#onSendError(scope, command, route, lastOutcome.store, lastOutcome.error, retryState)
          if (command.isAtMostOnce && retryState.isUndetermined)
            throw 'error' in lastOutcome ? lastOutcome.error : new Error(lastOutcome.response.regionError?.message)
          if (next === 'stale-route' || !route.isCurrent) return 'stale-route'
        }

        route.skipUnreachable(this.#clock)
        const address = route.store.address ?? (await this.#stores.load(scope, route.store))
        if (address === undefined) {
          this.#cache.invalidate(route)
          await scope.backoff('region-miss', new RouteUnknownError(`address of store ${route.store.id}`))
          return 'stale-route'
        }

        scope.throwIfAborted()
        lastOutcome = await this.#sendAttempt(scope, command, route, address, request, retryState)
      }
    } catch (error) {
      if (retryState.isUndetermined) markUndetermined(error)
      throw error
    }
  }

  async #sendAttempt<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    address: string,
    request: Req,
    retryState: RetryState,
  ): Promise<AttemptResult<Res>> {
    // Copy the context, because an earlier attempt may still be in flight and a sent message must not be modified.
    const context = route.buildContext(request.context, command.timeoutMs)
    context.isRetryRequest = retryState.attemptCount > 0
    const { store } = route
    const { method, timeoutMs } = command
    const commandToSend = retryState.hadNoResponse ? { method, timeoutMs } : command
    try {
      const response = await this.#sender.send(route, address, commandToSend, { ...request, context }, scope.signal)
      return { store, response }
    } catch (error) {
      return { store, error }
    }
  }

  async #onRegionError(
    scope: CallScope,
    route: RegionRoute,
    store: StoreEntry,
    error: errorpb.Error,
    retryState: RetryState,
  ): Promise<RetryTarget> {
    const policy = classifyRegionError(error)
    const rejected = policy.isUndetermined ? undefined : requestRejected(error.message)
    if (rejected !== undefined) throw rejected

    this.#regionErrors.add(1, policy.label)
    if (policy.isUndetermined) this.#recordUndetermined(scope, retryState)
    if (error.diskFull !== undefined && !this.#retriesDiskFull)
      throw new DiskFullError(route.id, `the disk is full: ${error.diskFull.reason}`)

    const cause = toRetryableRegionError(error, policy.label, route.id)
    switch (policy.action) {
      case 'fail':
        throw toRegionRejectedError(error, route.id)
      case 'follow-leader': {
        const leader = leaderOf(error)
        if (!route.followLeader(leader, this.#clock)) this.#cache.invalidate(route)
        else if (!retryState.namedPeerIds.includes(leader.id)) {
          retryState.namedPeerIds.push(leader.id)
          return 'retry'
        }
        break
      }
      case 'next-peer':
        if (this.#onPeerFailed(route, store, retryState)) return 'retry'
        break
      case 'update-cache':
        return this.#onEpochNotMatch(scope, route, store, error.epochNotMatch!, cause)
      case 'reload-store':
        this.#stores.invalidate(store)
        this.#cache.invalidate(route)
        break
      case 'reload-region':
        this.#cache.invalidate(route)
        break
      case 'retry':
        break
    }

    await scope.backoff(policy.backoff, cause, cause.retryAfterMs)
    return route.isCurrent ? 'retry' : 'stale-route'
  }

  /** Replaces the stale region with the current regions reported by the store. */
  async #onEpochNotMatch(
    scope: CallScope,
    route: RegionRoute,
    store: StoreEntry,
    error: errorpb.EpochNotMatch,
    cause: Error,
  ): Promise<RetryTarget> {
    const regions = error.currentRegions.map(regionFromMessage)
    const isStoreBehind = regions.some(
      ({ id, epoch }) =>
        id === route.id && (epoch.version < route.epoch.version || epoch.confVer < route.epoch.confVer),
    )

    // If the store's epoch is older than the route's, its peer is a follower that has not applied the epoch change yet,
    // so keep the route.
    if (!isStoreBehind) {
      this.#cache.invalidate(route)
      for (const region of regions) {
        const newRoute = this.#createRoute(region, undefined)
        // The store reports these regions because it is, or recently was, their leader.
        newRoute.switchLeaderToStore(store)
        this.#cache.insert(newRoute)
      }
    }

    await scope.backoff('region-miss', cause)
    return route.isCurrent ? 'retry' : 'stale-route'
  }

  async #onSendError<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    store: StoreEntry,
    error: unknown,
    retryState: RetryState,
  ): Promise<RetryTarget> {
    if (error instanceof NotSentError) {
      this.#rpcErrors.add(1, 'notSent')
      scope.throwIfAborted()
      await scope.backoff('tikv-rpc', error)
      return route.isCurrent ? 'retry' : 'stale-route'
    }

    if (!(error instanceof RpcStatusError)) throw error
    this.#rpcErrors.add(1, statusName(error.status))
    if (nonRetryableStatuses.has(error.status)) {
      throw (
        requestRejected(error.message) ??
        new CallRejectedError(store.address ?? `store ${store.id}`, command.method.path, error)
      )
    }

    if (!error.isUnsent) this.#recordUndetermined(scope, retryState)
    retryState.hadNoResponse = true
    scope.throwIfAborted()
    if (this.#transport.isClosed) throw new ClosedError('client')

    // The store may have restarted at a different address.
    if (error.status === rpcStatus.unavailable) this.#stores.invalidate(store)
    // Another peer may be the leader by now.
    if (this.#onPeerFailed(route, store, retryState)) return 'retry'
    await scope.backoff(route.candidateCount > 1 ? 'region-scheduling' : 'tikv-rpc', error)
    return route.isCurrent ? 'retry' : 'stale-route'
  }

  /**
   * Switches to the next peer, or invalidates the region once all peers have failed. If another call has already
   * switched the shared route to a different store, the route is left unchanged. Returns true if a peer is left, which is
   * then tried without backoff.
   */
  #onPeerFailed(route: RegionRoute, store: StoreEntry, retryState: RetryState): boolean {
    retryState.failedPeerCount++
    if (retryState.failedPeerCount >= route.candidateCount) this.#cache.invalidate(route)
    else if (route.store === store) route.tryNextPeer()
    return route.isCurrent
  }

  #recordUndetermined(scope: CallScope, retryState: RetryState): void {
    retryState.isUndetermined = true
    scope.recordUndetermined()
  }
}

function newRetryState(): RetryState {
  return { attemptCount: 0, namedPeerIds: [], failedPeerCount: 0, isUndetermined: false, hadNoResponse: false }
}

function leaderOf(error: errorpb.Error): Region['peers'][number] {
  const leader = error.notLeader?.leader
  assert(leader !== undefined, 'the NotLeader error must name a leader')
  return { id: leader.id, storeId: leader.storeId, role: 'voter' }
}

function statusName(status: RpcStatusCode): string {
  const found = Object.entries(rpcStatus).find(([, code]) => code === status)
  return found?.[0] ?? String(status)
}
