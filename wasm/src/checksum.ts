import type { Checksum } from '@stratakv/core'
import { createKernels } from './kernels.ts'

/** Creates a `Checksum` on a new instance of the WASM kernels. */
export function createChecksum(): Checksum {
  const { crc32, crc32c, crc64 } = createKernels()
  return { crc32, crc32c, crc64 }
}
