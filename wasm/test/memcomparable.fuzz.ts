import { deepStrictEqual } from 'node:assert/strict'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { MemcomparableError } from '../src/errors.ts'
import { createKernels } from '../src/kernels.ts'
import { type DecodedBytes, decodeBytes, encodeBytes } from '../src/memcomparable.ts'

const kernels = createKernels()
const maxInputBytes = 2048
kernels.reserveArena(2 * maxInputBytes)

/** Decodes with the kernel: returns the key, or the error. */
function byKernel(input: Uint8Array): Uint8Array | { readonly offset: number; readonly reason: string } {
  const source = kernels.arenaStart
  const target = source + maxInputBytes
  kernels.view().set(input, source)
  try {
    const length = kernels.decodeBytesAt(source, input.length, target)
    return kernels.view().slice(target, target + length)
  } catch (error) {
    if (error instanceof MemcomparableError) return { offset: error.offset, reason: error.reason }
    throw error
  }
}

export const memcomparableTarget: FuzzTarget<DecodedBytes> = {
  name: 'wasm/memcomparable',
  expectedErrors: [MemcomparableError],
  maxInputBytes,
  seeds: () => [0, 1, 7, 8, 9, 16, 63].map((length) => encodeBytes(Uint8Array.from({ length }, (_, at) => at * 37))),
  decode(input) {
    const found = byKernel(input)
    try {
      const decoded = decodeBytes(input)
      deepStrictEqual(found, decoded.key)
      return decoded
    } catch (error) {
      if (error instanceof MemcomparableError) deepStrictEqual(found, { offset: error.offset, reason: error.reason })
      throw error
    }
  },
  check({ key, next }, input) {
    deepStrictEqual(encodeBytes(key), Uint8Array.from(input.subarray(0, next)))
  },
}
