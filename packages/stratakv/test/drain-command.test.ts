// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { regionsAtRisk } from '@stratakv/client/internal/pd-http'
import { PdHttpClient, PdHttpStatusError, type PdRegion, type PdRegions } from '@stratakv/client/pd-http'
import { type RegionHeartbeat, sleep } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import { memberHttp } from '@stratakv/pd-server/service'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { MemberGroup } from '../../pd-server/test/member-group.ts'
import {
  region,
  report,
  type SampleDriver,
  sampleDriver,
  stats,
  storeMeta,
  wholeRange,
} from '../../pd-server/test/sample-driver.ts'
import { inProcessPd } from '../../server/test/support/in-process-pd.ts'
import { StoreDrainer } from '../src/drain/store-drainer.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

describe('a region without one store', () => {
  const peer = (storeId: number, role = 'Voter') => ({ id: 100 + storeId, store_id: storeId, role_name: role })
  const voters = (...storeIds: number[]) => storeIds.map((id) => peer(id))
  const up = new Set([1, 2, 3, 4, 5])
  const isAtRisk = (fields: Omit<PdRegion, 'id'>, upStores: ReadonlySet<number> = up) =>
    regionsAtRisk([{ id: 7, ...fields }], 1, upStores).length > 0

  it('has a quorum when enough other voters are up and caught up', () => {
    expect(isAtRisk({ peers: voters(1, 2, 3) })).toBe(false)
    expect(isAtRisk({ peers: voters(1, 2, 3, 4, 5), pending_peers: voters(2) })).toBe(false)
    expect(isAtRisk({ peers: [...voters(2, 3), peer(1, 'Learner')], pending_peers: voters(2) })).toBe(false)
  })

  it('has no quorum when another voter is pending, down, or on a stopped store', () => {
    expect(isAtRisk({ peers: voters(1, 2, 3), pending_peers: voters(2) })).toBe(true)
    expect(isAtRisk({ peers: voters(1, 2, 3), down_peers: [{ peer: peer(3) }] })).toBe(true)
    expect(isAtRisk({ peers: voters(1, 2, 3) }, new Set([1, 2]))).toBe(true)
  })

  it('has no quorum with one or two voters, or during a membership change', () => {
    expect(isAtRisk({ peers: voters(1) })).toBe(true)
    expect(isAtRisk({ peers: [...voters(1, 2), peer(3, 'Learner')] })).toBe(true)
    expect(isAtRisk({ peers: [...voters(1, 2), peer(3, 'IncomingVoter')] })).toBe(true)
  })
})

