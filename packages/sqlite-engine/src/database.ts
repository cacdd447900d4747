import { type FileHandle, readdir, writeFile } from 'node:fs/promises'
import { devNull } from 'node:os'
import { dirname, join } from 'node:path'
import { type FileSystem, InvalidArgumentError, KiB, SyncedWritesLostError } from '@stratakv/core'
import { createCorruptionError } from '@stratakv/core/internal'
import { createNodeFileSystem } from '@stratakv/file-io'
import { lockFileShared, openHandle, toFileError } from '@stratakv/file-io/internal'
import { Connection } from './connection.ts'
import { DatabaseFile, WalFile } from './page-files.ts'
import { encodeSyncMarker, initialMarker, readSyncMarker, type SyncMarker, syncMarkerName } from './sync-marker.ts'
import { schema, Tables } from './tables.ts'

const databaseName = 'pages.db'
/** Not SQLite's name for it: SQLite's tools would take its pages for torn ones, and delete it. */
const walName = 'pages.wal'
const lockName = 'LOCK'

interface DatabaseOptions {
  /** Absolute. */
  readonly path: string
  readonly cacheBytes: number
  readonly readOnly: boolean
}

/**
 * The open files of an engine, and what makes them durable. SQLite would sync them on the event loop, so this class does
 * it on libuv's threads instead, in the same order.
 */
export class Database {
  readonly tables: Tables
  /** Closes the files without writing to them. No sync or checkpoint may be in flight. */
  readonly close: () => Promise<void>
  readonly #connection: Connection
  readonly #markerFile: FileHandle
  #marker: SyncMarker
  /** Stays rejected after a failure, because the OS may have dropped the data, and a later sync would not report that. */
  #lastSync = Promise.resolve()

  private constructor(connection: Connection, markerFile: FileHandle, marker: SyncMarker, close: () => Promise<void>) {
    this.#connection = connection
    this.#markerFile = markerFile
    this.#marker = marker
    this.close = close
    this.tables = new Tables(connection)
    const { wal } = connection.files
    const { commitNumber } = this.tables
    const detail = `it ends at commit ${commitNumber}, but commit ${marker.syncedNumber} had been synced`
    // Every commit writes the page with its number, so a WAL from which nothing was read has no commit.
    if (commitNumber < marker.checkpointNumber || (marker.isCheckpointing && wal.pageReadCount === 0))
      throw createCorruptionError(wal.path, `it lacks pages of the checkpoint at commit ${marker.checkpointNumber}`)
    if (commitNumber < marker.syncedNumber) throw new SyncedWritesLostError(wal.path, detail)
    if (wal.pageReadCount === 0) wal.usedBytes = 0
  }

  /** Writes no data to an existing database, so it also works on a full disk. */
  static async open({ path, cacheBytes, readOnly }: DatabaseOptions): Promise<Database> {
    const fs = createNodeFileSystem()
    const closers: (() => Promise<void>)[] = []
    const close = async () => {
      // All data that was promised to be durable has been synced, so an error must not keep the lock from being released.
      for (const closer of closers.splice(0).reverse()) await closer().catch(() => {})
    }
    const openFile = async (file: string) => {
      const handle = await openHandle(file, readOnly ? 'r' : 'r+').catch((error) => {
        throw error.code === 'ENOENT' ? createCorruptionError(file, 'the file is missing') : error
      })
      closers.push(() => handle.close())
      return handle
    }
    try {
      if (!readOnly) await createDirectory(fs, path)
      if (!readOnly || (await readdir(path)).includes(lockName)) {
        const lock = await (readOnly ? lockFileShared(join(path, lockName)) : fs.lock(join(path, lockName)))
        closers.push(() => lock.release())
      }
      if (!readOnly && (await isNew(fs, path))) await create(fs, path)
      const marker = await readSyncMarker(path)
      const database = new DatabaseFile(join(path, databaseName), await openFile(join(path, databaseName)))
      // Some tools do not copy empty files. If the WAL had commits, the marker reveals their loss.
      const hasWal = (await fs.stat(join(path, walName))) !== undefined
      if (!hasWal && !readOnly) {
        await writeFile(join(path, walName), '', { flush: true })
        await fs.syncDirectory(path)
      }
      const wal = new WalFile(join(path, walName), await openFile(hasWal || !readOnly ? join(path, walName) : devNull))
      if (database.sizeBytes === 0) throw createCorruptionError(database.path, 'the file is empty')
      if (marker === undefined)
        throw new SyncedWritesLostError(
          join(path, syncMarkerName),
          'it is missing or its checksum does not match, so it is unknown whether synced writes are missing',
        )
      // The process that has restarted or truncated the WAL may have crashed before that was durable.
      if (!readOnly) await wal.handle.datasync()
      const connection = new Connection({ database, wal })
      connection.execute(`pragma cache_size = -${Math.floor(cacheBytes / KiB(1))}`)
      return new Database(connection, await openFile(join(path, syncMarkerName)), marker, close)
    } catch (error) {
      await close()
      throw toFileError(error, path, 'open')
    }
  }

