// @module-tag slow
import { ClosedError, noTelemetry, type RegionOperator } from '@stratakv/core'
import { InvalidPdConfigError, type PdConfig } from '@stratakv/pd-scheduler'
import { openPlacementDriver } from '@stratakv/pd-server'
import { describe, expect, it } from 'vitest'
import { bootstrap, key, region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

async function sample(placement: Partial<PdConfig> = {}) {
  const fixture = await sampleDriver({ placement })
  await bootstrap(fixture.pd)
  for (const id of [2, 3, 4]) await fixture.pd.putStore(storeMeta(id))
  for (const id of [1, 2, 3, 4]) await fixture.pd.storeHeartbeat(stats(id))
  const received: RegionOperator[] = []
  const heartbeats = fixture.pd.openRegionHeartbeats(1, (operator) => received.push(operator))
  return { fixture, pd: fixture.pd, clock: fixture.clock, received, heartbeats }
}

describe('coordinator', () => {
  it('holds no timer and sends no operators while no store has a heartbeat stream', async () => {
    const { pd, clock, heartbeats } = await sample()
    heartbeats.close()
    clock.assertIdle()
    await pd.regionHeartbeat(report(region(2, wholeRange)))
    expect(pd.coordinator.operators.runningCount).toBe(0)
    await pd.close()
    clock.assertIdle()
    expect(() => pd.openRegionHeartbeats(1, () => {})).toThrow(ClosedError)
  })

  it('waits after startup until most regions have reported, or for five minutes', async () => {
    const { fixture, heartbeats: before, received: receivedBefore } = await sample()
    for (const [index, start] of ['', 'b', 'c', 'd'].entries()) {
      const of = region(10 + index, [start, ['b', 'c', 'd', ''][index]!], { version: 3, stores: [1, 2, 3] })
      await before.report(report(of))
    }
    expect(receivedBefore).toEqual([])
    await fixture.reopen()
    const { pd, clock } = fixture
    const received: RegionOperator[] = []
    const heartbeats = pd.openRegionHeartbeats(1, (operator) => received.push(operator))
    for (const id of [1, 2, 3, 4]) await pd.storeHeartbeat(stats(id))
    const lacking = report(region(10, ['', 'b'], { version: 3, stores: [1, 2] }))
    await heartbeats.report(lacking)
    await clock.advance(10_000)
    expect(received).toEqual([])
    await clock.advance(300_000)
    for (const id of [1, 2, 3, 4]) await pd.storeHeartbeat(stats(id))
    await heartbeats.report(lacking)
    await clock.advance(1000)
    expect(received.length).toBeGreaterThan(0)
    await pd.close()
  })

  it('detects a down store without a region heartbeat', async () => {
    const { pd, clock, received, heartbeats } = await sample({ maxStoreDownTimeMs: 60_000, regionScheduleLimit: 0 })
    const of = region(2, wholeRange, { stores: [1, 2, 3], confVer: 5 })
    await heartbeats.report(report(of, { downPeers: [{ peer: of.peers[2]!, downSeconds: 30 }] }))
    for (let round = 0; round < 5; round++) {
      for (const id of [1, 2, 4]) await pd.storeHeartbeat(stats(id))
      await clock.advance(10_000)
    }
    expect(received).toEqual([])
    for (let round = 0; round < 3; round++) {
      for (const id of [1, 2, 4]) await pd.storeHeartbeat(stats(id))
      await clock.advance(10_000)
    }
    expect(received[0]?.step).toMatchObject({
      type: 'change-peer',
      change: { type: 'add-learner', peer: { storeId: 4 } },
    })
    expect(pd.coordinator.record(2)?.desc).toBe('replace-rule-down-peer')
    await pd.close()
  })

  it('cancels an operator that waits for a store which was declared destroyed', async () => {
    const { pd, clock, heartbeats } = await sample({ regionScheduleLimit: 0 })
    await heartbeats.report(report(region(2, wholeRange, { stores: [1, 2, 3], confVer: 5 })))
    await pd.coordinator.relocate(2, 'move', [1, 2, 4])
    await pd.removeStore(4, { force: true })
    // The store might still get the peer, so it is no tombstone yet.
    expect(pd.storeRecord(4)?.meta.state).toBe('offline')
    await clock.advance(1000)
    await pd.storeHeartbeat(stats(1))
    expect([pd.coordinator.operators.runningCount, pd.storeRecord(4)?.meta.state]).toEqual([0, 'tombstone'])
    await pd.close()
  })

  it('respects the schedule limits', async () => {
    const { pd, heartbeats } = await sample({ replicaScheduleLimit: 2 })
    const bounds = ['', 'b', 'c', 'd', 'e', '']
    for (let index = 0; index < 5; index++) {
      const range = [bounds[index]!, bounds[index + 1]!] as const
      await heartbeats.report(report(region(10 + index, range, { version: 3, stores: [1, 2] })))
    }
    expect(pd.coordinator.operators.runningRecords().map(({ desc }) => desc)).toEqual([
      'add-rule-peer',
      'add-rule-peer',
    ])
    await pd.close()
  })

  it('does not merge recently split regions', async () => {
    const { pd, clock, heartbeats } = await sample({
      splitMergeIntervalMs: 60_000,
      regionScheduleLimit: 0,
      leaderScheduleLimit: 0,
    })
    const parent = region(2, wholeRange, { stores: [1, 2, 3], confVer: 5 })
    await heartbeats.report(report(parent))
    const tick = async (ms: number) => {
      for (let passed = 0; passed < ms; passed += 10_000) {
        for (const id of [1, 2, 3, 4]) await pd.storeHeartbeat(stats(id))
        await clock.advance(10_000)
      }
    }
    await tick(70_000)
    const [child] = await pd.askSplit(parent, 1)
    const epoch = { confVer: 5, version: 2 }
    const left = { ...region(child!.regionId, ['', 'm'], { stores: [1, 2, 3] }), epoch }
    await heartbeats.report(report(left))
    await heartbeats.report(report({ ...parent, startKey: key('m'), epoch }))
    await tick(50_000)
    expect(pd.coordinator.operators.runningCount).toBe(0)
    await tick(20_000)
    expect(pd.coordinator.operators.runningRecords().map(({ desc }) => desc)).toEqual(['merge-region', 'merge-region'])
    await pd.close()
  })

  it('rejects invalid options', async () => {
    const { disk, clock } = await sampleDriver()
    const deps = { fs: disk, clock, random: { uint32: () => 1 }, telemetry: noTelemetry() }
    for (const placement of [
      { maxReplicas: 0 },
      { maxReplicas: 1.5 },
      { lowSpaceRatio: 2 },
      { leaderScheduleLimit: -1 },
    ]) {
      const opening = openPlacementDriver(deps, { directory: 'elsewhere', clientUrls: [], placement })
      await expect(opening).rejects.toBeInstanceOf(InvalidPdConfigError)
    }
  })
})
