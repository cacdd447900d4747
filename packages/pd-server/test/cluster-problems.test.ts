import type { RegionHeartbeat, StoreStats } from '@stratakv/core'
import { pdHttp } from '@stratakv/pd-server/service'
import { describe, expect, it, onTestFinished } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { MemberGroup } from './member-group.ts'
import { region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

it.each([
  [undefined, 20_000],
  [1000, 4000],
  [60_000, 120_000],
])(
  'stores without a leader, with the heartbeat interval %s, count as lost only after %s ms',
  async (intervalMs, lostMs) => {
    const { pd, clock } = await sampleDriver()
    const beat = (id: number) =>
      pd.storeHeartbeat({ ...stats(id), ...(intervalMs && { heartbeatIntervalMs: intervalMs }) })
    await pd.bootstrap(storeMeta(1), region(2, wholeRange))
    for (const id of [2, 3]) await pd.putStore(storeMeta(id))
    await pd.regionHeartbeat(report(region(2, wholeRange, { stores: [1, 2, 3], confVer: 3 })))
    for (const id of [1, 2, 3]) await beat(id)
    const recover = () => pd.unsafeRecovery.start([2, 3], { timeoutMs: 1000, isDryRun: true })

    await clock.advance(lostMs)
    await beat(1)
    expect(findClusterProblems(pd)).toEqual([])
    expect(recover).toThrow('store 2 is up and connected')
    await clock.advance(1)
    expect(findClusterProblems(pd)[0]).toMatchObject({ type: 'quorum-lost', storeIds: [1, 2, 3] })
    expect(recover).not.toThrow()
    await beat(3)
    expect(findClusterProblems(pd).map(({ type }) => type)).toEqual(['store-down', 'under-replicated'])
    await pd.close()
  },
)

it('a region whose leader cannot reach a new PD has not lost its quorum', async () => {
  const sample = await sampleDriver()
  onTestFinished(() => sample.pd.close())
  await sample.pd.bootstrap(storeMeta(1), region(2, wholeRange))
  for (const id of [2, 3]) await sample.pd.putStore(storeMeta(id))
  await sample.pd.regionHeartbeat(report(region(2, wholeRange, { stores: [1, 2, 3], confVer: 3 })))
  await sample.reopen()

  for (let round = 0; round < 15; round++) {
    await sample.clock.advance(10_000)
    for (const id of [2, 3]) await sample.pd.storeHeartbeat({ ...stats(id), probes: { 1: true } })
  }
  expect(findClusterProblems(sample.pd).map(({ type }) => type)).toEqual(['store-down'])
})

/** A PD with one region on the first three stores. Time passes in heartbeats, whose content the tests change. */
async function cluster(storeCount = 3, { replicaCount = 3 } = {}) {
  const sample = await sampleDriver()
  onTestFinished(() => sample.pd.close())
  const ids = Array.from({ length: storeCount }, (_, index) => index + 1)
  const only = region(2, wholeRange, { stores: ids.slice(0, replicaCount), confVer: 3 })
  await sample.pd.bootstrap(storeMeta(1), region(2, wholeRange))
  for (const id of ids) await sample.pd.putStore(storeMeta(id))

  const it = {
    sample,
    peers: only.peers,
    silent: [] as number[],
    reportsRegion: true,
    stats: {} as Record<number, Partial<StoreStats>>,
    region: {} as Partial<RegionHeartbeat>,
    async pass(seconds: number) {
      for (let passed = 0; passed < seconds; passed += 10) {
        await sample.clock.advance(10_000)
        for (const id of ids.filter((each) => !it.silent.includes(each)))
          await sample.pd.storeHeartbeat({ ...stats(id), release: '1.0.0', ...it.stats[id] })
        if (it.reportsRegion) await sample.pd.regionHeartbeat(report(only, it.region))
      }
    },
    types: () => findClusterProblems(sample.pd).map(({ type }) => type),
    problem: (type: string) => findClusterProblems(sample.pd).find((each) => each.type === type)!,
    async request(method: string, path: string, body?: object) {
      const { pathname, searchParams: query } = new URL(`http://pd/pd/api/v1${path}`)
      const response = await pdHttp(sample.pd)({ method, path: pathname, query, body: JSON.stringify(body) ?? '' })
      expect(response?.status, `${response?.body}`).toBe(200)
    },
    async follow(type: string) {
      const { action } = it.problem(type).advice
      if (action.kind !== 'pd-request') throw new Error(`the advice is ${action.kind}`)
      await it.request(action.method, action.path, action.body)
    },
  }
  await it.pass(10)
  return it
}

type Cluster = Awaited<ReturnType<typeof cluster>>

it.each([1, 3, 4])('finds nothing in a healthy cluster of %s, also after a restart of PD', async (storeCount) => {
  const { pass, types, sample } = await cluster(storeCount)
  expect(types()).toEqual([])
  await pass(200)
  expect(types()).toEqual([])
  await sample.reopen()
  expect(types()).toEqual([])
  await pass(200)
  expect(types()).toEqual([])
})

it.each<Partial<StoreStats>>([{ failureCode: 'ENGINE_CORRUPTION' }, { lostDirectory: 'kv' }])(
  'advises replacing a stopped store with %o only if its regions have a quorum without it',
  async (damage) => {
    const [single, three] = [await cluster(1), await cluster(3)]
    for (const each of [single, three]) {
      each.stats[1] = { hasFailed: true, ...damage }
      await each.pass(10)
    }
    expect(single.problem('store-down').advice.action).toEqual({ kind: 'inspect' })

    await three.follow('store-down')
    expect(three.sample.pd.storeRecord(1)?.isDestroyed).toBe(true)
  },
)

it.each([
  ['kv', 'its regions have a quorum without it', 3, [], 'Stop the node'],
  ['kv', 'another store is down', 3, [2], 'Do not stop it'],
  ['kv', 'it is the only store', 1, [], 'Do not stop it'],
  ['pd', 'it has the only PD member', 3, [], 'Do not stop it'],
])('advises on a running store that has lost %s/ while %s', async (lostDirectory, _, storeCount, silent, advice) => {
  const it = await cluster(storeCount)
  it.stats[1] = { lostDirectory }
  it.silent = silent
  await it.pass(30)
  expect(it.problem('disk-faulty').advice.text).toContain(advice)
})

it.each<[string, Partial<StoreStats>, number]>([
  ['disk-full', { availableBytes: 0 }, 0],
  ['disk-low', { availableBytes: 2 ** 30 }, 0],
  ['disk-low', { capacityBytes: 1000, availableBytes: 600, reserveBytes: 500 }, 0],
  ['disk-faulty', { diskErrno: 'EROFS' }, 0],
  ['disk-faulty', { lostDirectory: 'kv' }, 0],
  ['disk-full', { availableBytes: 0, diskErrno: 'ENOSPC' }, 0],
  ['disk-slow', { slowScore: 100 }, 0],
  ['disk-slow', { slowScore: 100, logLatencyMs: 700 }, 30],
  ['store-down', { hasFailed: true }, 0],
  ['store-busy', { isBusy: true }, 30],
  ['store-busy', { loopDelayMs: 800 }, 30],
  ['writes-throttled', { isThrottled: true }, 60],
  ['clock-skew', { unixMs: 1 }, 10],
  ['mixed-versions', { release: '1.1.0' }, 0],
  ['store-unreachable', { probes: { 3: false } }, 10],
  ['resolved-ts-stalled', { resolvedTsStalledMs: 400_000 }, 0],
])('reports %s for a store with %o after %s s, until that ends', async (type, fields, toleratedSeconds) => {
  const it = await cluster()
  it.stats[2] = fields
  await it.pass(toleratedSeconds)
  expect(it.types()).toEqual([])
  await it.pass(10)
  expect(it.types()[0]).toBe(type)
  expect(it.problem(type).storeIds).toContain(2)

  it.stats = {}
  await it.pass(10)
  expect(it.types()).toEqual([])
})

it.each([
  [['store-busy'], [true, true, false]],
  [[], [true, false, false]],
])('reports %j for a store whose heartbeats keep saying %j', async (types, pattern) => {
  const it = await cluster()
  for (const isBusy of [...pattern, ...pattern, ...pattern, ...pattern, true]) {
    it.stats[2] = { isBusy }
    await it.pass(10)
  }
  expect(it.types()).toEqual(types)
})

it('reports a replica that stays pending, but not while its store has just returned', async () => {
  const it = await cluster()
  it.region = { pendingPeers: [it.peers[2]!] }
  it.silent = [3]
  await it.pass(60)
  it.silent = []
  await it.pass(30)
  expect(it.types()).toEqual([])
  await it.pass(10)
  expect(it.types()).toEqual(['replica-lagging', 'under-replicated'])
  expect(it.problem('replica-lagging').storeIds).toEqual([3])

  it.region = {}
  await it.pass(10)
  expect(it.types()).toEqual([])
})

describe('links', () => {
  it('names the store that the slow links have in common', async () => {
    const it = await cluster()
    it.stats = { 1: { slowProbes: [2] }, 2: { slowProbes: [1, 3] } }
    await it.pass(30)
    expect(it.types()).toEqual(['store-unreachable'])
    expect(it.problem('store-unreachable').storeIds).toEqual([2, 1, 3])
  })

  it.each([1, 2])('does not blame the network after a delay of the event loop of store %s', async (id) => {
    const it = await cluster()
    await it.pass(30)
    it.stats[id] = { loopDelayMs: 80 }
    await it.pass(10)
    it.stats = { 1: { slowProbes: [2] } }
    await it.pass(30)
    expect(it.types()).toEqual([])
  })
})

describe('a region that does not survive the loss of one node', () => {
  const type = 'single-point-of-failure'

  /** A cluster whose only region has stayed on the first store. */
  async function unreplicated(storeCount: number, configure: (it: Cluster) => Promise<unknown>) {
    const it = await cluster(storeCount, { replicaCount: 1 })
    await configure(it)
    await it.pass(30)
    return it
  }

  it('is reported with the request that raises max-replicas', async () => {
    const it = await unreplicated(3, ({ request }) => request('POST', '/config', { 'max-replicas': 1 }))
    expect(it.types()).toEqual([type])
    await it.follow(type)
    expect(it.sample.pd.placement.maxReplicas).toBe(3)
    expect(it.problem(type).advice.action).toEqual({ kind: 'wait' })
  })

  it('is reported at once by a PD that has restarted', async () => {
    const it = await unreplicated(3, ({ request }) => request('POST', '/config', { 'replica-schedule-limit': 0 }))
    await it.sample.reopen()
    expect(it.types()).toContain(type)
  })

  it('calls for a third machine if there are two', async () => {
    const it = await unreplicated(2, ({ request }) => request('POST', '/config', { 'max-replicas': 1 }))
    expect(it.problem(type).advice.action).toEqual({ kind: 'add-store' })
  })

  it('names a rule that asks for one voter', async () => {
    const rule = { group_id: 'pd', id: 'few', index: 1, override: true, role: 'voter', count: 1 }
    const it = await unreplicated(3, ({ request }) => request('POST', '/config/rule', rule))
    expect(it.problem(type).advice.text).toContain('(pd/few) ask for 1 voter')
  })

  it('names labels that were copied to all machines', async () => {
    const it = await unreplicated(3, async ({ request }) => {
      for (const id of [1, 2, 3]) await request('POST', `/store/${id}/label`, { zone: 'a', host: 'h' })
      await request('POST', '/config', { 'location-labels': 'zone,host', 'isolation-level': 'zone' })
    })
    expect(it.types()).toEqual(['under-replicated', type])
    expect(it.problem(type).advice.text).toContain('The labels zone=a are the same on store 1')
  })

  it('is reported if two of its three replicas are on one machine', async () => {
    const it = await cluster()
    for (const id of [1, 2]) await it.request('POST', `/store/${id}/label`, { host: 'h' })
    await it.pass(30)
    expect(it.problem(type).message).toContain('no quorum without store 1 (store1:20160), store 2')
  })

  it('is accepted on a single machine with several stores', async () => {
    const it = await unreplicated(3, async ({ sample, request }) => {
      const labels = [{ key: 'host', value: 'h' }]
      for (const id of [1, 2, 3]) await sample.pd.putStore({ ...storeMeta(id), address: `h:2016${id}`, labels })
      await request('POST', '/config', { 'location-labels': 'host', 'isolation-level': 'host' })
    })
    expect(it.types()).toEqual([])
  })

  it('does not advise to wait for a repair that is switched off', async () => {
    const it = await unreplicated(3, ({ request }) => request('POST', '/config', { 'replica-schedule-limit': 0 }))
    expect(it.problem('under-replicated').advice.text).toContain('replica-schedule-limit is 0')
    expect(it.problem(type).advice.action.kind).toBe('pd-request')
  })
})

describe('work without progress', () => {
  it('is reported after three minutes of a repair, although no cause is known', async () => {
    const it = await cluster(3, { replicaCount: 1 })
    await it.pass(180)
    expect(it.types()).not.toContain('repair-stalled')
    await it.pass(30)
    expect(it.problem('repair-stalled').advice.text).toContain('No setting of PD explains it')
    expect(it.problem('under-replicated').advice.action).toEqual({ kind: 'inspect' })
  })

  /** Store 1 leads 30 regions, and hands over `leadersPerMinute` of them. */
  async function unbalanced(leadersPerMinute: number) {
    const it = await cluster()
    const regions = Array.from({ length: 30 }, (_, index) => {
      const range = [index === 0 ? '' : `k${100 + index}`, index === 29 ? '' : `k${101 + index}`] as const
      return region(100 + 10 * index, range, { stores: [1, 2, 3], confVer: 3, version: 2 })
    })
    it.reportsRegion = false
    await it.request('DELETE', '/schedulers/balance-leader-scheduler')
    for (let minute = 0; minute < 4; minute++) {
      for (const [index, each] of regions.entries()) {
        const isMoved = index < minute * leadersPerMinute
        await it.sample.pd.regionHeartbeat(report(each, isMoved ? { leader: each.peers[1]!, term: 99 } : {}))
      }
      await it.pass(60)
    }
    return it
  }

  it('names a removed scheduler, with the request that adds it', async () => {
    const it = await unbalanced(0)
    expect(it.types()).toEqual(['balancing-stalled'])
    expect(it.problem('balancing-stalled').advice.text).toContain('balance-leader-scheduler has been removed')
    await it.follow('balancing-stalled')
    expect(it.problem('balancing-stalled').advice.text).not.toContain('has been removed')
  })

  it('stays reported when the store with the leaders starts to be evicted, but none moves', async () => {
    const it = await unbalanced(0)
    await it.request('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 1 })
    await it.pass(60)
    expect(it.types()).toContain('balancing-stalled')
  })

  it('is not reported while leaders move, however slowly', async () => {
    expect((await unbalanced(1)).types()).toEqual([])
  })
})

it.each<[string[], Partial<StoreStats>]>([
  [[], { restartCount: 9, crashCount: 2 }],
  [['store-restarting'], { restartCount: 3, crashCount: 3 }],
  [['store-restarting'], { restartCount: 10, crashCount: 0 }],
])('reports %j for a store with %o, until it has been up for ten minutes', async (types, counts) => {
  const it = await cluster()
  const uptime = (ms: number) => ({
    startTimestamp: (it.sample.clock.unixMs() - ms) / 1000,
    unixMs: it.sample.clock.unixMs(),
  })
  await it.sample.pd.storeHeartbeat({ ...stats(2), ...counts, ...uptime(590_000) })
  expect(it.types()).toEqual(types)
  await it.sample.pd.storeHeartbeat({ ...stats(2), ...counts, ...uptime(610_000) })
  expect(it.types()).toEqual([])
})

it('reports a store that keeps falling silent, also while it is connected', async () => {
  const it = await cluster()
  for (const expected of [[], [], ['store-unreachable']]) {
    it.silent = [2]
    await it.pass(20)
    it.silent = []
    await it.pass(10)
    expect(it.types()).toEqual(expected)
  }
  await it.pass(600)
  expect(it.types()).toEqual([])
})

it('reports a store that no placement rule allows', async () => {
  const it = await cluster(4)
  await it.request('POST', '/store/4/label', { engine: 'rocksdb' })
  await it.pass(30)
  expect(it.problem('balancing-stalled').storeIds).toEqual([4])
})

it('does not advise to wait if the rules together ask for more replicas than there are stores', async () => {
  const it = await cluster()
  await it.request('POST', '/config/rule', { group_id: 'pd', id: 'learners', role: 'learner', count: 1 })
  await it.pass(30)
  expect(it.problem('under-replicated').advice.action).toEqual({ kind: 'add-store' })
})

it('reports that the only member of PD runs on one of several machines', async () => {
  const it = await cluster()
  it.stats[1] = { pdMemberId: Number(it.sample.pd.memberId) }
  await it.pass(30)
  expect(it.problem('single-point-of-failure').message).toContain('PD does not survive the loss of one node')
})

it('refuses to remove a running store by force while another is down', async () => {
  const it = await cluster()
  it.silent = [3]
  await it.pass(30)
  const { pd } = it.sample
  await expect(pd.removeStore(2, { force: true })).rejects.toThrow('while store 3 (store3:20160) is down')
  await pd.removeStore(3, { force: true })
  expect(pd.storeRecord(3)?.isDestroyed).toBe(true)
})

it('refuses a store whose tombstone has been purged', async () => {
  const it = await cluster(4)
  it.silent = [4]
  await it.request('DELETE', '/store/4')
  await it.pass(30)
  await it.request('DELETE', '/stores/remove-tombstone')
  expect(it.sample.pd.storeRecord(4)).toBeUndefined()
  await expect(it.sample.pd.putStore(storeMeta(4))).rejects.toMatchObject({ code: 'PD_STORE_TOMBSTONE' })
})

it('ends the drain of a store that has been removed', async () => {
  const it = await cluster(4)
  await it.request('POST', '/store/4/label', { 'stratakv-drain': '0-1800-1' })
  await it.request('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 4 })
  const names = () => it.sample.pd.coordinator.schedulers.list().map(({ name }) => name)
  it.silent = [4]
  await it.pass(30)
  expect(names()).toContain('evict-leader-scheduler')

  await it.request('DELETE', '/store/4?force=true')
  await it.pass(10)
  expect(names()).not.toContain('evict-leader-scheduler')
})

it('reports a store as soon as its heartbeat stream ends', async () => {
  const { sample, problem } = await cluster()
  const stream = sample.pd.openRegionHeartbeats(2, () => {})
  await sample.clock.advance(1)
  stream.close()
  expect(problem('store-down').message).toContain('store 2 (store2:20160)')
})

describe('the advice for a store that is down', () => {
  it.each<[string, number, Partial<StoreStats>]>([
    ['there is no other store', 3, {}],
    ['the other store is nearly full', 4, { availableBytes: 1 }],
  ])('is a restart if %s', async (_, storeCount, fourth) => {
    const it = await cluster(storeCount)
    it.stats[4] = fourth
    it.silent = [3]
    await it.pass(30)
    expect(it.problem('store-down').advice.action).toEqual({ kind: 'restart' })
  })

  it('is its removal if another store can take its replicas', async () => {
    const it = await cluster(4)
    it.silent = [3]
    await it.pass(30)
    expect(it.problem('store-down').advice.command).toBe('curl -fsS -X DELETE http://127.0.0.1:2379/pd/api/v1/store/3')
    await it.follow('store-down')
    expect(it.types()).not.toContain('removal-blocked')
  })

  it('is not its removal if its regions have lost their quorum', async () => {
    const it = await cluster(5)
    it.silent = [2, 3]
    await it.pass(30)
    expect(it.problem('store-down').advice.action).toEqual({ kind: 'restart' })
  })

  it('is not its removal before the other stores have failed to reach it', async () => {
    const it = await cluster(4)
    it.silent = [3]
    it.stats[1] = { probes: { 3: true } }
    await it.pass(10)
    // No heartbeat tells PD the result of a later probe.
    await it.sample.clock.advance(15_000)
    expect(it.problem('store-down').message).toContain('which is down')
    expect(it.problem('store-down').advice.action).toEqual({ kind: 'restart' })

    it.stats[1] = { probes: { 3: false } }
    await it.pass(10)
    expect(it.problem('store-down').advice.action).toMatchObject({ method: 'DELETE', path: '/store/3' })
  })

  it('is neither removal nor unsafe recovery while other stores reach it', async () => {
    const it = await cluster(5)
    it.silent = [2, 3]
    it.stats[1] = { probes: { 2: true, 3: true } }
    await it.pass(30)
    expect(it.problem('store-down').message).toContain('other stores reach it')
    expect(it.problem('quorum-lost').runbook).toBe('docs/guides/health.md#a-node-is-unreachable')
  })
})

it.each<[string, string, object]>([
  ['scheduling-paused', '/config', { 'replica-schedule-limit': 0 }],
  ['scheduling-paused', '/config', { 'leader-schedule-limit': 0 }],
  ['scheduling-paused', '/config', { 'enable-make-up-replica': 'false' }],
  ['scheduling-paused', '/schedulers/balance-leader-scheduler', { delay: 86_400 }],
  ['scheduling-paused', '/checker/rule', { delay: 86_400 }],
  ['leaders-evicted', '/schedulers', { name: 'evict-leader-scheduler', store_id: 2 }],
  ['leaders-evicted', '/schedulers', { name: 'grant-leader-scheduler', store_id: 2 }],
])('reports %s after POST %s %o, with a request that undoes it', async (type, path, body) => {
  const { request, types, follow } = await cluster()
  await request('POST', path, body)
  expect(types()).toEqual([type])
  await follow(type)
  expect(types()).toEqual([])
})

it('reports a store limit of 0, with a request that undoes it', async () => {
  const { sample, follow, types } = await cluster()
  await sample.pd.setStoreLimit([2], 'add-peer', 0)
  await follow('scheduling-paused')
  expect(types()).toEqual([])
})

it('reports a drain that lasts, but does not advise to return leaders to a slow store', async () => {
  const it = await cluster()
  const label = `0-1800-${Math.floor(it.sample.clock.unixMs() / 1000)}`
  await it.request('POST', '/store/2/label', { 'stratakv-drain': label })
  await it.request('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 2 })
  expect(it.types()).toEqual([])
  await it.pass(30)
  expect(it.problem('leaders-evicted').advice.command).toBe('stratakv drain 2 --undo --pd 127.0.0.1:2379')

  it.stats[2] = { slowScore: 100 }
  await it.pass(10)
  expect(it.types()).toEqual(['disk-slow'])
})

it.each<[string, number, object]>([
  ['two stores', 2, {}],
  ['more replicas than stores', 3, { count: 5 }],
  ['too few matching stores', 3, { label_constraints: [{ key: 'zone', op: 'notIn', values: ['a'] }] }],
])('reports replicas that cannot be placed, with %s', async (_, storeCount, fields) => {
  const { request, pass, types, problem } = await cluster(storeCount)
  await request('POST', '/store/1/label', { zone: 'a' })
  await request('POST', '/config/rule', { group_id: 'pd', id: 'default', role: 'voter', count: 3, ...fields })
  expect(types(), 'stores may still be joining').toEqual([])
  await pass(30)
  expect(problem('under-replicated').advice.action).toEqual({ kind: 'add-store' })
})

it('names the stores that share a zone because they lack the label', async () => {
  const { request, pass, problem } = await cluster()
  await request('POST', '/store/1/label', { zone: 'a' })
  await request('POST', '/config', { 'location-labels': 'zone', 'isolation-level': 'zone' })
  await pass(30)
  expect(problem('under-replicated').advice.text).toContain('are the same on store 2 (store2:20160), store 3')
})

it('reports a removal that no store has space for, with a request that cancels it', async () => {
  const it = await cluster(4)
  await it.request('DELETE', '/store/3')
  expect(it.types()).toEqual([])
  it.stats[4] = { availableBytes: 1 }
  await it.pass(10)
  await it.follow('removal-blocked')
  expect(it.types()).toEqual(['disk-low'])
})

it('reports an operator that does not finish', async () => {
  const it = await cluster(4)
  it.sample.pd.openRegionHeartbeats(1, () => {})
  await it.request('POST', '/operators', { name: 'add-learner', region_id: 2, store_id: 4 })
  await it.pass(120)
  expect(it.types()).toEqual([])
  await it.pass(10)
  expect(it.problem('operator-stuck').message).toContain('on store 4')
})

it('reports an unsafe recovery that a restart of PD has interrupted', async () => {
  const it = await cluster()
  it.silent = [2, 3]
  await it.pass(30)
  const { pd } = it.sample
  pd.unsafeRecovery.start([2, 3], { timeoutMs: 600_000, isDryRun: false })
  const plan = await pd.storeHeartbeat(stats(1))
  await pd.storeHeartbeat(stats(1), { step: plan!.step, peers: [] })
  expect(it.problem('recovery-unfinished').advice.action).toEqual({ kind: 'wait' })

  await it.sample.reopen()
  const args = ['recover', 'stores', '2,3', '--yes']
  expect(it.problem('recovery-unfinished').advice.action).toEqual({ kind: 'stratakv', args })
  expect(() => it.sample.pd.unsafeRecovery.start([2, 3], { timeoutMs: 1000, isDryRun: false })).not.toThrow()
})

it('keeps reporting blocked GC until a new GC leader has had time for a run', async () => {
  const it = await cluster()
  it.stats[1] = { gcBlockedMs: 4_000_000 }
  await it.pass(10)
  expect(it.problem('gc-blocked').storeIds).toEqual([1])

  it.stats = {}
  await it.pass(90)
  expect(it.types()).toEqual(['gc-blocked'])
  await it.pass(40)
  expect(it.types()).toEqual([])
})

it('names the store that blocked GC cannot reach, instead of advising to look for locks', async () => {
  const it = await cluster()
  it.stats[1] = { gcBlockedMs: 4_000_000, probes: { 2: false, 3: true } }
  await it.pass(10)

  expect(it.problem('gc-blocked').message).toMatch(/runs on store 1 .*cannot reach store 2 /)
  expect(it.problem('gc-blocked').advice.command).toBeUndefined()
})

it('advises to wait, and not to look for locks, once the service safe point that blocked GC is gone', async () => {
  const it = await cluster()
  const { pd } = it.sample
  await pd.updateServiceSafePoint('backup', 1n, 86_400)
  await pd.updateServiceSafePoint('gc_worker', 2n, Number.POSITIVE_INFINITY, 'stratakv-gc')
  it.stats[1] = { gcBlockedMs: 4_000_000 }
  await it.pass(10)

  await it.follow('gc-blocked')

  expect(it.problem('gc-blocked').advice.action).toEqual({ kind: 'wait' })
})

it('advises to look for locks only while the store still reports blocked GC', async () => {
  const it = await cluster()
  it.stats[1] = { gcBlockedMs: 4_000_000 }
  await it.pass(10)
  expect(it.problem('gc-blocked').advice.action).toEqual({ kind: 'stratakv', args: ['locks'] })

  it.stats = {}
  await it.pass(10)
  expect(it.problem('gc-blocked').advice.action).toEqual({ kind: 'wait' })
})

it('advises to delete a service safe point with a request that works for any name', async () => {
  const it = await cluster()
  const { pd } = it.sample
  await pd.updateServiceSafePoint("a/b'; rm x", 1n, 86_400)
  await pd.updateServiceSafePoint('gc_worker', 2n, Number.POSITIVE_INFINITY, 'stratakv-gc')
  it.stats[1] = { gcBlockedMs: 4_000_000 }
  await it.pass(10)
  expect(it.problem('gc-blocked').advice.command).toContain("/a%2Fb'\\''%3B%20rm%20x'")
  await it.follow('gc-blocked')
  expect(pd.gc.serviceSafePoints().map(({ serviceId }) => serviceId)).toEqual(['gc_worker'])
})

it('reports an application that has taken GC over and has not run it for a day', async () => {
  const { sample, pass, types } = await cluster(1)
  await sample.pd.updateGcSafePoint(await sample.pd.timestamps(1), 'application')
  expect(types()).toEqual([])
  await sample.clock.advance(24 * 3_600_000)
  await pass(10)
  expect(types()).toEqual(['gc-abandoned'])
  await sample.pd.gc.setExternal(false)
  expect(types()).toEqual([])
})

describe('a PD member', () => {
  async function startGroup(count: number) {
    const group = new MemberGroup(1, count)
    onTestFinished(() => group.stop())
    await group.start()
    const leader = await group.leader()
    await group.until(
      () => leader.member!.current!.memberHealth().filter(({ state }) => state === 'up').length === count,
    )
    const problems = () => findClusterProblems(group.serving[0]!.member!.current!)
    const follower = group.machines.find((machine) => machine !== leader)!
    return { group, leader, follower, problems, memberNames: [follower.member!.self.name] }
  }

  it.each([
    [3, 'PD stops if one more member fails'],
    [5, '1 more member may fail'],
  ])('is reported while it is down, among %s', async (count, margin) => {
    const { group, follower, problems, memberNames } = await startGroup(count)
    follower.crash()
    await group.clock.advance(1500)
    expect(problems()).toMatchObject([
      { type: 'pd-member-down', memberNames, message: expect.stringContaining(margin) },
    ])
    await group.clock.settle(follower.start(), 10_000)
    await group.clock.advance(1500)
    expect(problems()).toEqual([])
  })

  it('is reported if it does not hear the leader, although the leader hears it', async () => {
    const { group, leader, follower, problems, memberNames } = await startGroup(3)
    group.cut.add(`${leader.address}>${follower.address}`)
    await group.clock.advance(5000)
    expect(problems()).toMatchObject([{ type: 'pd-member-down', memberNames }])
  })

  it('is reported while its disk keeps it behind', async () => {
    const { group, leader, follower, problems, memberNames } = await startGroup(3)
    follower.syncMs = 5000
    await group.clock.settle(leader.member!.current!.records.replace('a', 0, 'b'), 1000)
    await group.clock.advance(2000)
    expect(problems()).toMatchObject([{ type: 'pd-member-lagging', memberNames }])
    follower.syncMs = 0
    await group.clock.advance(10_000)
    expect(problems()).toEqual([])
  })

  it('is reported if it shares a machine with another of three', async () => {
    const { group, leader, problems } = await startGroup(3)
    const pd = leader.member!.current!
    await group.clock.settle(pd.bootstrap(storeMeta(1), region(2, wholeRange)), 5000)
    for (const [index, host] of ['a', 'a', 'b'].entries())
      await group.clock.settle(pd.putStore({ ...storeMeta(index + 1), labels: [{ key: 'host', value: host }] }), 5000)
    await group.clock.advance(30_000)
    for (const [index, { member }] of group.machines.entries())
      await pd.storeHeartbeat({ ...stats(index + 1), pdMemberId: member!.self.id })

    expect(problems().map(({ message }) => message)).toContainEqual(expect.stringContaining('runs 2 of its 3 members'))
  })

  it('is reported with its store if its removal leaves two', async () => {
    const { group, leader, follower, problems } = await startGroup(3)
    const pdMemberId = follower.member!.self.id
    await group.clock.settle(leader.member!.removeMember(pdMemberId), 5000)
    expect(problems()).toMatchObject([{ type: 'pd-two-members', storeIds: [] }])

    const pd = leader.member!.current!
    await group.clock.settle(pd.bootstrap(storeMeta(1), region(2, wholeRange)), 5000)
    await pd.storeHeartbeat({ ...stats(1), pdMemberId })
    expect(problems()).toMatchObject([{ type: 'pd-two-members', storeIds: [1] }])
  })

  it('is not reported because the leader has changed', async () => {
    const { group, leader, problems } = await startGroup(3)
    await group.clock.settle(leader.member!.resign(), 5000)
    await group.leader()
    expect(problems()).toEqual([])
    await group.clock.advance(5000)
    expect(problems()).toEqual([])
  })
})

it('names a slow disk and its regions, and never points to unsafe recovery while their quorum is alive', async () => {
  const it = await cluster()
  for (const id of [1, 2, 3])
    it.stats[id] = {
      logLatencyMs: 1,
      engineLatencyMs: id === 3 ? 500 : 5,
      applyDelayMs: id === 3 ? 9000 : 5,
      isBusy: id === 3,
    }
  it.region = { pendingPeers: [it.peers[2]!] }
  await it.pass(60)
  expect(it.types()).toEqual(['disk-slow', 'under-replicated'])
  expect(it.problem('disk-slow').message).toMatch(
    /store 3 .* take 500 ms, against about 5 ms.* only 2 current replicas: 2\.$/,
  )

  it.silent = [2]
  await it.pass(30)
  expect(it.problem('disk-slow').message).toMatch(/only 1 current replica: 2. The quorum needs it in 1 region/)

  // The region has no leader to report it to the next PD.
  await it.sample.reopen()
  for (let round = 0; round < 15; round++) {
    await it.sample.clock.advance(10_000)
    for (const id of [1, 3]) await it.sample.pd.storeHeartbeat({ ...stats(id), ...it.stats[id] })
  }
  expect(it.problem('quorum-lost').runbook).toBe('docs/guides/health.md#a-node-is-down')
})

it('names the measure by which a disk is clearly slow', async () => {
  const it = await cluster()
  for (const id of [1, 2]) it.stats[id] = { logLatencyMs: 1 }
  it.stats[3] = { logLatencyMs: 11, engineLatencyMs: 500, applyDelayMs: 900 }
  await it.pass(30)
  expect(it.problem('disk-slow').message).toContain('writes to its KV engine take 500 ms')
})
