import type { Compressor } from '@stratakv/core'
import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { lz4Bytes } from './gen/lz4.ts'
import { allocateLinearMemory, trackLinearMemory } from './linear-memories.ts'
import { assertAcceleration, checkPlausibleLength, lz4CompressBound } from './lz4-block.ts'
import { decompressOrThrow, instantiateLz4 } from './lz4-kernels.ts'
import { createReferenceCompressor } from './reference/compressor.ts'
import { createResultSlab } from './result-slab.ts'
import { webAssembly } from './web-assembly.ts'

const pageBytes = 65536

/**
 * Minimum input length at which `compressInto` copies a block's final literals directly from the input. For
 * incompressible data the final literals are the whole input, which would otherwise be copied twice.
 */
const minDirectTailBytes = 4096

/** Options of {@link createCompressor}. */
export interface CompressorOptions {
  /**
   * WebAssembly memory limit in bytes, at least 128 KiB. Default: 8 MiB. A call needs 96 KiB plus space for its input
   * and output. A call that exceeds the limit falls back to the much slower TypeScript implementation.
   */
  readonly maxMemoryBytes?: number
}

const compressorOptionsCheck = is.options<CompressorOptions>({ maxMemoryBytes: is.nonNegative })

/**
 * Creates an LZ4 compressor for JavaScript byte arrays. It copies each input into its own WebAssembly memory, which
 * grows as needed, and copies the result back out. Its output is identical to that of `Kernels` and of the TypeScript
 * reference implementation. Results of up to 1 KiB are views into a shared 16 KiB slab.
 * @example
 * ```ts
 * import { createCompressor } from '@stratakv/wasm'
 *
 * const compressor = createCompressor()
 * const raw = new Uint8Array(1000)
 * const block = compressor.compress(raw)
 * // A block does not record its uncompressed length.
 * console.log(block.length, compressor.decompress(block, raw.length).length) // 14 1000
 * ```
 */
export function createCompressor(options: CompressorOptions = {}): Compressor {
  checkArgument('options', options, compressorOptionsCheck)
  const maxMemoryBytes = options.maxMemoryBytes ?? 8 * 1024 * 1024
  assert(
    maxMemoryBytes >= 2 * pageBytes && maxMemoryBytes <= 2 ** 32 - pageBytes,
    'maxMemoryBytes must be at least 128 KiB and below 4 GiB',
  )
  const api = webAssembly()
  const memory = allocateLinearMemory(() => new api.Memory({ initial: 2 }))
  const onGrown = trackLinearMemory(memory)
  const lz4 = instantiateLz4(new api.Module(lz4Bytes()), memory)
  const source = lz4.arenaStart.value
  const reference = createReferenceCompressor()
  const copyResult = createResultSlab()
  let view = new Uint8Array(memory.buffer)

  /** Reserves memory for an input and its output. Returns false if that would take more memory than the limit. */
  const reserve = (inputBytes: number, outputBytes: number): boolean => {
    const neededBytes = source + inputBytes + outputBytes
    if (neededBytes <= view.length) return true
    if (neededBytes > maxMemoryBytes) return false
    // The memory is at least doubled, so that it does not grow at every call when inputs grow slowly.
    const memoryBytes = Math.min(Math.max(neededBytes, 2 * view.length), maxMemoryBytes)
    memory.grow(Math.ceil((memoryBytes - view.length) / pageBytes))
    onGrown()
    view = new Uint8Array(memory.buffer)
    return true
  }

  return {
    compressBound: lz4CompressBound,
    compress(data, acceleration = 1) {
      checkBytes('data', data)
      checkArgument('acceleration', acceleration, is.numeric)
      assertAcceleration(acceleration)
      if (!reserve(data.length, lz4CompressBound(data.length))) return reference.compress(data, acceleration)
      view.set(data, source)
      const target = source + data.length
      return copyResult(view, target, target + lz4.lz4Compress(source, data.length, target, acceleration))
    },
    compressInto(data, target, offset, acceleration = 1) {
      checkBytes('data', data)
      checkBytes('target', target)
      checkArgument('offset', offset, is.unsigned)
      checkArgument('acceleration', acceleration, is.numeric)
      assertAcceleration(acceleration)
      const bound = lz4CompressBound(data.length)
      assert(offset >= 0 && offset + bound <= target.length, 'target must have space for the worst-case block')
      if (!reserve(data.length, bound)) return reference.compressInto(data, target, offset, acceleration)
      view.set(data, source)
      const block = source + data.length
      if (data.length < minDirectTailBytes) {
        const length = lz4.lz4Compress(source, data.length, block, acceleration)
        target.set(view.subarray(block, block + length), offset)
        return offset + length
      }
      const headEnd = offset + lz4.lz4CompressHead(source, data.length, block, acceleration)
      target.set(view.subarray(block, block + headEnd - offset), offset)
      const tailBytes = lz4.lz4TailBytes.value >>> 0
      target.set(data.subarray(data.length - tailBytes), headEnd)
      return headEnd + tailBytes
    },
    decompress(block, rawLength) {
      checkBytes('block', block)
      checkArgument('rawLength', rawLength, is.anyNumber)
      checkPlausibleLength(block.length, rawLength)
      if (!reserve(block.length, rawLength)) return reference.decompress(block, rawLength)
      view.set(block, source)
      const target = source + block.length
      decompressOrThrow(lz4, source, block.length, target, rawLength)
      return copyResult(view, target, target + rawLength)
    },
  }
}
