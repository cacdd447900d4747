import { type FlowSignals, type KeyChange, KiB, sleep, type TreeDebt } from '@stratakv/core'
import { CompactingTree } from '@stratakv/testkit'
import type { MachineDisk } from './machine-disk.ts'
import type { ProcessClock } from './process-clock.ts'

/** Small, because clients of the simulator write little. */
const memtableBytes = KiB(16)
const waitMs = 5

/**
 * The compaction backlog of a simulated engine. It compacts as fast as the machine's disk allows, and stalls writes
 * when it is too far behind.
 */
export class EngineDebt implements FlowSignals {
  readonly #disk: MachineDisk
  readonly #clock: ProcessClock
  readonly #tree: CompactingTree
  #at: number

  constructor(disk: MachineDisk, clock: ProcessClock) {
    this.#disk = disk
    this.#clock = clock
    this.#tree = new CompactingTree({ memtableBytes, bytesPerSecond: disk.mood.compactionBytesPerSecond })
    this.#at = clock.now()
  }

  get brakes(): CompactingTree['brakes'] {
    return this.#tree.brakes
  }

  get rangeDeletionCount(): number {
    return this.#tree.rangeDeletionCount
  }

  debts(): readonly TreeDebt[] {
    this.#compact()
    return this.#tree.debts()
  }

  /** Resolves when the engine can accept the batch. */
  async take(batch: readonly KeyChange[]): Promise<void> {
    const bytes = batch.reduce(
      (sum, change) => sum + change.key.length + ('value' in change ? change.value.length : 0),
      0,
    )
    this.#compact()
    while (!this.#tree.write(bytes)) {
      await sleep(this.#clock, waitMs)
      this.#compact()
    }
  }

  #compact(): void {
    const now = this.#clock.now()
    this.#tree.bytesPerSecond = this.#disk.mood.compactionBytesPerSecond
    this.#tree.advance(now - this.#at)
    this.#at = now
  }
}
