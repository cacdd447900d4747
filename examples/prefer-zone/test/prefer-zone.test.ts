// @module-tag low-risk
// @module-tag long
import { PdHttpClient, type PdRegions } from '@stratakv/client/pd-http'
import { type ConfigInput, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { preferZone } from '@stratakv-examples/prefer-zone'
import { expect, it } from 'vitest'

function openNode(zone: string, config: ConfigInput, options?: StorageNodeOptions): Promise<StorageNode> {
  const common = {
    'storage.engine': 'memory',
    'server.addr': '127.0.0.1:0',
    'server.labels': { zone },
    'raftstore.pd-store-heartbeat-tick-interval': 1000,
  } as const
  return StorageNode.open({ ...options, config: { ...common, ...config } })
}

it("appears in PD's HTTP API, and moves all leaders to its zone", async () => {
  await using us = await openNode('us', { 'embedded-pd.addr': '127.0.0.1:0' }, { schedulers: [preferZone('eu')] })
  const endpoints = [(await us.serve()).pd]
  const splitKeys = ['b', 'c', 'd'].map((key) => new TextEncoder().encode(key))
  await us.store.split(us.store.leaderRegions[0]!, splitKeys)
  await using asia = await openNode('asia', { 'pd.endpoints': endpoints })
  await using eu = await openNode('eu', { 'pd.endpoints': endpoints })
  await Promise.all([asia.serve(), eu.serve()])

  const pd = new PdHttpClient({ endpoints })
  expect(await pd.get('/schedulers')).toEqual(expect.arrayContaining(['prefer-zone', 'balance-leader-scheduler']))
  // Without the scheduler, balance-leader would leave each store with one or two of the four leaders.
  const leaders = async () => (await pd.get<PdRegions>('/regions')).regions?.map(({ leader }) => leader?.store_id)
  await expect.poll(leaders).toEqual(Array(4).fill(eu.store.storeId))
  expect(eu.store.leaderRegions).toHaveLength(4)

  await pd.change('POST', '/schedulers/prefer-zone', { delay: 3600 })
  expect(await pd.get('/schedulers?status=paused')).toEqual(['prefer-zone'])
})
