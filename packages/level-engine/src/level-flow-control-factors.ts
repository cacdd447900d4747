import { fstatSync } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type CompactionBacklog,
  columnFamilies,
  type FlowControlFactors,
  type WriteStallThresholds,
} from '@stratakv/core'
import { estimatePendingBytes } from './level-sizes.ts'
import { LevelTables } from './level-tables.ts'

/**
 * LevelDB's compaction backlog. All column families share one LSM tree. LevelDB does not report whether an immutable
 * memtable is waiting for a flush. It keeps at most one immutable memtable, and writes stall if the active memtable
 * fills up before that one is flushed.
 *
 * Level sizes are read from the MANIFEST, to which LevelDB appends a record whenever SST files are added or removed.
 * The `leveldb.stats` property also reports level sizes, but reading it acquires the mutex that LevelDB holds while
 * deleting files, which blocked the event loop for 100 ms or more under load.
 */
export class LevelFlowControlFactors implements FlowControlFactors {
  /** At 8 level-0 files, LevelDB delays each write by 1 ms. At 12, writes stall when the memtable is full. */
  readonly stallThresholds: WriteStallThresholds = { level0Files: { slow: 8, stop: 12 } }
  readonly #manifest: FileHandle
  readonly #tables = new LevelTables()
  /** MANIFEST offset up to which `#tables` is current. */
  #offset = 0
  #backlog: CompactionBacklog = { columnFamilies, immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
  #reading: Promise<void> | undefined
  #isClosed = false
  #rangeDeletionCount = 0

  private constructor(manifest: FileHandle) {
    this.#manifest = manifest
  }

  /**
   * Starts tailing the MANIFEST in `directory`. The database must be open, because LevelDB starts a new MANIFEST on
   * open.
   */
  static async watch(directory: string): Promise<LevelFlowControlFactors> {
    const name = (await readFile(join(directory, 'CURRENT'), 'latin1')).trim()
    const factors = new LevelFlowControlFactors(await open(join(directory, name)))
    await factors.#read()
    return factors
  }

  get rangeDeletionCount(): number {
    return this.#rangeDeletionCount
  }

  /**
   * Returns the last known backlog. If the MANIFEST has grown, the new records are read in the background and reflected
   * in a later call.
   */
  backlogs(): readonly CompactionBacklog[] {
    if (this.#isClosed) return []
    if (this.#reading === undefined && fstatSync(this.#manifest.fd).size > this.#offset) {
      this.#reading = this.#refresh()
    }
    return [this.#backlog]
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

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#reading
    await this.#manifest.close()
  }

  async #refresh(): Promise<void> {
    try {
      await this.#read()
    } catch {
      // Keep the last known backlog; the next call retries. If the disk has failed, LevelDB reports that itself.
    } finally {
      this.#reading = undefined
    }
  }

  async #read(): Promise<void> {
    const appended = Buffer.alloc(fstatSync(this.#manifest.fd).size - this.#offset)
    const { bytesRead } = await this.#manifest.read(appended, 0, appended.length, this.#offset)
    this.#offset = this.#tables.apply(appended.subarray(0, bytesRead), this.#offset)
    const levels = this.#tables.sizes
    this.#backlog = {
      columnFamilies,
      immutableMemtables: 0,
      level0Files: levels[0]!.fileCount,
      pendingCompactionBytes: estimatePendingBytes(levels),
    }
  }
}
