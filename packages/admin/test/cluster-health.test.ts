// @module-tag slow
import { PdHttpClient } from '@stratakv/client/pd-http'
import { findClusterProblems } from '@stratakv/pd-server'
import { type ConfigInput, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it, onTestFinished } from 'vitest'
import { anyPorts } from '../../server/test/support/test-node.ts'
import { deleteKeyspace, inspectCluster } from '../src/index.ts'
import { pdOf } from './support/stopped-node.ts'

async function startNode(config: ConfigInput): Promise<StorageNode> {
  const quick = {
    'storage.engine': 'memory',
    'raftstore.pd-store-heartbeat-tick-interval': 1000,
    'raftstore.pd-heartbeat-tick-interval': 1000,
  } as const
  const node = await StorageNode.open({ config: { ...anyPorts, ...quick, ...config } })
  onTestFinished(() => node.close())
  await node.serve()
  return node
}

/** The first node runs PD, and keeps the only leader. */
async function startCluster(storeCount: number) {
  const first = await startNode({})
  const cluster = { endpoints: [(await first.serve()).pd] }
  const addStore = (config: ConfigInput = {}) => startNode({ 'pd.endpoints': cluster.endpoints, ...config })
  const pd = pdOf(first)
  await pd.coordinator.schedulers.remove('balance-leader-scheduler')
  const nodes = [first]
  while (nodes.length < storeCount) nodes.push(await addStore())
  await expect.poll(() => pd.replication().replicatedCount).toBe(pd.regions.count)
  return { nodes, cluster, pd, addStore }
}

it('names a store that has just stopped, and advises its removal once that works', { tags: 'long' }, async () => {
  const { nodes, cluster, pd, addStore } = await startCluster(3)
  expect(await inspectCluster(cluster)).toEqual([])

  const { storeId } = nodes[2]!.store
  await nodes[2]!.close()
  const detail = expect.stringContaining(`store ${storeId} (`)
  expect(await inspectCluster(cluster)).toContainEqual(expect.objectContaining({ severity: 'error', detail }))
  const action = () => findClusterProblems(pd).find(({ type }) => type === 'store-down')?.advice.action
  await expect.poll(action).toEqual({ kind: 'restart' })

  await addStore()
  const path = `/store/${storeId}`
  expect(action()).toEqual({ kind: 'pd-request', method: 'DELETE', path })
  await new PdHttpClient(cluster).change('DELETE', path)
  await expect.poll(() => findClusterProblems(pd)).toEqual([])
  expect(await inspectCluster(cluster)).toEqual([])
})

it('names a store with a wrong advertised address, which the other stores report too', async () => {
  const { nodes, cluster, pd, addStore } = await startCluster(1)
  const { storeId } = (await addStore({ 'server.advertise-addr': '127.0.0.1:1' })).store
  const detail = expect.stringContaining(`store ${storeId} (127.0.0.1:1)`)
  expect(await inspectCluster(cluster)).toMatchObject([{ code: 'STORE_UNREACHABLE', detail }])

  const firstId = nodes[0]!.store.storeId
  await expect.poll(() => pd.storeRecord(firstId)!.stats!.probes).toEqual({ [storeId]: false })
  await expect.poll(() => pd.storeRecord(storeId)!.stats!.probes).toEqual({ [firstId]: true })
  expect(pd.storeRecord(firstId)!.stats!.pdMemberId).toBe(Number(pd.memberId))
  expect(pd.storeRecord(storeId)!.stats!.pdMemberId).toBeUndefined()
})

it('names a store whose status port is closed, and accepts its different election timeout', async () => {
  const { cluster, pd, addStore } = await startCluster(1)
  const { storeId } = (await addStore({ 'raftstore.raft-election-timeout-ticks': 60 })).store
  await pd.putStore({ ...pd.storeRecord(storeId)!.meta, statusAddress: '127.0.0.1:1' })
  await expect.poll(() => pd.storeRecord(storeId)!.stats).toBeDefined()
  expect(await inspectCluster(cluster)).toMatchObject([
    { code: 'STATUS_PORT_UNREACHABLE', detail: expect.stringContaining(`store ${storeId} (127.0.0.1:1)`) },
  ])
})

it('reports a store of version 0.2.0, which registers no Git hash, beside a later one', async () => {
  const { nodes, cluster, pd } = await startCluster(3)
  for (const [index, { store }] of nodes.entries())
    await pd.putStore({ ...pd.storeRecord(store.storeId)!.meta, gitHash: index === 0 ? '' : 'abc' })
  expect(await inspectCluster(cluster)).toMatchObject([{ code: 'MIXED_VERSIONS' }])
})

it('names a store that a failure has stopped, although its process responds', async () => {
  const { nodes, cluster } = await startCluster(3)
  internalsOf(nodes[2]!.store).raftStore.failAsRemoved()
  const detail = expect.stringContaining(`A failure has stopped store ${nodes[2]!.store.storeId} (`)
  await expect.poll(async () => (await inspectCluster(cluster))[0]).toMatchObject({ code: 'STORE_DOWN', detail })
})

it('reports an interrupted keyspace deletion, but not a keyspace that is only archived', { tags: 'long' }, async () => {
  const { cluster, pd } = await startCluster(1)
  const http = new PdHttpClient(cluster)
  for (const name of ['kept', 'shop']) await pd.keyspaces.create({ name })
  for (const state of ['DISABLED', 'ARCHIVED']) await http.callV2('PUT', '/keyspaces/kept/state', { state })

  const deletion = deleteKeyspace(cluster, 'shop')
  await expect.poll(() => pd.keyspaces.byName('shop')!.state).toBe('archived')
  const command = `stratakv keyspace delete --yes shop --pd ${cluster.endpoints[0]}`
  expect(await inspectCluster(cluster)).toMatchObject([{ code: 'KEYSPACE_DELETION_UNFINISHED', command }])
  await deletion
  expect(await inspectCluster(cluster)).toEqual([])
})
