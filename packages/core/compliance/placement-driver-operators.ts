import type { Region } from '../src/region.ts'
import type { RegionOperator } from '../src/region-operator.ts'
import {
  bootstrapCluster,
  heartbeat,
  key,
  type PlacementDriverFixture,
  storeMeta,
  storeStats,
} from './placement-driver-fixture.ts'
import type { TestApi } from './test-api.ts'

/** Maximum number of heartbeats that a test sends while waiting for an operator. */
const maxAttempts = 300

/** Tests for the operators that a store receives for its regions, and for `askSplit`. */
export function operatorTests(
  { describe, it, expect }: TestApi,
  withFixture: (body: (fixture: PlacementDriverFixture) => Promise<void>) => Promise<void>,
  rejects: (call: Promise<unknown>) => Promise<boolean>,
): void {
  async function waitForOperators(fixture: PlacementDriverFixture): Promise<void> {
    await fixture.waitForHeartbeats?.()
    if (fixture.waitForOperators !== undefined) await fixture.waitForOperators()
    else for (let microtask = 0; microtask < 50; microtask++) await Promise.resolve()
  }

  describe('heartbeat streams', () => {
    it('deliver heartbeats until they are closed', () =>
      withFixture(async (fixture) => {
        const { pd } = fixture
        const { store, region } = await bootstrapCluster(pd)
        const leader = region.peers[0]!
        const heartbeats = pd.openRegionHeartbeats(store.id, () => {})
        await heartbeats.report(heartbeat(region, leader))
        await fixture.waitForHeartbeats?.()
        expect(await pd.regionById(region.id)).toEqual({ region, leader })
        heartbeats.close()
        heartbeats.close()
        expect(await rejects(heartbeats.report(heartbeat(region, leader)))).toBe(true)
      }))

    it('add a replica on another store to an under-replicated region, and resend the step until it completes', () =>
      withFixture(async (fixture) => {
        const { pd } = fixture
        const { store, region } = await bootstrapCluster(pd)
        const second = storeMeta(await pd.allocateIds(1), 'second:20160')
        await pd.putStore(second)
        for (const upStore of [store, second]) await pd.storeHeartbeat(storeStats(upStore.id))
        const received: RegionOperator[] = []
        let isInsideCall = false
        const heartbeats = pd.openRegionHeartbeats(store.id, (operator) => {
          expect(isInsideCall).toBe(false)
          received.push(operator)
        })
        const report = async (reported: Region) => {
          isInsideCall = true
          const sent = heartbeats.report(heartbeat(reported, reported.peers[0]!))
          isInsideCall = false
          await sent
        }
        const awaitOperator = async (reported: Region, changeType: string) => {
          const receivedBefore = received.length
          for (let attempt = 0; attempt < maxAttempts; attempt++) {
            await report(reported)
            await waitForOperators(fixture)
            const found = received.slice(receivedBefore).find(({ epoch, step }) => {
              return (
                epoch.confVer === reported.epoch.confVer &&
                step.type === 'change-peer' &&
                step.change.type === changeType
              )
            })
            if (found !== undefined) return found
          }
          throw new Error(`no ${changeType} operator arrived`)
        }
        const first = await awaitOperator(region, 'add-learner')
        expect([first.regionId, first.epoch, first.targetPeer]).toEqual([region.id, region.epoch, region.peers[0]])
        const resent = await awaitOperator(region, 'add-learner')
        expect(resent.step).toEqual(first.step)
        const added = first.step.type === 'change-peer' ? first.step.change.peer : undefined
        expect(added?.storeId).toBe(second.id)
        const withLearner: Region = {
          ...region,
          epoch: { ...region.epoch, confVer: region.epoch.confVer + 1 },
          peers: [...region.peers, { id: added!.id, storeId: second.id, role: 'learner' }],
        }
        const promotion = await awaitOperator(withLearner, 'add-voter')
        expect(promotion.step).toEqual({
          type: 'change-peer',
          change: { type: 'add-voter', peer: { id: added!.id, storeId: second.id, role: 'voter' } },
        })
        heartbeats.close()
        const receivedBefore = received.length
        await waitForOperators(fixture)
        expect(received.length).toBe(receivedBefore)
      }))
  })

  describe('splits', () => {
    it('get new region and peer IDs, only for the current epoch', () =>
      withFixture(async (fixture) => {
        const { pd } = fixture
        const { region } = await bootstrapCluster(pd)
        const current: Region = { ...region, epoch: { confVer: 2, version: 2 } }
        await pd.regionHeartbeat(heartbeat(current, region.peers[0]!))
        await fixture.waitForHeartbeats?.()
        const splitIds = await pd.askSplit(current, 3)
        expect(splitIds.length).toBe(3)
        const ids = splitIds.flatMap(({ regionId, peerIds }) => [regionId, ...peerIds])
        expect(ids.length).toBe(6)
        expect(new Set(ids).size).toBe(6)
        expect((await pd.allocateIds(1)) > Math.max(...ids)).toBe(true)
        expect(await rejects(pd.askSplit(region, 1))).toBe(true)
        for (const count of [0, -1, 1.5]) expect(await rejects(pd.askSplit(current, count))).toBe(true)
        const unknown: Region = { ...current, id: await pd.allocateIds(1), startKey: key('k'), epoch: region.epoch }
        expect(await rejects(pd.askSplit(unknown, 1))).toBe(true)
      }))
  })
}
