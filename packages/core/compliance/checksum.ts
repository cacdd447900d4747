import type { Checksum } from '../src/checksum.ts'
import type { TestApi } from './test-api.ts'

/** Options for {@link checksumCompliance}. */
export interface ChecksumComplianceOptions {
  /** Called once for each test; the suite does not dispose of the result. */
  create(): Checksum | Promise<Checksum>
}

/**
 * Compliance suite for {@link Checksum}. Compares results with published check values and a bitwise reference
 * implementation, across lengths, alignments and chunked input.
 */
export function checksumCompliance(t: TestApi, options: ChecksumComplianceOptions): void {
  const { describe, it, expect } = t

  describe('checksum compliance', () => {
    it('matches the check values of the CRC catalogue', async () => {
      const checksum = await options.create()
      const digits = Uint8Array.of(0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38, 0x39)
      expect(checksum.crc32(digits)).toBe(0xcbf43926)
      expect(checksum.crc32c(digits)).toBe(0xe3069283)
      expect(checksum.crc64(digits)).toBe(0x995dc9bbdf1939fan)
    })

    it('returns zero for empty input, or the seed if one is given', async () => {
      const checksum = await options.create()
      const empty = new Uint8Array(0)
      expect(checksum.crc32(empty)).toBe(0)
      expect(checksum.crc32c(empty)).toBe(0)
      expect(checksum.crc64(empty)).toBe(0n)
      expect(checksum.crc32(empty, 0xfedcba98)).toBe(0xfedcba98)
      expect(checksum.crc32c(empty, 0xfedcba98)).toBe(0xfedcba98)
      expect(checksum.crc64(empty, 0xfedcba9876543210n)).toBe(0xfedcba9876543210n)
    })

    it('returns unsigned results', async () => {
      const checksum = await options.create()
      for (let length = 1; length <= 64; length++) {
        const data = pattern(length)
        expect(inRange(checksum.crc32(data), 2 ** 32)).toBe(true)
        expect(inRange(checksum.crc32c(data), 2 ** 32)).toBe(true)
        const crc64 = checksum.crc64(data)
        expect(crc64 >= 0n && crc64 < 1n << 64n).toBe(true)
      }
    })

    it('agrees with the bit-by-bit computation at every length up to 600 bytes', async () => {
      const checksum = await options.create()
      const data = pattern(600)
      for (let length = 0; length <= data.length; length++) {
        const part = data.subarray(0, length)
        expect([length, checksum.crc32(part)]).toEqual([length, Number(bitwiseCrc(part, 0xedb88320n, 32))])
      }
      for (let length = 0; length <= data.length; length += length < 80 ? 1 : 13) {
        const part = data.subarray(0, length)
        expect([length, checksum.crc32c(part)]).toEqual([length, Number(bitwiseCrc(part, 0x82f63b78n, 32))])
        expect([length, checksum.crc64(part)]).toEqual([length, bitwiseCrc(part, 0xc96c5795d7870f42n, 64)])
      }
    })

    it('reads exactly the given view, at any offset in its buffer', async () => {
      const checksum = await options.create()
      const data = pattern(300)
      const expected = [checksum.crc32(data), checksum.crc32c(data), checksum.crc64(data)]
      for (let start = 0; start < 17; start++) {
        const backing = new Uint8Array(start + data.length + 40).fill(0xa5)
        backing.set(data, start)
        const view = backing.subarray(start, start + data.length)
        expect([checksum.crc32(view), checksum.crc32c(view), checksum.crc64(view)]).toEqual(expected)
      }
    })

    it('continues from an earlier result at any split point', async () => {
      const checksum = await options.create()
      const data = pattern(700)
      const whole = [checksum.crc32(data), checksum.crc32c(data), checksum.crc64(data)]
      for (const splitAt of [0, 1, 7, 8, 9, 15, 16, 17, 63, 64, 65, 255, 256, 257, 511, 699, 700]) {
        const first = data.subarray(0, splitAt)
        const rest = data.subarray(splitAt)
        expect([
          checksum.crc32(rest, checksum.crc32(first)),
          checksum.crc32c(rest, checksum.crc32c(first)),
          checksum.crc64(rest, checksum.crc64(first)),
        ]).toEqual(whole)
      }
    })

    it('returns the same result for a large input in one piece and in chunks', async () => {
      const checksum = await options.create()
      const data = pattern(300_001)
      let crc32 = 0
      let crc32c = 0
      let crc64 = 0n
      for (let offset = 0; offset < data.length; offset += 37_501) {
        const chunk = data.subarray(offset, offset + 37_501)
        crc32 = checksum.crc32(chunk, crc32)
        crc32c = checksum.crc32c(chunk, crc32c)
        crc64 = checksum.crc64(chunk, crc64)
      }
      expect([checksum.crc32(data), checksum.crc32c(data), checksum.crc64(data)]).toEqual([crc32, crc32c, crc64])
    })

    it('does not modify its input', async () => {
      const checksum = await options.create()
      const data = pattern(5_000)
      checksum.crc32(data)
      checksum.crc32c(data)
      checksum.crc64(data)
      expect(data).toEqual(pattern(5_000))
    })

    it('detects every single-bit flip in a short record', async () => {
      const checksum = await options.create()
      const data = pattern(48)
      const intact = [checksum.crc32(data), checksum.crc32c(data), checksum.crc64(data)]
      for (let bit = 0; bit < data.length * 8; bit++) {
        data[bit >> 3]! ^= 1 << (bit & 7)
        expect(checksum.crc32(data) === intact[0]).toBe(false)
        expect(checksum.crc32c(data) === intact[1]).toBe(false)
        expect(checksum.crc64(data) === intact[2]).toBe(false)
        data[bit >> 3]! ^= 1 << (bit & 7)
      }
    })
  })
}

/** Generates non-repeating bytes, so that a bug in a single table or lane of an implementation is detected. */
function pattern(length: number): Uint8Array {
  const data = new Uint8Array(length)
  let state = 0x9e3779b9
  for (let index = 0; index < length; index++) {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    data[index] = state >>> 24
  }
  return data
}

function inRange(value: number, end: number): boolean {
  return Number.isInteger(value) && value >= 0 && value < end
}

/** Computes a reflected CRC bit by bit, straight from its definition: slow, but easy to verify. */
function bitwiseCrc(data: Uint8Array, polynomial: bigint, width: number): bigint {
  const ones = (1n << BigInt(width)) - 1n
  let register = ones
  for (const byte of data) {
    register ^= BigInt(byte)
    for (let bit = 0; bit < 8; bit++) register = register & 1n ? (register >> 1n) ^ polynomial : register >> 1n
  }
  return register ^ ones
}
