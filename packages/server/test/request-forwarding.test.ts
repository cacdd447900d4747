import { noTelemetry, type RpcCall, rpcStatus, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { tikvMethods } from '@stratakv/proto'
import { Context, RawGetRequest } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest, type BatchCommandsResponse } from '@stratakv/proto/tikvpb'
import { RequestForwarder } from '@stratakv/tikv-service'
import { afterAll, expect, it } from 'vitest'
import { StorageNode } from '../src/index.ts'

const config = {
  'storage.engine': 'memory',
  'storage.api-version': 1,
  'server.status-addr': '',
  'server.addr': '127.0.0.1:0',
  'replication.max-replicas': 1,
} as const
const leader = await StorageNode.open({ config: { ...config, 'embedded-pd.addr': '127.0.0.1:0' } })
const { pd, store: leaderAddress } = await leader.serve()
const proxy = await StorageNode.open({ config: { ...config, 'pd.endpoints': [pd!] } })
const { store: proxyAddress } = await proxy.serve()
const rpc = grpcRpc({ clock: systemClock(), random: systemRandom() })
afterAll(async () => {
  await rpc.close()
  await proxy.close()
  await leader.close()
})

await leader.raw.put('key', 'value')
const { id, epoch, peers } = leader.store.regions[0]!
const context = Context.create({ regionId: id, regionEpoch: epoch, peer: { ...peers[0]!, role: 0, isWitness: false } })
const request = RawGetRequest.create({ context, key: Buffer.from('key') })
const to = (address: string) => ({ metadata: { 'tikv-forwarded-host': address } })

function batchGet(address: string): Promise<BatchCommandsResponse> {
  return new Promise((resolve, reject) => {
    const stream = rpc.stream(proxyAddress, tikvMethods.batchCommands, to(address))
    stream.onMessage(resolve)
    stream.onEnd(reject)
    stream.write(
      BatchCommandsRequest.create({ requests: [{ cmd: { case: 'rawGet', value: request } }], requestIds: [7] }),
    )
    stream.halfClose()
  })
}

it('forwards a unary call that has the header', async () => {
  expect((await rpc.unary(proxyAddress, tikvMethods.rawGet, request)).regionError).toBeDefined()
  const { value } = await rpc.unary(proxyAddress, tikvMethods.rawGet, request, to(leaderAddress))
  expect(Buffer.from(value).toString()).toBe('value')
})

it('forwards BatchCommands', async () => {
  const { responses, requestIds } = await batchGet(leaderAddress)
  expect(requestIds).toEqual([7])
  expect(Buffer.from((responses[0]!.cmd!.value as { value: Uint8Array }).value).toString()).toBe('value')
})

it('forwards only to the stores of its cluster', async () => {
  const refusal = { status: rpcStatus.unavailable, message: expect.stringContaining('not known as a store') }
  await expect(rpc.unary(proxyAddress, tikvMethods.rawGet, request, to(pd!))).rejects.toMatchObject(refusal)
  await expect(batchGet(pd!)).rejects.toMatchObject(refusal)
})

it('responds with UNAVAILABLE once the connections for forwarding are closed', async () => {
  const closed = grpcRpc({ clock: systemClock(), random: systemRandom() })
  await closed.close()
  const { placementDriver } = leader
  const forwarder = new RequestForwarder({
    rpc: closed,
    placementDriver,
    clock: systemClock(),
    telemetry: noTelemetry(),
  })
  const call = { metadata: () => leaderAddress } as unknown as RpcCall
  await expect(forwarder.forward(tikvMethods.rawGet, request, call)).rejects.toMatchObject({
    status: rpcStatus.unavailable,
  })
})
