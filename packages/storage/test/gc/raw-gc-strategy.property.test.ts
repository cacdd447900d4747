import { noTelemetry, randomBelow, type Telemetry, type Timestamp } from '@stratakv/core'
import { decodeKey, splitTs } from '@stratakv/mvcc'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { defaultGcWorkerOptions, type GcEvent, GcWorker } from '../../src/gc/gc-worker.ts'
import { type TtlCheckEvent, TtlChecker } from '../../src/gc/ttl-checker.ts'
import { bytes, type MemoryKv, text, wholeRegion } from '../memory-kv.ts'
import { countedTimestamps, type RawFixture, rawFixture, rawModes } from '../raw-modes.ts'

const v1Ttl = rawModes.find(({ name }) => name === 'V1ttl')!
const v2 = rawModes.find(({ name }) => name === 'V2')!
const names = Array.from({ length: 12 }, (_, index) => `key ${index}`)
const seeds = Array.from({ length: 12 }, (_, index) => 700 + index)

interface StoredVersion {
  readonly key: string
  readonly timestamp: Timestamp
  /** `undefined`: deleted or expired. */
  readonly value: string | undefined
}

/** All versions, from new to old for each key. */
async function versionsOf({ kv, clock, storage }: RawFixture): Promise<StoredVersion[]> {
  const now = Math.floor(clock.unixMs() / 1000)
  const versions: StoredVersion[] = []
  const cursor = kv.engine.iterate('default')
  for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
    const { key, timestamp } = splitTs(cursor.key)
    const value = text(storage.apiVersion.decodeRawValue(cursor.value, now)?.value)
    versions.push({ key: text(decodeKey(key))!, timestamp, value })
  }
  cursor.close()
  return versions
}

/** What a read at `timestamp` finds: the newest version up to there, if it is live. */
function readAt(versions: readonly StoredVersion[], timestamp: Timestamp): string[] {
  const newest = new Map<string, StoredVersion>()
  for (const version of versions) {
    if (version.timestamp <= timestamp && !newest.has(version.key)) newest.set(version.key, version)
  }
  return [...newest.values()].flatMap(({ key, value }) => (value === undefined ? [] : [`${key}=${value}`]))
}

async function writeSome({ storage, clock, context, key, at }: RawFixture, random: SeededRandom): Promise<void> {
  for (let count = 0; count < 60; count++) {
    const name = names[randomBelow(random, names.length)]!
    const kind = randomBelow(random, 6)
    if (kind === 0) await storage.raw.delete(at(name))
    else if (kind === 1) await storage.raw.batchDelete({ context, keys: [key(name)], forCas: true })
    else
      await storage.raw.put({
        ...at(name),
        value: bytes(`${count}`),
        ttlSeconds: kind === 2 ? 1 + randomBelow(random, 9) : 0,
      })
    if (randomBelow(random, 10) === 0) await clock.advance(1000)
  }
}

describe('garbage of raw versions', () => {
  it.each(seeds)(
    'GC removes obsolete raw versions without affecting reads at or above the safe point, seed %i',
    async (seed) => {
      const random = seededRandom(seed)
      const timestamps = countedTimestamps()
      const fixture = await rawFixture(v2, {}, { placementDriver: timestamps })
      const { storage, kv, clock } = fixture
      let safePoint: Timestamp = 0n
      const events: GcEvent[] = []
      const worker = new GcWorker(
        {
          storage,
          kv,
          clock,
          telemetry: noTelemetry(),
          apiVersion: storage.apiVersion,
          placementDriver: { gcSafePoint: async () => safePoint },
          leaderRegions: () => [wholeRegion],
          onEvent: (event) => events.push(event),
        },
        { ...defaultGcWorkerOptions, batchKeyCount: 3, maxWriteBytes: 60 },
      )
      worker.start()
      for (let round = 0; round < 3; round++) {
        await writeSome(fixture, random)
        safePoint = await timestamps.timestamps(1)
        storage.rawWritesInFlight.advanceMinTs(safePoint)
        await writeSome(fixture, random)
        // The worker uses a safe point when it has known it for a while.
        await clock.advance(3 * defaultGcWorkerOptions.pollIntervalMs)
        const newest = await timestamps.timestamps(1)
        const left = await versionsOf(fixture)
        const old = left.filter((version) => version.timestamp <= safePoint)
        expect(new Set(old.map(({ key }) => key)).size).toBe(old.length)
        expect(old.filter(({ value }) => value === undefined)).toEqual([])
        const all = kept(kv, fixture)
        for (const at of [safePoint, newest]) expect(readAt(left, at)).toEqual(readAt(all, at))
      }
      expect(events.filter(({ type }) => type === 'interrupted')).toEqual([])
      await worker.close()
    },
  )
})

