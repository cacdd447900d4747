import { CompressedBlockError, type Compressor } from '../src/compressor.ts'
import { toHex } from '../src/hex.ts'
import { seededRandom } from '../src/seeded-random.ts'
import type { TestApi } from './test-api.ts'

/** Options for {@link compressorCompliance}. */
export interface CompressorComplianceOptions {
  /** Called once for each test; the suite does not dispose of the result. */
  create(): Compressor | Promise<Compressor>
}

/**
 * Compliance suite for {@link Compressor}. It tests round trips, LZ4 end-of-block rules, blocks from other compressors,
 * and rejection of blocks that are corrupt or have an unexpected length.
 */
export function compressorCompliance(t: TestApi, options: CompressorComplianceOptions): void {
  const { describe, it, expect } = t

  describe('compressor compliance', () => {
    it('round-trips every length up to 300 bytes', async () => {
      const compressor = await options.create()
      for (const [name, generate] of Object.entries(generators)) {
        for (let length = 0; length <= 300; length++) {
          const data = generate(length)
          const block = compressor.compress(data)
          expect([name, length, toHex(compressor.decompress(block, length))]).toEqual([name, length, toHex(data)])
        }
      }
    })

    it('round-trips lengths around the limits of the length and distance fields', async () => {
      const compressor = await options.create()
      for (const [name, generate] of Object.entries(generators)) {
        for (const length of [1_000, 4_095, 65_534, 65_535, 65_536, 65_600, 140_000, 300_001]) {
          const data = generate(length)
          const raw = compressor.decompress(compressor.compress(data), length)
          expect([name, length, isEqual(raw, data)]).toEqual([name, length, true])
        }
      }
    })

    it('produces blocks within compressBound that follow the end-of-block rules', async () => {
      const compressor = await options.create()
      for (const [name, generate] of Object.entries(generators)) {
        for (const length of [0, 1, 4, 5, 11, 12, 13, 14, 17, 31, 64, 270, 271, 5_000, 70_000]) {
          const block = compressor.compress(generate(length))
          const withinBound = block.length <= compressor.compressBound(length)
          expect([name, length, withinBound, findViolation(block, length)]).toEqual([name, length, true, undefined])
        }
      }
    })

    it('shrinks repetitive data and barely grows incompressible data', async () => {
      const compressor = await options.create()
      expect(compressor.compress(generators.text!(8_000)).length < 4_000).toBe(true)
      expect(compressor.compress(generators.zeros!(8_000)).length < 100).toBe(true)
      expect(compressor.compress(generators.noise!(8_000)).length < 8_100).toBe(true)
    })

    it('accepts any acceleration and defaults to 1', async () => {
      const compressor = await options.create()
      const data = generators.text!(20_000)
      for (const acceleration of [1, 2, 7, 64, 1_000, 65_537]) {
        const block = compressor.compress(data, acceleration)
        expect(findViolation(block, data.length)).toBeUndefined()
        expect(isEqual(compressor.decompress(block, data.length), data)).toBe(true)
      }
      expect(isEqual(compressor.compress(data), compressor.compress(data, 1))).toBe(true)
    })

    it('writes only to the given part of the target array', async () => {
      const compressor = await options.create()
      for (const generate of Object.values(generators)) {
        for (const length of [0, 3, 40, 500, 9_000]) {
          const data = generate(length)
          const bound = compressor.compressBound(length)
          const target = new Uint8Array(bound + 20).fill(0xa5)
          const end = compressor.compressInto(data, target, 7)
          expect(isEqual(compressor.decompress(target.subarray(7, end), length), data)).toBe(true)
          const guardBytes = [...target.subarray(0, 7), ...target.subarray(7 + bound)]
          expect(guardBytes.every((byte) => byte === 0xa5)).toBe(true)
        }
      }
    })

    it('reads a view at any offset in its buffer without modifying it', async () => {
      const compressor = await options.create()
      const data = generators.text!(400)
      const block = compressor.compress(data)
      for (let start = 0; start < 17; start++) {
        const backing = new Uint8Array(start + data.length + 40).fill(0xa5)
        backing.set(data, start)
        const before = new Uint8Array(backing)
        const view = backing.subarray(start, start + data.length)
        expect(isEqual(compressor.compress(view), block)).toBe(true)
        expect(isEqual(backing, before)).toBe(true)
        backing.fill(0xa5).set(block, start)
        const blockBefore = new Uint8Array(backing)
        const raw = compressor.decompress(backing.subarray(start, start + block.length), data.length)
        expect(isEqual(raw, data)).toBe(true)
        expect(isEqual(backing, blockBefore)).toBe(true)
      }
    })

    it('returns results that later calls do not overwrite', async () => {
      const compressor = await options.create()
      const first = generators.text!(500)
      const block = compressor.compress(first)
      const blockBefore = new Uint8Array(block)
      const raw = compressor.decompress(block, first.length)
      compressor.decompress(compressor.compress(generators.noise!(900)), 900)
      compressor.compress(generators.zeros!(900))
      expect(isEqual(block, blockBefore)).toBe(true)
      expect(isEqual(raw, first)).toBe(true)
    })

    it('is deterministic regardless of earlier calls', async () => {
      const compressor = await options.create()
      const data = generators.text!(3_000)
      const block = compressor.compress(data)
      for (const generate of Object.values(generators)) {
        compressor.compress(generate(3_000))
        compressor.compress(generate(100_000))
        expect(isEqual(compressor.compress(data), block)).toBe(true)
      }
    })

    it('decompresses blocks from other compressors', async () => {
      const compressor = await options.create()
      for (const [block, raw] of externalBlocks) {
        expect([block, toHex(compressor.decompress(fromHex(block), raw.length / 2))]).toEqual([block, raw])
      }
    })

    it('rejects malformed blocks', async () => {
      const compressor = await options.create()
      for (const [block, rawLength] of malformedBlocks) {
        const error = captureError(() => compressor.decompress(fromHex(block), rawLength))
        const reportedLengths = error instanceof CompressedBlockError && [error.blockLength, error.rawLength]
        expect([block, reportedLengths]).toEqual([block, [block.length / 2, rawLength]])
      }
    })

    it('rejects every truncated block and a wrong uncompressed length', async () => {
      const compressor = await options.create()
      for (const generate of Object.values(generators)) {
        const block = compressor.compress(generate(700))
        for (let truncatedLength = 0; truncatedLength < block.length; truncatedLength++) {
          expect(captureError(() => compressor.decompress(block.subarray(0, truncatedLength), 700))).toBeInstanceOf(
            CompressedBlockError,
          )
        }
        for (const rawLength of [0, 1, 699, 701, 1_000]) {
          expect(captureError(() => compressor.decompress(block, rawLength))).toBeInstanceOf(CompressedBlockError)
        }
      }
    })

    it('does not allocate for an uncompressed length that is impossible for the block size', async () => {
      const compressor = await options.create()
      const block = compressor.compress(generators.zeros!(1_000))
      // Allocating memory for these lengths would exceed the test timeout.
      for (const rawLength of [2 ** 31 - 1, 2 ** 32 - 1, 2 ** 53 - 1]) {
        expect(captureError(() => compressor.decompress(block, rawLength))).toBeInstanceOf(CompressedBlockError)
      }
      expect(isEqual(compressor.decompress(block, 1_000), generators.zeros!(1_000))).toBe(true)
    })

    it('returns exactly the requested length or throws, for any corrupted block', async () => {
      const compressor = await options.create()
      const random = seededRandom(4)
      const blocks = Object.values(generators).map((generate) => compressor.compress(generate(400)))
      let acceptedCount = 0
      for (let run = 0; run < 4_000; run++) {
        const block = new Uint8Array(blocks[run % blocks.length]!)
        for (let change = 0; change < 1 + (run % 3); change++) {
          block[random.uint32() % block.length] = random.uint32() & (run % 2 === 0 ? 0xff : 0x0f)
        }
        try {
          expect(compressor.decompress(block, 400).length).toBe(400)
          acceptedCount++
        } catch (error) {
          expect(error).toBeInstanceOf(CompressedBlockError)
        }
      }
      // Most corruptions change only literal bytes, which leaves the block well-formed.
      expect(acceptedCount).toBeGreaterThan(100)
    })
  })
}

