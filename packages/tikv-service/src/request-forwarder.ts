import {
  type Clock,
  ClosedError,
  type Counter,
  type Instant,
  type MethodBinding,
  type MethodDefinition,
  type PlacementDriver,
  type Rpc,
  type RpcCall,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
} from '@stratakv/core'

const forwardedHostHeader = 'tikv-forwarded-host'
/** The list of stores is read again after this long, or after the shorter time if it lacks the requested address. */
const maxStoreListAgeMs = 60_000
const minStoreListAgeMs = 1000

export interface RequestForwarderDeps {
  /** Connects to the other stores. It should not carry Raft messages, which a slow client could otherwise delay. */
  readonly rpc: Rpc
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
  readonly clock: Clock
  readonly telemetry: Telemetry
}

/**
 * Forwards the calls that have the header `tikv-forwarded-host` to the store at that address, for a client that cannot
 * reach it (TiKV's `src/server/proxy.rs`). The header is not passed on, so a call is forwarded at most once. Only the
 * addresses of this cluster's stores are accepted: a client must not reach other hosts with this store's certificate.
 */
export class RequestForwarder {
  readonly #deps: RequestForwarderDeps
  readonly #counter: Counter
  #stores: { readonly addresses: Promise<ReadonlySet<string>>; readonly readAt: Instant } | undefined
  /** The result of the last successful read, which stays in use while PD is unavailable. */
  #knownAddresses: ReadonlySet<string> = new Set()

  constructor(deps: RequestForwarderDeps) {
    this.#deps = deps
    this.#counter = deps.telemetry.counter({
      name: 'tikv_grpc_proxy_msg_total',
      help: 'Calls that were forwarded to another store, by method and outcome',
      labels: ['type', 'success'],
    })
  }

  /**
   * Forwards a request, or returns `undefined` if it is meant for this store. The commands of BatchCommands are forwarded
   * one by one, so that each passes the interceptors of this store's port, which alone knows the client's identity.
   */
  forward<Req, Res>(method: MethodDefinition<Req, Res>, request: Req, call: RpcCall): Promise<Res> | undefined {
    const address = call.metadata(forwardedHostHeader)
    return address ? this.#forwardUnary(address, method, request, call) : undefined
  }

  /** Adds forwarding to a unary method of `tikvpb.Tikv` that is not a command. Returns other methods unchanged. */
  wrap(binding: MethodBinding): MethodBinding {
    const { method } = binding
    if (binding.style !== 'unary' || !method.path.startsWith('/tikvpb.Tikv/')) return binding
    return {
      ...binding,
      handle: (request, call) => this.forward(method, request, call) ?? binding.handle(request, call),
    }
  }

  async #forwardUnary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    { signal }: RpcCall,
  ): Promise<Res> {
    try {
      await this.#checkAddress(address)
      const response = await this.#deps.rpc.unary(address, method, request, { signal })
      this.#count(method.path, true)
      return response
    } catch (error) {
      this.#count(method.path, false)
      if (!(error instanceof ClosedError)) throw error
      throw new RpcStatusError(rpcStatus.unavailable, `cannot forward to ${address}: this store is shutting down`)
    }
  }

  /** @throws RpcStatusError UNAVAILABLE, so that a client with an outdated address looks it up again */
  async #checkAddress(address: string): Promise<void> {
    const { clock, placementDriver } = this.#deps
    const isKnown = this.#knownAddresses.has(address)
    const maxAgeMs = isKnown ? maxStoreListAgeMs : minStoreListAgeMs
    if (this.#stores === undefined || clock.now() - this.#stores.readAt >= maxAgeMs) {
      const addresses = placementDriver.stores({ includeTombstones: false }).then(
        (stores) => {
          this.#knownAddresses = new Set(stores.map((store) => store.address))
          return this.#knownAddresses
        },
        () => this.#knownAddresses,
      )
      this.#stores = { addresses, readAt: clock.now() }
    }
    if (!isKnown && !(await this.#stores.addresses).has(address))
      throw new RpcStatusError(
        rpcStatus.unavailable,
        `cannot forward to ${address}: it is not known as a store of this cluster`,
      )
  }

  #count(path: string, isSuccess: boolean): void {
    this.#counter.add(1, path.slice(path.lastIndexOf('/') + 1), isSuccess ? 'success' : 'fail')
  }
}
