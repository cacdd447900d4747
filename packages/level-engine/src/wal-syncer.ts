import { fstatSync } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Syncs the WAL files that LevelDB leaves unsynced.
 *
 * LevelDB syncs only its current WAL, and only for a write with `sync`. When a memtable is full, it closes the WAL
 * *without* syncing it and starts a new one. Until the memtable is flushed, the old WAL holds the only copy of its
 * writes, and later `sync` writes do not sync it. So this class detects WAL switches: it keeps the newest WAL open and
 * checks its size after each write. If the file did not grow, the write went to a new WAL. LevelDB never switches back
 * to an older WAL. This costs one fstat per write.
 *
 * A WAL that LevelDB has deleted needs no sync: before deleting it, LevelDB syncs the SST file that holds its data, the
 * MANIFEST and the directory.
 */
export class WalSyncer {
  readonly #directory: string
  #newestWal: FileHandle | undefined
  #sizeBytes = 0
  #switched = false

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** Starts watching the WAL files in `directory`. The database must be open, with no write in flight. */
  static async watch(directory: string): Promise<WalSyncer> {
    const walSyncer = new WalSyncer(directory)
    await walSyncer.#syncAll()
    return walSyncer
  }

  /** Must be called after each write to LevelDB, with no other write in flight. */
  onWrite(): void {
    if (this.#newestWal === undefined) return
    const { size } = fstatSync(this.#newestWal.fd)
    if (size === this.#sizeBytes) this.#switched = true
    this.#sizeBytes = size
  }

  /**
   * Must be called instead of {@link onWrite} after an operation that issued several writes, because the file size then
   * does not show whether all of them went to the same WAL.
   */
  onMultipleWrites(): void {
    this.#switched = true
  }

  /**
   * Makes all previous writes durable. No write may be in flight. `newestIsSynced` is true if LevelDB itself synced
   * the newest WAL with the last write.
   */
  async makeDurable(newestIsSynced: boolean): Promise<void> {
    if (this.#switched) await this.#syncAll()
    else if (!newestIsSynced) await this.#newestWal?.datasync()
  }

  async close(): Promise<void> {
    await this.#newestWal?.close()
    this.#newestWal = undefined
  }

  /** Syncs all WAL files, and the directory, because the directory entries of new files may not be durable yet. */
  async #syncAll(): Promise<void> {
    const numbers = (await readdir(this.#directory))
      .map((name) => /^(\d+)\.log$/.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .toSorted((left, right) => Number(left) - Number(right))
    // First sync the WAL that is already open. It may have been unlinked and so be missing from the listing, but it
    // can have unsynced writes.
    await this.#newestWal?.datasync()
    for (const digits of numbers) {
      // Opened for writing, because Windows cannot sync a file that was opened for reading.
      const handle = await openIfExists(join(this.#directory, `${digits}.log`))
      if (handle === undefined) continue
      await this.#newestWal?.close()
      this.#newestWal = handle
      await handle.datasync()
    }
    await syncDirectory(this.#directory)
    this.#sizeBytes = this.#newestWal === undefined ? 0 : (await this.#newestWal.stat()).size
    this.#switched = false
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
