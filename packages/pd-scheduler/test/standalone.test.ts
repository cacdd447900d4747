import { emptyBytes, MiB, type Peer, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import {
  type BuiltInSchedulerOptions,
  type ClusterDescription,
  checkRegion,
  createClusterView,
  createScheduler,
  type OperatorPlan,
  planSteps,
} from '../src/index.ts'
import { schedulerTypes } from '../src/schedulers/scheduler-types.ts'

/** Keys above 0x7f show a wrong conversion to PD's JSON. */
const keyOf = (id: number) => Uint8Array.of(0xff, id)
const context = (now = 0) => ({ now, freeSlots: 4, random: seededRandom(1) })
const invalid = (argument: string) => expect.objectContaining({ code: 'CORE_INVALID_ARGUMENT', argument })

/** A region of 10 MiB with the keys from `keyOf(id)` to `keyOf(id + 1)`. Peer ids are `10 * id + storeId`. */
function shard(id: number, leader = 1, storeIds = [1, 2, 3]) {
  const peers = storeIds.map((storeId): Peer => ({ id: 10 * id + storeId, storeId, role: 'voter' }))
  const region = { id, startKey: keyOf(id), endKey: keyOf(id + 1), epoch: { version: 1, confVer: 1 }, peers }
  return { region, leader: peers.find(({ storeId }) => storeId === leader)!, approximateSizeBytes: MiB(10) }
}

const regions = Array.from({ length: 30 }, (_, index) => shard(index + 1))
const storesWith = (first: Partial<ClusterDescription['stores'][0]> = {}) => [{ id: 1, ...first }, { id: 2 }, { id: 3 }]
const fourStores = [...storesWith(), { id: 4 }]
const viewOf = (cluster: Partial<ClusterDescription> = {}) =>
  createClusterView({ stores: storesWith(), regions, ...cluster })
const traffic = { bytesRead: MiB(10), keysRead: 10_000, intervalStart: 0, intervalEnd: 1 }
/** Of the 30 regions, the first four are read-hot. */
const hot = { stores: fourStores, regions: regions.map((each, at) => (at < 4 ? { ...each, ...traffic } : each)) }

describe('createScheduler', () => {
  const labels = [{ key: 'zone', value: 'far' }]
  const spread = regions.map(({ region }) => shard(region.id, 1 + (region.id % 3)))
  const range = { start: keyOf(1), end: keyOf(7) }
  const cases: [BuiltInSchedulerOptions, Partial<ClusterDescription>][] = [
    [{ type: 'balance-hot-region', settings: { 'min-hot-byte-rate': 1000 } }, hot],
    [{ type: 'balance-leader', ranges: [range] }, {}],
    [{ type: 'balance-region' }, { stores: fourStores }],
    [{ type: 'evict-full-store' }, { stores: storesWith({ availableBytes: 0 }) }],
    [{ type: 'evict-leader', storeIds: [1], ranges: [range] }, {}],
    [{ type: 'evict-slow-store' }, { stores: storesWith({ slowScore: 100 }) }],
    [{ type: 'grant-hot-region', storeIds: [2, 3, 4], leaderStoreId: 4 }, hot],
    [{ type: 'grant-leader', storeIds: [2], ranges: [range] }, {}],
    [
      { type: 'label', ranges: [range] },
      { stores: storesWith({ labels }), config: { rejectLeaderLabels: labels } },
    ],
    [{ type: 'scatter-range', name: 'users', range }, {}],
    [{ type: 'shuffle-hot-region' }, hot],
    [{ type: 'shuffle-leader', ranges: [range] }, { regions: spread }],
    [
      { type: 'shuffle-region', roles: ['follower'], ranges: [range] },
      { stores: fourStores, regions: [shard(1), shard(2, 2, [1, 2, 4])] },
    ],
  ]

  it('offers every scheduler of PD', () => {
    expect(cases.map(([{ type }]) => type)).toEqual(schedulerTypes.map(({ name }) => name.replace('-scheduler', '')))
  })

  it.each(cases)('$type plans operators for a described cluster', (options, cluster) => {
    const { plans } = createScheduler(options).plan(viewOf(cluster), context())
    expect(plans).not.toEqual([])
    if ('ranges' in options || 'range' in options)
      for (const { state } of plans) expect(state.region.id, 'within the range').toBeLessThan(7)
  })

  it('plans no surplus transfers while earlier ones are running', () => {
    const balancer = createScheduler({ type: 'balance-leader' })
    const current = [...regions]
    const running: OperatorPlan[] = []
    let transferCount = 0
    for (let second = 0; second < 40; second++) {
      const { plans } = balancer.plan(viewOf({ regions: current, running }), context(1000 * second))
      transferCount += plans.length
      running.push(...plans)
      // Only one transfer finishes per second.
      for (const { state, leader } of running.splice(0, 1))
        current[state.region.id - 1] = shard(state.region.id, leader)
    }
    expect(viewOf({ regions: current }).stores.map(({ load }) => load.leaderCount)).toEqual([10, 10, 10])
    expect(transferCount, 'store 1 gives away 20 of its 30 leaders').toBe(20)
  })

  it('reports the stores that it has started to evict', () => {
    const evictor = createScheduler({ type: 'evict-slow-store' })
    expect(evictor.pausedStores).toEqual([])
    evictor.plan(viewOf({ stores: storesWith({ slowScore: 100 }) }), context())
    expect(evictor.pausedStores).toEqual([1])
  })

  it.each([
    ['options', 'balance-leader'],
    ['options.type', { type: 'balance' }],
    ['options.ranges', { type: 'balance-region', ranges: [range] }],
    ['options.ranges[0]', { type: 'label', ranges: [{ start: range.end, end: range.start }] }],
    ['options.storeIds', { type: 'evict-leader', storeIds: [] }],
  ])('rejects an invalid %s', (argument, options) => {
    expect(() => createScheduler(options as never)).toThrow(invalid(argument))
  })

  it('rejects the invalid arguments of a run, and unknown stores', () => {
    const { plan } = createScheduler({ type: 'evict-leader', storeIds: [9] })
    expect(() => plan({ regions } as never, context())).toThrow(invalid('view'))
    expect(() => plan(viewOf(), { ...context(), freeSlots: 0 })).toThrow(invalid('context.freeSlots'))
    expect(() => plan(viewOf(), context())).toThrow(expect.objectContaining({ code: 'PD_STORE_NOT_FOUND' }))
  })
})

describe('checkRegion', () => {
  const stores = [...storesWith({ state: 'Offline' }), { id: 4 }]

  it('replaces a replica, and adds the new one first', () => {
    const [plan] = checkRegion(viewOf({ stores }), 1)!.plans
    const typesOf = (useJointConsensus: boolean) =>
      planSteps(plan!, { allocatePeerId: () => 99, useJointConsensus }).map(({ type }) => type)
    expect(typesOf(false)).toEqual(['add-learner', 'promote-learner', 'transfer-leader', 'remove-peer'])
    expect(typesOf(true)).toEqual(['add-learner', 'transfer-leader', 'enter-joint', 'leave-joint', 'remove-peer'])
    const idInUse = regions[0]!.leader.id
    expect(() => planSteps(plan!, { allocatePeerId: () => idInUse })).toThrow(invalid('options.allocatePeerId'))
  })

  it('leaves a region with a running plan alone', () => {
    const view = viewOf({ stores, running: checkRegion(viewOf({ stores }), 1)!.plans })
    expect(checkRegion(view, 1)).toBeUndefined()
    expect(view.influence(1)).toMatchObject({ regionCount: -1, leaderCount: -1 })
    expect(view.influence(4)).toMatchObject({ regionCount: 1, regionSizeMiB: 10 })
  })

  it('follows placement rules', () => {
    const startKey = Uint8Array.of(...keyOf(2), 1)
    const rules = [{ id: 'voters' }, { id: 'copy', role: 'learner', count: 1, startKey }] as const
    const view = viewOf({ stores: fourStores, rules })
    expect(checkRegion(view, 1), 'before the second rule').toBeUndefined()
    expect(checkRegion(view, 2)?.checker, 'across its start').toBe('split')
    expect(checkRegion(view, 3)?.checker, 'within it').toBe('rule')
  })

  it('merges only on request', () => {
    expect(checkRegion(viewOf(), 1)).toBeUndefined()
    expect(checkRegion(viewOf(), 1, { mayMerge: true })?.plans).toHaveLength(2)
  })

  it('rejects an unknown region', () => {
    expect(() => checkRegion(viewOf(), 99)).toThrow(invalid('regionId'))
  })
})

describe('createClusterView', () => {
  it('finds hot regions regardless of their order', () => {
    expect(viewOf(hot).flows.hot('read', 3)).toHaveLength(4)
    expect(viewOf({ ...hot, regions: hot.regions.toReversed() }).flows.hot('read', 3)).toHaveLength(4)
    expect(viewOf(hot).flows.load('read', 'leader', 1).bytes).toBe(4 * traffic.bytesRead)
    const uniform = viewOf({ regions: regions.map((each) => ({ ...each, ...traffic })) })
    expect(uniform.flows.hot('read', 1), 'under uniform load').toEqual([])
  })

  it.each([
    [
      'cluster.regions[1]',
      { regions: [shard(1), { ...shard(2), region: { ...shard(2).region, startKey: emptyBytes } }] },
    ],
    ['cluster.regions[1]', { regions: [shard(1), { ...shard(2), region: { ...shard(2).region, id: 1 } }] }],
    ['cluster.regions[0]', { regions: [{ ...shard(1), leader: shard(2).leader }] }],
    ['cluster.regions[0].sizeBytes', { regions: [{ ...shard(1), sizeBytes: 1 }] }],
    ['cluster.stores[0].state', { stores: [{ id: 1, state: 'up' }] }],
    ['cluster.stores[1]', { stores: [{ id: 1 }, { id: 1 }] }],
    ['cluster.rules[1]', { rules: [{ id: 'a' }, { id: 'a' }] }],
    ['cluster.rules', { rules: [{ id: 'a' }], config: { enablePlacementRules: false } }],
  ])('rejects an invalid %s', (argument, cluster) => {
    expect(() => viewOf(cluster as never)).toThrow(invalid(argument))
  })
})
