import { MiB, noTelemetry, StrataError } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import { PdNotLeaderError } from '@stratakv/pd-server'
import { pdServices } from '@stratakv/pd-server/service'
import { pdMethods } from '@stratakv/proto'
import { Buckets } from '@stratakv/proto/metapb'
import { BatchScanRegionsRequest, GetMembersRequest, RequestHeader } from '@stratakv/proto/pdpb'
import { describe, expect, it } from 'vitest'
import { call, openStream } from './loopback.ts'
import { MemberGroup } from './member-group.ts'
import { bootstrap, key, region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

async function bootstrapped() {
  const sample = await sampleDriver()
  const { pd, clock } = sample
  await bootstrap(pd)
  return {
    sample,
    pd,
    services: pdServices(pd, { clock, telemetry: noTelemetry() }),
    header: RequestHeader.create({ clusterId: pd.id }),
  }
}

const tiFlash = { key: 'engine', value: 'tiflash' }

describe('store metadata', () => {
  it('PD rejects a store whose address or peer address is already used by another store', async () => {
    const { pd } = await bootstrapped()
    await pd.putStore(storeMeta(2, { peerAddress: 'peer:1' }))
    for (const fields of [{ peerAddress: 'peer:1' }, { address: 'peer:1' }, { peerAddress: storeMeta(1).address }]) {
      await expect(pd.putStore(storeMeta(3, fields))).rejects.toHaveProperty('code', 'PD_DUPLICATE_STORE_ADDRESS')
    }
  })

  it('PD does not count TiFlash stores in the replica check when a store is removed', async () => {
    const { pd } = await bootstrapped()
    for (const id of [2, 3]) await pd.putStore(storeMeta(id))
    await pd.putStore(storeMeta(4, { labels: [tiFlash] }))
    await expect(pd.removeStore(3, { force: false })).rejects.toHaveProperty('code', 'PD_INVALID_STORE')
    await pd.removeStore(3, { force: true })
    pd.reportRegion(report(region(2, wholeRange)))
    await pd.removeStore(4, { force: false })
    expect((await pd.store(4))?.state).toBe('tombstone')
  })

  it('PD accepts the engine and engine_role store labels when strictly-match-label is enabled', async () => {
    const { pd } = await bootstrapped()
    await pd.settings.change({ strictlyMatchLabel: true })
    await pd.putStore(storeMeta(2, { labels: [tiFlash, { key: 'engine_role', value: 'write' }] }))
    expect((await pd.store(2))?.labels).toHaveLength(2)
  })

  it('changes to the state and labels of a store are not lost when they race with heartbeats and a store restart', async () => {
    const { sample, pd } = await bootstrapped()
    const labels = [{ key: 'zone', value: 'a' }]
    await Promise.all([
      pd.removeStore(1, { force: true }),
      pd.storeHeartbeat(stats(1)),
      pd.setStoreLabels(1, labels, { replace: false }),
      pd.putStore(storeMeta(1)),
      pd.storeHeartbeat(stats(1)),
    ])
    expect(pd.storeRecord(1)).toMatchObject({ meta: { state: 'offline', labels }, stats: stats(1) })
    await sample.reopen()
    expect(await sample.pd.store(1)).toMatchObject({ state: 'offline', labels })
  })

  it('a store limit set for all stores also applies to a store that joins after PD restarts', async () => {
    const { sample, pd } = await bootstrapped()
    await pd.setStoreLimit('all', 'add-peer', 77)
    await sample.reopen()
    await sample.pd.putStore(storeMeta(2))
    expect(sample.pd.storeLimit(2, 'add-peer')).toBe(77)
  })
})

describe('region metadata', () => {
  it('PD keeps the approximate key count of a region when a heartbeat from a new leader has no statistics', async () => {
    const { pd } = await bootstrapped()
    pd.reportRegion(report(region(2, wholeRange), { approximateSizeBytes: MiB(50), approximateKeyCount: 900 }))
    const { state } = pd.reportRegion(report(region(2, wholeRange), { term: 6 }))
    expect(state).toMatchObject({ approximateSizeMiB: 50, approximateKeyCount: 900 })
  })

  it('BatchScanRegions applies its limit within the last key range too', async () => {
    const { pd, services, header } = await bootstrapped()
    for (let at = 0; at < 4; at++) pd.reportRegion(report(region(10 + at, [`${at}`, `${at + 1}`], { version: 2 })))
    const ranges = [
      { startKey: key('0'), endKey: key('1') },
      { startKey: key('2'), endKey: key('4') },
    ]
    const { regions } = await call(
      services,
      pdMethods.batchScanRegions,
      BatchScanRegionsRequest.create({ header, ranges, limit: 2 }),
    )
    expect(regions.map((each) => each.region?.id)).toEqual([10, 12])
  })

  it('the ReportBuckets stream stays open when buckets arrive before the first heartbeat of their region', async () => {
    const { services, header } = await bootstrapped()
    const stream = openStream(services, pdMethods.reportBuckets)
    stream.send({ header, regionEpoch: undefined, buckets: Buckets.create({ regionId: 99, version: 1 }) })
    expect(stream.outcome()).toBeUndefined()
  })
})

it('PD keeps the higher GC safe point when two updates are concurrent', async () => {
  const { sample, pd } = await bootstrapped()
  await Promise.all([pd.updateGcSafePoint(9n), pd.updateGcSafePoint(5n)])
  await sample.reopen()
  expect(await sample.pd.gcSafePoint()).toBe(9n)
})

describe('members', () => {
  it('a PD member that has no cluster ID yet returns an error instead of cluster ID 0', async () => {
    const { machines, clock, servers, join } = new MemberGroup(1)
    await machines[0]!.start()
    const getMembers = async () =>
      inProcessRpc({ clock }, servers).unary(join[0]!, pdMethods.getMembers, GetMembersRequest.create())
    await expect(getMembers()).rejects.toThrow('this member has not joined a cluster yet')
  })

  it('a deposed PD leader discards its TSO and ID windows, and serves again when it is re-elected', async () => {
    const group = new MemberGroup(1)
    const settle = <T>(work: Promise<T>) => group.clock.settle(work, 10_000)
    await group.start()
    const first = await group.leader()
    const deposed = first.member!.current!
    const start = await settle(deposed.timestamps(1))
    const secondsLater = (seconds: bigint) => start + ((seconds * 1000n) << 18n)
    group.isolate(first)
    const saves = await settle(
      Promise.allSettled([deposed.advanceTimestamps(secondsLater(60n)), deposed.allocateIds(1)]),
    )
    expect(saves).toMatchObject([{ reason: expect.any(StrataError) }, { reason: expect.any(PdNotLeaderError) }])
    const second = (await group.leader()).member!
    await settle(second.current!.advanceTimestamps(secondsLater(600n)))
    const id = await settle(second.current!.allocateIds(5000))
    group.heal()
    await group.clock.advance(1500)
    await settle(second.transferLeader(first.member!.self.id))
    await group.until(() => first.member!.current !== undefined)
    await expect(deposed.timestamps(1)).rejects.toThrow(StrataError)
    await expect(deposed.advanceTimestamps(secondsLater(70n))).rejects.toThrow(StrataError)
    expect(await settle(first.member!.current!.timestamps(1))).toBeGreaterThan(secondsLater(600n))
    expect(await settle(first.member!.current!.allocateIds(1))).toBeGreaterThanOrEqual(id + 5000)
    await group.stop()
  })
})
