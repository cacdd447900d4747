import { ClosedError, FileLockedError, noTelemetry, physicalMs } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { StaleRegionError } from '@stratakv/pd-scheduler/internal'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { MetadataStore } from '../src/metadata-store.ts'
import { openPlacementDriver } from '../src/open-placement-driver.ts'
import { bootstrap, directory, key, region, report, sampleDriver, storeMeta, wholeRange } from './sample-driver.ts'

const stats = (storeId: number) => ({
  storeId,
  capacityBytes: 100,
  availableBytes: 50,
  usedBytes: 50,
  regionCount: 1,
  isBusy: false,
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  intervalStart: 0,
  intervalEnd: 0,
})

describe('embedded PD', () => {
  it('derives its cluster id from the time and a random number', async () => {
    const clock = simulatedClock({ unixMs: 1_700_000_000_999 })
    const { pd } = await sampleDriver({ clock })
    expect(pd.id >> 32n).toBe(1_700_000_000n)
    const other = await sampleDriver({ clock, seed: 2 })
    expect(other.pd.id).not.toBe(pd.id)
    expect(pd.memberId).not.toBe(0n)
    await Promise.all([pd.close(), other.pd.close()])
  })

  it('issues timestamps synchronously as soon as it is open', async () => {
    const { pd } = await sampleDriver()
    expect(pd.tryTimestamps(1)).not.toBe(undefined)
    await pd.close()
  })

  it('resumes at its last timestamp after a clean close', async () => {
    const { pd, disk, clock } = await sampleDriver()
    const last = await pd.timestamps(1)
    await pd.close()
    const reopened = (await sampleDriver({ disk, clock })).pd
    expect(physicalMs(await reopened.timestamps(1))).toBe(physicalMs(last) + 2)
    await reopened.close()
  })

  it('lets one process at a time use its directory', async () => {
    const { pd, disk, clock } = await sampleDriver()
    await expect(sampleDriver({ disk, clock })).rejects.toBeInstanceOf(FileLockedError)
    await pd.close()
    await (await sampleDriver({ disk, clock })).pd.close()
  })

  it('releases its directory if it fails to start', async () => {
    const { pd, disk } = await sampleDriver()
    await pd.close()
    const path = `${directory}/metadata.log`
    const file = await disk.open(path, 'write')
    const byte = new Uint8Array(1)
    await file.readAt(byte, 70)
    await file.writeAt([Uint8Array.of(byte[0]! ^ 1)], 70)
    await expect(sampleDriver({ disk })).rejects.toHaveProperty('code', 'PD_METADATA_CORRUPTION')
    await file.writeAt([byte], 70)
    await file.close()
    await (await sampleDriver({ disk })).pd.close()
  })

  it('fails to start if a window end is missing or invalid', async () => {
    for (const name of ['timestamp', 'alloc_id', 'cluster_id', 'member_id']) {
      for (const value of [undefined, new TextEncoder().encode('soon')]) {
        const { pd, disk } = await sampleDriver()
        await pd.close()
        const metadata = await MetadataStore.open(disk, { directory, rewriteAfterBytes: 1 << 20 })
        await metadata.commit([{ key: name, value }])
        await metadata.close()
        await expect(sampleDriver({ disk }), name).rejects.toThrow(name)
        await expect(sampleDriver({ disk }), name).rejects.toHaveProperty('code', 'PD_METADATA_VALUE')
      }
    }
  })

  it('syncs every id window and timestamp window before it is used, and rarely', async () => {
    const { pd, disk, clock } = await sampleDriver()
    const before = disk.syncs.fileCount
    for (let index = 0; index < 1000; index++) await pd.allocateIds(1)
    expect(disk.syncs.fileCount - before).toBe(1)
    const idle = disk.syncs.fileCount
    await clock.advance(60_000)
    expect(disk.syncs.fileCount).toBe(idle)
    for (let second = 0; second < 60; second++) {
      await clock.advance(1000)
      await pd.timestamps(100)
    }
    expect(disk.syncs.fileCount - idle).toBeLessThanOrEqual(31)
    await pd.close()
  })

  it('never repeats a timestamp over restarts with a clock that jumps', async () => {
    const disk = createMemoryDisk({ random: seededRandom(3) })
    const rng = seededRandom(4)
    let last = 0n
    for (let start = 0; start < 40; start++) {
      const clock = simulatedClock({ unixMs: 1_700_000_000_000 + (rng.uint32() % 20_000) - 10_000 })
      const { pd } = await sampleDriver({ disk, clock })
      for (let call = 0; call < 5; call++) {
        const count = 1 + (rng.uint32() % 1000)
        const timestamp = await clock.settle(pd.timestamps(count), 1000)
        expect(timestamp - BigInt(count - 1) > last).toBe(true)
        last = timestamp
        clock.stepWallClock((rng.uint32() % 4000) - 2000)
        await clock.advance(rng.uint32() % 500)
      }
      await pd.close()
    }
  })

  it('resumes above the window of a process that was killed between persisting and using it', async () => {
    const { disk, clock, pd } = await sampleDriver()
    await clock.advance(2500)
    let killed: MemoryDisk | undefined
    disk.onSync(({ phase }) => {
      if (phase === 'after') killed ??= disk.cloneAfterPowerFailure()
    })
    const served = pd.tryTimestamps(1)!
    // The renewal that this request triggered is now persisted, but none of it was used.
    await clock.advance(1)
    expect(killed).not.toBe(undefined)
    const { pd: next } = await sampleDriver({ disk: killed!, clock })
    const first = next.tryTimestamps(1)!
    expect(first > served).toBe(true)
    expect(first >> 18n > BigInt(clock.unixMs())).toBe(true)
    await Promise.all([pd.close(), next.close()])
  })

  it('accepts stores and heartbeats only after bootstrap', async () => {
    const { pd } = await sampleDriver()
    await expect(pd.putStore(storeMeta(1))).rejects.toHaveProperty('code', 'PD_NOT_BOOTSTRAPPED')
    await expect(pd.storeHeartbeat(stats(1))).rejects.toHaveProperty('code', 'PD_NOT_BOOTSTRAPPED')
    expect(() => pd.reportRegion(report(region(2, wholeRange)))).toThrow(
      expect.objectContaining({ code: 'PD_NOT_BOOTSTRAPPED' }),
    )
    await bootstrap(pd)
    expect(() => pd.reportRegion(report(region(2, wholeRange, { stores: [7] })))).toThrow(
      expect.objectContaining({ code: 'PD_STORE_NOT_FOUND' }),
    )
    await pd.close()
  })

  it('raises its version with the oldest store, and never lowers it', async () => {
    const fixture = await sampleDriver()
    expect(fixture.pd.clusterVersion).toBe('0.0.0')
    await fixture.pd.bootstrap(storeMeta(1, { version: '6.1.0' }), region(2, wholeRange))
    await fixture.pd.putStore(storeMeta(3, { version: '6.5.0' }))
    expect(fixture.pd.clusterVersion).toBe('6.1.0')
    await fixture.pd.putStore(storeMeta(1, { version: '6.4.0' }))
    expect(fixture.pd.clusterVersion).toBe('6.4.0')
    await fixture.pd.putStore(storeMeta(1, { version: '6.4.0-alpha' }))
    await fixture.reopen()
    expect(fixture.pd.clusterVersion).toBe('6.4.0')
    await expect(fixture.pd.putStore(storeMeta(9, { version: '6.1.0' }))).rejects.toHaveProperty(
      'code',
      'PD_INVALID_STORE',
    )
    await fixture.pd.close()
  })

  it('marks an offline store as tombstone once its last region is gone', async () => {
    const fixture = await sampleDriver()
    await bootstrap(fixture.pd)
    for (const id of [10, 11, 12]) await fixture.pd.putStore(storeMeta(id))
    const state = async (id: number) => (await fixture.pd.store(id))?.state
    fixture.pd.reportRegion(report(region(2, wholeRange)))
    await fixture.pd.removeStore(12, { force: false })
    expect(await state(12)).toBe('tombstone')
    await expect(fixture.pd.removeStore(1, { force: false })).rejects.toHaveProperty('code', 'PD_INVALID_STORE')
    await fixture.pd.removeStore(1, { force: true })
    expect(await state(1)).toBe('offline')
    await fixture.pd.storeHeartbeat(stats(1))
    expect(await state(1)).toBe('offline')
    fixture.pd.reportRegion(report(region(2, wholeRange, { confVer: 3, stores: [10] })))
    await fixture.pd.storeHeartbeat(stats(10))
    expect(await state(1)).toBe('tombstone')
    await fixture.reopen()
    expect(await state(1)).toBe('tombstone')
    await expect(fixture.pd.putStore(storeMeta(1))).rejects.toHaveProperty('code', 'PD_STORE_TOMBSTONE')
    await expect(fixture.pd.storeHeartbeat(stats(1))).rejects.toHaveProperty('code', 'PD_STORE_TOMBSTONE')
    await fixture.pd.putStore(storeMeta(20, { address: 'store1:20160' }))
    await fixture.pd.close()
  })

  it('sets an offline store back to up, unless it is physically destroyed', async () => {
    const fixture = await sampleDriver()
    await bootstrap(fixture.pd)
    for (const id of [10, 11, 12]) await fixture.pd.putStore(storeMeta(id))
    const state = async (id: number) => (await fixture.pd.store(id))?.state
    await fixture.pd.removeStore(1, { force: false })
    expect(await state(1)).toBe('offline')
    await fixture.pd.cancelStoreRemoval(1)
    await fixture.reopen()
    expect(await state(1)).toBe('up')
    await fixture.pd.removeStore(1, { force: true })
    await fixture.reopen()
    await expect(fixture.pd.cancelStoreRemoval(1)).rejects.toHaveProperty('code', 'PD_STORE_DESTROYED')
    await expect(fixture.pd.removeStore(1, { force: false })).rejects.toHaveProperty('code', 'PD_STORE_DESTROYED')
    await fixture.pd.putStore(storeMeta(20, { address: 'store1:20160' }))
    await expect(fixture.pd.cancelStoreRemoval(99)).rejects.toHaveProperty('code', 'PD_STORE_NOT_FOUND')
    await fixture.pd.close()
  })

  it('keeps the weights and limits of stores', async () => {
    const fixture = await sampleDriver()
    await bootstrap(fixture.pd)
    await fixture.pd.putStore(storeMeta(10, { labels: [{ key: 'engine', value: 'tiflash' }] }))
    const limits = () => [1, 10, 11].map((id) => fixture.pd.storeRecord(id) && fixture.pd.storeLimit(id, 'add-peer'))
    expect(limits()).toEqual([15, 30, undefined])
    await fixture.pd.setStoreLimit([1], 'add-peer', 5)
    await fixture.pd.setStoreWeights(1, { leader: 2, region: 0.5 })
    await fixture.reopen()
    expect(limits()).toEqual([5, 30, undefined])
    expect(fixture.pd.storeLimit(1, 'remove-peer')).toBe(15)
    expect(fixture.pd.storeRecord(1)?.weights).toEqual({ leader: 2, region: 0.5 })
    await fixture.pd.setStoreLimit('all', 'add-peer', 60)
    await fixture.reopen()
    await fixture.pd.putStore(storeMeta(11))
    expect(limits()).toEqual([60, 60, 60])
    await expect(fixture.pd.setStoreLimit([12], 'add-peer', 60)).rejects.toHaveProperty('code', 'PD_STORE_NOT_FOUND')
    await fixture.pd.close()
  })

  it('rejects stores whose labels do not match location-labels under strictly-match-label', async () => {
    const fixture = await sampleDriver({ placement: { locationLabels: ['zone'], strictlyMatchLabel: true } })
    await bootstrap(fixture.pd)
    const join = (...keys: readonly string[]) =>
      fixture.pd.putStore(storeMeta(10, { labels: keys.map((name) => ({ key: name, value: 'a' })) }))
    await expect(join()).rejects.toThrow('need to specify the key: zone')
    await expect(join('zone', 'disk')).rejects.toThrow('store label key: disk')
    await join('zone')
    const disk = [{ key: 'disk', value: 'a' }]
    await expect(fixture.pd.setStoreLabels(10, disk, { replace: false })).rejects.toHaveProperty(
      'code',
      'PD_INVALID_STORE',
    )
    await fixture.pd.close()
  })

  it('persists regions without their leaders', async () => {
    const fixture = await sampleDriver()
    await bootstrap(fixture.pd)
    fixture.pd.reportRegion(report(region(2, ['', 'm'], { version: 2 })))
    fixture.pd.reportRegion(report(region(3, ['m', ''], { version: 2 })))
    await fixture.clock.advance(3000)
    const written = fixture.disk.cloneAfterPowerFailure()
    await fixture.pd.close()
    const { pd } = await sampleDriver({ disk: written, clock: fixture.clock })
    expect(pd.regions.scan(key(''), key(''), 0).map(({ region: { id }, leader }) => [id, leader])).toEqual([
      [2, undefined],
      [3, undefined],
    ])
    expect(() => pd.reportRegion(report(region(2, wholeRange, { version: 1, confVer: 2 })))).toThrow(StaleRegionError)
    await pd.close()
  })

  it('deletes regions that were merged away', async () => {
    const fixture = await sampleDriver()
    await bootstrap(fixture.pd)
    fixture.pd.reportRegion(report(region(2, ['', 'm'], { version: 2 })))
    fixture.pd.reportRegion(report(region(3, ['m', ''], { version: 2 })))
    await fixture.reopen()
    fixture.pd.reportRegion(report(region(3, wholeRange, { version: 4 })))
    await fixture.reopen()
    expect(fixture.pd.regions.scan(key(''), key(''), 0).map((state) => state.region.id)).toEqual([3])
    await fixture.pd.close()
  })

  it('saves many regions in few commits', async () => {
    const { pd, disk, clock } = await sampleDriver()
    await bootstrap(pd)
    const before = disk.syncs.fileCount
    const name = (index: number) => (index === 0 ? '' : index.toString().padStart(4, '0'))
    for (let index = 0; index < 2000; index++) {
      const end = index === 1999 ? '' : name(index + 1)
      pd.reportRegion(report(region(index + 2, [name(index), end], { version: 2 })))
    }
    await clock.advance(10_000)
    expect(disk.syncs.fileCount - before).toBeLessThan(10)
    await pd.close()
    const again = await sampleDriver({ disk, clock })
    expect(again.pd.regions.count).toBe(2000)
    await again.pd.close()
  })

  it('leaves no timer behind when it is closed during a save', async () => {
    const { pd, clock } = await sampleDriver()
    await bootstrap(pd)
    const name = (index: number) => (index === 0 ? '' : index.toString().padStart(4, '0'))
    for (let index = 0; index < 1500; index++) {
      pd.reportRegion(report(region(index + 2, [name(index), name(index + 1)], { version: 2 })))
    }
    await pd.close()
    clock.assertIdle()
  })

  it('allocates split ids only for the current region epoch', async () => {
    const { pd } = await sampleDriver()
    await bootstrap(pd)
    const current = region(2, wholeRange, { version: 3, confVer: 3, stores: [1, 1, 1] })
    pd.reportRegion(report(current))
    const ids = await pd.askSplit(current, 2)
    expect(ids.map(({ peerIds }) => peerIds.length)).toEqual([3, 3])
    const all = ids.flatMap(({ regionId, peerIds }) => [regionId, ...peerIds])
    expect(new Set(all).size).toBe(8)
    await expect(pd.askSplit(region(2, wholeRange, { version: 2, confVer: 3 }), 1)).rejects.toBeInstanceOf(
      StaleRegionError,
    )
    await expect(pd.askSplit(region(2, wholeRange, { version: 3, confVer: 2 }), 1)).rejects.toBeInstanceOf(
      StaleRegionError,
    )
    await expect(pd.askSplit(current, 0)).rejects.toHaveProperty('code', 'PD_INVALID_COUNT')
    await pd.close()
  })

  it('allocates no split ids in a region hole, but routes clients to the former region', async () => {
    const { pd } = await sampleDriver()
    await bootstrap(pd)
    pd.reportRegion(report(region(2, ['', 'm'], { version: 3 })))
    await expect(pd.askSplit(region(5, ['m', '']), 1)).rejects.toHaveProperty('code', 'PD_UNKNOWN_REGION')
    expect((await pd.regionByKey(key('z')))?.region.id).toBe(2)
    await pd.close()
  })

  it('rejects all calls after it is closed, and leaves no timer', async () => {
    const { pd, clock } = await sampleDriver()
    await bootstrap(pd)
    pd.reportRegion(report(region(2, wholeRange, { version: 2 })))
    await pd.close()
    await pd.close()
    const calls = [
      () => pd.clusterId(),
      () => pd.timestamps(1),
      () => pd.allocateIds(1),
      () => pd.putStore(storeMeta(4)),
      () => pd.regionByKey(key('')),
      () => pd.regionHeartbeat(report(region(2, wholeRange))),
      () => pd.updateGcSafePoint(1n),
      () => pd.etcd.put(key('a'), key('b')),
    ]
    for (const call of calls) await expect(call()).rejects.toBeInstanceOf(ClosedError)
    expect(() => pd.tryTimestamps(1)).toThrow(ClosedError)
    clock.assertIdle()
  })

  it('records metrics', async () => {
    const counted = new Map<string, number>()
    const telemetry = {
      ...noTelemetry(),
      counter: ({ name }: { name: string }) => ({
        add: (amount: number, ...labels: readonly string[]) => {
          const id = `${name}{${labels}}`
          counted.set(id, (counted.get(id) ?? 0) + amount)
        },
      }),
    }
    const clock = simulatedClock()
    const pd = await openPlacementDriver(
      { fs: createMemoryDisk({ random: seededRandom(1) }), clock, random: seededRandom(1), telemetry },
      { directory, clientUrls: [] },
    )
    await bootstrap(pd)
    pd.reportRegion(report(region(2, wholeRange, { version: 2 })))
    expect(() => pd.reportRegion(report(region(2, wholeRange, { confVer: 2 })))).toThrow(StaleRegionError)
    expect(counted.get('pd_tso_events{save}')).toBe(1)
    expect(counted.get('pd_scheduler_region_heartbeat{1,report,ok}')).toBe(1)
    expect(counted.get('pd_scheduler_region_heartbeat{1,report,stale}')).toBe(1)
    await pd.close()
  })
})