/** All versions that were ever written, as if there were no garbage collection. */
function kept({ writes }: MemoryKv, { storage, clock }: RawFixture): StoredVersion[] {
  const now = Math.floor(clock.unixMs() / 1000)
  const versions = writes.flat().flatMap((change): StoredVersion[] => {
    if (change.type !== 'put') return []
    const { key, timestamp } = splitTs(change.key)
    const value = text(storage.apiVersion.decodeRawValue(change.value, now)?.value)
    return [{ key: text(decodeKey(key))!, timestamp, value }]
  })
  const order = (left: StoredVersion, right: StoredVersion) =>
    left.key === right.key ? Number(right.timestamp - left.timestamp) : left.key < right.key ? -1 : 1
  return versions.sort(order)
}

describe('expired values without versions', () => {
  it.each(seeds)('are the only values deleted, despite concurrent writes, seed %i', async (seed) => {
    const random = seededRandom(seed)
    const fixture = await rawFixture(v1Ttl)
    const { storage, kv, clock, context, key } = fixture
    const events: TtlCheckEvent[] = []
    let expiredCount = 0
    const telemetry: Telemetry = {
      ...noTelemetry(),
      counter: ({ name }) => ({
        add: (amount) => {
          if (name === 'tikv_ttl_expire_kv_count_total') expiredCount += amount
        },
      }),
    }
    const checker = new TtlChecker(
      {
        storage,
        kv,
        clock,
        telemetry,
        apiVersion: storage.apiVersion,
        leaderRegions: () => [wholeRegion],
        onEvent: (event) => events.push(event),
      },
      1000,
    )
    checker.start()
    const model = new Map<string, string>()
    for (let count = 0; count < 200; count++) {
      const name = names[randomBelow(random, names.length)]!
      const ttlSeconds = randomBelow(random, 3)
      await storage.raw.put({ context, key: key(name), value: bytes(`${count}`), ttlSeconds })
      if (ttlSeconds === 0) model.set(name, `${count}`)
      else model.delete(name)
      if (randomBelow(random, 5) === 0) await clock.advance(500)
    }
    await clock.advance(5000)
    const stored = await kv.engine.getMany('default', names.map(key))
    const left = names.filter((_, index) => stored[index] !== undefined)
    expect(left).toEqual(names.filter((name) => model.has(name)))
    for (const [name, value] of model) expect(text(await storage.raw.get({ context, key: key(name) }))).toBe(value)
    expect(events.every(({ type }) => type === 'finished')).toBe(true)
    expect(expiredCount).toBe(
      events.reduce((sum, event) => sum + (event.type === 'finished' ? event.deletedCount : 0), 0),
    )
    await checker.close()
  })

  it('are deleted without deleting a newer value', async () => {
    const { storage, kv, clock, at } = await rawFixture(v1Ttl)
    await storage.raw.put({ ...at('k'), value: bytes('old'), ttlSeconds: 1 })
    await clock.advance(1000)
    const { write } = kv
    let put: Promise<void> | undefined
    // The put arrives after the TTL check has selected the key and before it deletes it.
    kv.write = (requested, changes, onStage) => {
      put ??= storage.raw.put({ ...at('k'), value: bytes('new') })
      return write(requested, changes, onStage)
    }
    const deps = { storage, kv, clock, telemetry: noTelemetry(), apiVersion: storage.apiVersion }
    const checker = new TtlChecker({ ...deps, leaderRegions: () => [wholeRegion], onEvent: () => {} }, 1000)
    checker.start()
    await clock.advance(1000)
    await put
    expect(text(await storage.raw.get(at('k')))).toBe('new')
    await checker.close()
  })
})
