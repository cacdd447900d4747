import { composeTimestamp, GiB, seededRandom, silentLogger } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { GetRequest } from '@stratakv/proto/kvrpcpb'
import { expect, it } from 'vitest'
import { findReplicaMismatch } from '../src/check/replicas.ts'
import { DirectRequestSender } from '../src/world/direct-request-sender.ts'
import { SimulatedCluster } from '../src/world/simulated-cluster.ts'

async function startCluster(): Promise<SimulatedCluster> {
  const cluster = new SimulatedCluster(seededRandom(1), {
    storeCount: 3,
    pdCount: 1,
    maxDrift: 0,
    logger: silentLogger(),
    limits: {},
    placement: {},
    config: { 'memory-usage-limit': GiB(1), 'storage.scheduler-concurrency': 16 },
  })
  const { clock, machines } = cluster
  await cluster.startPd()
  for (const machine of machines) {
    machine.start()
    await clock.advance(1000)
  }
  while ((await findReplicaMismatch(cluster)) !== undefined) await clock.advance(1000)
  return cluster
}

const leads = (machine: SimulatedCluster['machines'][number]) => machine.running!.node.store.leaderRegions.length > 0

it('a leader that is cut off from PD passes the leadership on when it has to reject a one-phase commit', async () => {
  const cluster = await startCluster()
  const { clock, machines, network } = cluster
  const victim = machines.find(leads)!
  const { client } = cluster.addClient()
  network.block([victim.host], cluster.pdHosts)
  await clock.advance(5000)

  // Only PD could tell the store that a read at this timestamp is valid.
  const sender = new DirectRequestSender(cluster)
  const version = (await clock.settle(client.timestamp(), 1000)) + composeTimestamp(100, 0)
  const read = GetRequest.create({ key: sender.encodeKey('t/other'), version })
  expect(await clock.settle(sender.send('t/other', tikvMethods.kvGet, read), 1000)).toBeDefined()

  await clock.settle(
    client.txn(async (txn) => txn.put('t/key', 'value')),
    30_000,
  )
  expect(leads(victim)).toBe(false)
  cluster.shutdown()
})

it('a store that is elected while it is cut off from PD passes the leadership on, so that transactions commit', async () => {
  const cluster = await startCluster()
  const { clock, machines, network } = cluster
  const victim = machines.find((machine) => !leads(machine))!
  const { storeId, regions } = victim.running!.node.store
  network.block([victim.host], cluster.pdHosts)
  cluster.pd.coordinator.relocate(
    regions[0]!.id,
    'test',
    regions[0]!.peers.map((peer) => peer.storeId),
    storeId,
  )
  await clock.advance(5000)
  expect(leads(victim)).toBe(true)

  const { client } = cluster.addClient()
  await clock.settle(
    client.txn(async (txn) => txn.put('t/key', 'value')),
    30_000,
  )
  expect(leads(victim)).toBe(false)
  cluster.shutdown()
})
