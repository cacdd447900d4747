import type { Checksum } from '@stratakv/core'
import { crc32cPolynomial, crc32Polynomial, crc64Polynomial } from '../crc-tables.ts'
import { createReferenceCrc32 } from './crc32.ts'
import { createReferenceCrc64 } from './crc64.ts'

/**
 * Creates the reference `Checksum`, in plain TypeScript without WebAssembly or native code. It holds 48 KiB of tables,
 * so create one and reuse it.
 */
export function createReferenceChecksum(): Checksum {
  return {
    crc32: createReferenceCrc32(crc32Polynomial),
    crc32c: createReferenceCrc32(crc32cPolynomial),
    crc64: createReferenceCrc64(crc64Polynomial),
  }
}