describe('a drain', () => {
  let sample: SampleDriver
  let progress: string[]
  let drainer: StoreDrainer
  const fullRegion = region(2, wholeRange, { stores: [1, 2, 3], confVer: 3 })
  const heartbeat = (leaderAt: number, fields: Partial<RegionHeartbeat> = {}) =>
    sample.pd.regionHeartbeat(report(fullRegion, { leader: fullRegion.peers[leaderAt]!, ...fields }))

  beforeEach(async () => {
    sample = await sampleDriver()
    progress = []
    drainer = new StoreDrainer({
      pd: inProcessPd(sample.pd),
      clock: sample.clock,
      onProgress: (text) => progress.push(text),
    })
    await sample.pd.bootstrap(storeMeta(1), region(2, wholeRange))
    await sample.pd.storeHeartbeat(stats(1))
  })
  afterEach(() => sample.pd.close())

  async function threeStores(): Promise<void> {
    for (const id of [2, 3]) {
      await sample.pd.putStore(storeMeta(id))
      await sample.pd.storeHeartbeat(stats(id))
    }
  }

  it('is rejected without changes when the other stores would have no quorum', async () => {
    await expect(drainer.begin(await drainer.findStore('1'), 60)).rejects.toThrow('no other store is running')
    await sample.pd.putStore(storeMeta(2))
    await sample.pd.storeHeartbeat(stats(2))
    await expect(drainer.begin(await drainer.findStore('store1:20160'), 60)).rejects.toThrow(
      'only one other store is running',
    )
    expect((await drainer.findStore('1')).store.labels ?? []).toEqual([])
  })

  it('waits for PD to elect a leader before it looks up the store', async () => {
    const pd = inProcessPd(sample.pd)
    const electedAt = sample.clock.now() + 5000
    const get = <T>(path: string) =>
      sample.clock.now() < electedAt ? Promise.reject(new PdHttpStatusError(path, 503, 'no leader')) : pd.get<T>(path)
    const patient = new StoreDrainer({ pd: { get, change: pd.change }, clock: sample.clock, onProgress() {} })
    expect((await sample.clock.settle(patient.findStore('1'), 10_000)).store.id).toBe(1)
  })

  it.each([1, 2, 3, 4, 5])("starts a drain although PD's leader changes at request %i", async (failingRequest) => {
    await threeStores()
    const pd = inProcessPd(sample.pd)
    let requestCount = 0
    const unlessLeaderChanges = <T>(path: string, send: () => Promise<T>) =>
      ++requestCount === failingRequest
        ? Promise.reject(new PdHttpStatusError(path, 500, 'redirect to not leader'))
        : send()
    const interrupted = new StoreDrainer({
      pd: {
        get: (path) => unlessLeaderChanges(path, () => pd.get(path)),
        change: (method, path, body) => unlessLeaderChanges(path, () => pd.change(method, path, body)),
      },
      clock: sample.clock,
      onProgress() {},
    })

    const outcome = interrupted.findStore('1').then((store) => interrupted.begin(store, 60))
    expect(await sample.clock.settle(outcome, 10_000)).toBe('drained')
    expect(requestCount, 'requests, including the retry').toBeGreaterThan(5)
  })

  async function beat(...ids: number[]): Promise<void> {
    for (const id of ids) await sample.pd.storeHeartbeat(stats(id))
  }

  /** Waits for a second, in which the stores `beating` send a heartbeat. */
  async function awaitStoppable(id: number, beating: number[]) {
    const done = drainer.awaitStoppable(await drainer.findStore(`${id}`), 1000)
    sample.clock.after(100, () => void beat(...beating))
    return sample.clock.settle(done, 5000)
  }

  const begin = async (id: number) => drainer.begin(await drainer.findStore(`${id}`), 60)

  it('does not complete while another store of the same regions is drained', async () => {
    await threeStores()
    await heartbeat(2)
    await begin(1)
    await awaitStoppable(1, [2, 3])
    await begin(2)
    await expect(awaitStoppable(2, [1, 3])).rejects.toThrow('would lose quorum')
  })

  it('does not count a store that has just died, or whose disk is full', async () => {
    await threeStores()
    await heartbeat(2)
    await begin(1)
    await expect(awaitStoppable(1, [3])).rejects.toThrow('waiting for the next heartbeats')
    await sample.pd.storeHeartbeat({ ...stats(2), availableBytes: 0 })
    await expect(awaitStoppable(1, [3])).rejects.toThrow(/would lose quorum.*; store 2 has the problem disk-full$/)
  })

  it('does not count stores that do not reach each other, unless one of them is the drained store', async () => {
    await threeStores()
    await heartbeat(2)
    await begin(1)
    await sample.pd.storeHeartbeat({ ...stats(2), probes: { 3: false } })
    await expect(awaitStoppable(1, [3])).rejects.toThrow('would lose quorum')
    await sample.pd.storeHeartbeat({ ...stats(2), probes: { 1: false } })
    await expect(awaitStoppable(1, [3])).rejects.toThrow('waiting for the next heartbeats')
  })

  it('checks the regions of all stores of the machine', async () => {
    await threeStores()
    for (const id of [1, 4]) await sample.pd.putStore(storeMeta(id, { labels: [{ key: 'host', value: 'a' }] }))
    await beat(4)
    await heartbeat(2, { pendingPeers: [fullRegion.peers[1]!] })
    await begin(4)
    await expect(awaitStoppable(4, [1, 2, 3])).rejects.toThrow('would lose quorum')
  })

  it('fails if it has been undone', async () => {
    await threeStores()
    await heartbeat(2)
    await expect(awaitStoppable(1, [2, 3])).rejects.toThrow('has ended')
  })

  it('fails for the node of the only PD member', async () => {
    await threeStores()
    await heartbeat(2)
    await sample.pd.storeHeartbeat({ ...stats(1), pdMemberId: Number(sample.pd.memberId) })
    await begin(1)
    await expect(awaitStoppable(1, [2, 3])).rejects.toThrow('stopping store 1 stops PD')
  })

  it('can begin although PD accepts only known labels', async () => {
    await threeStores()
    await sample.pd.settings.change({ strictlyMatchLabel: true })
    expect(await begin(1)).toBe('drained')
  })

  it('does not complete on what a restarted PD has loaded from disk', async () => {
    await threeStores()
    await heartbeat(2)
    await begin(1)
    await sample.reopen()
    drainer = new StoreDrainer({ pd: inProcessPd(sample.pd), clock: sample.clock, onProgress: () => {} })
    await expect(awaitStoppable(1, [1])).rejects.toThrow('have not reported')
    await heartbeat(2)
    await expect(awaitStoppable(1, [3])).rejects.toThrow('would lose quorum')
    await awaitStoppable(1, [2, 3])
  })

  it('lists the known stores when the store is not found', async () => {
    await expect(drainer.findStore('store9:20160')).rejects.toThrow(
      'store store9:20160 not found. Known stores: 1 (store1:20160)',
    )
  })

  it('completes when the last leader has moved and the other peers have caught up', async () => {
    await threeStores()
    await heartbeat(0)
    const target = await drainer.findStore('1')
    expect(await drainer.begin(target, 60)).toBe('drained')
    let isDone = false
    const done = drainer.awaitStoppable(target, 60_000).then(() => {
      isDone = true
    })
    await sample.clock.advance(2000)
    expect(progress.at(-1)).toBe('store 1 cannot be stopped yet: 1 leader left')
    await heartbeat(1, { pendingPeers: [fullRegion.peers[2]!] })
    await sample.clock.advance(2000)
    expect(progress.at(-1)).toBe(
      'store 1 cannot be stopped yet: 1 region would lose quorum without the store, including region 2; store 3 is behind',
    )
    expect(isDone).toBe(false)
    await heartbeat(1)
    await beat(2, 3)
    await sample.clock.settle(done, 2000)
  })

  it('reports the blocker when it times out', async () => {
    await threeStores()
    await heartbeat(0)
    const target = await drainer.findStore('1')
    await drainer.begin(target, 60)
    await expect(sample.clock.settle(drainer.awaitStoppable(target, 5000), 10_000)).rejects.toThrow(
      'store 1 cannot be stopped yet: 1 leader left',
    )
    expect(await drainer.end(target)).toBe(true)
    expect(await drainer.end(target)).toBe(false)
  })

  it('ends when the store has restarted and caught up, even if the store does not end it itself', async () => {
    await threeStores()
    await heartbeat(1)
    const target = await drainer.findStore('1')
    await drainer.begin(target, 60)
    const back = drainer.awaitRecovered(target, 60_000)
    await sample.clock.advance(2000)
    expect(progress.at(-1)).toBe('store 1 has not recovered: it has not restarted yet')
    await sample.pd.putStore(storeMeta(1, { startTimestamp: 60 }))
    await heartbeat(1, { pendingPeers: [fullRegion.peers[0]!] })
    await sample.clock.advance(2000)
    expect(progress.at(-1)).toBe('store 1 has not recovered: 1 replica still catching up')
    await sample.pd.storeHeartbeat({ ...stats(2), probes: { 1: false } })
    await sample.clock.advance(1000)
    expect(progress.at(-1)).toBe('store 1 has not recovered: stores 1 and 2 do not reach each other')
    await sample.pd.storeHeartbeat({ ...stats(2), probes: { 1: true } })
    await heartbeat(1)
    await sample.pd.storeHeartbeat({ ...stats(1), isBusy: true })
    await sample.clock.advance(1000)
    expect(progress.at(-1)).toBe('store 1 has not recovered: store 1 is busy')
    await beat(1)
    await sample.clock.advance(1000)
    expect(progress.at(-1)).toBe('store 1 has not recovered: waiting for its next heartbeat')
    await beat(1)
    await sample.clock.settle(back, 2000)
    expect(await drainer.end(target)).toBe(false)
  })

  /** A drainer whose responses from PD pass through `alter`. */
  function drainerWith(alter: (path: string, response: unknown) => Promise<unknown>): StoreDrainer {
    const pd = inProcessPd(sample.pd)
    const get = async <T>(path: string) => (await alter(path, await pd.get(path))) as T
    const change = pd.change.bind(pd)
    return new StoreDrainer({ pd: { get, change }, clock: sample.clock, onProgress: (text) => progress.push(text) })
  }

  it('sees a recovery promptly after PD has been slow to respond', async () => {
    await threeStores()
    await heartbeat(1)
    const slowDrainer = drainerWith(async (path, response) => {
      if (progress.length === 0 && path.startsWith('/regions/')) await sleep(sample.clock, 10_000)
      return response
    })
    const back = slowDrainer.awaitRecovered(await drainer.findStore('1'), 30_000)
    await sample.clock.advance(10_100)
    expect(progress).toEqual(['store 1 has not recovered: waiting for its next heartbeat'])

    await beat(1)

    await expect(sample.clock.settle(back, 1000)).resolves.toBeUndefined()
  })

  it('polls a store with 20,000 regions every 4 s, and a last time at the deadline', async () => {
    await threeStores()
    await heartbeat(1, { pendingPeers: [fullRegion.peers[0]!] })
    const startedAt = sample.clock.now()
    const listedAfterMs: number[] = []
    const largeDrainer = drainerWith(async (path, response) => {
      if (!path.startsWith('/regions/')) return response
      listedAfterMs.push(sample.clock.now() - startedAt)
      return { regions: Array(20_000).fill((response as PdRegions).regions![0]) }
    })

    const back = largeDrainer.awaitRecovered(await drainer.findStore('1'), 9000)

    await expect(sample.clock.settle(back, 20_000)).rejects.toThrow('20000 replicas still catching up')
    expect(listedAfterMs).toEqual([0, 4000, 8000, 9000])
  })

  it('leaves a manually added eviction in place', async () => {
    await threeStores()
    await inProcessPd(sample.pd).change('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 1 })
    expect(await drainer.begin(await drainer.findStore('1'), 60)).toBe('already-evicted')
  })
})

describe('a drain of a node with a PD member', () => {
  /** Stores 1 to 3 run with the members, and store 4 alone. The region on stores 4 to 6 never stands in the way. */
  async function startCluster() {
    const group = new MemberGroup(1)
    const { clock, machines } = group
    await group.start()
    const first = (await group.leader()).member!.current!
    await clock.settle(first.bootstrap(storeMeta(4), region(2, wholeRange, { stores: [4] })), 5000)
    for (const id of [1, 2, 3, 5, 6]) await clock.settle(first.putStore(storeMeta(id)), 5000)

    const memberIds = machines.map(({ member }) => member!.self.id)
    const slowIds = new Set<number>()
    let timer = clock.after(0, function beat() {
      timer = clock.after(500, beat)
      const pd = group.serving[0]?.member?.current
      for (const id of [1, 2, 3, 4, 5, 6])
        void pd?.storeHeartbeat({
          ...stats(id),
          slowScore: slowIds.has(id) ? 100 : 1,
          ...(id <= 3 && { pdMemberId: memberIds[id - 1]! }),
        })
      void pd?.regionHeartbeat(report(region(2, wholeRange, { stores: [5, 6, 4], confVer: 3 })))
    })
    onTestFinished(() => {
      timer.cancel()
      return group.stop()
    })
    await clock.advance(2000)

    const deps = { rpc: inProcessRpc({ clock }, group.servers), forward: () => Promise.reject(new Error('no leader')) }
    const pd = new PdHttpClient({ endpoints: ['pd:2379'] }, async ({ method, path, body }) => {
      const request = { method, path, query: new URLSearchParams(), body: JSON.stringify(body) ?? '' }
      const response = await memberHttp(group.serving[0]!.member!, deps)(request)
      return { status: response!.status, text: String(response!.body) }
    })
    const drainer = new StoreDrainer({ pd, clock, onProgress: () => {} })
    const drain = async (id: number) => {
      const target = await drainer.findStore(`${id}`)
      await drainer.begin(target, 60)
      return drainer.awaitStoppable(target, 3000)
    }
    const leaderId = machines.indexOf(group.serving[0]!) + 1
    const [one, other] = [1, 2, 3].filter((id) => id !== leaderId) as [number, number]
    return {
      group,
      slowIds,
      leaderId,
      one,
      other,
      drain: (id: number) => clock.settle(drain(id), 20_000),
      untilBack: (id: number) =>
        clock.settle(
          drainer.findStore(`${id}`).then((it) => drainer.awaitRecovered(it, 3000)),
          20_000,
        ),
    }
  }

  it('does not complete while another member is down, unlike that of a plain store', async () => {
    const { group, one, other, drain } = await startCluster()
    group.machines[other - 1]!.crash()
    await drain(4)
    await expect(drain(one)).rejects.toThrow(`Unavailable: pd-${other}`)
  })

  it('does not complete while another member is drained', async () => {
    const { one, other, drain } = await startCluster()
    await drain(other)
    await expect(drain(one)).rejects.toThrow('PD would lose its quorum')
  })

  it('neither completes nor counts a node as back while a member is behind', async () => {
    const { group, one, other, drain, untilBack } = await startCluster()
    await untilBack(other)
    group.machines[other - 1]!.syncMs = 8000
    await group.clock.settle(group.serving[0]!.member!.current!.records.replace('a', 0, 'b'), 1000)
    await group.clock.advance(1500)
    await expect(drain(one)).rejects.toThrow('PD would lose its quorum')
    await expect(untilBack(other)).rejects.toThrow(`its PD member pd-${other} has not caught up`)
    group.machines[other - 1]!.syncMs = 0
  })

  it.each(['one', 'other'] as const)("names a slow node (%s), and does not make it PD's leader", async (name) => {
    const { group, slowIds, leaderId, drain, [name]: slowId } = await startCluster()
    slowIds.add(slowId)
    await group.clock.advance(1000)
    expect(await drain(leaderId)).toMatchObject([{ store: { id: slowId } }])
    expect(await group.leader()).not.toBe(group.machines[slowId - 1])
  })

  it("moves PD's leadership away", async () => {
    const { group, leaderId, drain } = await startCluster()
    await drain(leaderId)
    expect(await group.leader()).not.toBe(group.machines[leaderId - 1])
  })
})

it('`stratakv drain` reports why a store cannot be drained', async () => {
  const command = await bundleCli()
  await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  const run = promisify(execFile)(process.execPath, [command, 'drain', node.store, '--pd', node.pd, '--wait'])
  await expect(run).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('no other store is running') })
})
