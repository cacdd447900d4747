import { access, mkdir, readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { equalBytes, MiB } from '@stratakv/core'
import { EntryRead } from './entry-read.ts'
import { formatKey, formatValue } from './key-space.ts'
import { makeDatabase, type RocksdbDatabase, walRecoveryMode } from './rocksdb-binding.ts'
import { defaultMaxMemtableCount, type RocksdbEngineOptions } from './rocksdb-engine-options.ts'
import { corruption, fromRocksdbError } from './rocksdb-errors.ts'
import { syncDirectory, WriteAheadLog } from './write-ahead-log.ts'

/** An open database of this engine, and the object that syncs its logs. */
export interface OpenedDatabase {
  readonly db: RocksdbDatabase
  readonly log: WriteAheadLog
}

export async function openDatabase(options: RocksdbEngineOptions): Promise<OpenedDatabase> {
  const path = resolve(options.path)
  await createDirectory(path)
  await checkManifest(path)
  const db = makeDatabase(path, {
    writeBufferSize: options.memtableBytes ?? MiB(32),
    maxWriteBufferNumber: options.maxMemtableCount ?? defaultMaxMemtableCount,
    maxBackgroundJobs: options.maxBackgroundJobCount ?? 2,
    maxOpenFiles: options.maxOpenFiles ?? 1000,
    blockCache: options.blockCache ?? true,
    // The cache is too small for the indexes of a large database. They are kept outside of it, and `maxOpenFiles` limits their size.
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
    // Called after the format is written, so that this write becomes durable too.
    return { db, log: await WriteAheadLog.watch(path) }
  } catch (thrown) {
    await db.close()
    throw fromRocksdbError(path, 'open', thrown)
  }
}

/**
 * Creates the directory and its missing parents, and makes their names durable, because RocksDB only syncs what is inside the directory. It does
 * not use the option `recursive` of `mkdir`, because Node 20 would then try for ever where the system allows no directories, as in /proc.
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
 * Refuses a directory that RocksDB would damage. If the file CURRENT is missing, RocksDB creates a new database and removes all tables of the
 * old one. And RocksDB would convert a database of LevelDB, so that LevelDB could not read it any more.
 */
export async function checkManifest(path: string): Promise<void> {
  const names = await readdir(path)
  if (!names.includes('CURRENT')) {
    const orphan = names.find((name) => /^\d+\.(?:ldb|sst|log)$/.test(name))
    if (orphan === undefined) return
    throw corruption(join(path, 'CURRENT'), `it is missing, but ${orphan} is there`)
  }
  // RocksDB writes IDENTITY, synced, before CURRENT; LevelDB has no such file.
  if (!names.includes('IDENTITY')) throw corruption(path, 'it holds a database, but not one of RocksDB')
  const current = await readFile(join(path, 'CURRENT'), 'latin1')
  const name = /^(MANIFEST-\d+)\n$/.exec(current)?.[1]
  if (name === undefined) {
    const found = JSON.stringify(current.slice(0, 40))
    throw corruption(join(path, 'CURRENT'), `it holds ${found}, not the name of a manifest`)
  }
  const manifest = join(path, name)
  await access(manifest).catch((cause: unknown) => {
    throw corruption(manifest, 'CURRENT names it, but it is missing', cause)
  })
}

/** Returns true if the database is new, and so has no format yet. @throws EngineCorruptionError if it is not a database of this engine */
export async function checkFormat(db: RocksdbDatabase, path: string): Promise<boolean> {
  const batch = db.read({ capacity: 1, autoDestroy: true })
  const reading = batch.get(formatKey)
  batch.tryFlush()
  const written = await reading
  if (written === null) {
    const [entry] = await new EntryRead(db, {}, 1).entries
    if (entry !== undefined) throw corruption(path, 'it is a RocksDB database, but not one of this engine')
    return true
  }
  if (!equalBytes(written, formatValue)) {
    throw corruption(path, `its format is ${[...written].join(' ')}, and this engine knows ${formatValue.join(' ')}`)
  }
  return false
}

async function writeFormat(db: RocksdbDatabase): Promise<void> {
  const batch = db.write({ capacity: 1 })
  batch.tryPut(formatKey, formatValue)
  await batch.flush()
  batch.destroy()
}
