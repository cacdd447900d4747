import { randomBelow, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { decodePackedKeys, encodeBatch } from '../src/key-batches.ts'
import { encodeBytes } from '../src/memcomparable.ts'

const hex = (keys: readonly Uint8Array[] | undefined) => keys?.map((key) => Buffer.from(key).toString('hex'))

function decodeBatch(encoded: readonly Uint8Array[]): Uint8Array[] | undefined {
  const source = Buffer.concat(encoded)
  const lengths = Int32Array.from(encoded, ({ length }) => length)
  const target = new Uint8Array(source.length)
  if (!decodePackedKeys(source, lengths, encoded.length, target)) return undefined
  let end = 0
  return [...lengths].map((length) => {
    end += length
    return target.subarray(end - length, end)
  })
}

it.each([
  [0, 10],
  [15, 30],
  [16, 30],
  [3000, 1],
  [3000, 90],
  [40, 9000],
])('encodes and decodes %i keys of up to %i bytes like the reference', (count, maxLength) => {
  const random = seededRandom(count)
  const keys = Array.from({ length: count }, () =>
    Uint8Array.from({ length: randomBelow(random, maxLength) }, () => random.uint32()),
  )
  const encoded = encodeBatch(keys)
  const perCall = Math.min(1024, Math.floor(30_000 / (maxLength + 9)))
  const decoded: Uint8Array[] = []
  while (decoded.length < count) decoded.push(...decodeBatch(encoded.slice(decoded.length, decoded.length + perCall))!)
  // Results are not views of the kernel's memory.
  encodeBatch(Array.from({ length: 100 }, () => new Uint8Array(100)))
  expect(hex(encoded)).toEqual(hex(keys.map(encodeBytes)))
  expect(hex(decoded)).toEqual(hex(keys))
})

it("encodes a key that exceeds the kernel's memory, among others", () => {
  const keys = Array.from({ length: 40 }, (_, index) => new Uint8Array(index === 20 ? 200_000 : 5).fill(index))
  expect(hex(encodeBatch(keys))).toEqual(hex(keys.map(encodeBytes)))
})

it('decodes no batch that has a malformed key, or bytes after one', () => {
  const valid = encodeBytes(Uint8Array.of(1))
  for (const bad of [
    new Uint8Array(0),
    valid.subarray(0, 8),
    Uint8Array.of(...valid, 0),
    valid.with(5, 1),
    valid.with(8, 0),
  ])
    expect(decodeBatch([valid, bad, valid])).toBeUndefined()
})

it("decodes no batch that exceeds the kernel's memory", () => {
  expect(decodeBatch([encodeBytes(new Uint8Array(40_000))])).toBeUndefined()
  expect(decodeBatch(Array.from({ length: 1025 }, () => encodeBytes(new Uint8Array(0))))).toBeUndefined()
})
