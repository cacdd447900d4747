import { fstatSync } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Syncs LevelDB's log files where LevelDB does not.
 *
 * LevelDB syncs only the log to which it writes, and only for a write with `sync`. When a memtable is full, LevelDB closes its log
 * *without* a sync and begins a new one. Until the memtable is in a table on disk, the old log has the only copy of its writes, and later
 * writes with `sync` do not sync it. So this class notices when LevelDB changes to a new log. It keeps the newest log open, and checks its
 * size after each write. If the log grew, the write went there. If not, there is a new log, because LevelDB never returns to an older one.
 * This costs one fstat for each write.
 *
 * Logs that LevelDB has removed need no sync. Before LevelDB removes a log, it syncs the table with the same data, the manifest that lists
 * the table, and the directory.
 */
export class WriteAheadLog {
  readonly #directory: string
  #newest: FileHandle | undefined
  #sizeBytes = 0
  #switched = false

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** Begins to watch the logs in `folder`. The database must be open, and no write may run. */
  static async watch(directory: string): Promise<WriteAheadLog> {
    const log = new WriteAheadLog(directory)
    await log.#syncAll()
    return log
  }

  /** Must be called after each write to LevelDB, while no other write runs. */
  noteWrite(): void {
    if (this.#newest === undefined) return
    const { size } = fstatSync(this.#newest.fd)
    if (size === this.#sizeBytes) this.#switched = true
    this.#sizeBytes = size
  }

  /**
   * Must be called instead of {@link noteWrite} after a call that wrote several times. The size does not tell then if all writes went to
   * one log.
   */
  noteManyWrites(): void {
    this.#switched = true
  }

  /**
   * Makes all writes so far durable. No write may run. `newestIsSynced` is true if LevelDB has synced the last write itself.
   */
  async makeDurable(newestIsSynced: boolean): Promise<void> {
    if (this.#switched) await this.#syncAll()
    else if (!newestIsSynced) await this.#newest?.datasync()
  }

  async close(): Promise<void> {
    await this.#newest?.close()
    this.#newest = undefined
  }

  /** Syncs all logs, and also the directory, because the names of new logs may not be durable yet. */
  async #syncAll(): Promise<void> {
    const numbers = (await readdir(this.#directory))
      .map((name) => /^(\d+)\.log$/.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .toSorted((left, right) => Number(left) - Number(right))
    // First the log that has been open here. It may have been removed from the directory, but it can have unsynced writes.
    await this.#newest?.datasync()
    for (const digits of numbers) {
      // Opened for writing, because Windows cannot sync a file that was opened for reading.
      const handle = await openIfThere(join(this.#directory, `${digits}.log`))
      if (handle === undefined) continue
      await this.#newest?.close()
      this.#newest = handle
      await handle.datasync()
    }
    await syncDirectory(this.#directory)
    this.#sizeBytes = this.#newest === undefined ? 0 : (await this.#newest.stat()).size
    this.#switched = false
  }
}

/** Makes the names in `folder` durable. Does nothing on Windows, which has no such call and stores changes of names in a journal. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

async function openIfThere(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, 'r+')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
