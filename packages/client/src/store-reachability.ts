import { type Clock, type Rpc, RpcStatusError, rpcStatus } from '@stratakv/core'
import { healthMethods } from '@stratakv/proto'
import type { RegionRoute } from './region-route.ts'
import type { StoreCache, StoreEntry } from './store-cache.ts'

/** A store that does not respond to a health check within this time counts as unreachable. */
const probeTimeoutMs = 2000
/** Minimum time between two health checks of an unreachable store. */
const probeIntervalMs = 500

/** True if the call failed because of the network or a stopped store, and not because the store rejected it. */
export function isConnectionFailure(error: unknown): error is RpcStatusError {
  if (!(error instanceof RpcStatusError)) return false
  return error.status === rpcStatus.unavailable || error.status === rpcStatus.deadlineExceeded
}

/**
 * Tracks the stores that this client cannot reach, and picks another store to forward requests to them (client-go's
 * `enable-forwarding`).
 */
export class StoreReachability {
  readonly #deps: { readonly rpc: Rpc; readonly clock: Clock; readonly stores: StoreCache }
  readonly #probes = new Map<StoreEntry, Promise<RpcStatusError | undefined>>()
  readonly #nextProbeAt = new Map<StoreEntry, number>()

  constructor(deps: { readonly rpc: Rpc; readonly clock: Clock; readonly stores: StoreCache }) {
    this.#deps = deps
  }

  /**
   * Returns the store through which to reach the route's unreachable target, or `undefined` if no other replica is
   * reachable either. Each failure through a proxy selects the next one, because it may be cut off from the target too.
   */
  pickProxy(route: RegionRoute): StoreEntry | undefined {
    const { stores, clock } = this.#deps
    const replicas = route.peers.map(({ storeId }) => stores.entry(storeId))
    for (const store of replicas)
      if (store.isUnreachable && clock.now() >= (this.#nextProbeAt.get(store) ?? 0)) void this.probe(store)
    const proxies = replicas.filter(({ isUnreachable }) => !isUnreachable)
    return proxies[route.store.proxyFailureCount % proxies.length]
  }

  /** Sends a health check and records the result. Resolves to the error if the store is unreachable; never rejects. */
  probe(store: StoreEntry): Promise<RpcStatusError | undefined> {
    let probe = this.#probes.get(store)
    if (probe === undefined) {
      probe = this.#check(store).finally(() => {
        this.#probes.delete(store)
        this.#nextProbeAt.set(store, this.#deps.clock.now() + probeIntervalMs)
      })
      this.#probes.set(store, probe)
    }
    return probe
  }

  async #check(store: StoreEntry): Promise<RpcStatusError | undefined> {
    const { rpc, stores } = this.#deps
    const address = store.address ?? (await stores.fetch(store).catch(() => undefined))
    if (address === undefined) return undefined
    try {
      await rpc.unary(address, healthMethods.check, { service: '' }, { timeoutMs: probeTimeoutMs })
    } catch (error) {
      store.isUnreachable = isConnectionFailure(error)
      return isConnectionFailure(error) ? error : undefined
    }
    store.isUnreachable = false
    return undefined
  }
}
