import {
  type CompactionBacklog,
  columnFamilies,
  type FlowControlFactors,
  GiB,
  type WriteStallThresholds,
} from '@stratakv/core'
import type { RocksdbDatabase } from './rocksdb-binding.ts'

/**
 * RocksDB's compaction backlog. All column families share one LSM tree, because this engine stores them in a single
 * RocksDB column family.
 *
 * The binding is asynchronous, but the caller needs a synchronous result. So each call of `backlogs` returns the
 * values that the previous call fetched.
 */
export class RocksdbFlowControlFactors implements FlowControlFactors {
  readonly stallThresholds: WriteStallThresholds
  readonly #db: RocksdbDatabase
  #backlog: CompactionBacklog
  #isClosed = false
  #rangeDeletionCount = 0

  private constructor(db: RocksdbDatabase, maxMemtableCount: number, backlog: CompactionBacklog) {
    this.#db = db
    this.#backlog = backlog
    this.stallThresholds = {
      // RocksDB slows writes down at one memtable below the limit and stops them at the limit. With a limit of 3 or
      // less, it has no slowdown stage.
      immutableMemtables: {
        slow: maxMemtableCount > 3 ? maxMemtableCount - 1 : maxMemtableCount,
        stop: maxMemtableCount,
      },
      // The other thresholds are RocksDB's defaults. The binding cannot change them.
      level0Files: { slow: 20, stop: 36 },
      pendingCompactionBytes: { slow: GiB(64), stop: GiB(256) },
    }
  }

  static async watch(db: RocksdbDatabase, maxMemtableCount: number): Promise<RocksdbFlowControlFactors> {
    return new RocksdbFlowControlFactors(db, maxMemtableCount, await readBacklog(db))
  }

  get rangeDeletionCount(): number {
    return this.#rangeDeletionCount
  }

  backlogs(): readonly CompactionBacklog[] {
    if (this.#isClosed) return []
    const backlog = this.#backlog
    void this.#refreshBacklog()
    return [backlog]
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

  /** Must be called before the database is closed. */
  close(): void {
    this.#isClosed = true
  }

  /** Cannot fail while the database is open, because RocksDB reads these properties from memory. */
  async #refreshBacklog(): Promise<void> {
    this.#backlog = await readBacklog(this.#db)
  }
}

async function readBacklog(db: RocksdbDatabase): Promise<CompactionBacklog> {
  const [immutableMemtables, level0Files, pendingCompactionBytes] = await Promise.all([
    db.getProperty('rocksdb.num-immutable-mem-table'),
    db.getProperty('rocksdb.num-files-at-level0'),
    db.getProperty('rocksdb.estimate-pending-compaction-bytes'),
  ])
  return {
    columnFamilies,
    immutableMemtables: Number(immutableMemtables),
    level0Files: Number(level0Files),
    pendingCompactionBytes: Number(pendingCompactionBytes),
  }
}
