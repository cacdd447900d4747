import { type Rpc, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { etcdKvMethods, pdMethods, tikvMethods } from '@stratakv/proto'
import { PutRequest, RangeRequest } from '@stratakv/proto/etcdserverpb'
import { Context, RawGetRequest, RawPutRequest } from '@stratakv/proto/kvrpcpb'
import { GetMembersRequest, GetRegionRequest, GetStoreRequest, RequestHeader } from '@stratakv/proto/pdpb'

const [key, value] = [Uint8Array.of(107), Uint8Array.of(118)]
/** Timeout for requests to a server that has reported that it is ready. */
const options = { timeoutMs: 10_000 }

/** Puts a key and gets it back over a new connection, like a client that knows only PD's address. */
export function putAndGetTikv(pdAddress: string): Promise<void> {
  return withRpc(async (rpc) => {
    const { header } = await rpc.unary(pdAddress, pdMethods.getMembers, GetMembersRequest.create(), options)
    const requestHeader = RequestHeader.create({ clusterId: header!.clusterId })
    const route = await rpc.unary(
      pdAddress,
      pdMethods.getRegion,
      GetRegionRequest.create({ header: requestHeader, regionKey: key }),
      options,
    )
    const peer = route.region!.peers[0]!
    const { store } = await rpc.unary(
      pdAddress,
      pdMethods.getStore,
      GetStoreRequest.create({ header: requestHeader, storeId: peer.storeId }),
      options,
    )
    const context = Context.create({ regionId: route.region!.id, regionEpoch: route.region!.regionEpoch, peer })
    const put = RawPutRequest.create({ context, key, value })
    const putResponse = await rpc.unary(store!.address, tikvMethods.rawPut, put, options)
    if (putResponse.error !== '' || putResponse.regionError !== undefined) throw new Error('stratakv rejected the put')
    const getResponse = await rpc.unary(
      store!.address,
      tikvMethods.rawGet,
      RawGetRequest.create({ context, key }),
      options,
    )
    expectValue('stratakv', getResponse.value)
  })
}

export function putAndGetEtcd(address: string): Promise<void> {
  return withRpc(async (rpc) => {
    await rpc.unary(address, etcdKvMethods.put, PutRequest.create({ key, value }), options)
    const { kvs } = await rpc.unary(address, etcdKvMethods.range, RangeRequest.create({ key }), options)
    expectValue('etcd', kvs[0]?.value)
  })
}

async function withRpc(run: (rpc: Rpc) => Promise<void>): Promise<void> {
  const rpc = grpcRpc({ clock: systemClock(), random: systemRandom() })
  try {
    await run(rpc)
  } finally {
    await rpc.close()
  }
}

function expectValue(server: string, actual: Uint8Array | undefined): void {
  if (actual?.length !== 1 || actual[0] !== value[0])
    throw new Error(`${server} did not return the value that was just written`)
}
