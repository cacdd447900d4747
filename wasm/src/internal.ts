// For StrataKV's other packages. This is not a public API.

export { linearMemoryBytes } from './linear-memories.ts'
export { encodeBytesInto, encodedLength } from './memcomparable.ts'
