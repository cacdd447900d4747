import { AddressSpaceError } from './errors.ts'
import type { WasmMemory } from './web-assembly.ts'

let totalBytes = 0
let finalizer: FinalizationRegistry<{ bytes: number }> | undefined

/** Calls `create`, which creates a memory or an instance that has one. @throws AddressSpaceError */
export function allocateLinearMemory<T>(create: () => T): T {
  try {
    return create()
  } catch (error) {
    // Under Jest, the error may belong to another realm.
    throw (error as Error).name === 'RangeError' ? new AddressSpaceError(error) : error
  }
}

/**
 * Counts `memory` in {@link linearMemoryBytes} until it is garbage-collected, and returns a function to call after it has
 * grown. A `WeakRef` would keep it alive until the event loop turns, so a loop that creates instances would run out of
 * address space.
 */
export function trackLinearMemory(memory: WasmMemory): () => void {
  const counted = { bytes: 0 }
  finalizer ??= new FinalizationRegistry(({ bytes }) => {
    totalBytes -= bytes
  })
  finalizer.register(memory, counted)
  const update = () => {
    totalBytes += memory.buffer.byteLength - counted.bytes
    counted.bytes = memory.buffer.byteLength
  }
  update()
  return update
}

/** The size of the linear memories of all kernels and compressors of this thread that have not been freed yet. */
export function linearMemoryBytes(): number {
  return totalBytes
}
