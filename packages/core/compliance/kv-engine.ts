import { emptyBytes, equalBytes } from '../src/byte-order.ts'
import { columnFamilies } from '../src/column-family.ts'
import { toHex } from '../src/hex.ts'
import { EngineCorruptionError, type KvEngine } from '../src/kv-engine.ts'
import { seededRandom } from '../src/seeded-random.ts'
import { systemClock } from '../src/system-clock.ts'
import {
  createEngineTestHelpers,
  type KvEngineComplianceOptions,
  put,
  remove,
  text,
  toText,
  unsynced,
} from './kv-engine-fixture.ts'
import { engineIteratorCompliance } from './kv-engine-iterators.ts'
import { TestDataGenerator } from './kv-engine-model.ts'
import { runRandomOperations } from './kv-engine-random-operations.ts'
import type { TestApi } from './test-api.ts'

export type { KvEngineComplianceOptions, KvEngineFixture } from './kv-engine-fixture.ts'

/** Seeds of the random operation sequences, and the number of operations in each sequence. */
const randomSeeds = [1, 2, 3, 5, 8, 13, 21, 34]
const operationsPerSeed = 250
const bitFlipCount = 20

/** Compliance suite for `KvEngine`. Tests every guarantee that the interface documents. */
export function kvEngineCompliance(t: TestApi, options: KvEngineComplianceOptions): void {
  const { describe, expect } = t
  const { test, get, scanKeys, expectClosedError } = createEngineTestHelpers(t, options)

  describe('reads and writes', () => {
    test('reads written keys, and returns undefined for missing or deleted ones', async (engine) => {
      await engine.write([put('a', '1'), put('b', '2')], unsynced)
      expect(await get(engine, 'a')).toBe('1')
      expect(await get(engine, 'c')).toBe(undefined)
      await engine.write([remove('a'), remove('never there'), put('b', '3')], unsynced)
      expect(await get(engine, 'a')).toBe(undefined)
      expect(await get(engine, 'b')).toBe('3')
    })

    test('isolates column families', async (engine) => {
      await engine.write(
        columnFamilies.map((cf) => put('same', cf, cf)),
        unsynced,
      )
      for (const cf of columnFamilies) expect(await get(engine, 'same', cf)).toBe(cf)
      await engine.write([remove('same', 'lock')], unsynced)
      await engine.deleteRange('write', emptyBytes, emptyBytes, unsynced)
      const remaining = await Promise.all(columnFamilies.map((cf) => get(engine, 'same', cf)))
      expect(remaining).toEqual(['default', undefined, undefined, 'raft'])
      for (const cf of columnFamilies)
        expect((await scanKeys(engine, {}, cf)).length).toBe(cf === 'lock' || cf === 'write' ? 0 : 1)
    })

    test('applies the last change when a batch changes a key more than once', async (engine) => {
      await engine.write([put('a', '1'), put('a', '2'), put('b'), remove('b'), remove('c'), put('c', '3')], unsynced)
      expect([await get(engine, 'a'), await get(engine, 'b'), await get(engine, 'c')]).toEqual(['2', undefined, '3'])
    })

    test('applies writes in the order of the calls, awaited or not', async (engine) => {
      const writes: Promise<void>[] = []
      const resolved: number[] = []
      for (let count = 0; count < 200; count++) {
        const batch = [put('counter', String(count)), put(`key ${count}`), remove(`key ${count - 1}`)]
        writes.push(engine.write(batch, { sync: count % 50 === 0 }).then(() => void resolved.push(count)))
      }
      await Promise.all(writes)
      expect(resolved).toEqual(Array.from({ length: 200 }, (_, count) => count))
      expect(await get(engine, 'counter')).toBe('199')
      expect(await scanKeys(engine)).toEqual(['counter', 'key 199'])
    })

    test('allows the caller to reuse its buffers once the write has resolved', async (engine) => {
      const key = text('key')
      const value = text('value')
      await engine.write([{ type: 'put', cf: 'default', key, value }], unsynced)
      key.fill(0x7a)
      value.fill(0x7a)
      expect(await get(engine, 'key')).toBe('value')
      expect(await scanKeys(engine)).toEqual(['key'])
    })

    test('accepts keys and values that are views into larger buffers', async (engine) => {
      const buffer = text('..key..value..')
      await engine.write(
        [{ type: 'put', cf: 'default', key: buffer.subarray(2, 5), value: buffer.subarray(7, 12) }],
        unsynced,
      )
      expect(await scanKeys(engine)).toEqual(['key'])
      expect(toText(await engine.get('default', buffer.subarray(2, 5)))).toBe('value')
    })

    test('accepts the longest keys that a node writes, also as both bounds of an iterator', async (engine) => {
      // A key of 64 KiB, in the memcomparable format, with a prefix and a timestamp.
      const key = (last: number) => new Uint8Array(73_746).fill(0x6b).fill(last, -1)
      await engine.write([put(key(1), '1'), put(key(2), '2'), put(key(3), '3'), put(key(4), '4')], unsynced)
      expect(toText(await engine.get('default', key(2)))).toBe('2')
      expect((await engine.getMany('default', [key(3), key(9), key(1)])).map(toText)).toEqual(['3', undefined, '1'])
      const iterator = engine.iterate('default', { lowerBound: key(2), upperBound: key(4) })
      expect(await iterator.seekToLast()).toBe(true)
      expect(equalBytes(iterator.key, key(3))).toBe(true)
      expect([await iterator.prev(), toText(iterator.value), await iterator.prev()]).toEqual([true, '2', false])
      expect([await iterator.seek(key(3)), toText(iterator.value), await iterator.next()]).toEqual([true, '3', false])
      iterator.close()
      await engine.deleteRange('default', key(1), key(4), unsynced)
      expect((await engine.getMany('default', [key(3), key(4)])).map(toText)).toEqual([undefined, '4'])
    })

    test('accepts an empty batch, empty values and values of 1 MiB', async (engine) => {
      await engine.write([], unsynced)
      await engine.write([], { sync: true })
      const large = new Uint8Array(1024 * 1024)
      for (let index = 0; index < large.length; index++) large[index] = (index * 31 + (index >>> 8)) & 0xff
      await engine.write([put('empty', ''), { type: 'put', cf: 'default', key: text('large'), value: large }], unsynced)
      expect((await engine.get('default', text('empty')))?.length).toBe(0)
      const readBack = await engine.get('default', text('large'))
      expect(readBack?.length).toBe(large.length)
      expect(readBack?.every((byte, index) => byte === large[index])).toBe(true)
      const iterator = engine.iterate('default')
      expect(await iterator.seek(text('l'))).toBe(true)
      expect(iterator.value.every((byte, index) => byte === large[index])).toBe(true)
      expect(await iterator.prev()).toBe(true)
      expect(iterator.value.length).toBe(0)
      iterator.close()
    })

    test('rejects a whole batch that contains an empty key', async (engine) => {
      const rejected = await Promise.resolve()
        .then(() => engine.write([put('a'), put('')], unsynced))
        .then(
          () => false,
          () => true,
        )
      expect(rejected).toBe(true)
      expect(await scanKeys(engine)).toEqual([])
      await engine.write([put('b')], unsynced)
      expect(await scanKeys(engine)).toEqual(['b'])
    })

    test('keeps a value intact after the key is overwritten', async (engine) => {
      await engine.write([put('a', 'before')], unsynced)
      const value = await engine.get('default', text('a'))
      await engine.write([put('a', 'after!')], unsynced)
      expect(toText(value)).toBe('before')
    })

    test('returns getMany results in request order, with duplicates and missing keys', async (engine) => {
      await engine.write([put('a', '1'), put('b', '2'), put('c', '3')], unsynced)
      const keys = ['c', 'nothing', 'a', 'c', 'b', 'a'].map(text)
      const expected = ['3', undefined, '1', '3', '2', '1']
      expect((await engine.getMany('default', keys)).map(toText)).toEqual(expected)
      expect(await engine.getMany('default', [])).toEqual([])
      const snapshot = engine.snapshot()
      expect((await snapshot.getMany('default', keys)).map(toText)).toEqual(expected)
      snapshot.release()
    })

    test('never exposes a partial batch to any kind of read', async (engine) => {
      const keys = ['a', 'b', 'c', 'd']
      const batch = (round: number) => keys.map((key) => put(key, String(round)))
      await engine.write(batch(0), unsynced)
      let writing = true
      const writer = (async () => {
        for (let round = 1; round <= 300; round++) await engine.write(batch(round), { sync: round % 100 === 0 })
        writing = false
      })()
      let lastRound = 0
      let readCount = 0
      while (writing) {
        const snapshot = engine.snapshot()
        const iterator = engine.iterate('default')
        const engineValues = await engine.getMany('default', keys.map(text))
        const snapshotValues = (await snapshot.getMany('default', keys.map(text))).map(toText)
        const iteratorValues: (string | undefined)[] = []
        for (let found = await iterator.seekToFirst(); found; found = await iterator.next())
          iteratorValues.push(toText(iterator.value))
        for (const values of [snapshotValues, iteratorValues, engineValues.map(toText)]) {
          expect(values.length).toBe(keys.length)
          expect(new Set(values).size).toBe(1)
        }
        expect(Number(snapshotValues[0]) >= lastRound).toBe(true)
        lastRound = Number(snapshotValues[0])
        iterator.close()
        snapshot.release()
        // An engine may read synchronously, and complete its writes in a later iteration of the event loop.
        if (++readCount % 16 === 0) await new Promise<void>((resolve) => systemClock().after(0, resolve))
      }
      await writer
      expect(await get(engine, 'd')).toBe('300')
    })
  })

  describe('snapshots', () => {
    test('are unaffected by later writes, even for iterators created later', async (engine) => {
      await engine.write([put('a', '1'), put('b', '2'), put('m', 'x', 'lock')], unsynced)
      const snapshot = engine.snapshot()
      await engine.write([put('a', 'new'), remove('b'), put('c', '3'), remove('m', 'lock')], unsynced)
      await engine.deleteRange('default', text('a'), text('b'), unsynced)
      expect(await get(snapshot, 'a')).toBe('1')
      expect(await get(snapshot, 'b')).toBe('2')
      expect(await get(snapshot, 'c')).toBe(undefined)
      expect(await get(snapshot, 'm', 'lock')).toBe('x')
      expect(await scanKeys(snapshot)).toEqual(['a', 'b'])
      expect(await scanKeys(engine)).toEqual(['c'])
      snapshot.release()
    })

    test('see every write that has resolved and none that starts later', async (engine) => {
      const before = engine.write([put('a', '1')], unsynced)
      await before
      const snapshot = engine.snapshot()
      const after = engine.write([put('a', '2'), put('b')], unsynced)
      expect(await get(snapshot, 'a')).toBe('1')
      await after
      expect(await get(snapshot, 'a')).toBe('1')
      expect(await scanKeys(snapshot)).toEqual(['a'])
      snapshot.release()
    })

    test('are independent of each other, and many may be open', async (engine) => {
      const snapshots = []
      for (let round = 0; round < 50; round++) {
        await engine.write([put('round', String(round)), put(`r${round}`)], unsynced)
        snapshots.push(engine.snapshot())
      }
      for (const index of [0, 7, 49, 20]) {
        expect(await get(snapshots[index]!, 'round')).toBe(String(index))
        expect((await scanKeys(snapshots[index]!)).length).toBe(index + 2)
        snapshots[index]!.release()
      }
      expect(await get(snapshots[8]!, 'round')).toBe('8')
      for (const snapshot of snapshots) snapshot.release()
    })

    test('are released idempotently, close their iterators and reject further reads', async (engine) => {
      await engine.write([put('a'), put('b')], unsynced)
      const snapshot = engine.snapshot()
      const iterator = snapshot.iterate('default')
      expect(await iterator.seekToFirst()).toBe(true)
      snapshot.release()
      snapshot.release()
      expect(iterator.valid).toBe(false)
      await expectClosedError(() => iterator.next())
      await expectClosedError(() => iterator.seekToFirst())
      await expectClosedError(() => snapshot.get('default', text('a')))
      await expectClosedError(() => snapshot.getMany('default', [text('a')]))
      await expectClosedError(() => snapshot.iterate('default'))
      iterator.close()
      expect(await get(engine, 'a')).toBe('v')
    })
  })

  engineIteratorCompliance(t, options)

  describe('ranges', () => {
    test('are deleted from the start inclusive to the end exclusive', async (engine) => {
      const fill = () =>
        engine.write(
          ['a', 'b', 'b\x00', 'c', 'd', '\xff\xff'].map((key) => put(key)),
          unsynced,
        )
      await fill()
      await engine.deleteRange('default', text('b'), text('c'), unsynced)
      expect(await scanKeys(engine)).toEqual(['a', 'c', 'd', '\xff\xff'])
      await engine.deleteRange('default', text('c'), text('c'), unsynced)
      await engine.deleteRange('default', text('d'), text('a'), unsynced)
      expect(await scanKeys(engine)).toEqual(['a', 'c', 'd', '\xff\xff'])
      await engine.deleteRange('default', text('d'), emptyBytes, { sync: true })
      expect(await scanKeys(engine)).toEqual(['a', 'c'])
      await fill()
      await engine.deleteRange('default', emptyBytes, text('b\x00'), unsynced)
      expect(await scanKeys(engine)).toEqual(['b\x00', 'c', 'd', '\xff\xff'])
      await engine.deleteRange('default', emptyBytes, emptyBytes, unsynced)
      expect(await scanKeys(engine)).toEqual([])
    })

    test('are deleted in order with the surrounding writes', async (engine) => {
      const before = Array.from({ length: 5000 }, (_, index) => put(`k${index}`, 'before'))
      const writes = [
        engine.write(before, unsynced),
        engine.deleteRange('default', text('k'), text('l'), unsynced),
        engine.write([put('k7', 'after')], unsynced),
      ]
      await Promise.all(writes)
      expect(await scanKeys(engine)).toEqual(['k7'])
      expect(await get(engine, 'k7')).toBe('after')
    })

    test('have an approximate size that is never negative, and zero if never written', async (engine) => {
      await engine.write([put('k', 'x'.repeat(1000))], unsynced)
      expect(await engine.approximateSizeBytes('lock', emptyBytes, emptyBytes)).toBe(0)
      expect(await engine.approximateSizeBytes('default', text('x'), text('y'))).toBe(0)
      expect(await engine.approximateSizeBytes('default', text('y'), text('x'))).toBe(0)
      expect((await engine.approximateSizeBytes('default', emptyBytes, emptyBytes)) >= 0).toBe(true)
    })
  })

  describe('corruption', () => {
    test('is never served by an engine that claims to detect it', async (engine, { reopen, flipBit }) => {
      if (engine.corrupted === undefined || reopen === undefined || flipBit === undefined) return
      // The values cannot be compressed, and some are large enough for an engine to store them apart from their keys.
      const random = seededRandom(1)
      const rows = Array.from({ length: 200 }, (_, index) => ({
        key: text(`key ${1000 + index}`),
        value: Uint8Array.from({ length: index % 20 === 0 ? 3000 : 200 }, () => random.uint32()),
      }))
      await engine.write(
        rows.map((row) => ({ type: 'put', cf: 'default', ...row })),
        { sync: true },
      )
      await engine.close()
      /** Returns false if the read has reported corruption. */
      const succeeds = async (read: () => Promise<void>) =>
        read().then(
          () => true,
          (error) => (error instanceof EngineCorruptionError ? false : Promise.reject(error)),
        )
      let reportedCount = 0
      for (let round = 0; round < bitFlipCount; round++) {
        const restore = await flipBit(random.uint32())
        let damaged: KvEngine | undefined
        const isIntact = await succeeds(async () => {
          const opened = await reopen()
          damaged = opened
          for (const { key, value } of rows)
            await succeeds(async () =>
              expect(equalBytes((await opened.get('default', key)) ?? emptyBytes, value)).toBe(true),
            )
          const iterator = opened.iterate('default')
          let count = 0
          for (let found = await iterator.seekToFirst(); found; found = await iterator.next()) {
            const { key, value } = rows[count++]!
            expect(equalBytes(iterator.key, key) && equalBytes(iterator.value, value)).toBe(true)
          }
          expect(count).toBe(rows.length)
        })
        if (!isIntact) {
          reportedCount++
          await damaged?.corrupted
        }
        await damaged?.close()
        await restore()
      }
      expect(reportedCount > 0).toBe(true)
    })
  })

  describe('closing', () => {
    test('rejects every call with ClosedError, and is idempotent', async (engine) => {
      await engine.write([put('a')], unsynced)
      const snapshot = engine.snapshot()
      const fromEngine = engine.iterate('default')
      const fromSnapshot = snapshot.iterate('default')
      await fromEngine.seekToFirst()
      await fromSnapshot.seekToFirst()
      await engine.close()
      await engine.close()
      await expectClosedError(() => engine.get('default', text('a')))
      await expectClosedError(() => engine.getMany('default', [text('a')]))
      await expectClosedError(() => engine.iterate('default'))
      await expectClosedError(() => engine.snapshot())
      await expectClosedError(() => engine.write([put('b')], unsynced))
      await expectClosedError(() => engine.syncWal())
      await expectClosedError(() => engine.deleteRange('default', emptyBytes, emptyBytes, unsynced))
      await expectClosedError(() => engine.approximateSizeBytes('default', emptyBytes, emptyBytes))
      await expectClosedError(() => snapshot.get('default', text('a')))
      await expectClosedError(() => snapshot.iterate('default'))
      for (const iterator of [fromEngine, fromSnapshot]) {
        expect(iterator.valid).toBe(false)
        await expectClosedError(() => iterator.next())
        iterator.close()
      }
      snapshot.release()
    })

    test('waits for in-flight writes', async (engine, fixture) => {
      const settled: string[] = []
      const writes = Array.from({ length: 20 }, (_, index) =>
        engine.write([put(`k${index}`)], unsynced).then(() => settled.push('write')),
      )
      const closed = engine.close().then(() => settled.push('close'))
      await Promise.all([...writes, closed])
      expect(settled.indexOf('close')).toBe(20)
      if (!engine.supports.durable || fixture.reopen === undefined) return
      const reopened = await fixture.reopen()
      expect((await scanKeys(reopened)).length).toBe(20)
      await reopened.close()
    })

    test('loses no synced write, if the engine is durable', async (engine, fixture) => {
      if (!engine.supports.durable) return
      expect(typeof fixture.reopen).toBe('function')
      await engine.write([put('a', '1'), put('b', '2', 'raft')], { sync: true })
      await engine.write([put('c', '3')], unsynced)
      await engine.syncWal()
      await engine.deleteRange('default', text('a'), text('b'), { sync: true })
      await engine.close()
      const reopened = await fixture.reopen!()
      expect(await scanKeys(reopened)).toEqual(['c'])
      expect(await get(reopened, 'b', 'raft')).toBe('2')
      await reopened.write([put('d')], { sync: true })
      await reopened.close()
    })
  })

  describe('random operations', () => {
    for (const seed of randomSeeds) {
      test(`matches the reference implementation (seed ${seed})`, async (engine) => {
        await runRandomOperations(engine, seed, operationsPerSeed)
      })
    }

    test('applies many concurrent writes in call order', async (engine) => {
      const seed = 4711
      const rng = new TestDataGenerator(seed)
      const batches = Array.from({ length: 500 }, () => rng.changes())
      const expectedValues = new Map<string, string | undefined>()
      for (const change of batches.flat()) {
        expectedValues.set(`${change.cf} ${toHex(change.key)}`, change.type === 'put' ? toHex(change.value) : undefined)
      }
      await Promise.all(batches.map((batch, index) => engine.write(batch, { sync: index % 97 === 0 })))
      const wrong: string[] = []
      for (const change of batches.flat()) {
        const value = await engine.get(change.cf, change.key)
        const name = `${change.cf} ${toHex(change.key)}`
        if ((value === undefined ? undefined : toHex(value)) !== expectedValues.get(name)) wrong.push(name)
      }
      expect({ seed, wrong }).toEqual({ seed, wrong: [] })
    })
  })
}
