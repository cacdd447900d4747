// @module-tag long
import { KiB, type RegionId, type StoreId, sleep } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { anyStoreOptions } from '../store-fixture.ts'
import { Scenario, text } from './scenario.ts'

const valueBytes = KiB(8)
/** A fourth of the load. */
const slowBytesPerSecond = KiB(40)
const loadIntervalMs = 50
/** A snapshot takes several election timeouts to apply. */
const keyCount = 20

/** Region 1 is written until the test ends, and region 2 is quiet. Store 1 leads both. */
async function start() {
  const logGc = { ...anyStoreOptions({ storeId: 1 }).logGc, maxBytes: KiB(1024), maxStoreBytes: KiB(4096) }
  const s = await Scenario.start({ storeCount: 3, options: { logGc, maxApplyBatchBytes: KiB(16) } })
  await s.split()
  const load = { isOn: true, acknowledged: 0, rejected: 0, longestMs: 0, lastKey: '' }
  const { clock } = s.cluster
  let count = 0
  const next = () => {
    clock.after(loadIntervalMs, next)
    const leader = s.cluster.leaderOf(1)?.store
    if (!load.isOn || leader === undefined) return
    if (leader.store.admitWrite(1) !== 'admitted') return void load.rejected++

    const [key, startedAt] = [`b${++count}`, clock.now()]
    const changes = [
      { type: 'put', cf: 'default', key: text(`a${count % keyCount}`), value: new Uint8Array(valueBytes) },
      { type: 'put', cf: 'default', key: text(key), value: text(key) },
    ] as const
    const onAcknowledged = () => {
      load.acknowledged++
      load.longestMs = Math.max(load.longestMs, clock.now() - startedAt)
      load.lastKey = key
    }
    leader.kv.write({ regionId: 1 }, changes).then(onAcknowledged, () => {})
  }
  next()
  return { s, load }
}

/** Limits the bandwidth of a store's engine or log. Returns a function that undoes it. */
function slowDown(s: Scenario, storeId: StoreId, part: 'engine' | 'log' = 'engine'): () => void {
  const { engine, logEngine } = s.on(storeId).engines
  const { clock } = s.cluster
  let [isSlow, freeAt] = [true, 0]
  const take = async (chunks: readonly Uint8Array[]) => {
    if (!isSlow) return
    freeAt =
      Math.max(freeAt, clock.now()) + (1000 * chunks.reduce((sum, { length }) => sum + length, 0)) / slowBytesPerSecond
    await sleep(clock, freeAt - clock.now())
  }
  const [writeData, writeLog] = [engine.write, logEngine.write]
  if (part === 'engine')
    engine.write = (batch, options) =>
      take(batch.flatMap((change) => (change.type === 'put' ? [change.value] : []))).then(() =>
        writeData(batch, options),
      )
  else
    logEngine.write = (changes, options) =>
      take(changes.flatMap((change) => (change.type === 'append' ? change.entries : []))).then(() =>
        writeLog(changes, options),
      )
  return () => {
    isSlow = false
  }
}

const isCurrent = (s: Scenario, regionId: RegionId = 1) => s.leader(regionId).pendingPeers.length === 0

describe('a slow follower that the quorum does not need', () => {
  it('falls behind in the busy region only, gets no snapshots, and catches up once its disk is fast', async () => {
    const { s, load } = await start()
    const speedUp = slowDown(s, 3)
    for (let round = 0; round < 40; round++) {
      await s.put(`quiet${round}`, 2)
      await s.run(1500)
      expect(await s.value(3, `quiet${round}`)).toBeDefined()
    }
    expect([isCurrent(s), isCurrent(s, 2)]).toEqual([false, true])
    expect([s.cluster.network.snapshotCount, load.rejected]).toEqual([0, 0])
    expect(s.leader().log.sizeBytes, 'no log is kept for it').toBeLessThan(KiB(256))

    speedUp()
    await s.run(15_000)
    expect([isCurrent(s), s.on(3).store.isOverloaded, s.cluster.network.snapshotCount]).toEqual([true, false, 1])
    await s.end()
  })

  it('catches up once the region is quiet, although its disk is still slow', async () => {
    const { s, load } = await start()
    slowDown(s, 3)
    await s.run(30_000)
    load.isOn = false
    await s.run(20_000)
    expect(await s.value(3, load.lastKey)).toBeDefined()
    expect(s.on(3).store.isOverloaded).toBe(false)
    await s.end()
  })

  it('gets ever fewer snapshots if its log is slow, which a probe of the engine does not show', async () => {
    const { s } = await start()
    slowDown(s, 3, 'log')
    await s.run(400_000)
    expect(s.cluster.network.snapshotCount).toBeLessThanOrEqual(3)
    await s.end()
  })

  it('is not limited with flow control off', async () => {
    const { s } = await start()
    s.on(3).store.setFlowControl({ isEnabled: false })
    slowDown(s, 3)
    await s.run(60_000)
    expect(s.cluster.network.snapshotCount).toBeGreaterThan(1)
    await s.end()
  })

  it('gets a snapshot if it has missed a split, and the new region needs it', async () => {
    const { s } = await start()
    slowDown(s, 3)
    await s.run(30_000)
    await s.propose({
      type: 'split',
      requests: [{ splitKey: text('k'), regionId: 3, peerIds: [301, 302, 303] }],
      rightDerive: false,
    })
    await s.run(5000)
    expect(s.cluster.network.snapshotCount).toBe(0)

    s.cluster.network.isLost = ({ regionId, from, to }) => regionId === 3 && [from.storeId, to.storeId].includes(2)
    await s.run(30_000)
    await s.put('k', 3)
    await s.end()
  })
})

describe('a slow follower that the quorum needs', () => {
  it.each([
    ['engine', 'entries', 4000],
    ['engine', 'a snapshot', 30_000],
    ['log', 'entries', 4000],
  ] as const)(
    'throttles clients to the rate of its %s, without an election, if it lacks %s',
    async (part, _, behindMs) => {
      const { s, load } = await start()
      slowDown(s, 3, part)
      await s.run(behindMs)
      const { term } = s.leader()
      await s.cluster.crashStore(2)
      await s.run(25_000)

      Object.assign(load, { acknowledged: 0, longestMs: 0 })
      await s.run(60_000)
      expect((load.acknowledged * valueBytes) / 60 / slowBytesPerSecond).toBeCloseTo(1, 0.6)
      expect(load.longestMs, 'five seconds at the estimated rate, and the window').toBeLessThan(8000)
      expect(s.on(1).store.admitWrite(2), 'the quiet region').toBe('admitted')
      expect(s.leader().term).toBe(term)
      await s.end()
    },
  )
})

it('a quiet region does not wait for the backlog of another on its leader', async () => {
  const { s } = await start()
  await s.leader(2).transferLeader(203)
  await s.run()
  s.on(3).store.setFlowControl({ isEnabled: false })
  s.cluster.network.isLost = ({ message }) => message.type === 'timeout-now'
  slowDown(s, 3)
  await s.run(1200)
  const { applied } = s.replica(3)!.progress
  await s.put('quiet', 2)
  expect(s.replica(3)!.progress.applied.index - applied.index).toBeLessThanOrEqual(2)
  await s.end()
})
