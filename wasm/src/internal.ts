// For StrataKV's other packages. This is not a public API.

export { kernelVariant } from './kernel-variant.ts'
export { decodePackedKeys, encodeBatch } from './key-batches.ts'
export { allocateLinearMemory, linearMemoryBytes } from './linear-memories.ts'
export { encodeBytesInto } from './memcomparable.ts'
export { crc32 } from './reference/crc32.ts'
