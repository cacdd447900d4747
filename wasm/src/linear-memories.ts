import type { WasmMemory } from './web-assembly.ts'

/** An instance is freed by garbage collection and not by a call, so only a weak reference can tell that it is gone. */
const memories = new Set<WeakRef<WasmMemory>>()
let finalizer: FinalizationRegistry<WeakRef<WasmMemory>> | undefined

/** Counts `memory` in {@link linearMemoryBytes} until it is garbage-collected. */
export function trackLinearMemory(memory: WasmMemory): void {
  const reference = new WeakRef(memory)
  memories.add(reference)
  finalizer ??= new FinalizationRegistry((collected) => memories.delete(collected))
  finalizer.register(memory, reference)
}

/** The size of the linear memories of all kernels and compressors of this thread that have not been freed yet. */
export function linearMemoryBytes(): number {
  let bytes = 0
  for (const reference of memories) bytes += reference.deref()?.buffer.byteLength ?? 0
  return bytes
}
