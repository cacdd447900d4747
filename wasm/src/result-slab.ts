/** Size of a slab. A slab cannot be garbage-collected while any result in it is still referenced. */
const slabBytes = 16 * 1024
/** Maximum length of a result that is allocated from a slab. A longer result gets its own array. */
const maxSlabResultBytes = 1024

/**
 * Returns a function that copies results out of WebAssembly memory. Short results are allocated from a shared slab,
 * because V8 allocates arrays over 64 bytes off-heap, which costs more than compressing or decompressing 512 bytes.
 * Results never overlap.
 */
export function createResultSlab(): (memory: Uint8Array, start: number, end: number) => Uint8Array {
  let slab = new Uint8Array(0)
  let usedBytes = 0
  return (memory, start, end) => {
    const length = end - start
    if (length > maxSlabResultBytes) return memory.slice(start, end)
    if (usedBytes + length > slab.length) {
      slab = new Uint8Array(slabBytes)
      usedBytes = 0
    }
    const result = slab.subarray(usedBytes, usedBytes + length)
    result.set(memory.subarray(start, end))
    // The next result begins at a multiple of eight, so that it can be viewed as words.
    usedBytes += (length + 7) & ~7
    return result
  }
}
