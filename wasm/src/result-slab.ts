/** Size of a slab. Retaining one result retains its whole slab. */
const slabBytes = 16 * 1024
/**
 * Results up to this length share a slab. Each longer one gets an array of its own, for which V8 allocates off-heap
 * memory anyway.
 */
const maxSharedBytes = 1024

/**
 * Returns a function that copies results out of WebAssembly memory. Short ones share a buffer: V8 keeps arrays over 64
 * bytes outside its heap, and allocating one costs more than compressing or decompressing half a kilobyte. No two
 * results share a byte.
 */
export function createResultSlab(): (memory: Uint8Array, start: number, end: number) => Uint8Array {
  let slab = new Uint8Array(0)
  let taken = 0
  return (memory, start, end) => {
    const length = end - start
    if (length > maxSharedBytes) return memory.slice(start, end)
    if (taken + length > slab.length) {
      slab = new Uint8Array(slabBytes)
      taken = 0
    }
    const result = slab.subarray(taken, taken + length)
    result.set(memory.subarray(start, end))
    // The next result begins at a multiple of eight, so that it can be viewed as words.
    taken += (length + 7) & ~7
    return result
  }
}