  get walBytes(): number {
    return this.#connection.files.wal.usedBytes
  }

  get memoryBytes(): number {
    return this.#connection.sqlite.bytes.length
  }

  /** Makes all commits so far durable. Commits may continue meanwhile, and concurrent calls share a sync. */
  sync(): Promise<void> {
    const wantedNumber = this.tables.commitNumber
    this.#lastSync = this.#lastSync.then(async () => {
      if (this.#marker.syncedNumber >= wantedNumber) return
      const syncedNumber = this.tables.commitNumber
      await this.#connection.files.wal.handle.datasync()
      // This needs no sync, because an older number is still a valid lower bound.
      await this.#updateMarker({ syncedNumber })
    })
    return this.#lastSync
  }

  /**
   * Copies the pages of the WAL to the database file. The next commit overwrites the WAL, so there must be none until
   * this resolves, and none at all if it rejects.
   */
  async checkpoint(): Promise<void> {
    const { database, wal } = this.#connection.files
    if (wal.usedBytes === 0) return
    await this.sync()
    // If the checkpoint stopped at a damaged frame, the database file would be inconsistent for good.
    await wal.verify(this.#connection.walFrameCount())
    await this.#updateMarker({ checkpointNumber: this.tables.commitNumber, isCheckpointing: true })
    try {
      this.#connection.execute('pragma wal_checkpoint')
    } catch (error) {
      database.discard()
      throw error
    }
    await database.handle.datasync()
    await this.#updateMarker({ isCheckpointing: false })
    await this.#markerFile.datasync()
    wal.usedBytes = 0
  }

  /** Does a checkpoint, and frees the WAL's disk space. */
  async truncateWal(): Promise<void> {
    await this.checkpoint()
    if (this.#connection.files.wal.sizeBytes > 0) this.#connection.execute('pragma wal_checkpoint(truncate)')
  }

  async #updateMarker(changes: Partial<SyncMarker>): Promise<void> {
    this.#marker = { ...this.#marker, ...changes }
    const bytes = encodeSyncMarker(this.#marker)
    await this.#markerFile.write(bytes, 0, bytes.length, 0)
  }
}

/** False if the database file exists, or the other files show that it has been lost. */
async function isNew(fs: FileSystem, path: string): Promise<boolean> {
  if ((await fs.stat(join(path, databaseName))) !== undefined) return false
  if ((await fs.stat(join(path, 'CURRENT'))) !== undefined)
    throw new InvalidArgumentError('options.path', 'must not be the directory of a RocksDB or LevelDB database')
  return !(await readSyncMarker(path))?.syncedNumber && !(await fs.stat(join(path, walName)))?.sizeBytes
}

/** The database file gets its name last, so after a crash this starts over. */
async function create(fs: FileSystem, path: string): Promise<void> {
  const [newPath, walPath] = [join(path, `${databaseName}.new`), join(path, walName)]
  await writeFile(join(path, syncMarkerName), encodeSyncMarker(initialMarker), { flush: true })
  {
    await using database = await openHandle(newPath, 'w+')
    await using wal = await openHandle(walPath, 'w+')
    new Connection({ database: new DatabaseFile(newPath, database), wal: new WalFile(walPath, wal) }).create(schema)
    await database.sync()
  }
  await fs.syncDirectory(path)
  await fs.rename(newPath, join(path, databaseName))
  await fs.syncDirectory(path)
}

/** Durably creates a directory and its missing parents. */
async function createDirectory(fs: FileSystem, path: string): Promise<void> {
  const parent = dirname(path)
  if (parent === path || (await fs.stat(path)) !== undefined) return
  await createDirectory(fs, parent)
  await fs.createDirectory(path)
  await fs.syncDirectory(parent)
}
