import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type CompactionBacklog, columnFamilies, type FlowControlFactors } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { estimatePendingBytes } from './level-sizes.ts'
import { LevelTables } from './level-tables.ts'

/** What {@link levelSignals} needs of a `ClassicLevel`, or of a `Level` from the package `level` on Node. */
export interface LevelDatabase {
  /** The directory of the database. */
  readonly location: string
  /** `'open'` while the database is open. */
  readonly status: string
}

const levelDatabaseCheck = is.having<LevelDatabase>({
  location: is.satisfying(
    'a directory, which only the root database has, not a sublevel',
    (path) => is.nonEmptyString(path) === undefined,
  ),
  status: is.string,
})

/**
 * Reports the compaction backlog of a LevelDB database. Pass the root database, not a sublevel. It may be opened, closed
 * and reopened at any time, and the signals themselves need no closing.
 *
 * Level sizes come from the MANIFEST, to which LevelDB appends a record whenever it adds or removes SST files. The
 * property `leveldb.stats` reports them too, but takes the mutex that LevelDB holds while it deletes files, which can block
 * the event loop for 100 ms. LevelDB does not report its immutable memtable, and has no range deletions.
 *
 * @throws if `db` is open and its MANIFEST cannot be read. After later read errors, the last known backlog is reported.
 *
 * @example
 * ```ts
 * import { WriteThrottle } from '@stratakv/flow-control'
 * import { levelSignals } from '@stratakv/flow-control/level'
 * import { ClassicLevel } from 'classic-level'
 *
 * const db = new ClassicLevel('./events')
 * const throttle = new WriteThrottle(levelSignals(db))
 * await throttle.wait(12)
 * await db.put('event/1', 'login')
 * throttle.close()
 * await db.close()
 * ```
 */
export function levelSignals(db: LevelDatabase): FlowControlFactors {
  checkArgument('db', db, levelDatabaseCheck)
  const manifest = new ManifestReader(resolve(db.location))
  if (db.status === 'open') manifest.read()
  return {
    // At 8 level-0 files, LevelDB delays each write by 1 ms. At 12, writes stop when the memtable is full.
    stallThresholds: { level0Files: { slow: 8, stop: 12 } },
    rangeDeletionCount: 0,
    backlogs() {
      if (db.status !== 'open') return []
      try {
        manifest.read()
      } catch {
        // The next call retries. If the disk has failed, LevelDB reports that itself.
      }
      return [manifest.backlog]
    },
  }
}

/**
 * Follows the current MANIFEST. The reads are synchronous, because stalled writes occupy all threads of libuv's pool
 * just when the backlog matters. They are served from the page cache, since LevelDB has only just written the data.
 */
class ManifestReader {
  backlog: CompactionBacklog = { columnFamilies, immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
  readonly #directory: string
  /** Identifies the file that `#tables` describes. LevelDB starts a new MANIFEST each time it is opened. */
  #fileId = ''
  #tables = new LevelTables()
  /** The offset up to which `#tables` is current. */
  #offset = 0

  constructor(directory: string) {
    this.#directory = directory
  }

  read(): void {
    const name = readFileSync(join(this.#directory, 'CURRENT'), 'latin1').trim()
    const fd = openSync(join(this.#directory, name), 'r')
    try {
      const { size, ino } = fstatSync(fd)
      const fileId = `${name} ${ino}`
      if (fileId !== this.#fileId || size < this.#offset)
        [this.#fileId, this.#tables, this.#offset] = [fileId, new LevelTables(), 0]
      if (size === this.#offset) return
      const appended = Buffer.allocUnsafe(size - this.#offset)
      const readBytes = readSync(fd, appended, 0, appended.length, this.#offset)
      this.#offset = this.#tables.apply(appended.subarray(0, readBytes), this.#offset)
    } finally {
      closeSync(fd)
    }
    const levels = this.#tables.sizes
    this.backlog = {
      ...this.backlog,
      level0Files: levels[0]!.fileCount,
      pendingCompactionBytes: estimatePendingBytes(levels),
    }
  }
}
