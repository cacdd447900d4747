// @module-tag slow
import { checkArgument } from '@stratakv/core/internal'
import {
  createMovePeerPlan,
  createTransferPlan,
  labelValue,
  leaderTargets,
  replicaTargets,
  type Scheduler,
  type StoreView,
  sampleRegions,
} from '@stratakv/pd-scheduler'
import { schedulersCheck } from '@stratakv/pd-server'
import { pdHttp } from '@stratakv/pd-server/service'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { MemberGroup } from './member-group.ts'
import { type SampleDriver, sampleDriver } from './sample-driver.ts'
import { SimulatedStores } from './simulated-stores.ts'

function preferZone(zone: string): Scheduler {
  const isOutside = (store: StoreView) => labelValue(store.labels, 'zone') !== zone
  return {
    name: 'prefer-zone',
    kind: 'leader',
    avoidsLeadersOn: isOutside, // otherwise, balance-leader would move the leaders back
    *plan(view, { random }) {
      for (const store of view.stores.filter(isOutside)) {
        for (const state of sampleRegions(view.regions.leadersOn(store.id), view, random)) {
          const target = leaderTargets(view, state).find((each) => !isOutside(each))
          if (target !== undefined) yield createTransferPlan(state, target.id, 'prefer-zone')
        }
      }
    },
  }
}

/** 30 regions. Stores 1 and 2 are in the zone `us`, and the others in `eu`. */
async function cluster(schedulers: readonly Scheduler[], storeCount = 3) {
  const sample = await sampleDriver({ schedulers, placement: { maxMergeRegionSizeMiB: 0 } })
  const stores = new SimulatedStores(sample, seededRandom(7), { maxLatencyMs: 200, maxFillMs: 1000, failureRate: 0 })
  await stores.start(storeCount, 30, 3, (id) => [{ key: 'zone', value: id > 2 ? 'eu' : 'us' }])
  const pass = async (seconds: number) => {
    for (let step = 0; step < seconds * 2; step++) await stores.step()
    return [...stores.stores.keys()].map((id) => stores.leaderCount(id))
  }
  return { sample, stores, pass }
}

async function request({ pd }: SampleDriver, method: string, path: string, body: unknown = {}) {
  const response = await pdHttp(pd)({
    method,
    path: `/pd/api/v1${path}`,
    query: new URLSearchParams(),
    body: JSON.stringify(body),
  })
  return { status: response!.status, json: JSON.parse(String(response!.body)) }
}

const names = ({ pd }: Pick<SampleDriver, 'pd'>) => pd.coordinator.schedulers.list().map(({ name }) => name)

