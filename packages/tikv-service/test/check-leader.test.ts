import { emptyBytes, type Region, type StoreMeta, unary } from '@stratakv/core'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { tikvMethods } from '@stratakv/proto'
import { CheckLeaderResponse } from '@stratakv/proto/kvrpcpb'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { CheckLeaderClient } from '../src/check-leader-client.ts'

/** Confirms the leadership of store 1 for regions with these stores. Store 2 agrees and store 3 never responds. */
async function confirmedAfter(elapsedMs: number, storesOfRegions: readonly number[][]) {
  const clock = simulatedClock()
  const servers = new InProcessServers()
  servers.serve('store:2', [
    unary(tikvMethods.checkLeader, ({ regions }) =>
      CheckLeaderResponse.create({ regions: regions.map(({ regionId }) => regionId) }),
    ),
  ])
  servers.serve('store:3', [unary(tikvMethods.checkLeader, () => new Promise<never>(() => {}))])
  const placementDriver = { store: async (id: number) => ({ address: `store:${id}` }) as StoreMeta }
  const rpc = inProcessRpc({ clock }, servers)
  const views = storesOfRegions.map((storeIds, index) => {
    const peers = storeIds.map((storeId) => ({ id: storeId, storeId, role: 'voter' as const }))
    const epoch = { confVer: 1, version: 1 }
    const region: Region = { id: index + 1, startKey: emptyBytes, endKey: emptyBytes, epoch, peers }
    return { region, term: 5, appliedIndex: 5, isLeadershipConfirmed: false }
  })
  let confirmed: number[] | undefined
  void new CheckLeaderClient({ storeId: 1, placementDriver, rpc, advanceIntervalMs: 2000 })
    .confirm(views)
    .then((ids) => {
      confirmed = [...ids]
    })
  await clock.advance(elapsedMs)
  return confirmed
}

it('CheckLeader does not wait for a partitioned store once a quorum has responded', async () => {
  expect(await confirmedAfter(1, [[1, 2, 3]])).toEqual([1])
})

it('CheckLeader times out for a region without a quorum after one advance interval', async () => {
  expect(
    await confirmedAfter(2001, [
      [1, 2],
      [1, 3],
    ]),
  ).toEqual([1])
})
