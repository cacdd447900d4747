import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import type { Clock } from '@stratakv/core'

const checkIntervalMs = 1000
/** The share of the memory limit from which a heap counts as large. */
const largeHeapShare = 1 / 8
/** How far a large heap may grow between two full garbage collections. */
const largeHeapGrowthPercent = 30

export interface HeapControl {
  usedBytes(): number
  /** 0 leaves the decision to V8. */
  setGrowthPercent(percent: number): void
}

const v8Heap: HeapControl = {
  usedBytes: () => getHeapStatistics().used_heap_size,
  setGrowthPercent: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
}

/**
 * V8 lets a heap grow to four times its live size before the next full garbage collection, and does not know
 * `memory-usage-limit`. This makes it collect sooner once the heap is large, for example with thousands of regions. The
 * setting applies to the whole process, so the command makes it and a node does not.
 */
export function limitHeapGrowth(clock: Clock, limitBytes: number, heap: HeapControl = v8Heap): void {
  let percent = 0
  const check = () => {
    // The lower threshold keeps each collection from switching the limit off again.
    const threshold = (limitBytes * largeHeapShare) / (percent === 0 ? 1 : 2)
    const wanted = heap.usedBytes() >= threshold ? largeHeapGrowthPercent : 0
    if (wanted !== percent) heap.setGrowthPercent(wanted)
    percent = wanted
    clock.after(checkIntervalMs, check)
  }
  check()
}
