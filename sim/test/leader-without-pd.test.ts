import { GiB, seededRandom, silentLogger } from '@stratakv/core'
import { expect, it } from 'vitest'
import { findReplicaMismatch } from '../src/check/replicas.ts'
import { SimulatedCluster } from '../src/world/simulated-cluster.ts'

it('a store that is elected while it is cut off from PD passes the leadership on, so that transactions commit', async () => {
  const cluster = new SimulatedCluster(seededRandom(1), {
    storeCount: 3,
    pdCount: 1,
    maxDrift: 0,
    logger: silentLogger(),
    limits: {},
    placement: {},
    config: { 'memory-usage-limit': GiB(1), 'storage.scheduler-concurrency': 16 },
  })
  const { clock, machines, network } = cluster
  await cluster.startPd()
  for (const machine of machines) {
    machine.start()
    await clock.advance(1000)
  }
  while ((await findReplicaMismatch(cluster)) !== undefined) await clock.advance(1000)

  const leads = (machine: (typeof machines)[number]) => machine.running!.node.store.leaderRegions.length > 0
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
