import {
  emptyBytes,
  type Kv,
  type KvContext,
  type KvSnapshot,
  MergingModeError,
  noTelemetry,
  type Region,
  ServerIsBusyError,
  type Timestamp,
} from '@stratakv/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { defaultGarbageCollectorOptions, GarbageCollector } from '../../src/gc/garbage-collector.ts'
import { GcWorker } from '../../src/gc/gc-worker.ts'
import { ScannedRanges } from '../../src/gc/scanned-ranges.ts'
import { TtlChecker } from '../../src/gc/ttl-checker.ts'
import { txnGcStrategy } from '../../src/gc/txn-gc-strategy.ts'
import { wholeRegion } from '../memory-kv.ts'
import { rawFixture, rawModes } from '../raw-modes.ts'

const hourMs = 3600_000

/** Stores an expired value, and starts a job that runs once within 10 minutes and then not for hours. */
async function startJob(job: 'TTL check' | 'GC') {
  const { storage, kv, clock, at } = await rawFixture(rawModes.find(({ name }) => name === modeOf[job])!)
  await storage.raw.put({ ...at('k'), value: Uint8Array.of(1), ttlSeconds: 1 })
  const state = { regions: [wholeRegion] as Region[] }
  const deps = {
    storage,
    kv,
    clock,
    telemetry: noTelemetry(),
    apiVersion: storage.apiVersion,
    leaderRegions: () => state.regions,
    onEvent() {},
  }
  let safePoint: Timestamp = 0n
  const worker =
    job === 'GC'
      ? new GcWorker({ ...deps, placementDriver: { gcSafePoint: async () => safePoint } })
      : new TtlChecker(deps, 12 * hourMs)
  worker.start()
  clock.after(60_000, () => {
    safePoint = 1n << 40n
  })
  async function isStored(): Promise<boolean> {
    const cursor = kv.engine.iterate('default')
    const found = await cursor.seekToFirst()
    cursor.close()
    return found
  }
  return { kv, clock, state, worker, isStored }
}
const modeOf = { 'TTL check': 'V1ttl', GC: 'V2' }

it('scans each of many regions once, without listing all of them for each', async () => {
  const { storage, clock } = await rawFixture(rawModes[0]!)
  const keyAt = (index: number) => Uint8Array.of(1, index >> 8, index)
  const regions = Array.from({ length: 2000 }, (_, id) => ({
    ...wholeRegion,
    id,
    startKey: keyAt(id),
    endKey: keyAt(id + 1),
  }))
  const scannedIds: number[] = []
  let listCount = 0
  const deps = {
    storage,
    clock,
    telemetry: noTelemetry(),
    kv: { snapshot: ({ regionId }: KvContext) => ({ region: regions[regionId], release() {} }) } as unknown as Kv,
    leaderRegions() {
      listCount++
      return regions.toReversed()
    },
  }
  const find = ({ region }: KvSnapshot) => {
    scannedIds.push(region.id)
    return { keys: [], next: undefined }
  }
  const collector = new GarbageCollector(deps, defaultGarbageCollectorOptions, new AbortController().signal)
  const scanned = new ScannedRanges()
  for (let start: Uint8Array | undefined = emptyBytes; start !== undefined;)
    start = (await collector.collect({ ...txnGcStrategy(1n), find }, { start, end: emptyBytes }, scanned)).next
  expect(scannedIds).toEqual(regions.map(({ id }) => id))
  expect(listCount).toBeLessThan(40)
})

describe.each(['TTL check', 'GC'] as const)('%s', (job) => {
  it.each([
    ['a merge', new MergingModeError(1)],
    ['an overload', new ServerIsBusyError('busy')],
  ])('continues soon after %s has interrupted it', async (_, error) => {
    const { kv, clock, worker, isStored } = await startJob(job)
    const { write } = kv
    kv.write = () => Promise.reject(error)
    await clock.advance(11 * 60_000)
    expect(await isStored()).toBe(true)
    kv.write = write
    await clock.advance(10_000)
    expect(await isStored()).toBe(false)
    await worker.close()
  })

  it('catches up on a region whose leader arrives later, and then rests', async () => {
    const { kv, clock, state, worker, isStored } = await startJob(job)
    state.regions = []
    await clock.advance(11 * 60_000)
    expect(await isStored()).toBe(true)
    state.regions = [wholeRegion]
    await clock.advance(10_000)
    expect(await isStored()).toBe(false)
    const { snapshot } = kv
    let snapshotCount = 0
    kv.snapshot = (context) => {
      snapshotCount++
      return snapshot(context)
    }
    await clock.advance(hourMs)
    expect(snapshotCount).toBe(0)
    await worker.close()
  })

  it('returns to a region that has split since it was listed', async () => {
    const { kv, clock, worker, isStored } = await startJob(job)
    const { snapshot } = kv
    const left = { ...wholeRegion, endKey: Uint8Array.of(1), epoch: { confVer: 1, version: 2 } }
    kv.snapshot = async (context) => ({ ...(await snapshot(context)), region: left })
    await clock.advance(11 * 60_000)
    kv.snapshot = snapshot
    await clock.advance(10_000)
    expect(await isStored()).toBe(false)
    await worker.close()
  })
})

it('finds the first unscanned keys as a set of keys does', async () => {
  const keyCount = 12
  const bound = fc.integer({ min: 0, max: keyCount })
  const span = fc.tuple(bound, bound).filter(([start, end]) => start < end)
  const toKey = (index: number) => (index % keyCount === 0 ? new Uint8Array() : Uint8Array.of(index))
  const toRange = ([start, end]: [number, number]) => ({ start: toKey(start), end: toKey(end) })
  await fc.assert(
    fc.property(fc.array(span, { maxLength: 5 }), span, span, (done, led, within) => {
      const scanned = new ScannedRanges()
      for (const range of done) scanned.add(toRange(range))
      const has = ([start, end]: [number, number], key: number) => start <= key && key < end
      const isOpen = (key: number) => has(led, key) && has(within, key) && !done.some((range) => has(range, key))
      const keys = Array.from({ length: keyCount + 1 }, (_, key) => key)
      const start = keys.find(isOpen)
      const region = { ...wholeRegion, startKey: toKey(led[0]), endKey: toKey(led[1]) }
      expect(scanned.firstGap([region], toRange(within))).toEqual(
        start === undefined
          ? undefined
          : { region, ...toRange([start, keys.find((key) => key > start && !isOpen(key))!]) },
      )
    }),
    { numRuns: 1000 },
  )
})