/** Test data generators. Each produces data of any length. */
const generators: Readonly<Record<string, (length: number) => Uint8Array>> = {
  zeros: (length) => new Uint8Array(length),
  noise(length) {
    const random = seededRandom(1)
    return Uint8Array.from({ length }, () => random.uint32() & 0xff)
  },
  /** Text with repetitions at varying distances. */
  text(length) {
    const random = seededRandom(2)
    let text = ''
    while (text.length < length) text += `{"id":${random.uint32() % 100_000},"name":"user ${random.uint32() % 50}"},`
    return Uint8Array.from({ length }, (_, at) => text.charCodeAt(at))
  },
  /**
   * Periodic data whose period varies from 1 to 41 bytes. This covers overlapping matches at both short and long
   * distances, which a decoder may copy in different ways.
   */
  periods: (length) =>
    Uint8Array.from({ length }, (_, at) => {
      const period = 1 + (Math.floor(at / 97) % 41)
      return period * 5 + (at % period)
    }),
  /**
   * Random bytes with two repeated sequences: one at the maximum match distance of 65,535 bytes, and one at a greater
   * distance.
   */
  distant(length) {
    const random = seededRandom(3)
    const data = Uint8Array.from({ length }, () => random.uint32() & 0xff)
    for (let at = 65_535; at < Math.min(length, 65_560); at++) data[at] = data[at - 65_535]!
    for (let at = 65_570; at < Math.min(length, 65_590); at++) data[at] = data[at - 65_570]!
    return data
  },
}

