import { access, mkdir, readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { equalBytes, MiB } from '@stratakv/core'
import { formatKey, formatValue } from './key-space.ts'
import { RangeRead } from './range-read.ts'
import { createDatabase, type RocksdbDatabase, walRecoveryMode } from './rocksdb-binding.ts'
import { defaultMaxMemtableCount, type RocksdbEngineOptions } from './rocksdb-engine-options.ts'
import { createCorruptionError, fromRocksdbError } from './rocksdb-errors.ts'
import { syncDirectory, WalSyncer } from './wal-syncer.ts'

/** An open database with its WAL syncer. */
export interface OpenedDatabase {
  readonly db: RocksdbDatabase
  readonly walSyncer: WalSyncer
}

export async function openDatabase(options: RocksdbEngineOptions): Promise<OpenedDatabase> {
  const path = resolve(options.path)
  await createDirectory(path)
  await checkManifest(path)
  const db = createDatabase(path, {
    writeBufferSize: options.memtableBytes ?? MiB(32),
    maxWriteBufferNumber: options.maxMemtableCount ?? defaultMaxMemtableCount,
    maxBackgroundJobs: options.maxBackgroundJobs ?? 2,
    maxOpenFiles: options.maxOpenFiles ?? 1000,
    blockCache: options.blockCache ?? true,
    // The block cache is too small for the index blocks of a large database. They are kept outside the cache, and
    // `maxOpenFiles` bounds their total size.
    tableCacheIndexAndFilterBlocks: false,
    walRecoveryMode: walRecoveryMode.pointInTime,
  })
  try {
    await db.ready()
  } catch (thrown) {
    throw fromRocksdbError(path, 'open', thrown)
  }
  try {
    const isNew = await checkFormat(db, path)
    if (isNew) await writeFormat(db)
    // `WalSyncer.watch` syncs all WAL files, so calling it last also makes the format record durable.
    return { db, walSyncer: await WalSyncer.watch(path) }
  } catch (thrown) {
    await db.close()
    throw fromRocksdbError(path, 'open', thrown)
  }
}

/**
 * Creates the directory and its missing parents, and fsyncs the parent of each new directory, because RocksDB syncs
 * only the database directory itself. Does not use the `recursive` option of `mkdir`: with it, Node 20 loops forever on
 * paths where directories cannot be created, such as /proc.
 */
async function createDirectory(path: string): Promise<void> {
  const parent = dirname(path)
  try {
    await mkdir(path)
  } catch (thrown) {
    const { code } = thrown as NodeJS.ErrnoException
    if (code === 'EEXIST') return
    if (code !== 'ENOENT' || parent === path) throw thrown
    await createDirectory(parent)
    await mkdir(path)
  }
  await syncDirectory(parent)
}

/**
 * Rejects a directory whose data RocksDB would destroy on open. Without CURRENT, RocksDB creates a new database and
 * deletes all SST files of the old one. It would also convert a LevelDB database, making it unreadable for LevelDB.
 */
export async function checkManifest(path: string): Promise<void> {
  const names = await readdir(path)
  if (!names.includes('CURRENT')) {
    const orphan = names.find((name) => /^\d+\.(?:ldb|sst|log)$/.test(name))
    if (orphan === undefined) return
    throw createCorruptionError(join(path, 'CURRENT'), `file is missing, but ${orphan} exists`)
  }
  // RocksDB writes IDENTITY, synced, before CURRENT; LevelDB has no such file.
  if (!names.includes('IDENTITY'))
    throw createCorruptionError(path, 'it contains a database that was not created by RocksDB')
  const current = await readFile(join(path, 'CURRENT'), 'latin1')
  const name = /^(MANIFEST-\d+)\n$/.exec(current)?.[1]
  if (name === undefined) {
    const found = JSON.stringify(current.slice(0, 40))
    throw createCorruptionError(join(path, 'CURRENT'), `file contains ${found} instead of a MANIFEST name`)
  }
  const manifest = join(path, name)
  await access(manifest).catch((cause: unknown) => {
    throw createCorruptionError(manifest, 'CURRENT refers to it, but it is missing', cause)
  })
}

/**
 * Returns true if the database is new and has no format record yet.
 * @throws EngineCorruptionError if it was not created by this engine, or has an unsupported format version
 */
export async function checkFormat(db: RocksdbDatabase, path: string): Promise<boolean> {
  const batch = db.read({ capacity: 1, autoDestroy: true })
  const pendingRead = batch.get(formatKey)
  batch.tryFlush()
  const storedFormat = await pendingRead
  if (storedFormat === null) {
    const [entry] = await new RangeRead(db, {}, 1).entries
    if (entry !== undefined)
      throw createCorruptionError(path, 'it is a RocksDB database, but was not created by this engine')
    return true
  }
  if (!equalBytes(storedFormat, formatValue)) {
    throw createCorruptionError(
      path,
      `its format marker has the bytes ${[...storedFormat].join(' ')}, but this engine supports only ${formatValue.join(' ')}`,
    )
  }
  return false
}

async function writeFormat(db: RocksdbDatabase): Promise<void> {
  const batch = db.write({ capacity: 1 })
  batch.tryPut(formatKey, formatValue)
  await batch.flush()
  batch.destroy()
}
