import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { createFoldedCrc32, type FoldedCrc32, minCrc32FoldBytes } from './crc32-fold.ts'
import { KernelMemoryError } from './errors.ts'
import { lz4Bytes } from './gen/lz4.ts'
import { kernelVariant, supportedKernelBytes } from './kernel-variant.ts'
import { allocateLinearMemory, trackLinearMemory } from './linear-memories.ts'
import { assertAcceleration, lz4CompressBound } from './lz4-block.ts'
import { instantiateLz4, type Lz4Kernels } from './lz4-kernels.ts'
import { type WasmGlobal, type WasmMemory, type WasmModule, webAssembly } from './web-assembly.ts'

/** Size of a page of linear memory. */
const pageBytes = 65536

/** Initial size of an instance's memory. */
const minMemoryBytes = 2 * pageBytes

/**
 * Maximum memory of an instance. It is one page less than the 32-bit address space, because a kernel may compute a
 * pointer a few bytes past the end.
 */
const memoryBytesLimit = 2 ** 32 - pageBytes

/**
 * Exports of the compiled module. WebAssembly returns integers as signed values. Only the tests check that this type
 * matches assembly/.
 */
interface KernelExports {
  readonly memory: WasmMemory
  readonly arenaStart: WasmGlobal
  readonly scratchStart: WasmGlobal
  readonly scratchBytes: WasmGlobal
  initialize(): void
  crc32(pointer: number, length: number, seed: number): number
  crc32c(pointer: number, length: number, seed: number): number
  crc64(pointer: number, length: number, seed: bigint): bigint
}

/** Options of {@link createKernels} and {@link loadKernels}. */
export interface KernelsOptions {
  /** Limit of the linear memory in bytes, from 128 KiB to 4 GiB - 64 KiB. Default: 64 MiB. */
  readonly maxMemoryBytes?: number
}

/**
 * An instance of the WASM kernels: the checksums and LZ4 compression. The first 96 KiB of its linear memory
 * are reserved for lookup tables and for a 27 KiB scratch buffer through which JavaScript byte arrays are copied. The
 * rest is an arena that the caller manages. Calls are synchronous and stateless. The memory is freed when the instance
 * is garbage-collected.
 *
 * Pointers are offsets into `memory`. An out-of-bounds range fails an assertion.
 */
export interface Kernels {
  /** Linear memory, for sharing with other WebAssembly modules. Growing it detaches all existing views. */
  readonly memory: WasmMemory
  /** First byte of the arena. Do not write below it. */
  readonly arenaStart: number
  /** A view over all of `memory`, valid until the memory grows. */
  view(): Uint8Array<ArrayBuffer>
  /**
   * Grows the arena to at least `arenaBytes`. If that would exceed `maxMemoryBytes`, throws `KernelMemoryError` and
   * leaves the memory unchanged.
   */
  reserveArena(arenaBytes: number): void

  /**
   * Checksums of JavaScript byte arrays, which are copied into the memory 27 KiB at a time. Seeds and results are as in
   * core's `Checksum`.
   */
  crc32(data: Uint8Array, seed?: number): number
  crc32c(data: Uint8Array, seed?: number): number
  crc64(data: Uint8Array, seed?: bigint): bigint

  /** CRC-32 of bytes that are already in `memory`: nothing is copied. */
  crc32At(pointer: number, length: number, seed?: number): number

  /**
   * Compresses the bytes at `source` to an LZ4 block at `target`, and returns the block's length. The target needs
   * space for `lz4CompressBound(length)` bytes, which may all be overwritten, and must not overlap the source.
   * `acceleration` is as in core's `Compressor`. The first LZ4 call compiles the LZ4 module, which takes well under a
   * millisecond.
   */
  lz4CompressAt(source: number, length: number, target: number, acceleration?: number): number
}

const kernelsOptionsCheck = is.options<KernelsOptions>({ maxMemoryBytes: is.nonNegative })

/**
 * Creates the kernels, compiling them synchronously in well under a millisecond. On the main thread, browsers allow
 * synchronous compilation only for modules of a few KiB; the kernels are small enough. {@link loadKernels} has no such
 * limit.
 * @example
 * ```ts
 * import { createKernels } from '@stratakv/wasm'
 *
 * const kernels = createKernels()
 * kernels.reserveArena(1024)
 * const arena = kernels.view().subarray(kernels.arenaStart)
 * const { written } = new TextEncoder().encodeInto('123456789', arena)
 * console.log(kernels.crc32At(kernels.arenaStart, written).toString(16)) // cbf43926
 * ```
 */
export function createKernels(options: KernelsOptions = {}): Kernels {
  checkArgument('options', options, kernelsOptionsCheck)
  const { Module } = webAssembly()
  return instantiate(new Module(supportedKernelBytes()), () => new Module(lz4Bytes()), options)
}

/** Same as {@link createKernels}, but compiles off the main thread. */
export async function loadKernels(options: KernelsOptions = {}): Promise<Kernels> {
  checkArgument('options', options, kernelsOptionsCheck)
  const [module, lz4Module] = await Promise.all([
    webAssembly().compile(supportedKernelBytes()),
    webAssembly().compile(lz4Bytes()),
  ])
  return instantiate(module, () => lz4Module, options)
}

