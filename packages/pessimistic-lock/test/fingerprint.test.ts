import { expect, it } from 'vitest'
import { fingerprint64 } from '../src/fingerprint.ts'

/** Key length and the hash from Google's implementation. Covers every branch of the algorithm and its boundaries. */
const vectors: readonly (readonly [number, bigint])[] = [
  [0, 0x9ae16a3b2f90404fn],
  [1, 0x47a24c13b17e583en],
  [3, 0x26b4da356b8b9558n],
  [4, 0xefc83e8c71df5af5n],
  [7, 0x1fafa9edd289ae25n],
  [8, 0xd442a22feec8439an],
  [16, 0x0db0c6c6cfc9cc97n],
  [17, 0x33fce0bef0c317a9n],
  [32, 0x3ff780b33fa8801an],
  [33, 0x9a5b1c0ff4a38467n],
  [64, 0x111fa8723e25adcan],
  [65, 0x0366ab6067b570b1n],
  [128, 0xce22f72c75b92bbfn],
  [129, 0x3dac9153fd008293n],
  [200, 0x723d395582226c57n],
]

it('hashes keys as FarmHash Fingerprint64 does', () => {
  const keyOf = (length: number) => Uint8Array.from({ length }, (_, at) => at * 7 + 1)
  expect(vectors.map(([length]) => [length, fingerprint64(keyOf(length))])).toEqual(vectors)
  expect(fingerprint64(new TextEncoder().encode('hello'))).toBe(13009744463427800296n)
})

it('hashes a part of a buffer', () => {
  expect(fingerprint64(new TextEncoder().encode('> hello <').subarray(2, 7))).toBe(13009744463427800296n)
})