/** Hand-written blocks and their uncompressed contents, in hex. */
const externalBlocks: readonly (readonly [block: string, raw: string])[] = [
  ['00', ''],
  ['1061', '61'],
  [`F000${'41'.repeat(15)}`, '41'.repeat(15)],
  [`F0FF00${'42'.repeat(270)}`, '42'.repeat(270)],
  // The letter `a` 40 times, encoded with a match at distance 1.
  ['1F6101000F506161616161', '61'.repeat(40)],
  // Overlapping matches at distances 2, 3, 7 and 9: each is longer than its distance, so it copies its own output.
  ['266162020050' + '6162616261', `${'6162'.repeat(6)}${'6162616261'}`],
  ['34616263030050' + '6162636162', `${'616263'.repeat(3)}6162${'6162636162'}`],
  ['78' + '61626364656667' + '070050' + '6162636465', `${'61626364656667'.repeat(2)}6162636465${'6162636465'}`],
  ['9F' + '010203040506070809' + '0900' + '00' + '50' + '0102030405', overlappingMatchOutput()],
  // Two consecutive matches: the second LZ4 sequence has no literals.
  ['4401020304' + '0400' + '04' + '0800' + '50' + '0908070605', `${'01020304'.repeat(5)}0908070605`],
  // A match of 19 bytes: the shortest match that needs an extra length byte. That byte is 0.
  ['1FAA' + '0100' + '00' + '50' + '0102030405', `${'AA'.repeat(20)}0102030405`],
  // A match of 274 bytes: the minimum match length (4), plus 15 from the token, plus the extra length bytes 255 and 0.
  ['1FBB' + '0100' + 'FF00' + '50' + '0102030405', `${'BB'.repeat(275)}0102030405`],
]

function overlappingMatchOutput(): string {
  const period = '010203040506070809'
  return `${period}${period.repeat(3).slice(0, 38)}0102030405`
}

/** Malformed blocks in hex, each with its claimed uncompressed length. */
const malformedBlocks: readonly (readonly [block: string, rawLength: number])[] = [
  ['', 0],
  ['', 1],
  // The block is truncated: inside the literals, inside a length or distance field, or directly after a match.
  ['10', 1],
  ['F0', 15],
  ['F0FF', 270],
  ['F0FFFFFFFF', 1200],
  ['1061', 2],
  ['106101', 1],
  ['146101', 9],
  ['1F610100', 40],
  ['1F610100FF', 274],
  ['14610100', 9],
  // The match distance is zero or points before the start of the output, or a match precedes the first literal.
  ['1461' + '0000' + '50' + '6161616161', 14],
  ['1461' + '0200' + '50' + '6161616161', 14],
  ['04' + '0100' + '50' + '6161616161', 13],
  ['1461' + 'FFFF' + '50' + '6161616161', 14],
  // The output does not have the claimed length: the literals exceed it, a match exceeds it, or the output is too
  // short.
  ['3061' + '6161', 2],
  ['1F6101000F506161616161', 39],
  ['1F6101000F506161616161', 34],
  ['1F6101000F506161616161', 10],
  ['1F6101000F506161616161', 41],
  // Very large literal and match lengths, which could overflow a counter in the decoder.
  [`F0${'FF'.repeat(300)}`, 40],
  [`1F610100${'FF'.repeat(300)}00`, 40],
  // Bytes after the end of the block.
  ['106100', 1],
  ['0000', 0],
]

/**
 * Returns the LZ4 format rule that a block of `rawLength` uncompressed bytes violates, if any. This check shares no
 * code with the compressor under test.
 */
function findViolation(block: Uint8Array, rawLength: number): string | undefined {
  let offset = 0
  let outputLength = 0
  let lastMatchStart: number | undefined
  const readLength = (nibble: number): number => {
    let sum = nibble
    for (let lengthByte = nibble === 15 ? 255 : 0; lengthByte === 255; sum += lengthByte) lengthByte = block[offset++]!
    return sum
  }
  for (;;) {
    const token = block[offset++]
    if (token === undefined) return 'the block does not end with a literals-only sequence'
    const literalLength = readLength(token >> 4)
    offset += literalLength
    outputLength += literalLength
    if (offset > block.length) return 'literals extend past the end of the block'
    if (offset === block.length) {
      if (outputLength !== rawLength) return `decompresses to ${outputLength} bytes, which is not the expected length`
      if (lastMatchStart !== undefined && literalLength < 5) return 'the last sequence has fewer than five literals'
      if (lastMatchStart !== undefined && lastMatchStart > rawLength - 12)
        return 'a match starts within the last 12 bytes'
      return undefined
    }
    const distance = block[offset]! | (block[offset + 1]! << 8)
    offset += 2
    if (distance === 0 || distance > outputLength)
      return `invalid match distance ${distance} at output offset ${outputLength}`
    lastMatchStart = outputLength
    outputLength += readLength(token & 15) + 4
  }
}

function isEqual(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && left.every((byte, at) => byte === right[at])
}

function fromHex(hex: string): Uint8Array {
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}

function captureError(run: () => unknown): unknown {
  try {
    run()
  } catch (error) {
    return error
  }
  return undefined
}
