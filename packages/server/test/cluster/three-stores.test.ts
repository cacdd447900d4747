import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DeadlockError, UndeterminedError } from '@stratakv/client'
import { silentLogger, sleep, systemClock } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { peerToMessage } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { dataKey } from '@stratakv/raftstore'
import { type Config, StorageNode } from '@stratakv/server'
import { findRocksdbFailure, internalsOf } from '@stratakv/server/internal'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { RpcClient, tikvMethods } from '../support/rpc-client.ts'
import { bytes } from '../support/test-node.ts'

/** Short intervals, so that what takes minutes in production takes seconds. */
const fastConfig: Partial<Config> = {
  'storage.engine': (await findRocksdbFailure(tmpdir())) ? 'sqlite' : 'rocksdb',
  'server.addr': '127.0.0.1:0',
  'server.status-addr': '',
  'embedded-pd.addr': '127.0.0.1:0',
  'raftstore.raft-base-tick-interval': 50,
  'raftstore.pd-heartbeat-tick-interval': 1000,
  'raftstore.pd-store-heartbeat-tick-interval': 1000,
}

const livenessIntervalMs = 250

let parent: string
const nodes: StorageNode[] = []

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'stratakv-cluster-'))
})
afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.close()
  await rm(parent, { recursive: true })
})

async function startNode(
  name: string,
  config: Partial<Config>,
  logger = silentLogger(),
): Promise<{ node: StorageNode; pd: string }> {
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    dataDir: join(parent, name),
    logger,
    config: { ...fastConfig, ...config },
  })
  nodes.push(node)
  const { pd } = await node.serve()
  return { node, pd }
}

/** Polls until the condition holds, bounded by the test's timeout. */
async function until(condition: () => Promise<boolean>): Promise<void> {
  const clock = systemClock()
  while (!(await condition())) await sleep(clock, 50)
}

/** Resolves when the region of the first key has a voter on three stores. */
function threeVoters({ placementDriver }: StorageNode): Promise<void> {
  return until(async () => {
    const route = await placementDriver.regionByKey(new Uint8Array(0))
    const { peers } = route!.region
    return peers.length === 3 && peers.every(({ role }) => role === 'voter')
  })
}

