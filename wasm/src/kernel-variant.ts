import { kernelBytes } from './gen/kernels.ts'
import { scalarKernelBytes } from './gen/scalar-kernels.ts'
import { webAssembly } from './web-assembly.ts'

/** A build of the kernels. All builds give the same results, and differ only in the speed of CRC-32 and CRC-32C. */
interface KernelVariant {
  readonly name: 'simd' | 'scalar'
  /** Why the SIMD kernels are not in use, in one line. */
  readonly fallbackReason: string | undefined
}

/** Returns the kernels that this package uses on this runtime and CPU. */
export function kernelVariant(): KernelVariant {
  if (webAssembly().validate(kernelBytes())) return { name: 'simd', fallbackReason: undefined }
  return { name: 'scalar', fallbackReason: 'this CPU or runtime has no WebAssembly SIMD, which needs SSE4.1 on x64' }
}

export function supportedKernelBytes(): Uint8Array<ArrayBuffer> {
  return kernelVariant().name === 'simd' ? kernelBytes() : scalarKernelBytes()
}
