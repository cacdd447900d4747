import type { Socket } from 'node:net'
import { createClient, type TikvClient } from '@stratakv/client'
import { type Clock, noTelemetry, type PlacementDriver, type Rpc, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { type Greeting, ownerAddress } from './directory-socket.ts'
import { clientOptionsOf, type LocalNode } from './local-node.ts'

export interface OwnerClientsDeps {
  readonly clock: Clock
  readonly openSocket: () => Promise<Socket>
  /** Returns the node while it is open in this thread. */
  readonly localNode: () => LocalNode | undefined
  /** Says why calls get no response. */
  readonly explainOutage: () => string
}

/** The clients whose calls, snapshots and change feeds continue when the owner of a directory changes. */
export class OwnerClients {
  readonly #localNode: OwnerClientsDeps['localNode']
  readonly #rpc: Rpc
  readonly #pd: PdClient
  readonly #create: (rpc: Rpc, placementDriver: PlacementDriver) => TikvClient
  #remote: TikvClient | undefined
  #localFirst: TikvClient | undefined

  constructor({ clock, openSocket, localNode, explainOutage }: OwnerClientsDeps, greeting: Greeting) {
    const deps = { clock, random: systemRandom(), telemetry: noTelemetry() }
    const clusterId = BigInt(greeting.clusterId)
    this.#localNode = localNode
    this.#rpc = grpcRpc({ ...deps, openSocket }, { minReconnectDelayMs: 0 })
    this.#pd = new PdClient({ ...deps, rpc: this.#rpc }, { endpoints: [ownerAddress], clusterId })
    this.#create = (rpc, placementDriver) =>
      createClient({ ...deps, rpc, placementDriver, clusterId }, { ...clientOptionsOf(greeting), explainOutage })
  }

  /** Sends all calls through the socket. */
  get remote(): TikvClient {
    this.#remote ??= this.#create(this.#rpc, this.#pd)
    return this.#remote
  }

  /** For a reader or a tool, whose node may step down at any time. It uses the socket only while this thread has no node. */
  get localFirst(): TikvClient {
    this.#localFirst ??= this.#create(this.#localFirstRpc(), this.#localFirstPd())
    return this.#localFirst
  }

  async close(): Promise<void> {
    await Promise.all([this.#remote?.close(), this.#localFirst?.close()])
    this.#pd.close()
    await this.#rpc.close()
  }

  #localFirstRpc(): Rpc {
    const current = () => this.#localNode()?.rpc ?? this.#rpc
    return {
      supports: { prefersBatching: false },
      unary: (_, method, request, options) => current().unary(ownerAddress, method, request, options),
      stream: (_, method, options) => current().stream(ownerAddress, method, options),
      close: async () => {},
    }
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
    return new Proxy(this.#pd, {
      get(pd, name) {
        const member = Reflect.get(pd, name)
        return typeof member === 'function' ? (...args: unknown[]) => call(name, args) : member
      },
    })
  }
}
