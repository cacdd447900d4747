import { crc32 } from 'node:zlib'
import { AssertionError } from '@stratakv/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createKernels, createReferenceChecksum, KernelMemoryError } from '../src/index.ts'

describe('kernels', () => {
  it('match the reference implementations for any bytes and seed', async () => {
    const kernels = createKernels()
    const reference = createReferenceChecksum()
    const seed64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n })
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), fc.nat(0xffffffff), seed64, (data, seed, seedWide) => {
        expect(kernels.crc32(data, seed)).toBe(reference.crc32(data, seed))
        expect(kernels.crc32c(data, seed)).toBe(reference.crc32c(data, seed))
        expect(kernels.crc64(data, seedWide)).toBe(reference.crc64(data, seedWide))
      }),
      { numRuns: 500 },
    )
  })

  it("match zlib's CRC-32 on long inputs at any alignment, which they leave unchanged", async () => {
    const kernels = createKernels()
    const data = Buffer.from(Array.from({ length: 70_000 }, (_, at) => Math.imul(at * at, 0x9e3779b1) >>> 24))
    kernels.reserveArena(data.length)
    kernels.view().set(data, kernels.arenaStart)
    await fc.assert(
      fc.property(fc.nat(64), fc.nat(69_000), fc.nat(0xffffffff), (start, length, seed) => {
        const part = data.subarray(start, start + length)
        const expected = crc32(part, seed)
        expect([kernels.crc32(part, seed), kernels.crc32At(kernels.arenaStart + start, length, seed)]).toEqual([
          expected,
          expected,
        ])
      }),
      { numRuns: 3000 },
    )
  })

  it('match the reference implementations at every length around the folding sizes', () => {
    const kernels = createKernels()
    const reference = createReferenceChecksum()
    const data = Uint8Array.from({ length: 28_200 }, (_, at) => Math.imul(at, 0x9e3779b1) >>> 24)
    for (const [first, last] of [
      [30, 420],
      [1_000, 1_100],
      [3_600, 4_200],
      [7_400, 7_700],
      [27_600, 28_100],
    ] as const) {
      for (let length = first; length <= last; length++) {
        const part = data.subarray(length % 17, (length % 17) + length)
        expect([length, kernels.crc32(part, length)]).toEqual([length, reference.crc32(part, length)])
        expect([length, kernels.crc32c(part, length)]).toEqual([length, reference.crc32c(part, length)])
      }
    }
  })

  it('write nothing into the arena for bytes that come from JavaScript', () => {
    const kernels = createKernels()
    kernels.reserveArena(65536)
    const data = new Uint8Array(100_000).fill(0xee)
    kernels.crc32(data)
    kernels.crc32c(data)
    kernels.crc64(data)
    expect(
      kernels
        .view()
        .subarray(kernels.arenaStart)
        .every((byte) => byte === 0),
    ).toBe(true)
  })

  it('keep working after the arena has grown, even externally', () => {
    const kernels = createKernels()
    const data = Uint8Array.of(0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38, 0x39)
    kernels.reserveArena(1)
    kernels.view().set(data, kernels.arenaStart)
    const before = kernels.view()
    kernels.reserveArena(200_000)
    expect(before.length).toBe(0)
    expect(kernels.view().length).toBeGreaterThanOrEqual(kernels.arenaStart + 200_000)
    expect(kernels.crc32At(kernels.arenaStart, 9)).toBe(0xcbf43926)
    kernels.memory.grow(1)
    expect(kernels.crc32(data)).toBe(0xcbf43926)
    kernels.memory.grow(1)
    expect(kernels.crc64(data)).toBe(0x995dc9bbdf1939fan)
  })

  it('reject an arena above the limit, and stay unchanged', () => {
    const kernels = createKernels({ maxMemoryBytes: 3 * 65536 })
    const maxArenaBytes = 3 * 65536 - kernels.arenaStart
    kernels.reserveArena(maxArenaBytes)
    expect(() => kernels.reserveArena(maxArenaBytes + 1)).toThrow(KernelMemoryError)
    expect(() => kernels.reserveArena(maxArenaBytes + 1)).toThrow(
      expect.objectContaining({ code: 'WASM_MEMORY_LIMIT', memoryBytes: 4 * 65536, maxMemoryBytes: 3 * 65536 }),
    )
    expect(kernels.view().length).toBe(3 * 65536)
  })

  it('reject a range that is not entirely in their memory', () => {
    const kernels = createKernels()
    kernels.reserveArena(65536)
    const end = kernels.view().length
    expect(kernels.crc32At(end, 0)).toBe(0)
    for (const [pointer, length] of [
      [end, 1],
      [end - 8, 9],
      [-1, 1],
      [0, -1],
      [2 ** 32, 1],
      [Number.NaN, 1],
    ] as const) {
      expect(() => kernels.crc32At(pointer, length)).toThrow(AssertionError)
    }
  })
})
