import { compareBytes, equalBytes } from '@stratakv/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  decodeFirstIndex,
  decodeKey,
  encodeFirstIndex,
  entriesEnd,
  entryKey,
  firstIndexKey,
  raftKeysEnd,
  raftKeysStart,
  valueKey,
} from '../../src/kv-engine/raft-keys.ts'

const id = fc.oneof(fc.maxSafeNat(), fc.constantFrom(0, 1, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER))
const name = fc.uint8Array({ minLength: 1, maxLength: 12 })

it('round-trip and stay within the bounds', async () => {
  await fc.assert(
    fc.property(id, id, name, (regionId, index, key) => {
      expect(decodeKey(entryKey(regionId, index))).toEqual({ kind: 'entry', regionId, index })
      expect(decodeKey(valueKey(regionId, key))).toEqual({ kind: 'value', regionId, key })
      expect(decodeKey(firstIndexKey(regionId))).toEqual({ kind: 'first-index', regionId })
      expect(decodeFirstIndex(encodeFirstIndex(index))).toBe(index)
      for (const encoded of [entryKey(regionId, index), valueKey(regionId, key), firstIndexKey(regionId)]) {
        expect(compareBytes(raftKeysStart, encoded)).toBeLessThan(0)
        expect(compareBytes(encoded, raftKeysEnd)).toBeLessThan(0)
      }
    }),
  )
})

it('order by region, then entries by index, then all else', async () => {
  await fc.assert(
    fc.property(id, id, id, id, name, (region, otherRegion, index, otherIndex, key) => {
      const sign = (left: number, right: number) => Math.sign(left - right)
      const order = Math.sign(compareBytes(entryKey(region, index), entryKey(otherRegion, otherIndex)))
      expect(order).toBe(region === otherRegion ? sign(index, otherIndex) : sign(region, otherRegion))
      expect(compareBytes(entryKey(region, index), entriesEnd(region))).toBeLessThan(0)
      expect(compareBytes(entriesEnd(region), valueKey(region, key))).toBeLessThanOrEqual(0)
      expect(compareBytes(valueKey(region, key), firstIndexKey(region))).toBeLessThan(0)
    }),
  )
})

it('decode from arbitrary bytes to a key with the same encoding, or as foreign', async () => {
  const prefixed = fc
    .tuple(fc.constantFrom(1, 2, 3, 0x80, 0x81), fc.uint8Array({ maxLength: 20 }))
    // "R" has its own key, so it is foreign under the suffix of ordinary values.
    .chain(([suffix, rest]) => fc.constantFrom([suffix, rest] as const, [suffix, Uint8Array.of(0x52)] as const))
    .map(([suffix, rest]) => Uint8Array.of(1, 2, 0, 0, 0, 0, 0, 0, 0, 7, suffix, ...rest))
  await fc.assert(
    fc.property(fc.oneof(prefixed, fc.uint8Array({ maxLength: 24 })), (bytes) => {
      const inBounds = compareBytes(raftKeysStart, bytes) <= 0 && compareBytes(bytes, raftKeysEnd) < 0
      fc.pre(inBounds)
      const key = decodeKey(bytes)
      if (key.kind === 'entry') expect(equalBytes(entryKey(key.regionId, key.index), bytes)).toBe(true)
      if (key.kind === 'first-index') expect(equalBytes(firstIndexKey(key.regionId), bytes)).toBe(true)
      if (key.kind === 'value') expect(equalBytes(valueKey(key.regionId, key.key), bytes)).toBe(true)
    }),
  )
})
