import { type Clock, isPromise, type MaybePromise, type PlacementDriver, type Rpc, rpcStatus } from '@stratakv/core'
import type { CommandTransport, TransportCommand } from './command-transport.ts'
import type { RegionRoute } from './region-route.ts'
import { type Attempt, StallDetector } from './stall-detector.ts'
import type { StoreCache, StoreEntry } from './store-cache.ts'
import { isConnectionFailure, StoreReachability } from './store-reachability.ts'

export interface RouteSenderDeps {
  readonly rpc: Rpc
  readonly transport: CommandTransport
  readonly clock: Clock
  readonly placementDriver: PlacementDriver
  readonly stores: StoreCache
}

/** Makes one attempt on a region's leader: directly, or through another replica's store if the leader is unreachable. */
export class RouteSender {
  readonly #deps: RouteSenderDeps
  readonly #reachability: StoreReachability
  readonly #stalls: StallDetector

  constructor(deps: RouteSenderDeps) {
    this.#deps = deps
    this.#reachability = new StoreReachability(deps)
    this.#stalls = new StallDetector({ ...deps, reachability: this.#reachability })
  }

  /**
   * Sends to `route.store`, whose address is `address`. Fails like {@link CommandTransport.send}, and with ABORTED if
   * another store has become the leader.
   */
  send<Req, Res>(
    route: RegionRoute,
    address: string,
    command: TransportCommand<Req, Res>,
    request: Req,
    signal: AbortSignal | undefined,
  ): MaybePromise<Res> {
    const { transport, stores } = this.#deps
    // With one replica there is no other leader and no proxy.
    if (route.peers.length === 1) return transport.send(address, command, request, signal)
    const { store } = route
    const proxy = store.isUnreachable ? this.#reachability.pickProxy(route) : undefined
    if (proxy === undefined)
      return this.#watch(route, store, undefined, transport.send(address, command, request, signal))
    const forward = (proxyAddress: string | undefined) =>
      proxyAddress === undefined
        ? transport.send(address, command, request, signal)
        : transport.send(proxyAddress, command, request, signal, address)
    const response =
      proxy.address === undefined ? stores.fetch(proxy).then(forward, () => forward(undefined)) : forward(proxy.address)
    return this.#watch(route, store, proxy, response)
  }

  close(): void {
    this.#stalls.close()
  }

  #watch<Res>(
    route: RegionRoute,
    store: StoreEntry,
    proxy: StoreEntry | undefined,
    response: MaybePromise<Res>,
  ): MaybePromise<Res> {
    if (!isPromise(response)) return response

    const { proxyFailureCount } = store
    return new Promise((resolve, reject) => {
      const attempt: Attempt = { route, store, proxy, abandon: reject }
      this.#stalls.add(attempt)
      response.then(
        (value) => {
          this.#stalls.remove(attempt)
          resolve(value)
        },
        (error) => {
          // The late failure of an abandoned attempt says nothing about the present.
          if (this.#stalls.remove(attempt) && isConnectionFailure(error)) {
            // Concurrent failures through one proxy count once.
            if (proxy !== undefined) store.proxyFailureCount = proxyFailureCount + 1
            else if (error.status === rpcStatus.unavailable) store.isUnreachable = true
          }
          reject(error)
        },
      )
    })
  }
}
