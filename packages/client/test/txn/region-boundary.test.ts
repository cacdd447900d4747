import { compareBytes, type Region } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { firstKeyFrom, intersectWithRegion } from '../../src/txn/region-boundary.ts'

const text = (word: string) => new TextEncoder().encode(word)
const bytes = (...values: number[]) => Uint8Array.from(values)
const regionOf = (startKey: Uint8Array, endKey: Uint8Array): Region => ({
  id: 1,
  startKey,
  endKey,
  epoch: { confVer: 1, version: 1 },
  peers: [],
})
const all = { start: bytes(), end: bytes() }

/** Few different values, among them those with a meaning in the encoding. */
const byte = fc.constantFrom(0, 1, 0x61, 0xf6, 0xf7, 0xf8, 0xfe, 0xff)
const anyBytes = fc.array(byte, { maxLength: 20 }).map((values) => Uint8Array.from(values))
/** The key truncated, extended or changed at one position. */
const almostEncoded = fc
  .tuple(anyBytes, fc.nat(30), anyBytes)
  .map(([key, length, tail]) => Uint8Array.from([...encodeBytes(key).subarray(0, length), ...tail.subarray(0, 3)]))

it('finds the smallest transactional key at or after any boundary', async () => {
  await fc.assert(
    fc.property(fc.oneof(anyBytes, almostEncoded), anyBytes, (boundary, key) => {
      const first = firstKeyFrom(boundary)
      expect(compareBytes(encodeBytes(first), boundary)).toBeGreaterThanOrEqual(0)
      // Hence the region holds exactly the keys from `first` on.
      expect(compareBytes(encodeBytes(key), boundary) >= 0).toBe(compareBytes(key, first) >= 0)
    }),
    { numRuns: 5000 },
  )
})

it('decodes a boundary that is an encoded key', () => {
  for (const key of ['', 'a', 'abcdefg', 'abcdefgh', 'abcdefghi']) {
    expect(firstKeyFrom(encodeBytes(text(key)))).toEqual(text(key))
  }
})

it('uses an empty end for a region that ends at a raw key', () => {
  const region = regionOf(encodeBytes(text('a')), text('raw:city'))
  expect(intersectWithRegion(region, all)).toEqual({ start: text('a'), end: bytes() })
  expect(intersectWithRegion(region, { start: encodeBytes(text('b')), end: encodeBytes(text('c')) })).toEqual({
    start: text('b'),
    end: text('c'),
  })
})

it('skips a region between two raw keys that contains no transactional key', () => {
  expect(intersectWithRegion(regionOf(text('raw:city'), text('raw:city:x')), all)).toBeUndefined()
  expect(intersectWithRegion(regionOf(bytes(), bytes(0)), all)).toBeUndefined()
})