describe('three stores', () => {
  it("replicate the first store's data, and serve it under a new leader", async () => {
    const { node: first, pd } = await startNode('one', { 'schedule.leader-schedule-limit': 0 })
    for (let at = 0; at < 100; at++) await first.raw.put(`key ${at}`, `value ${at}`)
    const { node: second } = await startNode('two', { 'pd.endpoints': [pd] })
    const { node: third } = await startNode('three', { 'pd.endpoints': [pd] })
    await threeVoters(first)
    for (const node of [second, third]) {
      const text = new TextDecoder().decode(await node.raw.get('key 42'))
      expect(text).toBe('value 42')
    }
    await second.raw.put('since', 'then')
    expect(new TextDecoder().decode(await third.raw.get('since'))).toBe('then')

    // The first node also hosts PD, so it must keep running.
    await internalsOf(first.store).raftStore.evictLeaders(60_000)
    expect(first.store.leaderRegions).toEqual([])
    expect(new TextDecoder().decode(await third.raw.get('key 42'))).toBe('value 42')
  })

  it('let the last one close although a write on it has lost its quorum', async () => {
    const logger = { ...silentLogger(), info: vi.fn() }
    const config = { 'server.graceful-shutdown-timeout': 3_600_000, 'raftstore.raft-election-timeout-ticks': 10_000 }
    const { node: first, pd } = await startNode('one', config, logger)
    const others = [
      await startNode('two', { 'pd.endpoints': [pd] }),
      await startNode('three', { 'pd.endpoints': [pd] }),
    ]
    await threeVoters(first)
    // A store can be suspected only after its first liveness report. These timers run after those of the reports.
    for (let count = 0; count < 3; count++) await sleep(systemClock(), livenessIntervalMs)
    await first.raw.put('key', 'replicated')
    for (const { node } of others) await node.close()

    const { raftStore } = internalsOf(first.store)
    const [leader] = raftStore.replicas.values()
    const write = first.raw.put('key', 'not replicated').catch((error) => error)
    await until(async () => leader!.hasPendingRequests)
    await first.close()
    expect(await write).toBeInstanceOf(UndeterminedError)
    expect(logger.info).toHaveBeenCalledWith(expect.stringContaining('has lost its quorum'))
  })

  it('keep in-memory locks through a leader transfer if they exceed raftstore.raft-entry-max-size', {
    tags: 'long',
  }, async () => {
    const config = { 'raftstore.raft-entry-max-size': 2048, 'schedule.leader-schedule-limit': 0 }
    const { node: first, pd } = await startNode('one', config)
    const { node: second } = await startNode('two', { ...config, 'pd.endpoints': [pd] })
    const { node: third } = await startNode('three', { ...config, 'pd.endpoints': [pd] })
    await threeVoters(first)
    const txn = await first.begin({ mode: 'pessimistic' })
    for (let at = 0; at < 100; at++) await txn.getForUpdate(`key ${at}`)
    expect(first.store.lockTable.locks()).toHaveLength(100)
    await internalsOf(first.store).raftStore.evictLeaders(60_000)
    expect(first.store.leaderRegions).toEqual([])
    const lastKey = dataKey(encodeKey(bytes('key 99')))
    for (const { store } of [second, third])
      await until(async () => (await store.engine.get('lock', lastKey)) !== undefined)
    await txn.rollback()
  })

  it('serve follower reads, and no async commit lands below such a read', async () => {
    const { node, pd } = await startNode('one', {})
    await startNode('two', { 'pd.endpoints': [pd] })
    await startNode('three', { 'pd.endpoints': [pd] })
    await threeVoters(node)
    const { placementDriver } = node
    const { region, leader } = (await placementDriver.regionByKey(new Uint8Array(0)))!
    const connections = await Promise.all(
      region.peers.map(async (peer) => {
        const rpc = new RpcClient((await placementDriver.store(peer.storeId))!.address)
        const context = kvrpcpb.Context.create({
          regionId: region.id,
          regionEpoch: region.epoch,
          peer: peerToMessage(peer),
          replicaRead: true,
        })
        return { peer, rpc, context }
      }),
    )
    const leading = connections.find(({ peer }) => peer.id === leader!.id)!
    const timestamp = () => placementDriver.timestamps(1)
    const startTs = await timestamp()
    await node.txn((txn) => txn.put('written', 'before'))
    for (const { rpc, context, peer } of connections) {
      const get = (key: string, version: bigint, more: Partial<kvrpcpb.Context> = {}) =>
        rpc.call(
          tikvMethods.kvGet,
          kvrpcpb.GetRequest.create({ context: { ...context, ...more }, key: bytes(key), version }),
        )
      const readTs = await timestamp()
      expect(await get('written', readTs)).toMatchObject({ value: bytes('before'), regionError: undefined })
      const index = kvrpcpb.ReadIndexRequest.create({ context, startTs: readTs })
      const initialLogIndex = 5
      expect((await rpc.call(tikvMethods.readIndex, index)).readIndex).toBeGreaterThan(initialLogIndex)
      if (peer === leading.peer) continue
      expect(await get('written', readTs, { replicaRead: false })).toMatchObject({
        regionError: { notLeader: { regionId: region.id } },
      })
      const key = bytes(`of ${peer.id}`)
      expect(await get(`of ${peer.id}`, readTs)).toMatchObject({ notFound: true, regionError: undefined })
      const prewritten = await leading.rpc.call(
        tikvMethods.kvPrewrite,
        kvrpcpb.PrewriteRequest.create({
          context: leading.context,
          mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value: key })],
          primaryLock: key,
          startVersion: startTs,
          lockTtl: 10_000,
          useAsyncCommit: true,
        }),
      )
      expect(prewritten).toMatchObject({ errors: [], regionError: undefined })
      expect(prewritten.minCommitTs).toBeGreaterThan(readTs)
    }
    const snapshot = await node.snapshot({ readFrom: 'follower' })
    expect(await snapshot.get('written')).toEqual(bytes('before'))
    for (const { rpc } of connections) rpc[Symbol.dispose]()
  })

  it('detect a deadlock across regions with three different leaders', { tags: 'long' }, async () => {
    const { node: first, pd } = await startNode('one', {})
    const all = [first]
    for (const name of ['two', 'three']) all.push((await startNode(name, { 'pd.endpoints': [pd] })).node)
    await threeVoters(first)
    const { placementDriver } = first
    const route = async (key: string) => (await placementDriver.regionByKey(encodeKey(bytes(key))))!
    const { region, leader } = await route('a')
    using rpc = new RpcClient((await placementDriver.store(leader!.storeId))!.address)
    const context = kvrpcpb.Context.create({
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: peerToMessage(leader!),
    })
    const splitKeys = [bytes('i'), bytes('q')]
    await rpc.call(tikvMethods.splitRegion, kvrpcpb.SplitRegionRequest.create({ context, splitKeys }))
    const keys = ['a', 'i', 'q']
    const storeIds = (await placementDriver.stores({ includeTombstones: false })).map(({ id }) => id)
    for (const [at, key] of keys.entries()) {
      const storeId = storeIds[at]!
      await until(async () => {
        const { region: own, leader: present } = await route(key)
        if (present?.storeId === storeId) return true
        const order = { name: 'transfer-leader', region_id: own.id, to_store_id: storeId }
        await fetch(`http://${pd}/pd/api/v1/operators`, { method: 'POST', body: JSON.stringify(order) })
        return false
      })
    }

    // Each transaction locks its own key, and then waits for that of the next one.
    const txns = await Promise.all(all.map((node) => node.begin({ mode: 'pessimistic', lockWaitTimeoutMs: 20_000 })))
    await Promise.all(txns.map((txn, at) => txn.lock([keys[at]!])))
    const ends = await Promise.allSettled(
      txns.map(async (txn, at) => {
        await txn.lock([keys[(at + 1) % 3]!])
        await txn.commit()
      }),
    )
    const failures = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []))
    expect(failures).toHaveLength(1)
    expect(failures[0]).toBeInstanceOf(DeadlockError)
    expect(failures[0].waitChain).toHaveLength(3)
  })
})
