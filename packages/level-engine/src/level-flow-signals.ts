import { fstatSync } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { columnFamilies, type EngineBrakes, type FlowSignals, type TreeDebt } from '@stratakv/core'
import { estimatePendingBytes } from './level-sizes.ts'
import { LevelTables } from './level-tables.ts'

/**
 * How far LevelDB is behind. All column families are in one tree. LevelDB does not say whether a full memtable waits. There is at most one,
 * and when the next one is full too, writes wait.
 *
 * The sizes of the levels come from the manifest, to which LevelDB appends a record whenever tables come or go. LevelDB's own property
 * `leveldb.stats` has them too, but to read it takes the lock that LevelDB holds while it removes files. Under load the event loop then
 * waited for 100 ms and more.
 */
export class LevelFlowSignals implements FlowSignals {
  /** With 8 tables at level 0, LevelDB delays each write by 1 ms. With 12, writes wait when the memtable is full. */
  readonly brakes: EngineBrakes = { level0Files: { slow: 8, stop: 12 } }
  readonly #manifest: FileHandle
  readonly #tables = new LevelTables()
  /** Offset in the manifest up to which `#tables` are known. */
  #offset = 0
  #debt: TreeDebt = { columnFamilies, waitingMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
  #reading: Promise<void> | undefined
  #isClosed = false
  #rangeDeletionCount = 0

  private constructor(manifest: FileHandle) {
    this.#manifest = manifest
  }

  /** Begins to follow the manifest in `folder`. The database must be open, because LevelDB begins a new manifest when it opens one. */
  static async watch(directory: string): Promise<LevelFlowSignals> {
    const name = (await readFile(join(directory, 'CURRENT'), 'latin1')).trim()
    const signals = new LevelFlowSignals(await open(join(directory, name)))
    await signals.#read()
    return signals
  }

  get rangeDeletionCount(): number {
    return this.#rangeDeletionCount
  }

  /** If the manifest has grown, the news is read on another thread, and the next call returns it. */
  debts(): readonly TreeDebt[] {
    if (this.#isClosed) return []
    if (this.#reading === undefined && fstatSync(this.#manifest.fd).size > this.#offset) {
      this.#reading = this.#readNews()
    }
    return [this.#debt]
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

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#reading
    await this.#manifest.close()
  }

  async #readNews(): Promise<void> {
    try {
      await this.#read()
    } catch {
      // The debt stays as it was last known, and the next call tries again. If the disk is broken, LevelDB itself fails and says so.
    } finally {
      this.#reading = undefined
    }
  }

  async #read(): Promise<void> {
    const news = Buffer.alloc(fstatSync(this.#manifest.fd).size - this.#offset)
    const { bytesRead } = await this.#manifest.read(news, 0, news.length, this.#offset)
    this.#offset = this.#tables.apply(news.subarray(0, bytesRead), this.#offset)
    const levels = this.#tables.sizes
    this.#debt = {
      columnFamilies,
      waitingMemtables: 0,
      level0Files: levels[0]!.fileCount,
      pendingCompactionBytes: estimatePendingBytes(levels),
    }
  }
}
