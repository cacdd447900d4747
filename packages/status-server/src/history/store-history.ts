import { HolderHistory } from '../memory/holder-history.ts'
import type { HolderPeriod, MemoryReport } from '../memory/memory-report.ts'
import { type HistoryContent, MetricHistory, shortIntervalMs } from './metric-history.ts'

/** The content of the history file. It is persisted, so its property names must not change. */
export interface SavedHistory extends HistoryContent {
  readonly memory: HistoryContent & { readonly holders: readonly HolderPeriod[] }
}

/** All that a store remembers of its last 3 days. */
export class StoreHistory {
  readonly metrics = new MetricHistory()
  /** The bytes of each memory owner. They are kept apart from `metrics`, which the dashboard polls from all stores. */
  readonly owners = new MetricHistory()
  readonly holders = new HolderHistory()

  /** Records the memory of the 10-second interval that contains `unixMs`. */
  addMemory(unixMs: number, { owners, holders }: MemoryReport): void {
    this.owners.add(unixMs, new Map(Object.entries(owners)))
    this.holders.add(Math.floor(unixMs / shortIntervalMs) * shortIntervalMs, holders)
  }

  get content(): SavedHistory {
    return { ...this.metrics.content, memory: { ...this.owners.content, holders: this.holders.content } }
  }

  restore(saved: SavedHistory): void {
    this.metrics.restore(saved)
    this.owners.restore(saved.memory)
    this.holders.restore(saved.memory.holders)
  }
}
