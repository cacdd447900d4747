import { DecodeError, decodeKey, decodeRecord, encodeKey, encodeRecord, type Key } from '@stratakv/kv/internal/format'
import * as fc from 'fast-check'
import { pack } from 'fdb-tuple'
import { expect, it } from 'vitest'

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
const fromHex = (text: string) => Buffer.from(text, 'hex')

it.each<[Key, string]>([
  [['users', 42], '02757365727300152a'],
  [[null, false, true], '002627'],
  [['a\0b'], '026100ff6200'],
  [[Uint8Array.of(0, 255)], '0100ffff00'],
  [[[null, -1]], '0500ff13fe00'],
  [[2n ** 64n], '1d09010000000000000000'],
  [[{ double: 1 }], '21bff0000000000000'],
])('stores %o as %s', (key, bytes) => {
  expect(hex(encodeKey(key))).toBe(bytes)
  expect(decodeKey(fromHex(bytes))).toEqual(key)
})

it('sorts keys in the documented order', () => {
  const parts = [null, Uint8Array.of(9), '', 'a', 'a\0', 'ab', [], [1], -(2n ** 70n), -1, 0, 9, 10, 2n ** 70n]
  const keys = [...parts, { double: -0.5 }, { double: 3 }, false, true].flatMap((part): Key[] => [[part], [part, true]])
  const encoded = keys.map((key) => hex(encodeKey(key)))
  expect(encoded.toSorted()).toEqual(encoded)
})

it('gives equal numbers the same key, and keeps their order', async () => {
  expect(encodeKey([-0, 7n])).toEqual(encodeKey([0, 7]))
  const integer = fc.oneof(fc.maxSafeInteger().map(BigInt), fc.bigInt(-(2n ** 72n), 2n ** 72n))
  await fc.assert(
    fc.property(integer, integer, (left, right) => {
      expect(Buffer.compare(encodeKey([left]), encodeKey([right]))).toBe(Math.sign(Number(left - right)))
      expect(BigInt(decodeKey(encodeKey([left]))[0] as number)).toBe(left)
    }),
  )
})

it('encodes strings and integers as the library does', async () => {
  const power = fc.integer({ min: 0, max: 40 }).chain((bits) => fc.constantFrom(2 ** bits - 1, 2 ** bits))
  const part = fc.oneof(fc.string(), fc.constantFrom('\0', '\x7f', '\x80', 'aé'), fc.integer(), power)
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 3 }), (key) => {
      expect(hex(encodeKey(key))).toBe(hex(pack(key)))
      expect(decodeKey(pack(key))).toEqual(key)
    }),
  )
})

it('decodes only bytes that it would encode', async () => {
  const byte = fc.constantFrom(0, 0, 1, 2, 2, 0x14, 0x15, 0x16, 0x18, 0x61, 0x80, 0xff)
  const roundTrips = (bytes: number[]) => {
    try {
      return hex(encodeKey(decodeKey(Uint8Array.from(bytes)))) === hex(Uint8Array.from(bytes))
    } catch (error) {
      return error instanceof DecodeError
    }
  }
  await fc.assert(fc.property(fc.array(byte, { maxLength: 6 }), roundTrips), { numRuns: 2000 })
  for (const bytes of ['746f646f', '0261', '02c300', '1601', '1500', '05', `30${'00'.repeat(16)}`]) {
    expect(() => decodeKey(fromHex(bytes)), bytes).toThrow(DecodeError)
  }
})

it('rejects elements that would not be read back, or would sort unexpectedly', () => {
  const cyclic: unknown[] = []
  cyclic.push(cyclic)
  const parts = [0.5, Number.NaN, 2 ** 53, undefined, '\ud800', new Date(), {}, { double: Number.NaN }, 2n ** 2040n]
  for (const key of [...parts.map((part) => [part]), cyclic, new Array(1), 'users']) {
    expect(() => encodeKey(key as Key)).toThrow(expect.objectContaining({ code: 'CORE_INVALID_ARGUMENT' }))
  }
})

it.each([
  ['7b7d', undefined, 'ff0000000000000000077b7d'],
  ['', undefined, 'ff000000000000000007'],
  ['7b7d', 1_800_000_000_000, 'ff010000000000000007000001a3185c50007b7d'],
])('stores the payload "%s" with the expiry %s as %s', (payload, expiresAtMs, bytes) => {
  expect(hex(encodeRecord({ payload: fromHex(payload), version: 7n, expiresAtMs }))).toBe(bytes)
  expect(decodeRecord(fromHex(bytes))).toEqual({ payload: fromHex(payload), version: 7n, expiresAtMs })
})

it('rejects unknown and truncated headers', () => {
  for (const bytes of ['ff', 'ff0007', 'ff02', 'ff0100'])
    expect(() => decodeRecord(fromHex(bytes))).toThrow(DecodeError)
})
