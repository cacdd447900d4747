import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, type ServedTestNode, serveTestNode } from './support/test-node.ts'

let served: ServedTestNode

beforeAll(async () => {
  served = await serveTestNode()
})
afterAll(async () => served[Symbol.asyncDispose]())

function split(fields: Partial<kvrpcpb.SplitRegionRequest>) {
  const request = kvrpcpb.SplitRegionRequest.create({ context: served.route.context, ...fields })
  return served.store.call(tikvMethods.splitRegion, request)
}

it('splits a region at the requested keys, and returns the new regions', async () => {
  const { context } = served.route
  const { regionError, regions } = await split({ splitKeys: [bytes('m'), bytes('c'), bytes('m')] })
  expect(regionError).toBeUndefined()
  const [c, m] = [encodeBytes(bytes('c')), encodeBytes(bytes('m'))]
  expect(regions.map(({ startKey, endKey }) => [startKey, endKey])).toEqual([
    [bytes(''), c],
    [c, m],
    [m, bytes('')],
  ])
  // The client's epoch is now stale, so the error lists all resulting regions.
  const stale = await split({ splitKey: bytes('x') })
  expect(stale.regionError?.epochNotMatch?.currentRegions).toEqual(regions.toReversed())
  const last = {
    ...context,
    regionId: regions[2]!.id,
    regionEpoch: regions[2]!.regionEpoch,
    peer: regions[2]!.peers[0],
  }
  expect((await split({ context: last, splitKey: bytes('a') })).regionError?.keyNotInRegion?.key).toEqual(
    encodeBytes(bytes('a')),
  )
  const halves = await split({ context: last, splitKey: bytes('raw'), isRawKv: true })
  expect(halves.left?.endKey, 'a raw key is not encoded').toEqual(bytes('raw'))
  expect(halves.right?.startKey).toEqual(bytes('raw'))
  // The regions of the first split are not news to a client that has the epoch from that split.
  const staleAgain = await split({ context: last, splitKey: bytes('x') })
  expect(staleAgain.regionError?.epochNotMatch?.currentRegions).toEqual([halves.right, halves.left])
})

it('destroying a range deletes its keys in all regions, and no others', async () => {
  const { raw } = served.node
  for (const key of ['a', 'b', 'd', 'n', 'x', 'z']) await raw.put(encodeBytes(bytes(key)), 'v')
  const request = { context: undefined, startKey: bytes('b'), endKey: bytes('x') }
  await served.store.call(tikvMethods.unsafeDestroyRange, request)
  const left: string[] = []
  for await (const { key } of raw.scan({})) left.push(String.fromCharCode(key[0]!))
  expect(left).toEqual(['a', 'x', 'z'])
})
