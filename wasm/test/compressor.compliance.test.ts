// @module-tag slow
import type { Compressor } from '@stratakv/core'
import { compressorCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { createCompressor, createKernels, createReferenceCompressor, type Kernels, loadKernels } from '../src/index.ts'
import { arenaDecompressor } from './arena-decompressor.ts'

describe('reference implementation', () =>
  compressorCompliance({ describe, it, expect }, { create: createReferenceCompressor }))

describe('kernels on a memory of their own', () =>
  compressorCompliance({ describe, it, expect }, { create: () => createCompressor() }))

describe('kernels, with the reference implementation for large inputs', () =>
  compressorCompliance({ describe, it, expect }, { create: () => createCompressor({ maxMemoryBytes: 131_072 }) }))

describe('kernels on bytes in a shared arena', () =>
  compressorCompliance({ describe, it, expect }, { create: () => inArena(createKernels()) }))

describe('kernels compiled off the main thread', () =>
  compressorCompliance({ describe, it, expect }, { create: async () => inArena(await loadKernels()) }))

/**
 * A compressor that works in an arena, with source and target at its two ends and at odd addresses. A byte
 * read or written too far would trap.
 */
function inArena(kernels: Kernels): Compressor {
  const compress = (data: Uint8Array, acceleration?: number): Uint8Array => {
    const bound = reference.compressBound(data.length)
    kernels.reserveArena(data.length + bound)
    const target = kernels.arenaStart
    const source = kernels.view().length - data.length
    kernels.view().set(data, source)
    return kernels.view().slice(target, target + kernels.lz4CompressAt(source, data.length, target, acceleration))
  }
  const reference = createReferenceCompressor()
  const decompressAt = arenaDecompressor(kernels)
  return {
    compressBound: reference.compressBound,
    compress,
    compressInto(data, target, offset, acceleration) {
      const block = compress(data, acceleration)
      target.set(block, offset)
      return offset + block.length
    },
    decompress(block, rawLength) {
      // No block of this length can hold more. Larger lengths are rejected before the arena grows.
      kernels.reserveArena(block.length + Math.min(rawLength, 255 * block.length))
      const source = kernels.arenaStart
      const target = kernels.view().length - Math.min(rawLength, 255 * block.length)
      kernels.view().set(block, source)
      decompressAt(source, block.length, target, rawLength)
      return kernels.view().slice(target)
    },
  }
}
