import { CompressedBlockError } from '@stratakv/core'
import type { WasmGlobal, WasmMemory, WasmModule } from './web-assembly.ts'
import { webAssembly } from './web-assembly.ts'

/** The error kinds that assembly/lz4.ts reports, indexed by error code minus 1. */
const errorKinds: readonly CompressedBlockError['reason'][] = ['truncated', 'distance', 'overlong', 'short']

/**
 * Exports of the compiled module. WebAssembly returns integers as signed values. Only the tests check that this type
 * matches assembly/.
 */
export interface Lz4Kernels {
  /** Offset in the block of the last decompression error. */
  readonly lz4FaultOffset: WasmGlobal
  readonly lz4TailBytes: WasmGlobal
  readonly arenaStart: WasmGlobal
  lz4Compress(source: number, length: number, target: number, acceleration: number): number
  /** Like `lz4Compress`, but omits the block's final literals, and stores their length in `lz4TailBytes`. */
  lz4CompressHead(source: number, length: number, target: number, acceleration: number): number
  lz4Decompress(source: number, length: number, target: number, rawLength: number): number
}

/**
 * Creates an instance that works on `memory`, which must have at least two pages. At addresses below `arenaStart`, the
 * module touches only the LZ4 hash table.
 */
export function instantiateLz4(module: WasmModule, memory: WasmMemory): Lz4Kernels {
  return new (webAssembly().Instance)(module, { env: { memory } }).exports as Lz4Kernels
}

/** Decompresses a block, or throws `CompressedBlockError`. The caller has checked that both ranges are in memory. */
export function decompressOrThrow(
  lz4: Lz4Kernels,
  source: number,
  length: number,
  target: number,
  rawLength: number,
): void {
  const errorCode = lz4.lz4Decompress(source, length, target, rawLength)
  if (errorCode === 0) return
  throw new CompressedBlockError(errorKinds[errorCode - 1]!, lz4.lz4FaultOffset.value >>> 0, length, rawLength)
}
