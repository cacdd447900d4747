import { constants, copyFile, link, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { columnFamilies, emptyBytes, type FileSystem, type KvEngine } from '@stratakv/core'
import { openRocksdbEngine, resetSyncMarker } from '@stratakv/rocksdb-engine'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import {
  engineDirectory,
  engineOfFiles,
  engineUnavailableError,
  findRocksdbFailure,
  sqliteDirectory,
} from '@stratakv/server/internal'

/** The database of a stopped store, and its engine's functions, which also work on a copy. */
export interface EngineFiles {
  readonly path: string
  /** Where the files belong in a copy of `kv/`. */
  readonly subdirectory: string
  open(options: { readonly path: string; readonly readOnly?: boolean }): Promise<KvEngine>
  resetSyncMarker(path: string): Promise<void>
}

/** @param directory a data directory with a built-in engine @throws SERVER_ENGINE_UNAVAILABLE */
export async function findEngineFiles(fs: FileSystem, directory: string): Promise<EngineFiles> {
  const enginePath = `${directory}/${engineDirectory}`
  if ((await engineOfFiles(fs, enginePath)) === 'sqlite') {
    const { openSqliteEngine: open, resetSyncMarker } = await import('@stratakv/sqlite-engine')
    return { path: join(enginePath, sqliteDirectory), subdirectory: sqliteDirectory, open, resetSyncMarker }
  }
  const failure = await findRocksdbFailure(directory)
  if (failure !== undefined) throw engineUnavailableError(directory, failure)
  return { path: await findDatabaseDirectory(enginePath), subdirectory: '', open: openRocksdbEngine, resetSyncMarker }
}

/** Copies a closed database to a new directory that can replace `kv/`. SST and blob files never change, so they are hard-linked if possible. */
export async function copyEngineFiles({ path: from, subdirectory }: EngineFiles, copyPath: string): Promise<void> {
  const to = join(copyPath, subdirectory)
  await mkdir(to, { recursive: true })
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (entry.isDirectory()) continue
    const [source, target] = [join(from, entry.name), join(to, entry.name)]
    if (/\.(sst|blob)$/.test(entry.name)) await link(source, target).catch(() => copyFile(source, target))
    else await copyFile(source, target, constants.COPYFILE_FICLONE)
  }
}

/**
 * Reads all entries. That checks the files, because both engines verify the checksum of every block or page that they read.
 * @throws EngineCorruptionError
 */
export async function readAllEntries(
  engine: KvEngine,
  onProgress?: (doneBytes: number, totalBytes: number) => void,
): Promise<void> {
  const sizes = await Promise.all(columnFamilies.map((cf) => engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)))
  const totalBytes = sizes.reduce((sum, size) => sum + size)
  let doneBytes = 0
  for (const [index, cf] of columnFamilies.entries()) {
    const iterator = engine.iterate(cf)
    for (let found = await iterator.seekToFirst(); found;) found = await iterator.next()
    doneBytes += sizes[index]!
    onProgress?.(doneBytes, totalBytes)
  }
}
