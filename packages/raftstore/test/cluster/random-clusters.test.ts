// @module-tag long
import { randomBelow } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ClusterChaos } from './cluster-chaos.ts'
import { RegisterClient } from './register-client.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

/** To run more seeds, set STRATA_SEED=1..2000. */
const seedCount = 2
const roundCount = 25
const electionMs = 2 * electionTicks * baseTickMs
const keys = ['a', 'c', 'e', 'g', 'i'].map((key) => new TextEncoder().encode(key))

describe('clusters under random faults', () => {
  it('lose no writes, serve no stale reads, and converge', async () => {
    await forSeeds(seedCount, async (_seed, random) => {
      const optionsRandom = random.fork('options')
      // With three stores all regions share the same stores and merge often. With four, their peers move.
      const storeIds = [1, 2, 3, 4].slice(0, 3 + randomBelow(optionsRandom, 2))
      const cluster = await SimulatedCluster.start(random.fork('cluster'), {
        storeCount: storeIds.length,
        voterCount: 3,
        diskLatencyMs: 1 + randomBelow(optionsRandom, 10),
        options: {
          storeIoPoolSize: randomBelow(optionsRandom, 3),
          // Merges must cope with replicas that lag far behind.
          merge: { checkIntervalMs: 100, maxLogGap: 500, maxEntryBytes: 1024 * 1024 },
          hibernation: { isEnabled: randomBelow(optionsRandom, 2) === 0, staleCheckTicks: 2 * electionTicks },
          logGc: {
            intervalMs: 200,
            threshold: 10,
            // A peer that was down catches up from a snapshot or from the log.
            maxCount: randomBelow(optionsRandom, 2) === 0 ? 60 : 5_000,
            maxBytes: 1024 * 1024,
            maxStoreBytes: 2 ** 40,
            maxReserveRounds: 3,
          },
        },
      })
      const chaos = new ClusterChaos(cluster, random.fork('chaos'), storeIds)
      const client = new RegisterClient(cluster, random.fork('client'), keys)
      let isOver = false
      let failure: unknown
      const run = client.run(() => isOver)
      run.catch((error: unknown) => {
        failure = error
      })
      await cluster.clock.advance(2 * electionMs)
      for (let round = 0; round < roundCount && failure === undefined; round++) await chaos.round()
      await chaos.heal()
      isOver = true
      await cluster.clock.advance(10 * electionMs)
      if (failure !== undefined) throw failure
      await run
      await chaos.checkReplicas()
      const regions = cluster.stores.flatMap(({ store }) => [...store.replicas.values()])
      for (const { region, isLeader } of regions) {
        if (!isLeader) continue
        const data = await Promise.all(
          region.peers.map(({ storeId }) => chaos.dataOf(storeId, region.startKey, region.endKey)),
        )
        expect(new Set(data).size, `different copies of region ${region.id}`).toBe(1)
      }
      expect(client.writeCount).toBeGreaterThan(0)
      expect(client.readCount).toBeGreaterThan(client.replicaReadCount)
      expect(client.replicaReadCount).toBeGreaterThan(0)
      await cluster.close()
    })
  })
})
