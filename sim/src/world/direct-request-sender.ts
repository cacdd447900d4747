import { apiVersionNamed, keyspaceKey } from '@stratakv/api-v2'
import { type MethodDefinition, type Rpc, RpcStatusError } from '@stratakv/core'
import { APIVersion, Context } from '@stratakv/proto/kvrpcpb'
import { Peer } from '@stratakv/proto/metapb'
import { regionKey, simulatedKeyspace } from './region-keys.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

const timeoutMs = 2000

/** Sends individual transactional requests to region leaders, without the client's retries and lock resolution. */
export class DirectRequestSender {
  readonly #cluster: SimulatedCluster
  readonly #rpc: Rpc

  constructor(cluster: SimulatedCluster) {
    const { host, clock } = cluster.addClient()
    this.#cluster = cluster
    this.#rpc = cluster.servers.createClient(host, clock)
  }

  /** Encodes a key for a request, adding the keyspace prefix in API V2. */
  encodeKey(text: string): Uint8Array {
    const key = new TextEncoder().encode(text)
    return apiVersionNamed(this.#cluster.apiVersion).hasKeyspaces ? keyspaceKey('txn', simulatedKeyspace.id, key) : key
  }

  /** Resolves to `undefined` after a region error or a network error. */
  async send<Req, Res extends { regionError?: unknown }>(
    key: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
  ): Promise<Res | undefined> {
    const { pd, apiVersion } = this.#cluster
    const { region, leader } = pd.regions.byKey(regionKey(apiVersion, 'txn', key)) ?? {}
    if (region === undefined || leader === undefined) return undefined
    const context = Context.create({
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: Peer.create({ id: leader.id, storeId: leader.storeId }),
      apiVersion: apiVersionNamed(apiVersion).hasKeyspaces ? APIVersion.V2 : APIVersion.V1,
    })
    try {
      const { address } = this.#cluster.machineOf(leader.storeId)!
      const response = await this.#rpc.unary(address, method, { ...request, context }, { timeoutMs })
      return response.regionError === undefined ? response : undefined
    } catch (error) {
      if (error instanceof RpcStatusError) return undefined
      throw error
    }
  }
}
