// For StrataKV's other packages. This is not a public API.

export { kernelVariant } from './kernel-variant.ts'
export { decodePackedKeys, encodeBatch } from './key-batches.ts'
export { allocateLinearMemory, linearMemoryBytes } from './linear-memories.ts'
export { encodeBytesInto } from './memcomparable.ts'
