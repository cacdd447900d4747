import { lz4Bytes } from '../src/gen/lz4.ts'
import type { Kernels } from '../src/kernels.ts'
import { checkPlausibleLength } from '../src/lz4-block.ts'
import { decompressOrThrow, instantiateLz4 } from '../src/lz4-kernels.ts'
import { webAssembly } from '../src/web-assembly.ts'

/** Runs the decompression kernel on the memory of `kernels`, where a test can see which bytes it touches. */
export function arenaDecompressor({ memory }: Kernels) {
  const lz4 = instantiateLz4(new (webAssembly().Module)(lz4Bytes()), memory)
  return (source: number, length: number, target: number, rawLength: number): void => {
    checkPlausibleLength(length, rawLength)
    decompressOrThrow(lz4, source, length, target, rawLength)
  }
}
