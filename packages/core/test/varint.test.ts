// @module-tag slow
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { putVarint, VarintCursor, varintBytes, varintOverflow, varintTruncated, varintUnsafe } from '../src/varint.ts'

/** Reference implementation. */
function varint(value: bigint): number[] {
  return value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...varint(value / 128n)]
}

const edges = [0, 7, 14, 21, 28, 31, 32, 35, 42, 49, 53].flatMap((bits) => [2 ** bits - 2, 2 ** bits - 1, 2 ** bits])
const safe = fc.oneof(
  fc.constantFrom(...edges.filter((value) => value >= 0 && Number.isSafeInteger(value))),
  fc.maxSafeNat(),
  fc.tuple(fc.maxSafeNat(), fc.nat(52)).map(([value, bits]) => Math.floor(value / 2 ** bits)),
)

function cursorOver(bytes: readonly number[], end = bytes.length): VarintCursor {
  const cursor = new VarintCursor()
  cursor.reset(Uint8Array.from(bytes), 0, end)
  return cursor
}

describe('varints', () => {
  it('are written as by the reference encoder, and read back', async () => {
    await fc.assert(
      fc.property(safe, (value) => {
        const expected = varint(BigInt(value))
        const [offset, untouched, nextValue] = [1, 0xee, 9]
        const end = offset + expected.length
        const bytes = new Uint8Array(12).fill(untouched)
        expect(putVarint(bytes, offset, value)).toBe(end)
        expect([...bytes.subarray(offset, end)]).toEqual(expected)
        expect(bytes[end]).toBe(untouched)
        expect(varintBytes(value)).toBe(expected.length)

        const cursor = cursorOver([...expected, nextValue])
        expect(cursor.next()).toBe(value)
        expect(cursor.next()).toBe(nextValue)
        expect(cursor.next()).toBe(varintTruncated)
      }),
      { numRuns: 2000 },
    )
  })

  it('report truncation at any offset', () => {
    for (const value of [128n, 2n ** 28n, 2n ** 53n - 1n, 2n ** 64n - 1n]) {
      const bytes = varint(value)
      for (let end = 0; end < bytes.length; end++) expect(cursorOver(bytes, end).next()).toBe(varintTruncated)
    }
  })

  it('above 2^53 - 1 are skipped and reported as unsafe', () => {
    for (const value of [2n ** 53n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n]) {
      const cursor = cursorOver([...varint(value), 7])
      expect(cursor.next()).toBe(varintUnsafe)
      expect(cursor.next()).toBe(7)
    }
  })

  it('past 64 bits overflow', () => {
    // Nine bytes hold 63 bits, so the tenth may only be 0 or 1.
    const nine = Array.from({ length: 9 }, () => 0xff)
    expect(cursorOver([...nine, 1]).next()).toBe(varintUnsafe)
    for (const last of [2, 0x7f, 0x80, 0x81, 0xff]) expect(cursorOver([...nine, last, 0]).next()).toBe(varintOverflow)
  })

  it('may be overlong, up to ten bytes', () => {
    const fiveInBytes = (length: number) => [0x85, ...Array(length - 2).fill(0x80), 0]
    expect(cursorOver(fiveInBytes(2)).next()).toBe(5)
    expect(cursorOver(fiveInBytes(10)).next()).toBe(5)
    expect(cursorOver(fiveInBytes(11)).next()).toBe(varintOverflow)
  })
})
