import { fstatSync } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Syncs RocksDB's WAL files, because the binding cannot pass the `sync` write option.
 *
 * Syncing externally works for three reasons, which the trace in `test/durability.test.ts` verifies:
 *
 * - When a write returns, its whole record has been passed to the OS (`manual_wal_flush` is off).
 * - A WAL file only grows. Preallocated space past its end does not count toward its size.
 * - When a memtable is full, RocksDB starts a new WAL and never returns to the old one.
 *
 * So this class keeps the newest WAL open and checks its size after each write. If the file did not grow, RocksDB has
 * switched to a new WAL, and the next sync covers all WAL files and the directory. This costs one fstat per write.
 *
 * A WAL that RocksDB has deleted needs no sync: before deleting a WAL, RocksDB syncs the SST file that holds its data,
 * and the MANIFEST.
 */
export class WalSyncer {
  readonly #directory: string
  #newestWal: FileHandle | undefined
  #sizeBytes = 0
  #hasSwitchedWal = false

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** Starts watching the WAL files in `directory`. The database must be open, with no write in flight. */
  static async watch(directory: string): Promise<WalSyncer> {
    const walSyncer = new WalSyncer(directory)
    await walSyncer.#syncAll()
    return walSyncer
  }

  /** Must be called after each write to RocksDB, with no other write in flight. */
  onWrite(): void {
    if (this.#newestWal === undefined) return
    const { size } = fstatSync(this.#newestWal.fd)
    if (size === this.#sizeBytes) this.#hasSwitchedWal = true
    this.#sizeBytes = size
  }

  /** Makes all previous writes durable. No write may be in flight. */
  async makeDurable(): Promise<void> {
    if (this.#hasSwitchedWal) await this.#syncAll()
    else await this.#newestWal?.datasync()
  }

  async close(): Promise<void> {
    await this.#newestWal?.close()
    this.#newestWal = undefined
  }

  /** Syncs all WAL files, and the directory, because the directory entries of new files may not be durable yet. */
  async #syncAll(): Promise<void> {
    const fileNumbers = (await readdir(this.#directory))
      .map((name) => /^(\d+)\.log$/.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .toSorted((left, right) => Number(left) - Number(right))
    // Sync the WAL that is already open first. It may have been unlinked, but it can have unsynced writes.
    await this.#newestWal?.datasync()
    for (const fileNumber of fileNumbers) {
      // Opened for writing, because Windows cannot sync a file that was opened for reading.
      const handle = await openIfExists(join(this.#directory, `${fileNumber}.log`))
      if (handle === undefined) continue
      await this.#newestWal?.close()
      this.#newestWal = handle
      await handle.datasync()
    }
    await syncDirectory(this.#directory)
    this.#sizeBytes = this.#newestWal === undefined ? 0 : (await this.#newestWal.stat()).size
    this.#hasSwitchedWal = false
  }
}

/** Fsyncs a directory. Does nothing on Windows, which has no such call and journals directory changes. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

async function openIfExists(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, 'r+')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