function instantiate(module: WasmModule, lz4Module: () => WasmModule, options: KernelsOptions): Kernels {
  const maxMemoryBytes = options.maxMemoryBytes ?? 64 * 1024 * 1024
  assert(
    maxMemoryBytes >= minMemoryBytes && maxMemoryBytes <= memoryBytesLimit,
    'maxMemoryBytes must be between 128 KiB and 4 GiB - 64 KiB',
  )
  const exports = allocateLinearMemory(() => new (webAssembly().Instance)(module)).exports as KernelExports
  exports.initialize()
  const { memory, crc32, crc32c, crc64 } = exports
  const onGrown = trackLinearMemory(memory)
  const arenaStart = exports.arenaStart.value
  const scratchStart = exports.scratchStart.value
  const scratchBytes = exports.scratchBytes.value

  let cachedView = new Uint8Array(memory.buffer)
  /** Returns the cached view of the memory, recreating it if memory growth has detached it. */
  const view = (): Uint8Array<ArrayBuffer> => {
    if (cachedView.length === 0) cachedView = new Uint8Array(memory.buffer)
    return cachedView
  }
  const assertInBounds = (pointer: number, length: number): void => {
    assert(pointer >= 0 && length >= 0 && pointer + length <= view().length, 'range must be in linear memory')
  }
  const assertDisjoint = (left: number, leftLength: number, right: number, rightLength: number): void => {
    assert(left + leftLength <= right || right + rightLength <= left, 'source and target must not overlap')
  }
  // LZ4 is compiled when it is first used, because most users never compress.
  let lz4Kernels: Lz4Kernels | undefined
  const lz4 = (): Lz4Kernels => {
    lz4Kernels ??= instantiateLz4(lz4Module(), memory)
    return lz4Kernels
  }
  const minFoldBytes = kernelVariant().name === 'simd' ? minCrc32FoldBytes : Number.POSITIVE_INFINITY
  let foldedCrc32: FoldedCrc32 = (...args) => {
    foldedCrc32 = createFoldedCrc32({ memory, view, scratchStart, scratchBytes, crc32 })
    return foldedCrc32(...args)
  }
  const checksumInChunks = (kernel: KernelExports['crc32'], data: Uint8Array, seed: number): number => {
    let result = seed
    for (let at = 0; at < data.length; at += scratchBytes) {
      const chunk = data.subarray(at, at + scratchBytes)
      view().set(chunk, scratchStart)
      result = kernel(scratchStart, chunk.length, result)
    }
    return result >>> 0
  }

  return {
    memory,
    arenaStart,
    view,
    reserveArena(arenaBytes) {
      const missingBytes = arenaStart + arenaBytes - view().length
      if (missingBytes <= 0) return
      const memoryBytes = view().length + Math.ceil(missingBytes / pageBytes) * pageBytes
      if (!(memoryBytes <= maxMemoryBytes)) throw new KernelMemoryError(memoryBytes, maxMemoryBytes)
      memory.grow((memoryBytes - view().length) / pageBytes)
      onGrown()
    },
    // `crc32` and `crc32c` duplicate the code for short inputs on purpose: in a shared function, V8 would not inline
    // the kernel call.
    crc32(data, seed = 0) {
      checkBytes('data', data)
      checkArgument('seed', seed, is.anyNumber)
      if (data.length >= minFoldBytes) return foldedCrc32(data, data.length, seed)
      if (data.length > scratchBytes) return checksumInChunks(crc32, data, seed)
      view().set(data, scratchStart)
      return crc32(scratchStart, data.length, seed) >>> 0
    },
    crc32c(data, seed = 0) {
      checkBytes('data', data)
      checkArgument('seed', seed, is.anyNumber)
      if (data.length > scratchBytes) return checksumInChunks(crc32c, data, seed)
      view().set(data, scratchStart)
      return crc32c(scratchStart, data.length, seed) >>> 0
    },
    crc64(data, seed = 0n) {
      checkBytes('data', data)
      checkArgument('seed', seed, is.bigint)
      let result = seed
      for (let at = 0; at < data.length; at += scratchBytes) {
        const chunk = data.length <= scratchBytes ? data : data.subarray(at, at + scratchBytes)
        view().set(chunk, scratchStart)
        result = crc64(scratchStart, chunk.length, result)
      }
      return BigInt.asUintN(64, result)
    },
    crc32At(pointer, length, seed = 0) {
      assertInBounds(pointer, length)
      if (length >= minFoldBytes) return foldedCrc32(pointer, length, seed)
      return crc32(pointer, length, seed) >>> 0
    },
    lz4CompressAt(source, length, target, acceleration = 1) {
      const bound = lz4CompressBound(length)
      assertInBounds(source, length)
      assertInBounds(target, bound)
      assertDisjoint(source, length, target, bound)
      assertAcceleration(acceleration)
      return lz4().lz4Compress(source, length, target, acceleration) >>> 0
    },
  }
}
