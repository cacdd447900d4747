import { type CompactionBacklog, type FlowControlFactors, type KeyChange, KiB, sleep } from '@stratakv/core'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import type { MachineDisk } from './machine-disk.ts'
import type { ProcessClock } from './process-clock.ts'

/** Memtable size. It is small because the simulator's clients write little data. */
const memtableBytes = KiB(16)
const stallPollIntervalMs = 5

/**
 * The compaction backlog of a simulated engine. Compaction runs as fast as the machine's disk allows, and writes stall
 * when the backlog is too large.
 */
export class SimulatedCompaction implements FlowControlFactors {
  readonly #disk: MachineDisk
  readonly #clock: ProcessClock
  readonly #lsmTree: SimulatedLsmTree
  #advancedAt: number

  constructor(disk: MachineDisk, clock: ProcessClock) {
    this.#disk = disk
    this.#clock = clock
    this.#lsmTree = new SimulatedLsmTree({ memtableBytes, bytesPerSecond: disk.behavior.compactionBytesPerSecond })
    this.#advancedAt = clock.now()
  }

  get stallThresholds(): SimulatedLsmTree['stallThresholds'] {
    return this.#lsmTree.stallThresholds
  }

  get rangeDeletionCount(): number {
    return this.#lsmTree.rangeDeletionCount
  }

  backlogs(): readonly CompactionBacklog[] {
    this.#compact()
    return this.#lsmTree.backlogs()
  }

  /** Resolves when the engine can accept the batch. */
  async admit(batch: readonly KeyChange[]): Promise<void> {
    const bytes = batch.reduce(
      (sum, change) => sum + change.key.length + ('value' in change ? change.value.length : 0),
      0,
    )
    this.#compact()
    while (!this.#lsmTree.write(bytes)) {
      await sleep(this.#clock, stallPollIntervalMs)
      this.#compact()
    }
  }

  #compact(): void {
    const now = this.#clock.now()
    this.#lsmTree.bytesPerSecond = this.#disk.behavior.compactionBytesPerSecond
    this.#lsmTree.advance(now - this.#advancedAt)
    this.#advancedAt = now
  }
}
