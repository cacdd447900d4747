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
const [busyRegion, quietRegion] = [1, 2]

/** Store 1 leads a busy region, which `load` writes until the test ends, and a quiet one. */
async function start() {
  const logGc = { ...anyStoreOptions({ storeId: 1 }).logGc, maxBytes: KiB(1024), maxStoreBytes: KiB(4096) }
  const scenario = await Scenario.start({ storeCount: 3, options: { logGc, maxApplyBatchBytes: KiB(16) } })
  await scenario.split()
  const load = { isOn: true, acknowledged: 0, rejected: 0, longestMs: 0, lastKey: '' }
  const { clock } = scenario.cluster
  let count = 0
  const next = () => {
    clock.after(loadIntervalMs, next)
    const leader = scenario.cluster.leaderOf(1)?.store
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
  return { scenario, load }
}

/** Limits the bandwidth of a store's engine or log. Returns a function that undoes it. */
function slowDown(scenario: Scenario, storeId: StoreId, part: 'engine' | 'log' = 'engine'): () => void {
  const { engine, logEngine } = scenario.on(storeId).engines
  const { clock } = scenario.cluster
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

const pendingStores = (scenario: Scenario, regionId: RegionId) =>
  scenario.leader(regionId).pendingPeers.map(({ storeId }) => storeId)

describe('a slow follower that the quorum does not need', () => {
  it('falls behind in the busy region only, gets no snapshots, and catches up once its disk is fast', async () => {
    const { scenario, load } = await start()
    const speedUp = slowDown(scenario, 3)
    for (let round = 0; round < 40; round++) {
      await scenario.put(`quiet${round}`, quietRegion)
      await scenario.run(1500)
      expect(await scenario.value(3, `quiet${round}`)).toBeDefined()
    }
    expect(pendingStores(scenario, busyRegion)).toEqual([3])
    expect(pendingStores(scenario, quietRegion)).toEqual([])
    expect(scenario.cluster.network.snapshotCount).toBe(0)
    expect(load.rejected, 'throttled writes').toBe(0)
    expect(scenario.leader().log.sizeBytes, 'no log is kept for it').toBeLessThan(KiB(256))

    speedUp()
    await scenario.run(15_000)
    expect(pendingStores(scenario, busyRegion)).toEqual([])
    expect(scenario.on(3).store.isOverloaded).toBe(false)
    expect(scenario.cluster.network.snapshotCount, 'snapshots to catch up').toBe(1)
    await scenario.end()
  })

  it('catches up once the region is quiet, although its disk is still slow', async () => {
    const { scenario, load } = await start()
    slowDown(scenario, 3)
    await scenario.run(30_000)
    load.isOn = false
    await scenario.run(20_000)
    expect(await scenario.value(3, load.lastKey)).toBeDefined()
    expect(scenario.on(3).store.isOverloaded).toBe(false)
    await scenario.end()
  })

  it('gets ever fewer snapshots if its log is slow, which a probe of the engine does not show', async () => {
    const { scenario } = await start()
    slowDown(scenario, 3, 'log')
    const { network } = scenario.cluster
    const snapshotSeconds: number[] = []
    for (let second = 1; second <= 400; second++) {
      await scenario.run(1000)
      if (network.snapshotCount > snapshotSeconds.length) snapshotSeconds.push(second)
    }

    expect(network.snapshotCount).toBeLessThanOrEqual(3)
    const waits = snapshotSeconds.map((second, at) => second - (snapshotSeconds[at - 1] ?? 0))
    expect(waits.length).toBeGreaterThan(1)
    for (let at = 1; at < waits.length; at++) expect(waits[at], `of the waits ${waits}`).toBeGreaterThan(waits[at - 1]!)
    await scenario.end()
  })

  it('is not limited with flow control off', async () => {
    const { scenario } = await start()
    scenario.on(3).store.setFlowControl({ isEnabled: false })
    slowDown(scenario, 3)
    await scenario.run(60_000)
    expect(scenario.cluster.network.snapshotCount, 'snapshots that flow control would withhold').toBeGreaterThan(1)
    expect(scenario.on(3).store.isOverloaded).toBe(false)
    await scenario.end()
  })

  it('gets a snapshot if it has missed a split, and the new region needs it', async () => {
    const { scenario } = await start()
    slowDown(scenario, 3)
    await scenario.run(30_000)
    const newRegion = 3
    await scenario.propose({
      type: 'split',
      requests: [{ splitKey: text('k'), regionId: newRegion, peerIds: [301, 302, 303] }],
      rightDerive: false,
    })
    await scenario.run(5000)
    expect(scenario.cluster.network.snapshotCount, 'while stores 1 and 2 form a quorum').toBe(0)
    expect(scenario.replica(3, newRegion)?.hasData).toBeFalsy()

    // Without store 2, the new region has a quorum only with the slow follower.
    scenario.cluster.network.isLost = ({ regionId, from, to }) =>
      regionId === newRegion && [from.storeId, to.storeId].includes(2)
    await scenario.run(30_000)
    expect(scenario.cluster.network.snapshotCount).toBeGreaterThan(0)
    expect(scenario.replica(3, newRegion)!.snapshotEpoch, 'the epoch of the snapshot that it has applied').toBeDefined()
    await scenario.put('k', newRegion)
    await scenario.until(() => scenario.value(3, 'k'))
    await scenario.end()
  })
})

describe('a slow follower that the quorum needs', () => {
  it.each([
    { part: 'engine', lacks: 'entries', behindMs: 4000 },
    { part: 'engine', lacks: 'a snapshot', behindMs: 30_000 },
    { part: 'log', lacks: 'entries', behindMs: 4000 },
  ] as const)(
    'throttles clients to the rate of its $part, without an election, if it lacks $lacks',
    async ({ part, lacks, behindMs }) => {
      const { scenario, load } = await start()
      slowDown(scenario, 3, part)
      await scenario.run(behindMs)
      const { term } = scenario.leader()
      await scenario.cluster.crashStore(2)
      await scenario.run(25_000)
      expect(scenario.cluster.network.snapshotCount > 0, 'it has got a snapshot').toBe(lacks === 'a snapshot')

      Object.assign(load, { acknowledged: 0, longestMs: 0 })
      const measuredSeconds = 60
      await scenario.run(1000 * measuredSeconds)
      const writtenBytesPerSecond = (load.acknowledged * valueBytes) / measuredSeconds
      expect(Math.abs(writtenBytesPerSecond / slowBytesPerSecond - 1), 'deviation from the disk rate').toBeLessThan(
        0.125,
      )
      expect(load.longestMs, 'five seconds at the estimated rate, and the window').toBeLessThan(8000)
      expect(scenario.on(1).store.admitWrite(quietRegion)).toBe('admitted')
      expect(scenario.leader().term).toBe(term)
      await scenario.end()
    },
  )
})

it('a quiet region does not wait for the backlog of another on its leader', async () => {
  const { scenario } = await start()
  // Store 3 leads the quiet region and cannot hand it over. Without flow control, it builds up a backlog in the busy one.
  await scenario.leader(quietRegion).transferLeader(203)
  await scenario.run()
  scenario.on(3).store.setFlowControl({ isEnabled: false })
  scenario.cluster.network.isLost = ({ message }) => message.type === 'timeout-now'
  slowDown(scenario, 3)
  await scenario.run(1200)
  const appliedInBusyRegion = () => scenario.replica(3, busyRegion)!.progress.applied.index
  const appliedBefore = appliedInBusyRegion()
  await scenario.put('quiet', quietRegion)
  expect(appliedInBusyRegion() - appliedBefore, 'entries that the write has waited for').toBeLessThanOrEqual(2)
  expect(
    scenario.replica(3, busyRegion)!.log.lastIndex() - appliedInBusyRegion(),
    'the remaining backlog',
  ).toBeGreaterThan(2)
  await scenario.end()
})
