// @module-tag long
import { GiB, seededRandom, silentLogger } from '@stratakv/core'
import { expect, it } from 'vitest'
import { SimulatedCluster } from '../src/world/simulated-cluster.ts'

// Seeds inject faults only once all stores are up, so they never interrupt the creation of a data directory.
it('a store starts after a power failure at any moment of its first start', async () => {
  let wasUp = false
  for (let step = 1; !wasUp; step++) {
    const cluster = new SimulatedCluster(seededRandom(step), {
      storeCount: 1,
      pdCount: 1,
      maxDrift: 0,
      logger: silentLogger(),
      limits: {},
      placement: {},
      config: { 'memory-usage-limit': GiB(1), 'storage.scheduler-concurrency': 16 },
    })
    const machine = cluster.machines[0]!
    await cluster.startPd()
    machine.start()
    await cluster.clock.advance(step / 5)
    wasUp = machine.running !== undefined
    machine.crash()
    machine.start()
    await cluster.clock.advance(1000)
    expect(machine.failures, `after ${step / 5} ms`).toEqual([])
    expect(machine.running?.node.store.leaderRegions, `after ${step / 5} ms`).toHaveLength(1)
    cluster.shutdown()
  }
})
