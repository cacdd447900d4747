import type { Checksum } from '@stratakv/core'
import { crc32cPolynomial, crc32Polynomial, crc64Polynomial } from '../crc-tables.ts'
import { createTwinCrc32 } from './crc32.ts'
import { createTwinCrc64 } from './crc64.ts'

/**
 * Creates the reference `Checksum`, in plain TypeScript without WebAssembly or native code. It holds 48 KiB of tables,
 * so create one and reuse it.
 */
export function createTwinChecksum(): Checksum {
  return {
    crc32: createTwinCrc32(crc32Polynomial),
    crc32c: createTwinCrc32(crc32cPolynomial),
    crc64: createTwinCrc64(crc64Polynomial),
  }
}
