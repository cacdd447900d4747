import { crc32FoldBytes } from './gen/crc32-fold.ts'
import { type WasmGlobal, type WasmMemory, webAssembly } from './web-assembly.ts'

/** Below this length, the fixed cost of folding outweighs its gain. */
export const minCrc32FoldBytes = 1024

interface FoldExports {
  readonly tailBytes: WasmGlobal
  begin(seed: number): void
  fold(source: number, length: number): void
  finish(source: number, length: number): number
}

interface Host {
  readonly memory: WasmMemory
  readonly view: () => Uint8Array
  readonly scratchStart: number
  readonly scratchBytes: number
  readonly crc32: (pointer: number, length: number, seed: number) => number
}

/** CRC-32 of at least {@link minCrc32FoldBytes}: of a byte array, or of the bytes at an address of the host's memory. */
export type FoldedCrc32 = (input: Uint8Array | number, length: number, seed: number) => number

/**
 * Instantiates assembly/crc32-fold.ts, which needs SIMD. It is a module of its own, because the main one has reached the
 * size that browsers compile on their main thread.
 */
export function createFoldedCrc32({ memory, view, scratchStart, scratchBytes, crc32 }: Host): FoldedCrc32 {
  const { Instance, Module } = webAssembly()
  const exports = new Instance(new Module(crc32FoldBytes()), { env: { memory } }).exports as FoldExports
  const { begin, fold, finish } = exports
  const tailBytes = exports.tailBytes.value

  return (input, length, seed) => {
    begin(seed)
    for (let at = 0; ;) {
      const restBytes = length - at
      const chunkBytes = Math.min(restBytes, scratchBytes)
      let source = scratchStart
      if (typeof input === 'number') source = input + at
      else view().set(chunkBytes === length ? input : input.subarray(at, at + chunkBytes), scratchStart)

      const foldedBytes = Math.min(chunkBytes, restBytes - tailBytes) & ~63
      fold(source, foldedBytes)
      at += foldedBytes
      if (chunkBytes === restBytes) return crc32(finish(source + foldedBytes, length - at), length - at, -1) >>> 0
    }
  }
}
