import type { Gauge, MemoryTracker, Telemetry } from '@stratakv/core'
import { memoryBreakdown, ProcessMemoryMeter } from '@stratakv/profiler/memory'
import type { MemoryReport } from './memory-report.ts'

const maxHolderCount = 20
/** Names and descriptions can contain text from clients. */
const maxTextLength = 400

/** Measures a node's memory by owner, and exports it as TiKV's memory trace. */
export class MemoryMonitor {
  readonly #tracker: MemoryTracker
  readonly #meter = new ProcessMemoryMeter()
  readonly #ownerBytes: Gauge
  readonly #residentBytes: Gauge
  #previousOwners: readonly string[] = []

  constructor({ memory, telemetry }: { readonly memory: MemoryTracker; readonly telemetry: Telemetry }) {
    this.#tracker = memory
    this.#ownerBytes = telemetry.gauge({
      name: 'tikv_server_mem_trace_sum',
      help: 'Resident memory of the process by owner, in bytes',
      labels: ['name'],
    })
    this.#residentBytes = telemetry.gauge({
      name: 'tikv_server_memory_usage',
      help: 'Resident memory of the process, in bytes',
    })
  }

  /** Polls the owners, and updates the metrics. */
  measure(): MemoryReport {
    const usages = this.#tracker.measure()
    const { residentBytes, owners, holders } = memoryBreakdown(this.#meter.measure(), usages)
    for (const owner of this.#previousOwners) this.#ownerBytes.set(0, owner)
    for (const [owner, bytes] of owners) this.#ownerBytes.set(bytes, owner)
    this.#previousOwners = [...owners.keys()]
    this.#residentBytes.set(residentBytes)
    return {
      resident_bytes: residentBytes,
      owners: Object.fromEntries(owners),
      holders: holders.slice(0, maxHolderCount).map(({ owner, name, description = '', bytes, isStalled = false }) => ({
        owner,
        name: name.slice(0, maxTextLength),
        description: description.slice(0, maxTextLength),
        bytes,
        stalled: isStalled,
      })),
    }
  }
}
