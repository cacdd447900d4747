import { emptyBytes } from '../src/byte-order.ts'
import { columnFamilies } from '../src/column-family.ts'
import { toHex } from '../src/hex.ts'
import type { KeyChange, KvEngine } from '../src/kv-engine.ts'
import {
  createEngineTestHelpers,
  type KvEngineComplianceOptions,
  put,
  remove,
  text,
  toText,
  unsynced,
} from './kv-engine-fixture.ts'
import type { TestApi } from './test-api.ts'

/** Compliance tests for `EngineIterator`. */
export function engineIteratorCompliance(t: TestApi, options: KvEngineComplianceOptions): void {
  const { describe, expect } = t
  const { test, scanKeys, currentKey, expectClosedError } = createEngineTestHelpers(t, options)

  describe('iterators', () => {
    const letters = ['b', 'd', 'f', 'h']
    const testWithLetterKeys = (name: string, body: (engine: KvEngine) => Promise<void>) =>
      test(name, async (engine) => {
        await engine.write(
          letters.map((letter) => put(letter, `value of ${letter}`)),
          unsynced,
        )
        // Keys in other column families, which an iterator over the `default` CF must not return.
        await engine.write(
          [put('a', 'x', 'lock'), put('z', 'x', 'lock'), put('a', 'x', 'write'), put('z', 'x', 'raft')],
          unsynced,
        )
        await body(engine)
      })

    testWithLetterKeys('start invalid, and are positioned by each kind of seek', async (engine) => {
      const iterator = engine.iterate('default')
      expect(iterator.valid).toBe(false)
      const seekCases: [string, string, string][] = [
        ['a', 'b', 'invalid'],
        ['b', 'b', 'b'],
        ['c', 'd', 'b'],
        ['h', 'h', 'h'],
        ['i', 'invalid', 'h'],
      ]
      for (const [key, forward, backward] of seekCases) {
        expect(await iterator.seek(text(key))).toBe(forward !== 'invalid')
        expect(currentKey(iterator)).toBe(forward)
        expect(await iterator.seekForPrev(text(key))).toBe(backward !== 'invalid')
        expect(currentKey(iterator)).toBe(backward)
      }
      await iterator.seekToFirst()
      expect(currentKey(iterator)).toBe('b')
      expect(toText(iterator.value)).toBe('value of b')
      await iterator.seekToLast()
      expect(currentKey(iterator)).toBe('h')
      iterator.close()
    })

    for (const move of ['next', 'prev'] as const) {
      for (const reusesBuffer of [false, true]) {
        test(`peek at the entries that ${move} visits, if they can (reusesBuffer: ${reusesBuffer})`, async (engine) => {
          const keys = Array.from({ length: 300 }, (_, index) => `key ${1000 + index}`)
          await engine.write(
            keys.map((key, index) => put(key, 'v'.repeat(index === 250 ? 5000 : index))),
            { sync: true },
          )
          await engine.write([remove(keys[20]!), put(`${keys[40]}+`, 'new'), put(keys[60]!, 'changed')], unsynced)
          const stepping = engine.iterate('default')
          const peeking = engine.iterate('default', { expectedCount: 40, reusesBuffer, fillCache: true })
          const seek = move === 'next' ? 'seekToFirst' : 'seekToLast'
          const [held, expected]: [Uint8Array[], Uint8Array[]] = [[], []]
          await stepping[seek]()
          for (let isValid = await peeking[seek](); isValid; isValid = await peeking[move]()) {
            const entries = peeking.peek?.()
            if (entries !== undefined && (entries.isReverse ?? false) === (move === 'prev')) {
              const { buffer, offsets, start, end, keyPrefixBytes } = entries
              const field = (from: number, to: number) => toText(new Uint8Array(buffer, from, to - from))
              for (let entry = start; entry < end; entry++) {
                if (entry > start) await stepping[move]()
                expect(field(offsets[2 * entry]! + keyPrefixBytes, offsets[2 * entry + 1]!)).toBe(currentKey(stepping))
                expect(field(offsets[2 * entry + 1]!, offsets[2 * entry + 2]!)).toBe(toText(stepping.value))
              }
              peeking.skip!(end - start - 1)
            }
            held.push(peeking.key, peeking.value)
            expected.push(stepping.key, stepping.value)
            await stepping[move]()
          }
          // Only the results of `peek` may be overwritten.
          expect(held.map(toText)).toEqual(expected.map(toText))
          expect(stepping.valid).toBe(false)
          for (const iterator of [stepping, peeking]) iterator.close()
        })
      }
    }

    testWithLetterKeys('become invalid past either end, and valid again after a seek', async (engine) => {
      const iterator = engine.iterate('default')
      await iterator.seek(text('h'))
      expect(await iterator.next()).toBe(false)
      expect(iterator.valid).toBe(false)
      await iterator.seekForPrev(text('c'))
      expect(currentKey(iterator)).toBe('b')
      expect(await iterator.prev()).toBe(false)
      expect(iterator.valid).toBe(false)
      await iterator.seek(text('e'))
      expect(currentKey(iterator)).toBe('f')
      iterator.close()
    })

    for (const expectedCount of [undefined, 1, 2, 100]) {
      testWithLetterKeys(`change direction anywhere (expectedCount: ${expectedCount ?? 'unset'})`, async (engine) => {
        const iterator = engine.iterate('default', expectedCount === undefined ? {} : { expectedCount })
        await iterator.seek(text('c'))
        const visited = [currentKey(iterator)]
        for (const move of 'npnnpnppnnn') {
          await (move === 'n' ? iterator.next() : iterator.prev())
          visited.push(currentKey(iterator))
        }
        expect(visited).toEqual(['d', 'f', 'd', 'f', 'h', 'f', 'h', 'f', 'd', 'f', 'h', 'invalid'])
        await iterator.seekForPrev(text('g'))
        await iterator.next()
        expect(currentKey(iterator)).toBe('h')
        await iterator.seekToLast()
        await iterator.prev()
        await iterator.next()
        expect(currentKey(iterator)).toBe('h')
        iterator.close()
      })
    }

    testWithLetterKeys('respect their bounds: lower inclusive, upper exclusive', async (engine) => {
      expect(await scanKeys(engine, { lowerBound: text('d'), upperBound: text('h') })).toEqual(['d', 'f'])
      expect(await scanKeys(engine, { lowerBound: text('c') })).toEqual(['d', 'f', 'h'])
      expect(await scanKeys(engine, { upperBound: text('e') })).toEqual(['b', 'd'])
      expect(await scanKeys(engine, { lowerBound: emptyBytes, upperBound: emptyBytes })).toEqual(letters)
      const iterator = engine.iterate('default', { lowerBound: text('d'), upperBound: text('h') })
      await iterator.seek(text('a'))
      expect(currentKey(iterator)).toBe('d')
      expect(await iterator.prev()).toBe(false)
      await iterator.seekForPrev(text('z'))
      expect(currentKey(iterator)).toBe('f')
      expect(await iterator.next()).toBe(false)
      for (const outside of ['h', 'i']) expect(await iterator.seek(text(outside))).toBe(false)
      for (const outside of ['a', 'c']) expect(await iterator.seekForPrev(text(outside))).toBe(false)
      await iterator.seekForPrev(text('h'))
      expect(currentKey(iterator)).toBe('f')
      iterator.close()
    })

    testWithLetterKeys('find nothing in an empty range', async (engine) => {
      for (const [lower, upper] of [
        ['d', 'd'],
        ['f', 'd'],
        ['d\x00', 'f'],
        ['i', 'z'],
      ] as const) {
        const bounds = { lowerBound: text(lower), upperBound: text(upper) }
        expect(await scanKeys(engine, bounds)).toEqual([])
        const iterator = engine.iterate('default', bounds)
        for (const key of ['a', 'd', 'e', 'z']) {
          expect(await iterator.seek(text(key))).toBe(false)
          expect(await iterator.seekForPrev(text(key))).toBe(false)
        }
        iterator.close()
      }
    })

    testWithLetterKeys('copy their bounds, so the caller may reuse the buffers', async (engine) => {
      const bounds = { lowerBound: text('d'), upperBound: text('h') }
      const iterator = engine.iterate('default', bounds)
      bounds.lowerBound.fill(0x7a)
      bounds.upperBound.fill(0x61)
      await iterator.seekToFirst()
      expect(currentKey(iterator)).toBe('d')
      await iterator.seekToLast()
      expect(currentKey(iterator)).toBe('f')
      iterator.close()
    })

    testWithLetterKeys('return empty values with keysOnly', async (engine) => {
      const iterator = engine.iterate('default', { keysOnly: true })
      expect(await iterator.seek(text('d'))).toBe(true)
      expect(toText(iterator.key)).toBe('d')
      expect(iterator.value.length).toBe(0)
      expect(await iterator.prev()).toBe(true)
      expect(iterator.value.length).toBe(0)
      iterator.close()
    })

    test('return at least the newest version of each key with newestOnlySuffixBytes', async (engine) => {
      const versions = ['b-0000001', 'b-0000002', 'b-0000003', 'd-0000002', 'f-0000001', 'f-0000004']
      await engine.write(
        versions.map((version) => put(version)),
        unsynced,
      )
      const snapshot = engine.snapshot()
      const newest = ['b-0000001', 'd-0000002', 'f-0000001']
      // Scan twice, because an engine may cache what it learns in the first scan and use it to skip versions in the
      // second.
      for (let round = 0; round < 2; round++) {
        const iterator = snapshot.iterate('default', {
          lowerBound: text('b'),
          upperBound: text('g'),
          keysOnly: true,
          expectedCount: versions.length,
          newestOnlySuffixBytes: 8,
        })
        const newestForward = new Map<string, string>()
        for (let found = await iterator.seekToFirst(); found; found = await iterator.next()) {
          const version = toText(iterator.key)!
          if (!newestForward.has(version[0]!)) newestForward.set(version[0]!, version)
        }
        expect([...newestForward.values()]).toEqual(newest)
        const newestBackward = new Map<string, string>()
        for (let found = await iterator.seekToLast(); found; found = await iterator.prev()) {
          const version = toText(iterator.key)!
          newestBackward.set(version[0]!, version)
        }
        expect([...newestBackward.values()]).toEqual(newest.toReversed())
        iterator.close()
      }
      snapshot.release()
    })

    testWithLetterKeys('return views that stay intact after the iterator moves', async (engine) => {
      const iterator = engine.iterate('default')
      const seen: [Uint8Array, Uint8Array][] = []
      for (let found = await iterator.seekToFirst(); found; found = await iterator.next())
        seen.push([iterator.key, iterator.value])
      for (let found = await iterator.seekToLast(); found; found = await iterator.prev())
        seen.push([iterator.key, iterator.value])
      await engine.write([put('b', 'overwritten!'), remove('d')], unsynced)
      iterator.close()
      const expected = letters.map((letter) => [letter, `value of ${letter}`])
      expect(seen.map(([key, value]) => [toText(key), toText(value)])).toEqual([...expected, ...expected.toReversed()])
    })

    testWithLetterKeys('see the engine as of their creation', async (engine) => {
      const iterator = engine.iterate('default')
      await engine.write([put('c'), remove('f'), put('d', 'new')], unsynced)
      expect(await iterator.seek(text('c'))).toBe(true)
      expect([toText(iterator.key), toText(iterator.value)]).toEqual(['d', 'value of d'])
      await iterator.next()
      expect(currentKey(iterator)).toBe('f')
      iterator.close()
    })

    testWithLetterKeys('close idempotently, and reject moves afterwards', async (engine) => {
      const iterator = engine.iterate('default')
      await iterator.seekToFirst()
      iterator.close()
      iterator.close()
      expect(iterator.valid).toBe(false)
      await expectClosedError(() => iterator.next())
      await expectClosedError(() => iterator.prev())
      await expectClosedError(() => iterator.seek(text('b')))
      await expectClosedError(() => iterator.seekForPrev(text('b')))
      await expectClosedError(() => iterator.seekToFirst())
      await expectClosedError(() => iterator.seekToLast())
    })

    test('order keys bytewise and unsigned, prefixes first, with any bytes', async (engine) => {
      const keys = [
        '00',
        '0000',
        '000000',
        '0001',
        '00FF',
        '01',
        '7F',
        '7FFF',
        '80',
        '8000',
        'FE',
        'FEFF',
        'FF',
        'FF00',
        'FFFF',
        'FFFFFF',
      ]
      const toBytes = (hex: string) => Uint8Array.from(hex.match(/../g)!, (byte) => Number.parseInt(byte, 16))
      // In an order that is neither ascending nor descending.
      const shuffled = keys.map((_, index) => keys[(index * 7 + 3) % keys.length]!)
      for (const cf of columnFamilies) {
        await engine.write(
          shuffled.map((hex): KeyChange => ({ type: 'put', cf, key: toBytes(hex), value: text(`${cf} ${hex}`) })),
          unsynced,
        )
      }
      for (const cf of columnFamilies) {
        const iterator = engine.iterate(cf)
        const found: string[] = []
        for (let more = await iterator.seekToFirst(); more; more = await iterator.next()) {
          found.push(toHex(iterator.key))
          expect(toText(iterator.value)).toBe(`${cf} ${toHex(iterator.key)}`)
        }
        expect(found).toEqual(keys)
        for (const [index, hex] of keys.entries()) {
          expect(toText(await engine.get(cf, toBytes(hex)))).toBe(`${cf} ${hex}`)
          expect(await iterator.seek(toBytes(`${hex}00`))).toBe(index + 1 < keys.length)
          expect(await iterator.seekForPrev(toBytes(hex))).toBe(true)
          expect(toHex(iterator.key)).toBe(hex)
        }
        expect(await iterator.seekForPrev(toBytes('FFFFFFFF'))).toBe(true)
        expect(toHex(iterator.key)).toBe('FFFFFF')
        iterator.close()
      }
    })

    test('traverse a few thousand entries in both directions, for any expectedCount', async (engine) => {
      const count = 3000
      const key = (index: number) => `key ${String(index).padStart(6, '0')}`
      const batch = Array.from({ length: count }, (_, index) => put(key(index), 'x'.repeat(index % 200)))
      await engine.write(batch, unsynced)
      for (const expectedCount of [1, 10, count]) {
        const iterator = engine.iterate('default', { expectedCount })
        let index = 0
        for (let more = await iterator.seekToFirst(); more; more = await iterator.next()) {
          if (toText(iterator.key) !== key(index) || iterator.value.length !== index % 200) break
          index++
        }
        expect(index).toBe(count)
        for (let more = await iterator.seekToLast(); more; more = await iterator.prev()) {
          if (toText(iterator.key) !== key(index - 1)) break
          index--
        }
        expect(index).toBe(0)
        iterator.close()
      }
    })

    test('traverse entries larger than any read-ahead in both directions', async (engine) => {
      const large = 'x'.repeat(300_000)
      await engine.write(
        ['a', 'b', 'c', 'd'].map((key) => put(key, large)),
        unsynced,
      )
      const iterator = engine.iterate('default')
      await iterator.seekToLast()
      await iterator.seek(text('b'))
      const visited: (string | undefined)[] = []
      for (const move of 'npnppnnn') {
        await (move === 'n' ? iterator.next() : iterator.prev())
        visited.push(currentKey(iterator))
        expect(iterator.value.length).toBe(large.length)
      }
      expect(visited).toEqual(['c', 'b', 'c', 'b', 'a', 'b', 'c', 'd'])
      iterator.close()
    })
  })
}
