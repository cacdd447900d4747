import { deepStrictEqual } from 'node:assert/strict'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { MemcomparableError } from '../src/errors.ts'
import { decodePackedKeys } from '../src/key-batches.ts'
import { type DecodedBytes, decodeBytes, encodeBytes } from '../src/memcomparable.ts'

const maxInputBytes = 2048

/** Decodes with the kernel for batches. Returns `undefined` unless the input is exactly one encoded key. */
function byKernel(input: Uint8Array): Uint8Array | undefined {
  const lengths = Int32Array.of(input.length)
  const target = new Uint8Array(input.length)
  return decodePackedKeys(input, lengths, 1, target) ? target.subarray(0, lengths[0]) : undefined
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
      deepStrictEqual(found, decoded.next === input.length ? decoded.key : undefined)
      return decoded
    } catch (error) {
      if (error instanceof MemcomparableError) deepStrictEqual(found, undefined)
      throw error
    }
  },
  check({ key, next }, input) {
    deepStrictEqual(encodeBytes(key), Uint8Array.from(input.subarray(0, next)))
  },
}
