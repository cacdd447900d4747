import { access, mkdir, readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { MiB } from '@stratakv/core'
import { ClassicLevel } from 'classic-level'
import { formatVersion, formatVersionKey } from './key-space.ts'
import type { LevelEngineOptions } from './level-engine-options.ts'
import { createCorruptionError, fromLevelError } from './level-errors.ts'
import { LevelFlowControlFactors } from './level-flow-control-factors.ts'
import { syncDirectory, WalSyncer } from './wal-syncer.ts'
import type { LevelDatabase } from './write-queue.ts'

/**
 * Target SST file size. LevelDB's default of 2 MiB would need 500 open files per GiB. An 8 MiB file still compacts in
 * under a second.
 */
const tableFileBytes = MiB(8)

/** An open database with its WAL syncer and flow control factors. */
export interface OpenedDatabase {
  readonly db: LevelDatabase
  readonly walSyncer: WalSyncer
  readonly flowControlFactors: LevelFlowControlFactors
}

export async function openDatabase(options: LevelEngineOptions): Promise<OpenedDatabase> {
  const path = resolve(options.path)
  await createDirectory(path)
  await checkManifest(path)
  const db: LevelDatabase = new ClassicLevel<Uint8Array, Uint8Array>(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    cacheSize: options.blockCacheBytes ?? MiB(64),
    writeBufferSize: options.memtableBytes ?? MiB(32),
    compression: options.compression ?? true,
    maxOpenFiles: options.maxOpenFiles ?? 1000,
    maxFileSize: tableFileBytes,
  })
  try {
    await db.open()
  } catch (thrown) {
    throw fromLevelError(path, 'open', thrown)
  }
  try {
    await checkFormat(db, path)
    return { db, flowControlFactors: new LevelFlowControlFactors(db), walSyncer: await WalSyncer.watch(path) }
  } catch (thrown) {
    await db.close()
    throw fromLevelError(path, 'open', thrown)
  }
}

/**
 * Durably creates the directory and its missing parents, because LevelDB syncs only the directory's contents. Avoids
 * the `recursive` option of `mkdir`, because it makes Node 20 loop forever in places where directories cannot be
 * created, such as /proc.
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
 * Throws if the MANIFEST or CURRENT is missing, because LevelDB handles both badly. It reports a missing MANIFEST as a
 * plain I/O error. Without CURRENT, it creates a new database and deletes all SST files of the old one. So a directory
 * with SST or WAL files but no CURRENT is rejected here.
 */
async function checkManifest(path: string): Promise<void> {
  let current: string
  try {
    current = await readFile(join(path, 'CURRENT'), 'latin1')
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw fromLevelError(path, 'open', thrown)
    const orphan = (await readdir(path)).find((name) => /^\d+\.(?:ldb|sst|log)$/.test(name))
    if (orphan !== undefined)
      throw createCorruptionError(join(path, 'CURRENT'), `file is missing, but ${orphan} exists`, thrown)
    return
  }
  const name = /^(MANIFEST-\d+)\n$/.exec(current)?.[1]
  if (name === undefined)
    throw createCorruptionError(
      join(path, 'CURRENT'),
      `file contains ${JSON.stringify(current.slice(0, 40))} instead of a MANIFEST name`,
    )
  const manifest = join(path, name)
  await access(manifest).catch((cause: unknown) => {
    throw createCorruptionError(manifest, 'CURRENT refers to it, but it is missing', cause)
  })
}

async function checkFormat(db: LevelDatabase, path: string): Promise<void> {
  const storedVersion = await db.get(formatVersionKey)
  if (storedVersion === undefined) {
    const [entry] = await db.iterator({ limit: 1 }).all()
    if (entry !== undefined)
      throw createCorruptionError(path, 'it is a LevelDB database, but was not created by this engine')
    await db.put(formatVersionKey, Uint8Array.of(formatVersion), { sync: true })
  } else if (storedVersion.length !== 1 || storedVersion[0] !== formatVersion) {
    throw createCorruptionError(
      path,
      `its format is version ${storedVersion.join(' ')}, but this engine supports only version ${formatVersion}`,
    )
  }
}
