import { inProcessRpc } from '@stratakv/memory'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { pdMethods, regionToMessage } from '@stratakv/proto'
import { RegionHeartbeatRequest, RequestHeader } from '@stratakv/proto/pdpb'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { MemberGroup, ProcessClock } from './member-group.ts'
import { bootstrap, region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

const storeIds = [1, 2, 3]
const replicated = region(2, wholeRange, { confVer: 3, stores: storeIds })
const hourMs = 3_600_000

const summary = (pd: EmbeddedPlacementDriver) => pd.coordinator.schedulers.status('balance-leader-scheduler').summary
const states = (pd: EmbeddedPlacementDriver) => storeIds.map((id) => pd.storeStateName(pd.storeRecord(id)!))
const heartbeat = (pd: EmbeddedPlacementDriver, ids = storeIds) =>
  Promise.all(ids.map((id) => pd.storeHeartbeat(stats(id))))

async function addStores(pd: EmbeddedPlacementDriver): Promise<void> {
  await bootstrap(pd)
  for (const id of storeIds) await pd.putStore(storeMeta(id))
  await heartbeat(pd)
  pd.reportRegion(report(replicated))
}

async function standalone() {
  const clock = simulatedClock()
  const process = new ProcessClock(clock)
  const { pd } = await sampleDriver({ clock: { ...clock, after: (delayMs, fire) => process.after(delayMs, fire) } })
  await addStores(pd)
  const streams = storeIds.map((id) => pd.openRegionHeartbeats(id, () => {}))
  /** The overdue timers have not fired yet when this resolves. */
  const pause = async (durationMs: number) => {
    process.pause()
    await clock.advance(durationMs)
    process.resume()
  }
  return { pd, clock, streams, pause, [Symbol.asyncDispose]: () => pd.close() }
}

describe('a PD whose process was paused', () => {
  it('takes no store for failed, even before its timers have fired', async () => {
    await using sample = await standalone()
    const { pd, pause } = sample
    await pause(hourMs)
    expect(states(pd)).toEqual(['Up', 'Up', 'Up'])
    expect(findClusterProblems(pd)).toEqual([])
    expect(() => pd.unsafeRecovery.start([3], { timeoutMs: 1000, isDryRun: true })).toThrow(/store 3 is up/)
    await expect(pd.putStore(storeMeta(2, { address: storeMeta(3).address }))).rejects.toThrow(/duplicated/)
  })

  it('still finds a dead store between frequent pauses', async () => {
    await using sample = await standalone()
    const { pd, clock, pause } = sample
    for (let round = 0; round < 5; round++) {
      await pause(30_000)
      await heartbeat(pd, [1, 2])
      await clock.advance(5000)
    }
    expect(summary(pd)).toBe('store 3 is disconnected; the other stores need no transfers')
    await pause(30_000)
    expect(states(pd)).toEqual(['Up', 'Up', 'Disconnected'])
  })

  it('excuses the streams that broke meanwhile, but not those that break later', async () => {
    await using sample = await standalone()
    const { pd, clock, streams, pause } = sample
    await pause(15_000)
    await clock.advance(10)
    streams[1]!.close()
    await clock.advance(3000)
    streams[2]!.close()
    await clock.advance(1000)
    expect(summary(pd)).toBe('store 3 is disconnected; the other stores need no transfers')
    streams[0]!.close()
    expect(summary(pd)).toBe('no store has a region heartbeat stream')
  })

  it('gives operators and etcd leases the rest of their time', async () => {
    await using sample = await standalone()
    const { pd, clock, pause } = sample
    const lease = await pd.etcd.leases.grant(10)
    pd.coordinator.relocate(replicated.id, 'transfer', storeIds, 2)
    const progress = () => [pd.coordinator.record(replicated.id)?.status, pd.etcd.leases.ids()]
    await clock.advance(5000)
    await pause(hourMs)
    await clock.advance(3000)
    expect(progress()).toEqual(['running', [lease.id]])
    await clock.advance(3000)
    expect(progress()).toEqual(['timeout', []])
  })
})

it('takes no store for failed when the wall clock jumps', async () => {
  await using sample = await standalone()
  sample.clock.stepWallClock(hourMs)
  expect(states(sample.pd)).toEqual(['Up', 'Up', 'Up'])
})

it('does not take a store for flapping when its stream breaks during the lapses of the leader lease', async () => {
  const group = new MemberGroup(1)
  // The lease lapses long before an election, and the pauses are too short to show in the delay of a timer.
  group.timing = { tickIntervalMs: 200, electionIntervalMs: 4000, leaseMs: 600 }
  const { clock, servers } = group
  await group.start()
  const leader = await group.leader()
  const pd = leader.member!.current!
  await clock.settle(addStores(pd), 1000)
  // The store in PD's own process keeps its stream.
  pd.openRegionHeartbeats(2, () => {})
  const message = regionToMessage(replicated)
  const request = RegionHeartbeatRequest.create({
    header: RequestHeader.create({ clusterId: pd.id }),
    region: message,
    leader: message.peers[0],
    term: 5,
  })
  for (let round = 0; round < 4; round++) {
    const stream = inProcessRpc({ clock }, servers).stream(leader.address, pdMethods.regionHeartbeat)
    stream.write(request)
    await clock.advance(600)
    expect(pd.coordinator.streams.hasStream(1)).toBe(true)
    leader.clock.pause()
    await clock.advance(800)
    stream.cancel()
    leader.clock.resume()
    await clock.advance(600)
    expect(pd.coordinator.streams.hasStream(1)).toBe(false)
    expect(summary(pd)).toBe('the leaders are balanced')
  }
  expect(leader.member!.current).toBe(pd)
  await group.stop()
})
