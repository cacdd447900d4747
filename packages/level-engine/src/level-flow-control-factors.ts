import type { CompactionBacklog, FlowControlFactors, WriteStallThresholds } from '@stratakv/core'
import { type LevelDatabase, levelSignals } from '@stratakv/flow-control/level'

/** LevelDB's compaction backlog, and the range deletions of the engine. All column families share one LSM tree. */
export class LevelFlowControlFactors implements FlowControlFactors {
  readonly stallThresholds: WriteStallThresholds
  readonly #signals: FlowControlFactors
  #rangeDeletionCount = 0

  constructor(db: LevelDatabase) {
    this.#signals = levelSignals(db)
    this.stallThresholds = this.#signals.stallThresholds
  }

  get rangeDeletionCount(): number {
    return this.#rangeDeletionCount
  }

  backlogs(): readonly CompactionBacklog[] {
    return this.#signals.backlogs()
  }

  /** Counts `deletion` as an in-flight range deletion until it settles. */
  async countRangeDeletion(deletion: Promise<void>): Promise<void> {
    this.#rangeDeletionCount++
    try {
      await deletion
    } finally {
      this.#rangeDeletionCount--
    }
  }
}
