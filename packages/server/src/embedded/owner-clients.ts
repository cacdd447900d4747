import type { Socket } from 'node:net'
import { type ClientOptions, createClient, type TikvClient } from '@stratakv/client'
import { type Clock, noTelemetry, type PlacementDriver, type Rpc, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { type Greeting, ownerAddress } from './directory-socket.ts'
import type { LocalNode } from './local-node.ts'

export interface OwnerClientsDeps {
  readonly clock: Clock
  readonly openSocket: () => Promise<Socket>
  /** Returns the node while it is open in this thread. */
  readonly localNode: () => LocalNode | undefined
  /** Says why calls get no response. */
  readonly explainOutage: () => string
  /** Throws if calls need not wait, because this opener has to refuse the present owner. */
  readonly checkRetryable: () => void
}

/**
 * The clients of one handle. They belong to no node, so their calls, snapshots and change feeds continue when the node
 * restarts or the owner changes.
 */
export class OwnerClients {
  readonly #localNode: OwnerClientsDeps['localNode']
  readonly #rpc: Rpc
  readonly #pd: PdClient
  readonly #create: (rpc: Rpc, placementDriver: PlacementDriver, options?: ClientOptions) => TikvClient
  #remote: TikvClient | undefined
  #localFirst: TikvClient | undefined

  constructor({ clock, openSocket, localNode, explainOutage, checkRetryable }: OwnerClientsDeps, greeting: Greeting) {
    const deps = { clock, random: systemRandom(), telemetry: noTelemetry() }
    const clusterId = BigInt(greeting.clusterId)
    this.#localNode = localNode
    this.#rpc = grpcRpc({ ...deps, openSocket }, { minReconnectDelayMs: 0 })

    // PD's client has retries of its own, which any error but a gRPC status ends.
    const pdRpc = switchingRpc(() => {
      checkRetryable()
      return this.#rpc
    })
    this.#pd = new PdClient({ ...deps, rpc: pdRpc }, { endpoints: [ownerAddress], clusterId })

    const keyspace = greeting.hasKeyspaces ? { id: 0, name: 'DEFAULT' } : undefined
    const shared = { keyspace, retriesDiskFull: false, explainOutage, checkRetryable }
    this.#create = (rpc, placementDriver, options) =>
      createClient({ ...deps, rpc, placementDriver, clusterId }, { ...shared, ...options })
  }

  /** Sends all calls through the socket, in batches. */
  get remote(): TikvClient {
    this.#remote ??= this.#create(this.#rpc, this.#pd)
    return this.#remote
  }

  /** Uses the socket only while this thread has no node. */
  get localFirst(): TikvClient {
    this.#localFirst ??= this.#create(
      switchingRpc(() => this.#localNode()?.rpc ?? this.#rpc),
      this.#localFirstPd(),
      {
        requestSource: 'embedded',
        localCommit: (plan, options) => this.#localNode()?.commit?.(plan, options) ?? Promise.resolve('no-effect'),
      },
    )
    return this.#localFirst
  }

  async close(): Promise<void> {
    await Promise.all([this.#remote?.close(), this.#localFirst?.close()])
    this.#pd.close()
    await this.#rpc.close()
  }

  /** All calls of a client to PD are asynchronous, and can be repeated. */
  #localFirstPd(): PlacementDriver {
    const call = async (name: string | symbol, args: unknown[]) => {
      const node = this.#localNode()
      const callOn = (pd: PlacementDriver) => Reflect.apply(Reflect.get(pd, name), pd, args)
      try {
        return await callOn(node?.store.placementDriver ?? this.#pd)
      } catch (error) {
        if (!node?.isClosed) throw error
        return callOn(this.#pd)
      }
    }
    // Each read and write needs a timestamp, and the client sets a timer unless it gets a resolved promise.
    const timestamps = async (count: number) => this.#localNode()?.tryTimestamps(count) ?? call('timestamps', [count])

    return new Proxy(this.#pd, {
      get(pd, name) {
        if (name === 'timestamps') return timestamps
        const member = Reflect.get(pd, name)
        return typeof member === 'function' ? (...args: unknown[]) => call(name, args) : member
      },
    })
  }
}

/** Sends each call to the owner through the result of `current`. */
function switchingRpc(current: () => Rpc): Rpc {
  return {
    supports: { prefersBatching: false },
    unary: (_, method, request, options) => current().unary(ownerAddress, method, request, options),
    stream: (_, method, options) => current().stream(ownerAddress, method, options),
    close: async () => {},
  }
}
