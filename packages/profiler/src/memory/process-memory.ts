import { readFileSync } from 'node:fs'
import { getHeapStatistics } from 'node:v8'
import { type MallocStats, openMallocStats } from './malloc-stats.ts'
import { readMemoryUsage } from './memory-usage.ts'

/** What the kernel, V8 and the allocator report about a process. All values are in bytes. */
export interface ProcessMemory {
  readonly residentBytes: number
  /** The resident pages of the executable, of libraries and of other mapped files. Known only on Linux. */
  readonly mappedFileBytes: number | undefined
  /** The resident pages of the calling thread's JavaScript heap. */
  readonly heapResidentBytes: number
  /** The objects in that heap, including garbage. */
  readonly heapUsedBytes: number
  /** The ArrayBuffers of the calling thread, including garbage. */
  readonly arrayBufferBytes: number
  /** Known only with glibc and Koffi's optional binary. */
  readonly malloc: { readonly usedBytes: number; readonly freeBytes: number } | undefined
}

/** The allocator walks this many free chunks in about 3 ms, during which other threads may have to wait for it. */
const maxChunksPerMeasurement = 20_000

/** Measures the memory of this process. A measurement takes about a millisecond. */
export class ProcessMemoryMeter {
  #allocator: { readonly read: (() => MallocStats) | undefined } | undefined
  #malloc: MallocStats | undefined
  #skipCount = 0

  measure(): ProcessMemory {
    this.#allocator ??= { read: openMallocStats() }
    // A large, fragmented heap is walked less often, so that the average cost stays the same.
    if (this.#skipCount-- <= 0) {
      this.#malloc = this.#allocator.read?.()
      this.#skipCount = Math.floor((this.#malloc?.freeChunkCount ?? 0) / maxChunksPerMeasurement)
    }
    const { rss, heapUsed, arrayBuffers } = readMemoryUsage()
    return {
      residentBytes: rss,
      mappedFileBytes: readMappedFileBytes(),
      heapResidentBytes: getHeapStatistics().total_physical_size,
      heapUsedBytes: heapUsed,
      arrayBufferBytes: arrayBuffers,
      malloc: this.#malloc,
    }
  }
}

/** Reads counters of the kernel. Unlike `smaps`, they take no longer to read in a large process. */
function readMappedFileBytes(): number | undefined {
  try {
    const kibibytes = /^RssFile:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]
    return kibibytes === undefined ? undefined : 1024 * Number(kibibytes)
  } catch {
    return undefined
  }
}
