import { type Kv, NotLeaderError, type RegionId, seededRandom, sleep } from '@stratakv/core'
import { type RegionObserverFixture, regionObserverCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { dataKey } from '../../src/keys.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs

/** Three stores, of which the first leader is observed. */
async function create(): Promise<RegionObserverFixture> {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  const { clock, network, firstRegion } = cluster
  await clock.advance(electionMs)
  const observed = cluster.leaderOf(firstRegion.id)!.store
  const others = cluster.stores.filter(({ id }) => id !== observed.id)
  const otherIds = others.map(({ id }) => id)
  const until = async (condition: () => boolean) => {
    while (!condition()) await sleep(clock, 5)
  }
  const leaderElsewhere = (regionId: RegionId) => {
    const leader = others.find(({ store }) => store.replicas.get(regionId)?.isLeader)
    if (leader === undefined) throw new NotLeaderError(regionId, undefined)
    return leader
  }
  const isLedElsewhere = (regionId: RegionId) => others.some(({ store }) => store.view(regionId)?.isLeader)
  const replicaOf = (regionId: RegionId) => observed.store.replicas.get(regionId)!
  const peerOn = (regionId: RegionId, storeId: number) =>
    replicaOf(regionId).region.peers.find((peer) => peer.storeId === storeId)!.id
  const otherStoreKv: Kv = {
    snapshot: (context) => leaderElsewhere(context.regionId).kv.snapshot(context),
    write: async (context, changes, onStage) => leaderElsewhere(context.regionId).kv.write(context, changes, onStage),
  }
  let nextId = 200
  return {
    region: firstRegion,
    kv: observed.kv,
    otherStoreKv,
    observe: (observer) => observed.store.observe(observer),
    advance: () => clock.advance(5),
    settle: (promise) => clock.settle(promise, 60_000),
    async transferAway(regionId) {
      await replicaOf(regionId).transferLeader(peerOn(regionId, otherIds[0]!))
      await until(() => isLedElsewhere(regionId) && !replicaOf(regionId).isLeader)
    },
    async failTransfer(regionId) {
      const away = otherIds[0]!
      const { node } = replicaOf(regionId)
      network.cut([observed.id], [away])
      await replicaOf(regionId).transferLeader(peerOn(regionId, away))
      expect(node.status.transferee).toBe(peerOn(regionId, away))
      await until(() => node.status.transferee === 0)
      network.heal()
    },
    async winLeadership(regionId) {
      const { store } = leaderElsewhere(regionId)
      await store.replicas.get(regionId)!.transferLeader(peerOn(regionId, observed.id))
      await until(() => replicaOf(regionId).isLeader)
    },
    async split(regionId, splitKey) {
      const { region } = replicaOf(regionId)
      const requests = [{ splitKey, regionId: nextId++, peerIds: region.peers.map(() => nextId++) }]
      await replicaOf(regionId).propose({ epoch: region.epoch, body: { type: 'split', requests, rightDerive: true } })
    },
    async merge(sourceId, targetId) {
      // All replicas have to know both regions first.
      await sleep(clock, electionMs)
      await observed.store.mergeInto(sourceId, replicaOf(targetId).region)
      await until(() => observed.store.view(sourceId) === undefined)
    },
    async restore(regionId, changes) {
      network.cut([observed.id], otherIds)
      network.cut(otherIds, [observed.id])
      const { store } = leaderElsewhere(regionId)
      await otherStoreKv.write({ regionId }, changes)
      await store.awaitApplied()
      // From now on the entries that the observed store lacks are compacted.
      const { region, progress, term } = store.replicas.get(regionId)!
      const body = { type: 'compact-log', index: progress.applied.index, term } as const
      await store.replicas.get(regionId)!.propose({ epoch: region.epoch, body })
      network.heal()
      await until(() => replicaOf(regionId).snapshotEpoch !== undefined)
    },
    async readEngine(key) {
      const snapshot = observed.store.engine.snapshot()
      try {
        return await snapshot.get('default', dataKey(key))
      } finally {
        snapshot.release()
      }
    },
    dispose: () => clock.settle(cluster.close(), electionMs),
  }
}

describe('a RaftStore', () => {
  regionObserverCompliance({ describe, it, expect }, { create })
})
