import { type PlacementDriver, type RegionHeartbeat, type StoreId, seededRandom } from '@stratakv/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { PdWorker } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const regularMs = 60_000
const maxPeerDownMs = 30_000
const electionMs = 2 * electionTicks * baseTickMs
/** One round trip on the simulated network, including a disk write. */
const roundMs = 10

let cluster: SimulatedCluster
let pdWorkers: PdWorker[]
let reports: { readonly at: number; readonly report: RegionHeartbeat }[]

beforeEach(async () => {
  cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  const { clock } = cluster
  reports = []
  const placementDriver = {
    openRegionHeartbeats: () => ({
      report: async (report: RegionHeartbeat) => void reports.push({ at: clock.now(), report }),
      close() {},
    }),
  } as unknown as PlacementDriver
  const neverReached = 2 ** 30
  pdWorkers = cluster.stores.map(
    ({ store }) =>
      new PdWorker(
        { store, placementDriver, clock },
        {
          heartbeatIntervalMs: regularMs,
          maxPeerDownMs,
          splitCheckIntervalMs: neverReached,
          splitCheckDiffBytes: neverReached,
          stalePeers: { checkIntervalMs: neverReached, maxLeaderMissingMs: neverReached },
          split: {
            splitBytes: neverReached,
            maxBytes: neverReached,
            splitKeys: neverReached,
            maxKeys: neverReached,
            maxSplitKeyCount: 1,
          },
        },
      ),
  )
  await clock.advance(electionMs)
})
afterEach(async () => {
  for (const pdWorker of pdWorkers) await pdWorker.close()
  // Writes in flight take simulated time.
  await cluster.clock.settle(cluster.close(), electionMs)
})

const leader = () => cluster.leaderOf(1)!
const other = (): StoreId => cluster.stores.find(({ id }) => id !== leader().store.id)!.id

describe('a region heartbeat is sent immediately', () => {
  it('by a new leader, and again when the other peers have responded', async () => {
    const to = other()
    reports.length = 0
    let ledAt = 0
    const store = cluster.store(to)!.store
    store.observe({
      onBecomeLeader: () => {
        ledAt = cluster.clock.now()
      },
    })
    const peer = leader().replica.region.peers.find(({ storeId }) => storeId === to)!
    await leader().replica.transferLeader(peer.id)
    await cluster.clock.advance(electionMs)
    const heartbeats = reports.filter(({ report }) => report.leader.storeId === to)
    const [first, last] = [heartbeats[0]!, heartbeats.at(-1)!]
    expect(first.at).toBe(ledAt)
    // The leader does not know its peers' progress yet. PD would schedule nothing for the region until none is
    // reported as pending.
    expect(first.report.pendingPeers).toHaveLength(2)
    expect(last.report.pendingPeers).toEqual([])
    expect(last.at - ledAt).toBeLessThanOrEqual(roundMs)
    expect(heartbeats.length, 'the first, and at most one per follower').toBeLessThanOrEqual(3)
  })

  it('after a conf change', async () => {
    const { store, replica } = leader()
    const gone = replica.region.peers.find(({ storeId }) => storeId === other())!
    let changedAt = 0
    store.store.observe({
      onRegionChange: () => {
        changedAt = cluster.clock.now()
      },
    })
    reports.length = 0
    const changes = [{ type: 'remove-node', peer: gone } as const]
    const change = replica.propose({ epoch: replica.region.epoch, body: { type: 'change-peers', changes } })
    await cluster.clock.settle(change, electionMs)
    await cluster.clock.advance(1)
    expect(reports[0]!.report.region.peers).not.toContainEqual(gone)
    expect(reports[0]!.at).toBe(changedAt)
  })

  it('when a down peer responds again', async () => {
    const isolated = other()
    const rest = cluster.stores.map(({ id }) => id).filter((id) => id !== isolated)
    cluster.network.cut([isolated], rest)
    cluster.network.cut(rest, [isolated])
    // A write keeps the region awake: peers of a hibernating region are never reported as down.
    const write = leader().store.kv.write({ regionId: 1 }, [
      { type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(1) },
    ])
    await cluster.clock.settle(write, electionMs)
    await cluster.clock.advance(2 * regularMs)
    expect(reports.at(-1)!.report.downPeers).toMatchObject([{ peer: { storeId: isolated } }])
    const healedAt = cluster.clock.now()
    cluster.network.heal()
    await cluster.clock.advance(regularMs / 4)
    expect(reports.at(-1)!.report.downPeers).toEqual([])
    expect(reports.at(-1)!.at - healedAt).toBeLessThanOrEqual(electionMs)
  })
})