describe('a custom scheduler', () => {
  it('moves the leaders, and balance-leader does not move them back', async () => {
    const { sample, stores, pass } = await cluster([preferZone('eu')], 4)
    expect((await pass(120)).slice(0, 2)).toEqual([0, 0])
    const { receivedCount } = stores
    await pass(120)
    expect(stores.receivedCount).toBe(receivedCount)
    expect((await request(sample, 'GET', '/schedulers/diagnostic/prefer-zone')).json.status).toBe('normal')
    await sample.pd.close()
  })

  it('does not prevent the eviction of leaders to the stores that it avoids', async () => {
    const { sample, pass } = await cluster([preferZone('eu')])
    expect(await pass(60)).toEqual([0, 0, 30])
    await sample.pd.coordinator.schedulers.add('evict-leader-scheduler', { store_id: 3 })
    expect((await pass(60))[2]).toBe(0)
    await sample.pd.close()
  })

  it('moves replicas', async () => {
    const drain: Scheduler = {
      name: 'drain',
      kind: 'region',
      *plan(view) {
        const source = view.store(1)!
        for (const state of view.regions.regionsOnStore(1)) {
          const [target] = replicaTargets(view, state, source)
          if (target) yield createMovePeerPlan(view, state, source, target, { desc: 'drain', kind: 'region' })
        }
      },
    }
    const { sample, pass } = await cluster([drain], 4)
    await sample.pd.coordinator.schedulers.remove('balance-region-scheduler')
    await pass(300)
    expect(sample.pd.regions.storeLoad(1).regionCount).toBe(0)
    await sample.pd.close()
  })

  it('is listed, paused, removed and added over HTTP', async () => {
    const { sample, pass } = await cluster([preferZone('eu')])
    expect((await request(sample, 'GET', '/schedulers')).json).toContain('prefer-zone')
    await request(sample, 'POST', '/schedulers/prefer-zone', { delay: 3600 })
    expect((await request(sample, 'GET', '/schedulers/diagnostic/prefer-zone')).json.status).toBe('paused')
    expect(await pass(30)).toEqual([10, 10, 10])
    await request(sample, 'POST', '/schedulers/prefer-zone', { delay: 0 })
    expect(await pass(60)).toEqual([0, 0, 30])
    await request(sample, 'DELETE', '/schedulers/prefer-zone')
    expect(await pass(60)).toEqual([10, 10, 10])
    expect((await request(sample, 'POST', '/schedulers', { name: 'prefer-zone', zone: 'us' })).status).toBe(400)
    expect((await request(sample, 'POST', '/schedulers', { name: 'prefer-zone' })).status).toBe(200)
    expect((await request(sample, 'POST', '/schedulers', { name: 'prefer-zone' })).json).toMatch(/scheduler existed/)
    expect(await pass(60)).toEqual([0, 0, 30])
    await sample.pd.close()
  })

  it('joins an existing cluster, leaves no trace when it is no longer supplied, and stays removed', async () => {
    let sample = await sampleDriver()
    const restart = async (...schedulers: Scheduler[]) => {
      await sample.pd.close()
      sample = await sampleDriver({ disk: sample.disk, clock: sample.clock, schedulers })
      expect(sample.pd.coordinator.schedulers.problems).toEqual([])
      return names(sample).includes('prefer-zone')
    }
    expect(await restart(preferZone('eu'))).toBe(true)
    await sample.pd.coordinator.schedulers.remove('prefer-zone')
    expect([await restart(), await restart(preferZone('eu'))]).toEqual([false, false])
    await sample.pd.coordinator.schedulers.add('prefer-zone', {})
    expect([await restart(), await restart(preferZone('eu'))]).toEqual([false, true])
    await sample.pd.close()
  })

  it('is taken over by a new PD leader', async () => {
    const group = new MemberGroup(1)
    for (const machine of group.machines)
      await group.clock.settle(machine.start({ schedulers: [preferZone('eu')] }), 1000)
    const first = await group.leader()
    expect(names({ pd: first.member!.current! })).toContain('prefer-zone')
    first.crash()
    const second = await group.leader()
    expect(second).not.toBe(first)
    expect(names({ pd: second.member!.current! })).toContain('prefer-zone')
    await group.stop()
  })

  const valid = preferZone('eu')
  it.each([
    [[valid, valid], 'options.schedulers[1].name must be unique (scheduler "prefer-zone")'],
    [[{ ...valid, name: 'label-scheduler' }], 'is reserved for a built-in scheduler (scheduler "label-scheduler")'],
    [[{ ...valid, name: 'scatter-range-x' }], 'is reserved'],
    [[{ ...valid, name: 'all' }], 'is reserved'],
    [[{ ...valid, name: 'a/b' }], '(scheduler "a/b")'],
    [[{ ...valid, plan: undefined }], '.plan must be a function, got undefined (scheduler "prefer-zone")'],
    [[null], 'options.schedulers[0] must be an object'],
  ])('is rejected as an option of a node: %#', (schedulers, message) => {
    expect(() => checkArgument('options.schedulers', schedulers, schedulersCheck)).toThrow(message)
  })

  const changed =
    (change: object): Scheduler['plan'] =>
    (view, context) =>
      [...valid.plan(view, context)].map((plan) => ({ ...plan, ...change }))
  it.each<[string, unknown]>([
    [
      'broken',
      () => {
        throw new Error('broken')
      },
    ],
    ['must be synchronous', () => Promise.reject(new Error('broken'))],
    ['must be an iterable', () => undefined],
    ['must be an object', () => [null]],
    ['has no voters', changed({ voters: [] })],
    ['two peers on one store', changed({ learners: [1] })],
    ['unknown store 9', changed({ learners: [9] })],
    ['leader on store 9', changed({ leader: 9 })],
    ['has the kind admin', changed({ kind: 'admin' })],
    ['not from the current view', changed({ state: { region: { id: 1 } } })],
    [
      'is the second one',
      ((view, context) => [...valid.plan(view, context)].flatMap((plan) => [plan, plan])) satisfies Scheduler['plan'],
    ],
  ])('fails alone, and recovers: %s', async (message, plan) => {
    const faulty = { ...valid, plan: plan as Scheduler['plan'] }
    const { sample, pass } = await cluster([faulty])
    await sample.pd.coordinator.schedulers.add('evict-leader-scheduler', { store_id: 1 })
    expect(await pass(30)).toEqual([0, 15, 15])
    const { json } = await request(sample, 'GET', '/schedulers/diagnostic/prefer-zone')
    expect(json).toMatchObject({ status: 'failed', summary: expect.stringContaining(message) })
    faulty.plan = valid.plan
    expect(await pass(30)).toEqual([0, 0, 30])
    await sample.pd.close()
  })
})
