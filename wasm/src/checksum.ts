import type { Checksum } from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { type Kernels, kernelsCheck } from './kernels.ts'
import { type NativeChecksum, nativeChecksumCheck } from './native-checksum.ts'

/**
 * Minimum input length in bytes at which the native library computes CRC-32 faster than WASM. A native call has a fixed
 * overhead of about 100 ns, but a lower cost per byte, because it uses carry-less multiplication instructions. Measured
 * with `bench wasm`: see wasm/README.md.
 */
const minNativeCrc32Bytes = 512
/**
 * Minimum input length in bytes at which the native library computes CRC-32C faster than WASM. The WASM kernel for
 * CRC-32C is faster than the kernel for CRC-32, so the break-even length is larger.
 */
const minNativeCrc32cBytes = 32 * 1024

/** The implementations that {@link createChecksum} chooses from. */
export interface ChecksumDeps {
  readonly kernels: Kernels
  /** Used for long inputs. If omitted, the WASM kernels handle all lengths. */
  readonly native?: NativeChecksum | undefined
}

const checksumDepsCheck = is.object<ChecksumDeps>({ kernels: kernelsCheck, native: is.optional(nativeChecksumCheck) })

/** Creates a `Checksum` that uses the WASM kernels for short inputs and the native library for long ones. */
export function createChecksum(deps: ChecksumDeps): Checksum {
  checkArgument('deps', deps, checksumDepsCheck)
  const { kernels, native } = deps
  if (native === undefined) return { crc32: kernels.crc32, crc32c: kernels.crc32c, crc64: kernels.crc64 }
  return {
    crc32: (data, seed = 0) => {
      checkBytes('data', data)
      checkArgument('seed', seed, is.anyNumber)
      return data.length < minNativeCrc32Bytes ? kernels.crc32(data, seed) : native.crc32(data, seed)
    },
    crc32c: (data, seed = 0) => {
      checkBytes('data', data)
      checkArgument('seed', seed, is.anyNumber)
      return data.length < minNativeCrc32cBytes ? kernels.crc32c(data, seed) : native.crc32c(data, seed)
    },
    crc64: kernels.crc64,
  }
}
