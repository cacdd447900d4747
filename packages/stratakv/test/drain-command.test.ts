// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { PdRegion } from '@stratakv/client/pd-http'
import type { RegionHeartbeat } from '@stratakv/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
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
import { regionsAtRisk } from '../src/drain/quorum-check.ts'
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

  it('does not complete while another store of the same regions is drained', async () => {
    await threeStores()
    await heartbeat(2)
    const [first, second] = [await drainer.findStore('1'), await drainer.findStore('2')]
    await drainer.begin(first, 60)
    await drainer.awaitStoppable(first, 0)
    await drainer.begin(second, 60)
    await expect(drainer.awaitStoppable(second, 0)).rejects.toThrow('would lose quorum')
  })

  it('does not complete on what a restarted PD has loaded from disk', async () => {
    await threeStores()
    await heartbeat(2)
    await sample.reopen()
    drainer = new StoreDrainer({ pd: inProcessPd(sample.pd), clock: sample.clock, onProgress: () => {} })
    const target = await drainer.findStore('1')
    await expect(drainer.awaitStoppable(target, 0)).rejects.toThrow('have not reported')
    await heartbeat(2)
    await sample.pd.storeHeartbeat(stats(3))
    await expect(drainer.awaitStoppable(target, 0)).rejects.toThrow('would lose quorum')
    await sample.pd.storeHeartbeat(stats(2))
    await drainer.awaitStoppable(target, 0)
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
      'store 1 cannot be stopped yet: 1 region would lose quorum without the store, including region 2',
    )
    expect(isDone).toBe(false)
    await heartbeat(1)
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
    await heartbeat(1)
    await sample.clock.settle(back, 2000)
    expect(await drainer.end(target)).toBe(false)
  })

  it('leaves a manually added eviction in place', async () => {
    await threeStores()
    await inProcessPd(sample.pd).change('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 1 })
    expect(await drainer.begin(await drainer.findStore('1'), 60)).toBe('already-evicted')
  })
})

it('`stratakv drain` reports why a store cannot be drained', async () => {
  const command = await bundleCli()
  await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  const run = promisify(execFile)(process.execPath, [command, 'drain', node.store, '--pd', node.pd, '--wait'])
  await expect(run).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('no other store is running') })
})
