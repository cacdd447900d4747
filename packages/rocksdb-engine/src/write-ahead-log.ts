import { fstatSync } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Syncs RocksDB's write-ahead logs. RocksDB does not sync them itself, because the binding cannot pass it the option.
 *
 * Syncing them from outside works for three reasons, which the trace in `test/durability.test.ts` shows:
 *
 * - When a write returns, its whole record has been given to the operating system (`manual_wal_flush` is off).
 * - A log is a file that only grows. Space that is reserved after its end does not count for its size.
 * - When a memtable is full, RocksDB begins a new log and never returns to the old one.
 *
 * So this class keeps the newest log open, and checks its size after each write. If the log grew, the write went there. If not, there is a
 * new log, and the next sync includes all logs and the directory. This costs one fstat for each write.
 *
 * Logs that RocksDB has removed need no sync. Before RocksDB removes a log, it syncs the table with the same data and the manifest that
 * lists the table.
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

  /** Must be called after each write to RocksDB, while no other write runs. */
  noteWrite(): void {
    if (this.#newest === undefined) return
    const { size } = fstatSync(this.#newest.fd)
    if (size === this.#sizeBytes) this.#switched = true
    this.#sizeBytes = size
  }

  /** Makes all writes so far durable. No write may run. */
  async makeDurable(): Promise<void> {
    if (this.#switched) await this.#syncAll()
    else await this.#newest?.datasync()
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
