/**
 * Checksums, the memcomparable key encoding, and LZ4 compression. Each runs in WebAssembly or in TypeScript, whichever
 * is faster. Importing the package creates no WebAssembly instance and no tables.
 *
 * @packageDocumentation
 */
export { createChecksum } from './checksum.ts'
export { type CompressorOptions, createCompressor } from './compressor.ts'
export { AddressSpaceError, KernelMemoryError, MemcomparableError } from './errors.ts'
export { createKernels, type Kernels, type KernelsOptions, loadKernels } from './kernels.ts'
export { lz4CompressBound } from './lz4-block.ts'
export { type DecodedBytes, decodeBytes, encodeBytes, encodedLength } from './memcomparable.ts'
export { createReferenceChecksum } from './reference/checksum.ts'
export { createReferenceCompressor } from './reference/compressor.ts'
export type { WasmMemory } from './web-assembly.ts'
