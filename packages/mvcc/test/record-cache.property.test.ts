import {
  type EngineIterator,
  type EngineSnapshot,
  emptyBytes,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
  keyInRange,
  noTelemetry,
  randomBelow,
  type SeededRandom,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import {
  appendTs,
  encodeKey,
  isVersionOf,
  keyOf,
  newestVersionKey,
  openRecordCache,
  timestampBytes,
  versionsEnd,
} from '@stratakv/mvcc'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { CachingSnapshot } from '../src/caching-reader.ts'
import { InjectedFailure, SlowEngine } from './support/slow-engine.ts'

/** Few keys and timestamps, so that most operations overlap. The cache holds a few hundred records. */
const keys = Array.from({ length: 10 }, (_, index) => encodeKey(Uint8Array.of(0x6b, index)))
/** The first keys are raw: their versions are in the column family `default`. */
const rawVersions = { start: keys[0]!, end: keys[6]! }
const isRaw = (key: Uint8Array) => keyInRange(key, rawVersions.start, rawVersions.end)
/** The keys after the raw ones hold the values of transactions, except the last two, which have no timestamp. */
const hasVersions = (key: Uint8Array) => keyInRange(key, keys[0]!, keys[8]!)
const maxTimestamp = 12
const maxSnapshotCount = 5
const operationCount = 400

const pick = <T>(random: SeededRandom, choices: readonly T[]): T => choices[randomBelow(random, choices.length)]!
const versionOf = (random: SeededRandom, key: Uint8Array) =>
  appendTs(key, BigInt(randomBelow(random, maxTimestamp + 1)))

function randomChange(random: SeededRandom): KeyChange {
  const key = pick(random, keys)
  const cf = pick(random, ['write', 'write', 'lock', 'default'] as const)
  const changed = cf === 'write' || (cf === 'default' && hasVersions(key)) ? versionOf(random, key) : key
  if (randomBelow(random, 3) === 0) return { type: 'delete', cf, key: changed }
  return {
    type: 'put',
    cf,
    key: changed,
    // Entries of equal size are overwritten in place.
    value: new Uint8Array(pick(random, [100, randomBelow(random, 400)])).fill(randomBelow(random, 256)),
  }
}

/** The record at the cursor, if it is a version of `key`. That is all that the caller of a cursor with `prefixSeekSuffixBytes` may look at. */
function versionAt(cursor: EngineIterator, key: Uint8Array): string {
  if (!cursor.valid || !isVersionOf(cursor.key, key)) return 'none'
  return `${toHex(cursor.key)} ${toHex(cursor.value)}`
}

/** Seeks and steps with both cursors, which must show the same versions. */
async function compareCursors(random: SeededRandom, cached: CachingSnapshot, plain: EngineSnapshot): Promise<void> {
  const key = pick(random, keys)
  const cf = isRaw(key) && randomBelow(random, 2) === 0 ? 'default' : 'write'
  const bounds: IterateOptions = pick(random, [
    {},
    { lowerBound: key, upperBound: versionsEnd(key) },
    { lowerBound: versionOf(random, key) },
    { upperBound: versionOf(random, key) },
  ])
  const [left, right] = [
    cached.iterate(cf, { ...bounds, expectedCount: 1, prefixSeekSuffixBytes: timestampBytes }),
    plain.iterate(cf, bounds),
  ]
  if (randomBelow(random, 2) === 0) {
    const newest = await cached.getNewestVersion!(cf, newestVersionKey(key))
    const all = plain.iterate(cf)
    await all.seek(key)
    expect(newest === undefined ? 'none' : `${toHex(newest.key)} ${toHex(newest.value)}`).toBe(versionAt(all, key))
    all.close()
  }
  for (let seeks = 1 + randomBelow(random, 3); seeks > 0; seeks--) {
    const sought = pick(random, [key, pick(random, keys)])
    const target = versionOf(random, sought)
    await left.seek(target)
    await right.seek(target)
    expect(versionAt(left, sought)).toBe(versionAt(right, sought))
    for (let steps = randomBelow(random, 4); steps > 0 && versionAt(right, sought) !== 'none'; steps--) {
      const step = pick(random, ['next', 'next', 'prev'] as const)
      await left[step]()
      await right[step]()
      expect(versionAt(left, sought)).toBe(versionAt(right, sought))
    }
  }
  left.close()
  right.close()
}

/** The newest version of each key, as hex, in the order of the steps. */
async function newestVersions(cursor: EngineIterator, isDescending: boolean, maxCount: number): Promise<string[]> {
  const newest: string[] = []
  let current: Uint8Array | undefined
  let found = await (isDescending ? cursor.seekToLast() : cursor.seekToFirst())
  while (found && newest.length < maxCount) {
    const { key } = cursor
    if (current === undefined || !isVersionOf(key, keyOf(current))) {
      if (isDescending && current !== undefined) newest.push(toHex(current))
      if (!isDescending) newest.push(toHex(key))
    }
    current = key
    found = await (isDescending ? cursor.prev() : cursor.next())
  }
  if (isDescending && !found && current !== undefined) newest.push(toHex(current))
  return newest.slice(0, maxCount)
}

/** Scans raw keys both ways with both cursors, which must show the same newest versions. */
async function compareScans(random: SeededRandom, cached: CachingSnapshot, plain: EngineSnapshot): Promise<void> {
  const [low, high] = [randomBelow(random, 6), 1 + randomBelow(random, 6)]
  const bounds = { lowerBound: keys[low]!, upperBound: keys[Math.max(low + 1, high)]! }
  const left = cached.iterate('default', {
    ...bounds,
    keysOnly: true,
    expectedCount: 10,
    newestOnlySuffixBytes: timestampBytes,
  })
  const right = plain.iterate('default', bounds)
  for (const isDescending of [randomBelow(random, 2) === 0, randomBelow(random, 2) === 0]) {
    const maxCount = 1 + randomBelow(random, 6)
    const shown = await newestVersions(left, isDescending, maxCount)
    expect(shown).toEqual(await newestVersions(right, isDescending, maxCount))
  }
  left.close()
  right.close()
}

async function compareValues(random: SeededRandom, cached: CachingSnapshot, plain: EngineSnapshot): Promise<void> {
  const key = pick(random, keys)
  const cf = pick(random, ['lock', 'default'] as const)
  const sought = cf === 'default' && hasVersions(key) ? versionOf(random, key) : key
  const [left, right] = [await cached.get(cf, sought), await plain.get(cf, sought)]
  expect(left && toHex(left)).toBe(right && toHex(right))
}

function startWrite(random: SeededRandom, engine: KvEngine): Promise<void> {
  if (randomBelow(random, 20) > 0) {
    const batch = Array.from({ length: 1 + randomBelow(random, 3) }, () => randomChange(random))
    return engine.write(batch, { sync: false })
  }
  const [start, end] = [pick(random, [emptyBytes, ...keys]), pick(random, [emptyBytes, ...keys])]
  return engine.deleteRange(pick(random, ['write', 'lock', 'default']), start, end, { sync: false })
}

async function runHistory(random: SeededRandom, failurePercent: number): Promise<void> {
  const engine = new SlowEngine(random, { failurePercent })
  const cache = openRecordCache(
    { engine, telemetry: noTelemetry() },
    { maxBytes: randomBelow(random, 2) === 0 ? 1 : 1_000_000, rawVersions },
  )
  // The engine is empty, so any timestamp is greater than those that it has.
  if (randomBelow(random, 2) === 0) cache.cacheRawWritesAbove(0n)
  if (randomBelow(random, 2) === 0) {
    // This read lets the cache find that there are no locks yet.
    const first = cache.snapshot()
    await first.get('lock', keys[0]!)
    first.release()
  }
  const snapshots: { readonly cached: CachingSnapshot; readonly plain: EngineSnapshot }[] = []
  /** Writes and reads that stay in flight while later operations run. */
  const running: Promise<void>[] = []
  const ignoreInjected = (error: unknown) => {
    if (!(error instanceof InjectedFailure)) throw error
  }
  for (let operation = 0; operation < operationCount; operation++) {
    const die = randomBelow(random, 10)
    if (die < 3) {
      const written = startWrite(random, cache).catch(ignoreInjected)
      if (randomBelow(random, 2) === 0) await written
      else running.push(written)
    } else if (die < 5) {
      if (snapshots.length === maxSnapshotCount) {
        const [old] = snapshots.splice(randomBelow(random, maxSnapshotCount), 1)
        await Promise.all(running.splice(0))
        old!.cached.release()
      }
      const cached = cache.snapshot()
      snapshots.push({ cached, plain: engine.lastSnapshot! })
    } else if (snapshots.length > 0) {
      const { cached, plain } = pick(random, [...snapshots, snapshots.at(-1)!, snapshots.at(-1)!])
      const compare = die < 7 ? compareCursors : die < 9 ? compareScans : compareValues
      const compared = compare(random, cached, plain)
      if (randomBelow(random, 2) === 0) await compared
      else running.push(compared)
    }
  }
  await Promise.all(running)
  await cache.close()
}

describe('the record cache returns the same results as the engine', () => {
  it('during concurrent writes and range deletes', () => forSeeds(80, (_, random) => runHistory(random, 0)))

  it('when some writes fail, with or without an effect', () => forSeeds(40, (_, random) => runHistory(random, 20)))
})
