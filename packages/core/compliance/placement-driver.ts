import type { PlacementDriver } from '../src/placement-driver.ts'
import type { Region } from '../src/region.ts'
import type { Timestamp } from '../src/timestamp.ts'
import {
  bootstrapCluster,
  heartbeat,
  initialStoreAndRegion,
  key,
  type PlacementDriverFixture,
  splitIntoThreeRegions,
  storeMeta,
  storeStats,
} from './placement-driver-fixture.ts'
import { operatorTests } from './placement-driver-operators.ts'
import type { TestApi } from './test-api.ts'

/**
 * A timestamp in 1987. It lies in the past because PD rejects safe points in the future. It exceeds 2^53, so the tests
 * detect any loss of precision from a conversion to `number`.
 */
const pastTimestamp = 2n ** 57n

export type { PlacementDriverFixture } from './placement-driver-fixture.ts'

/** Options for {@link placementDriverCompliance}. */
export interface PlacementDriverComplianceOptions {
  /** Called once for each test. The suite disposes of the fixture after the test. */
  create(): Promise<PlacementDriverFixture>
}

/**
 * Compliance suite for {@link PlacementDriver}. The tests allocate all their IDs from PD, so PD may already have
 * allocated other IDs.
 */
export function placementDriverCompliance(t: TestApi, options: PlacementDriverComplianceOptions): void {
  const { describe, it, expect } = t

  async function withFixture(body: (fixture: PlacementDriverFixture) => Promise<void>): Promise<void> {
    const fixture = await options.create()
    try {
      await body(fixture)
    } finally {
      await fixture.dispose()
    }
  }

  async function rejects(call: Promise<unknown>): Promise<boolean> {
    return call.then(
      () => false,
      () => true,
    )
  }

  /** Runs `prepare` and then `body`. If PD can be restarted, runs `body` again after a restart. */
  async function checkAcrossRestart<T>(
    fixture: PlacementDriverFixture,
    prepare: (pd: PlacementDriver) => Promise<T>,
    body: (pd: PlacementDriver, prepared: T) => Promise<void>,
  ): Promise<void> {
    const prepared = await prepare(fixture.pd)
    await body(fixture.pd, prepared)
    if (fixture.reopen !== undefined) await body(await fixture.reopen(), prepared)
  }

  describe('PD compliance', () => {
    describe('cluster', () => {
      it('has a non-zero cluster ID that never changes', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            (pd) => pd.clusterId(),
            async (pd, clusterId) => {
              expect(clusterId > 0n).toBe(true)
              expect(await pd.clusterId()).toBe(clusterId)
            },
          ),
        ))

      it('is bootstrapped once, permanently', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => {
              expect(await pd.isBootstrapped()).toBe(false)
              const first = await initialStoreAndRegion(pd)
              expect(await pd.bootstrap(first.store, first.region)).toBe('bootstrapped')
              return first
            },
            async (pd, first) => {
              expect(await pd.isBootstrapped()).toBe(true)
              const other = await initialStoreAndRegion(pd, 'other:20160')
              expect(await pd.bootstrap(other.store, other.region)).toBe('already-bootstrapped')
              expect((await pd.stores({ includeTombstones: true })).map(({ id }) => id)).toEqual([first.store.id])
              expect((await pd.regionByKey(key('any')))?.region).toEqual(first.region)
            },
          ),
        ))

      it('accepts exactly one of several concurrent bootstraps', () =>
        withFixture(async ({ pd }) => {
          const candidates = []
          for (let index = 0; index < 4; index++)
            candidates.push(await initialStoreAndRegion(pd, `store${index}:20160`))
          const outcomes = await Promise.all(candidates.map(({ store, region }) => pd.bootstrap(store, region)))
          expect(outcomes.filter((outcome) => outcome === 'bootstrapped').length).toBe(1)
          const winner = candidates[outcomes.indexOf('bootstrapped')]!
          expect((await pd.stores({ includeTombstones: true })).map(({ id }) => id)).toEqual([winner.store.id])
          expect((await pd.regionById(winner.region.id))?.region).toEqual(winner.region)
        }))

      it('rejects an invalid first region and stays unbootstrapped', () =>
        withFixture(async ({ pd }) => {
          const { store, region } = await initialStoreAndRegion(pd)
          const peer = region.peers[0]!
          const invalidRegions: Region[] = [
            { ...region, startKey: key('a') },
            { ...region, endKey: key('z') },
            { ...region, id: 0 },
            { ...region, peers: [] },
            { ...region, peers: [peer, { ...peer, id: peer.id + 1 }] },
            { ...region, peers: [{ ...peer, storeId: store.id + 1 }] },
            { ...region, peers: [{ ...peer, id: 0 }] },
          ]
          for (const candidate of invalidRegions) expect(await rejects(pd.bootstrap(store, candidate))).toBe(true)
          expect(await rejects(pd.bootstrap({ ...store, id: 0 }, region))).toBe(true)
          expect(await pd.isBootstrapped()).toBe(false)
          expect(await pd.bootstrap(store, region)).toBe('bootstrapped')
        }))
    })

    describe('ids', () => {
      it('allocates each ID once, consecutively within a call', () =>
        withFixture(async ({ pd }) => {
          const allocated = new Set<number>()
          const counts = [1, 1, 7, 1500, 1, 999, 3000, 2]
          const firstIds = await Promise.all(counts.map((count) => pd.allocateIds(count)))
          for (const [index, first] of firstIds.entries()) {
            expect(first > 0).toBe(true)
            for (let id = first; id < first + counts[index]!; id++) {
              expect(allocated.has(id)).toBe(false)
              allocated.add(id)
            }
          }
          expect(allocated.size).toBe(counts.reduce((sum, count) => sum + count, 0))
        }))

      it('never reuses an ID after a restart', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => (await pd.allocateIds(1234)) + 1233,
            async (pd, last) => {
              expect((await pd.allocateIds(1)) > last).toBe(true)
            },
          ),
        ))

      it('rejects an invalid count', () =>
        withFixture(async ({ pd }) => {
          for (const count of [0, -1, 1.5, Number.NaN]) expect(await rejects(pd.allocateIds(count))).toBe(true)
        }))
    })

    describe('timestamps', () => {
      it('increase, and reserve the requested count', () =>
        withFixture(async ({ pd }) => {
          let previous: Timestamp = 0n
          for (const count of [1, 1, 100, 1, 10_000, 3]) {
            const last = await pd.timestamps(count)
            // The first timestamp of this call must be greater than the last one of the previous call.
            expect(last - BigInt(count - 1) > previous).toBe(true)
            previous = last
          }
        }))

      it('do not overlap between concurrent callers', () =>
        withFixture(async ({ pd }) => {
          const counts = Array.from({ length: 200 }, (_, index) => 1 + (index % 17))
          const lastTimestamps = await Promise.all(counts.map((count) => pd.timestamps(count)))
          const ranges = lastTimestamps
            .map((last, index) => ({ first: last - BigInt(counts[index]! - 1), last }))
            .sort((left, right) => (left.last < right.last ? -1 : 1))
          for (let index = 1; index < ranges.length; index++) {
            expect(ranges[index]!.first > ranges[index - 1]!.last).toBe(true)
          }
        }))

      it('are allocated in call order', () =>
        withFixture(async ({ pd }) => {
          const order: Timestamp[] = []
          await Promise.all(Array.from({ length: 50 }, () => pd.timestamps(2).then((last) => order.push(last))))
          expect(order).toEqual([...order].sort((left, right) => (left < right ? -1 : 1)))
        }))

      it('keep increasing after a restart', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            (pd) => pd.timestamps(1000),
            async (pd, last) => {
              expect((await pd.timestamps(1)) > last).toBe(true)
            },
          ),
        ))

      it('reject an invalid count', () =>
        withFixture(async ({ pd }) => {
          for (const count of [0, -1, 1.5, Number.NaN]) expect(await rejects(pd.timestamps(count))).toBe(true)
        }))
    })

    describe('stores', () => {
      it('are stored as registered', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => {
              await bootstrapCluster(pd)
              const store = storeMeta(await pd.allocateIds(1), 'second:20160')
              await pd.putStore(store)
              return store
            },
            async (pd, store) => {
              expect(await pd.store(store.id)).toEqual(store)
              const ids = (await pd.stores({ includeTombstones: false })).map(({ id }) => id)
              expect(ids.includes(store.id)).toBe(true)
              expect(ids.length).toBe(2)
            },
          ),
        ))

      it('are unknown until registered', () =>
        withFixture(async ({ pd }) => {
          await bootstrapCluster(pd)
          expect(await pd.store(await pd.allocateIds(1))).toBe(undefined)
        }))

      it('may change their address, but not to that of another store', () =>
        withFixture(async ({ pd }) => {
          const { store } = await bootstrapCluster(pd)
          const second = storeMeta(await pd.allocateIds(1), 'second:20160')
          expect(await rejects(pd.putStore({ ...second, address: store.address }))).toBe(true)
          expect(await pd.store(second.id)).toBe(undefined)
          await pd.putStore(second)
          await pd.putStore({ ...second, address: 'moved:20160' })
          expect((await pd.store(second.id))?.address).toBe('moved:20160')
        }))

      it('can send heartbeats only once registered', () =>
        withFixture(async ({ pd }) => {
          const { store } = await bootstrapCluster(pd)
          await pd.storeHeartbeat(storeStats(store.id))
          expect(await rejects(pd.storeHeartbeat(storeStats(await pd.allocateIds(1))))).toBe(true)
        }))

      it('can report resolved timestamps only once registered', () =>
        withFixture(async ({ pd }) => {
          const { store } = await bootstrapCluster(pd)
          await pd.reportResolvedTs(store.id, await pd.timestamps(1))
          expect(await rejects(pd.reportResolvedTs(await pd.allocateIds(1), 1n))).toBe(true)
        }))
    })

    describe('regions', () => {
      it('have no leader until the leader sends a heartbeat', () =>
        withFixture(async (fixture) => {
          const { pd } = fixture
          const { region } = await bootstrapCluster(pd)
          expect((await pd.regionById(region.id))?.leader).toBe(undefined)
          const leader = region.peers[0]!
          await pd.regionHeartbeat(heartbeat(region, leader))
          await fixture.waitForHeartbeats?.()
          expect(await pd.regionById(region.id)).toEqual({ region, leader })
          expect(await pd.regionByKey(key('k'))).toEqual({ region, leader })
        }))

      it('are found by key, by id and by range after a split', () =>
        withFixture(async (fixture) => {
          const { pd } = fixture
          const [left, middle, right] = await splitIntoThreeRegions(fixture)
          const idAt = async (text: string) => (await pd.regionByKey(key(text)))?.region.id
          expect(await idAt('')).toBe(left.id)
          expect(await idAt('h~')).toBe(left.id)
          expect(await idAt('i')).toBe(middle.id)
          expect(await idAt('p')).toBe(right.id)
          expect(await idAt('zz')).toBe(right.id)
          expect((await pd.regionById(middle.id))?.region).toEqual(middle)
          expect(await pd.regionById(await pd.allocateIds(1))).toBe(undefined)
          const idBefore = async (text: string) => (await pd.regionBefore(key(text)))?.region.id
          expect(await idBefore('h')).toBe(undefined)
          expect(await idBefore('i')).toBe(left.id)
          expect(await idBefore('o~')).toBe(left.id)
          expect(await idBefore('p')).toBe(middle.id)
          const ids = async (start: string, end: string, limit: number) =>
            (await pd.regionsInRange(key(start), key(end), limit)).map(({ region }) => region.id)
          expect(await ids('', '', 0)).toEqual([left.id, middle.id, right.id])
          expect(await ids('', '', 2)).toEqual([left.id, middle.id])
          expect(await ids('a', 'i', 0)).toEqual([left.id])
          expect(await ids('a', 'i~', 0)).toEqual([left.id, middle.id])
          expect(await ids('j', '', 0)).toEqual([middle.id, right.id])
        }))

      it('replace the regions they overlap', () =>
        withFixture(async (fixture) => {
          const { pd } = fixture
          const [left, middle, right] = await splitIntoThreeRegions(fixture)
          const merged: Region = { ...left, endKey: middle.endKey, epoch: { confVer: 1, version: 5 } }
          await pd.regionHeartbeat(heartbeat(merged, merged.peers[0]!))
          await fixture.waitForHeartbeats?.()
          expect(await pd.regionById(middle.id)).toBe(undefined)
          const all = await pd.regionsInRange(key(''), key(''), 0)
          expect(all.map(({ region }) => region)).toEqual([merged, right])
        }))

      it('are not replaced by stale heartbeats', () =>
        withFixture(async (fixture) => {
          const { pd } = fixture
          const { region } = await bootstrapCluster(pd)
          const leader = region.peers[0]!
          const current: Region = { ...region, epoch: { confVer: 3, version: 3 } }
          await pd.regionHeartbeat(heartbeat(current, leader, 7))
          const staleHeartbeats = [
            heartbeat({ ...current, epoch: { confVer: 3, version: 2 } }, leader, 7),
            heartbeat({ ...current, epoch: { confVer: 2, version: 3 } }, leader, 7),
            heartbeat(current, { ...leader, id: leader.id + 1 }, 6),
            heartbeat(
              { ...current, id: await pd.allocateIds(1), endKey: key('m'), epoch: { confVer: 9, version: 2 } },
              leader,
              9,
            ),
          ]
          // An implementation may reject or ignore these heartbeats. Either way, its region metadata must not change.
          for (const report of staleHeartbeats) await rejects(pd.regionHeartbeat(report))
          await fixture.waitForHeartbeats?.()
          expect(await pd.regionsInRange(key(''), key(''), 0)).toEqual([{ region: current, leader }])
        }))
    })

    operatorTests(t, withFixture, rejects)

    describe('GC safe point', () => {
      it('never decreases', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => {
              await bootstrapCluster(pd)
              expect(await pd.gcSafePoint()).toBe(0n)
              const safePoint = pastTimestamp + 7n
              expect(await pd.updateGcSafePoint(safePoint)).toBe(safePoint)
              return safePoint
            },
            async (pd, safePoint) => {
              expect(await pd.gcSafePoint()).toBe(safePoint)
              expect(await pd.updateGcSafePoint(safePoint - 1n)).toBe(safePoint)
              expect(await pd.gcSafePoint()).toBe(safePoint)
            },
          ),
        ))

      it('advances separately from the transaction safe point, which never decreases either', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => {
              await bootstrapCluster(pd)
              const target = pastTimestamp
              expect(await pd.advanceTxnSafePoint(target)).toBe(target)
              expect(await pd.gcSafePoint()).toBe(0n)
              return target
            },
            async (pd, target) => {
              expect(await pd.advanceTxnSafePoint(target - 1n)).toBe(target)
              expect(await pd.updateGcSafePoint(target)).toBe(target)
            },
          ),
        ))

      it('is the maximum of concurrent updates', () =>
        withFixture(async ({ pd }) => {
          await bootstrapCluster(pd)
          await Promise.all([5n, 9n, 3n, 7n].map((safePoint) => pd.updateGcSafePoint(safePoint)))
          expect(await pd.gcSafePoint()).toBe(9n)
        }))
    })

    describe('service safe points', () => {
      const infiniteTtl = Number.POSITIVE_INFINITY

      it('initially include only gc_worker, and an update returns the minimum', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => {
              await bootstrapCluster(pd)
              // The service `gc_worker` exists from the start, with the safe point 0.
              expect(await pd.updateServiceSafePoint('backup', 100n, 1000)).toEqual({
                serviceId: 'gc_worker',
                safePoint: 0n,
                ttlSeconds: infiniteTtl,
              })
              const minimum = await pd.updateServiceSafePoint('gc_worker', pastTimestamp, infiniteTtl)
              expect(minimum.serviceId).toBe('backup')
              expect(minimum.safePoint).toBe(100n)
              expect(minimum.ttlSeconds > 900 && minimum.ttlSeconds <= 1000).toBe(true)
            },
            async (pd) => {
              const minimum = await pd.updateServiceSafePoint('changefeed', pastTimestamp + 5n, 1000)
              expect([minimum.serviceId, minimum.safePoint]).toEqual(['backup', 100n])
            },
          ),
        ))

      it('cannot go below the current minimum, and can be removed', () =>
        withFixture(async ({ pd }) => {
          await bootstrapCluster(pd)
          await pd.updateServiceSafePoint('backup', 100n, 1000)
          await pd.updateServiceSafePoint('gc_worker', 200n, infiniteTtl)
          const afterStaleUpdate = await pd.updateServiceSafePoint('changefeed', 50n, 1000)
          expect([afterStaleUpdate.serviceId, afterStaleUpdate.safePoint]).toEqual(['backup', 100n])
          const afterRemoval = await pd.updateServiceSafePoint('backup', 0n, 0)
          expect([afterRemoval.serviceId, afterRemoval.safePoint, afterRemoval.ttlSeconds]).toEqual([
            'gc_worker',
            200n,
            infiniteTtl,
          ])
        }))

      it('reject an empty service ID and the removal of gc_worker', () =>
        withFixture(async ({ pd }) => {
          await bootstrapCluster(pd)
          expect(await rejects(pd.updateServiceSafePoint('', 1n, 1000))).toBe(true)
          expect(await rejects(pd.updateServiceSafePoint('gc_worker', 1n, 0))).toBe(true)
        }))
    })

    describe('keyspaces', () => {
      it('include DEFAULT from the start', () =>
        withFixture((fixture) =>
          checkAcrossRestart(
            fixture,
            async (pd) => void (await bootstrapCluster(pd)),
            async (pd) => {
              expect(await pd.keyspace('DEFAULT')).toEqual({ id: 0, name: 'DEFAULT', state: 'enabled' })
              expect(await pd.keyspace('no-such')).toBe(undefined)
            },
          ),
        ))
    })
  })
}
