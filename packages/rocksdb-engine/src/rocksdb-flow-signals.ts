import { columnFamilies, type EngineBrakes, type FlowSignals, GiB, type TreeDebt } from '@stratakv/core'
import type { RocksdbDatabase } from './rocksdb-binding.ts'

/**
 * What RocksDB says about its debt. All column families are in one tree, because this engine keeps them in one column family of RocksDB.
 *
 * The binding returns promises, but `debts` has to answer at once. So each call returns what was read at the call before.
 */
export class RocksdbFlowSignals implements FlowSignals {
  readonly brakes: EngineBrakes
  readonly #db: RocksdbDatabase
  #debt: TreeDebt
  #isClosed = false
  #rangeDeletionCount = 0

  private constructor(db: RocksdbDatabase, maxMemtableCount: number, debt: TreeDebt) {
    this.#db = db
    this.#debt = debt
    this.brakes = {
      // RocksDB slows writers down one memtable before it stops them, unless there are only a few.
      waitingMemtables: {
        slow: maxMemtableCount > 3 ? maxMemtableCount - 1 : maxMemtableCount,
        stop: maxMemtableCount,
      },
      // The other lines are RocksDB's defaults. The binding cannot change them.
      level0Files: { slow: 20, stop: 36 },
      pendingCompactionBytes: { slow: GiB(64), stop: GiB(256) },
    }
  }

  static async watch(db: RocksdbDatabase, maxMemtableCount: number): Promise<RocksdbFlowSignals> {
    return new RocksdbFlowSignals(db, maxMemtableCount, await readDebt(db))
  }

  get rangeDeletionCount(): number {
    return this.#rangeDeletionCount
  }

  debts(): readonly TreeDebt[] {
    if (this.#isClosed) return []
    const debt = this.#debt
    void this.#read()
    return [debt]
  }

  /** Counts `deletion` as a removal of a range until it has ended. */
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

  /** Cannot fail while the database is open, because RocksDB reads these numbers from memory. */
  async #read(): Promise<void> {
    this.#debt = await readDebt(this.#db)
  }
}

async function readDebt(db: RocksdbDatabase): Promise<TreeDebt> {
  const [waitingMemtables, level0Files, pendingCompactionBytes] = await Promise.all([
    db.getProperty('rocksdb.num-immutable-mem-table'),
    db.getProperty('rocksdb.num-files-at-level0'),
    db.getProperty('rocksdb.estimate-pending-compaction-bytes'),
  ])
  return {
    columnFamilies,
    waitingMemtables: Number(waitingMemtables),
    level0Files: Number(level0Files),
    pendingCompactionBytes: Number(pendingCompactionBytes),
  }
}
