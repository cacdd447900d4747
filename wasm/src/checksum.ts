import type { Checksum } from '@stratakv/core'
import { createKernels } from './kernels.ts'

/**
 * Creates a `Checksum` on a new instance of the WASM kernels.
 * @example
 * ```ts
 * import { createChecksum } from '@stratakv/wasm'
 *
 * const { crc32 } = createChecksum()
 * const encoder = new TextEncoder()
 * // Pass a result as the seed to continue it.
 * const first = crc32(encoder.encode('1234'))
 * console.log(crc32(encoder.encode('56789'), first).toString(16)) // cbf43926
 * ```
 */
export function createChecksum(): Checksum {
  const { crc32, crc32c, crc64 } = createKernels()
  return { crc32, crc32c, crc64 }
}
