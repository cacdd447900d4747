// @module-tag slow
import {
  type Checksum,
  type EngineIterator,
  emptyBytes,
  type Kv,
  type KvSnapshot,
  type MaybePromise,
  randomBelow,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import type { Storage } from '../src/storage.ts'
import { bytes, memoryKv } from './memory-kv.ts'
import { plainChecksum } from './plain-checksum.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const keyCount = 400

/** A Kv that returns some results directly and others as promises, as an engine with a block cache does. */
function asyncKv(kv: Kv, random: SeededRandom): Kv {
  const perhapsLate = <T>(value: MaybePromise<T>): MaybePromise<T> =>
    randomBelow(random, 3) === 0 ? Promise.resolve(value) : value

  function asyncCursor(cursor: EngineIterator): EngineIterator {
    return {
      get valid() {
        return cursor.valid
      },
      get key() {
        return cursor.key
      },
      get value() {
        return cursor.value
      },
      seek: (key) => perhapsLate(cursor.seek(key)),
      seekForPrev: (key) => perhapsLate(cursor.seekForPrev(key)),
      seekToFirst: () => perhapsLate(cursor.seekToFirst()),
      seekToLast: () => perhapsLate(cursor.seekToLast()),
      next: () => perhapsLate(cursor.next()),
      prev: () => perhapsLate(cursor.prev()),
      close: () => cursor.close(),
    }
  }

  function asyncSnapshot(snapshot: KvSnapshot): KvSnapshot {
    return {
      region: snapshot.region,
      term: snapshot.term,
      locks: snapshot.locks,
      get: (cf, key) => perhapsLate(snapshot.get(cf, key)),
      getMany: (cf, keys) => perhapsLate(snapshot.getMany(cf, keys)),
      iterate: (cf, options) => asyncCursor(snapshot.iterate(cf, options)),
      release: () => snapshot.release(),
    }
  }

  return {
    snapshot: async (context) => asyncSnapshot(await kv.snapshot(context)),
    write: (context, changes, onStage) => kv.write(context, changes, onStage),
  }
}

const keyAt = (index: number) => bytes(`key-${String(index).padStart(4, '0')}`)

/** Raw pairs, two committed versions, and some locks: the same in every storage that is filled from the same seed. */
async function fill(storage: Storage, random: SeededRandom): Promise<void> {
  const indexes = Array.from({ length: keyCount }, (_, index) => index)
  for (const startTs of [10n, 20n, 30n]) {
    const keys = indexes.filter(() => randomBelow(random, 2) === 0).map(keyAt)
    const mutations = keys.map((key) => {
      const length = randomBelow(random, 3) === 0 ? 300 : 3
      return {
        kind: randomBelow(random, 4) === 0 ? ('delete' as const) : ('put' as const),
        key,
        value: new Uint8Array(length),
      }
    })
    const kept = startTs === 30n ? mutations.slice(0, 20) : mutations
    const primary = kept[0]!.key
    await storage.execute(prewriteCommand({ context, mutations: kept, primary, startTs, lockTtlMs: 1000 }))
    if (startTs === 30n) continue
    await storage.execute(commitCommand({ context, keys: kept.map(({ key }) => key), startTs, commitTs: startTs + 5n }))
  }
}

/** Every kind of read, with random bounds. */
async function responses(storage: Storage, random: SeededRandom): Promise<string[]> {
  const all: string[] = []
  for (let round = 0; round < 25; round++) {
    const version = BigInt(randomBelow(random, 40))
    const [low, high] = [randomBelow(random, keyCount), randomBelow(random, keyCount)].sort(
      (left, right) => left - right,
    )
    const [startKey, endKey] = [keyAt(low!), randomBelow(random, 4) === 0 ? emptyBytes : keyAt(high!)]
    const reverse = randomBelow(random, 2) === 0
    const bounds = reverse ? { startKey: endKey, endKey: startKey } : { startKey, endKey }
    const limit = randomBelow(random, 200)
    const keyOnly = randomBelow(random, 2) === 0
    const ranges = [
      { start: bounds.startKey, end: bounds.endKey },
      { start: emptyBytes, end: emptyBytes },
    ]
    const keys = Array.from({ length: randomBelow(random, 150) }, () => keyAt(randomBelow(random, keyCount)))
    const sampleStep = randomBelow(random, 4)
    const read = [
      await storage.scan({ context, ...bounds, limit, version, keyOnly, reverse, sampleStep }),
      await storage.batchGet({ context, keys, version }),
      await storage.scanLock({ context, startKey, endKey, maxVersion: version, limit }),
      await storage.raw.scan({ context, cf: 'write', ...bounds, limit, keyOnly, reverse }),
      await storage.raw.batchGet({ context, cf: 'lock', keys: keys.slice(0, 5) }),
      await storage.raw.checksum({ context, ranges }),
      await storage.mvccGetByKey({ context, key: startKey }),
    ]
    for (const response of read) all.push(format(response))
  }
  return all
}

/** Results are compared as strings: this is faster than comparing trees of arrays, and shows what differs. */
function format(response: unknown): string {
  return JSON.stringify(response, (_name, value: unknown) => {
    if (typeof value === 'bigint') return `${value}n`
    return value instanceof Uint8Array ? `${value.length}:${toHex(value.subarray(0, 12))}` : value
  })
}

/** A checksum that depends on the order of its input, as a CRC does. Its quality does not matter here. */
const toyChecksum: Checksum = {
  ...plainChecksum(),
  crc64: (data, seed = 1n) => (seed * 31n + BigInt(data.length) * 7n + BigInt(data.at(-1) ?? 0)) % 2n ** 64n,
}

describe('an asynchronous engine', () => {
  for (const seed of [21, 22, 23]) {
    it(`returns the same results as a synchronous one, seed ${seed}`, async () => {
      const prompt = storageOn(undefined, { readSliceMs: 1e9 }, { checksum: toyChecksum })
      const kv = memoryKv()
      const lateDeps = { checksum: toyChecksum, kv: asyncKv(kv, seededRandom(seed).fork('engine')) }
      const delayed = storageOn(undefined, { readSliceMs: 1e9 }, lateDeps)
      const results: string[][] = []
      for (const { storage } of [prompt, delayed]) {
        const random = seededRandom(seed)
        await fill(storage, random.fork('data'))
        results.push(await responses(storage, random.fork('requests')))
      }
      expect(results[1]).toEqual(results[0])
      expect([prompt.kv.openSnapshotCount(), kv.openSnapshotCount()]).toEqual([0, 0])
    })
  }
})
