import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { GetAllStoresRequest, GetMembersRequest, GetRegionRequest, RequestHeader } from '@stratakv/proto/pdpb'
import type { Endpoints } from '@stratakv/server'
import { type ConfigInput, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import type { ConfigKeyName } from '../../src/config/keys.ts'
import { pdMethods, RpcClient, tikvMethods } from './rpc-client.ts'

/** Configuration that lets the store and PD take any free port. */
export const anyPorts = {
  'server.addr': '127.0.0.1:0',
  'embedded-pd.addr': '127.0.0.1:0',
} as const satisfies Partial<Record<ConfigKeyName, string>>

/** The routing information that a client gets from PD before it calls the store. */
export interface Route {
  readonly clusterId: bigint
  readonly storeId: number
  /** Context for requests to the only region, which has all keys. */
  readonly context: kvrpcpb.Context
}

/** A serving node, with clients for its store and its PD. */
export interface ServedTestNode extends AsyncDisposable {
  readonly node: StorageNode
  readonly endpoints: Endpoints
  readonly store: RpcClient
  readonly pd: RpcClient
  readonly route: Route
}

/** Opens and serves a node, by default with API V1. It keeps its data in memory unless `options` names a directory. */
export async function serveTestNode(
  config: ConfigInput = {},
  options: Omit<StorageNodeOptions, 'config'> = {},
): Promise<ServedTestNode> {
  const engine = options.dataDir === undefined ? ({ 'storage.engine': 'memory' } as const) : {}
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    ...options,
    config: { ...anyPorts, ...engine, ...config },
  })
  const endpoints = await node.serve()
  const store = new RpcClient(endpoints.store)
  const pd = new RpcClient(endpoints.pd)
  return {
    node,
    endpoints,
    store,
    pd,
    route: await findRoute(pd),
    async [Symbol.asyncDispose]() {
      store[Symbol.dispose]()
      pd[Symbol.dispose]()
      await node.close()
    },
  }
}

/** Discovers the route as a client would, starting from PD's address. */
export async function findRoute(pd: RpcClient): Promise<Route> {
  const { header } = await pd.call(pdMethods.getMembers, GetMembersRequest.create())
  const clusterId = header!.clusterId
  const requestHeader = RequestHeader.create({ clusterId })
  const { region } = await pd.call(
    pdMethods.getRegion,
    GetRegionRequest.create({ header: requestHeader, regionKey: bytes('') }),
  )
  const { stores } = await pd.call(pdMethods.getAllStores, GetAllStoresRequest.create({ header: requestHeader }))
  const context = kvrpcpb.Context.create({
    regionId: region!.id,
    regionEpoch: region!.regionEpoch,
    peer: region!.peers[0],
  })
  return { clusterId, storeId: stores[0]!.id, context }
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

/** Puts one pair, and throws if the response has an error. */
export async function rawPut(store: RpcClient, { context }: Route, key: string, value: string): Promise<void> {
  const request = kvrpcpb.RawPutRequest.create({ context, key: bytes(key), value: bytes(value) })
  const { error, regionError } = await store.call(tikvMethods.rawPut, request)
  if (error !== '' || regionError !== undefined) throw new Error(error || regionError!.message)
}

/** Returns `undefined` if the key is not found. */
export async function rawGet(store: RpcClient, { context }: Route, key: string): Promise<string | undefined> {
  const request = kvrpcpb.RawGetRequest.create({ context, key: bytes(key) })
  const { value, notFound, error, regionError } = await store.call(tikvMethods.rawGet, request)
  if (error !== '' || regionError !== undefined) throw new Error(error || regionError!.message)
  return notFound ? undefined : new TextDecoder().decode(value)
}
