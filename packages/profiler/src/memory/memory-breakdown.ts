import type { MemoryHolder, MemoryUsage } from '@stratakv/core'
import type { ProcessMemory } from './process-memory.ts'

/** A holder, with the owner whose memory it holds. */
export interface OwnedHolder extends MemoryHolder {
  readonly owner: string
}

/** The resident memory of a process at one moment. */
export interface MemoryBreakdown {
  readonly residentBytes: number
  /**
   * Bytes by owner. Their sum is `residentBytes`, unless the reported owners alone exceed it, as when memory is swapped
   * out. These names follow the reported owners, except for those that the platform cannot measure:
   *
   * - `process-mapped_files`: program code and other mapped files
   * - `js-other`: JavaScript objects and ArrayBuffers that no owner has reported, including garbage
   * - `js-free`: free space in the JavaScript heap
   * - `allocator-free`: memory that was freed, but that `malloc` has not returned to the kernel
   * - `unexplained`: the rest
   */
  readonly owners: ReadonlyMap<string, number>
  /** Largest first. */
  readonly holders: readonly OwnedHolder[]
}

/**
 * Divides the resident memory among the owners in `usages` and the runtime. Each byte is counted once: an owner in the
 * `js` space is subtracted from V8's totals.
 *
 * @example
 * ```ts
 * import { memoryBreakdown, ProcessMemoryMeter } from '@stratakv/profiler/memory'
 *
 * const meter = new ProcessMemoryMeter()
 * const cache = Buffer.alloc(8 * 1024 * 1024, 1)
 * const usage = { owner: 'cache', space: 'js', bytes: cache.length } as const
 * const { owners } = memoryBreakdown(meter.measure(), [usage])
 * console.log(owners.get('cache')) // 8388608
 * ```
 */
export function memoryBreakdown(process: ProcessMemory, usages: readonly MemoryUsage[]): MemoryBreakdown {
  const { residentBytes, mappedFileBytes, heapResidentBytes, heapUsedBytes, malloc } = process
  const js = usages.filter(({ space }) => space === 'js')
  const native = usages.filter(({ space }) => space === 'native')
  const bufferBytes = Math.max(0, process.arrayBufferBytes - sum(js, 'untouchedBytes'))
  const jsBytes = heapUsedBytes + bufferBytes
  // Owners estimate the overhead of their objects, and may share buffers. Together they cannot have more than V8 has.
  const jsScale = Math.min(1, jsBytes / Math.max(1, sum(js, 'bytes')))

  const owners = new Map<string, number>()
  let remainingBytes = residentBytes
  const add = (owner: string, bytes: number) => {
    const rounded = Math.max(0, Math.floor(bytes))
    owners.set(owner, (owners.get(owner) ?? 0) + rounded)
    remainingBytes -= rounded
  }
  for (const { owner, space, bytes } of usages) add(owner, space === 'js' ? bytes * jsScale : bytes)
  // V8 and the allocator also count pages that are not resident, so their totals are limited to what is left.
  if (mappedFileBytes !== undefined) add('process-mapped_files', Math.min(mappedFileBytes, remainingBytes))
  add('js-other', Math.min(jsBytes - sum(js, 'bytes'), remainingBytes))
  add('js-free', Math.min(heapResidentBytes - heapUsedBytes, remainingBytes))
  if (malloc !== undefined) {
    // Allocations that no owner has reported, such as a leak in an addon, must remain unexplained.
    const unownedBytes = malloc.usedBytes - sum(usages, 'untouchedBytes') - bufferBytes - sum(native, 'bytes')
    add('allocator-free', Math.min(malloc.freeBytes, remainingBytes - Math.max(0, unownedBytes)))
  }
  add('unexplained', remainingBytes)

  const holders = usages.flatMap(({ owner, holders = [] }) => holders.map((holder) => ({ ...holder, owner })))
  return { residentBytes, owners, holders: holders.sort((left, right) => right.bytes - left.bytes) }
}

function sum(usages: readonly MemoryUsage[], field: 'bytes' | 'untouchedBytes'): number {
  return usages.reduce((total, usage) => total + (usage[field] ?? 0), 0)
}
