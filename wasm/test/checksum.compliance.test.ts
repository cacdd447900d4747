// @module-tag slow
import { checksumCompliance } from '@stratakv/core/compliance'
import { describe, expect, it, vi } from 'vitest'
import { createChecksum, createKernels, createReferenceChecksum, loadKernels } from '../src/index.ts'
import { webAssembly } from '../src/web-assembly.ts'

describe('reference implementation', () =>
  checksumCompliance({ describe, it, expect }, { create: createReferenceChecksum }))

describe('kernels', () => checksumCompliance({ describe, it, expect }, { create: () => createKernels() }))

describe('kernels compiled off the main thread', () =>
  checksumCompliance({ describe, it, expect }, { create: () => loadKernels() }))

function createScalarKernels() {
  using _validate = vi.spyOn(webAssembly(), 'validate').mockReturnValue(false)
  return createKernels()
}

describe('scalar kernels', () => checksumCompliance({ describe, it, expect }, { create: createScalarKernels }))

describe('createChecksum', () => checksumCompliance({ describe, it, expect }, { create: createChecksum }))

describe('kernels on bytes in their own memory', () =>
  checksumCompliance(
    { describe, it, expect },
    {
      create() {
        const kernels = createKernels()
        // At an odd address, so that nothing can rely on alignment.
        const pointer = kernels.arenaStart + 3
        const place = (data: Uint8Array): number => {
          kernels.reserveArena(data.length + 3)
          kernels.view().set(data, pointer)
          return data.length
        }
        return {
          crc32: (data, seed) => kernels.crc32At(pointer, place(data), seed),
          crc32c: kernels.crc32c,
          crc64: kernels.crc64,
        }
      },
    },
  ))
