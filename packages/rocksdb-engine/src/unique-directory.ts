import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { KvEngine } from '@stratakv/core'
import { findUnflushedDatabase } from './database.ts'
import { openEngine } from './rocksdb-engine.ts'
import type { RocksdbEngineOptions } from './rocksdb-engine-options.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'

/*
 * RocksDB creates and deletes files by path, also when it closes. If a directory is removed or moved while it is open,
 * RocksDB therefore destroys the next database at that path. To prevent that, a node's database is in a subdirectory
 * whose name no other database has, and no copy from before it was opened.
 */
const closedName = 'db'

/** Returns the directory of the database in `parent`. That is `parent` itself if RocksDB's files have been put there. */
export async function findDatabaseDirectory(parent: string): Promise<string> {
  const names = await readdir(parent).catch((error): string[] => {
    if (error.code !== 'ENOENT') throw fromRocksdbError(parent, 'open', error)
    return []
  })
  const candidates = names.filter((each) => /^db(-[0-9a-f]+)?$/.test(each))
  // `Database.abandon` may leave a directory without a database.
  const name = candidates.find((each) => existsSync(join(parent, each, 'CURRENT'))) ?? candidates[0]
  return name === undefined && names.includes('CURRENT') ? parent : join(parent, name ?? closedName)
}

/**
 * Opens the database in `options.path`, under a unique name until it is closed. The caller must hold a lock that keeps
 * other processes out.
 *
 * @throws the errors of `openRocksdbEngine`
 */
export async function openInUniqueDirectory(options: RocksdbEngineOptions): Promise<KvEngine> {
  const found = await findDatabaseDirectory(options.path)
  if (found === options.path) return openEngine(options, { isLocked: true })
  const closedPath = join(options.path, closedName)
  const moveAway = async (path: string) =>
    path !== closedPath &&
    rename(path, closedPath).then(
      () => true,
      () => false,
    )

  // The fault that stopped the last engine may also have kept it from renaming its directory.
  const failed = findUnflushedDatabase(found)
  if (failed !== undefined && (await moveAway(found))) {
    failed.abandon()
    return openInUniqueDirectory(options)
  }

  // A database that was not closed keeps its name: after an error, RocksDB may still have it open.
  let path = found === closedPath ? `${closedPath}-${randomBytes(4).toString('hex')}` : found
  if (path !== found)
    await rename(found, path).catch((error) => {
      // OverlayFS cannot rename a directory that comes with the image.
      if (error.code === 'EXDEV') path = found
      else if (error.code !== 'ENOENT') throw fromRocksdbError(found, 'rename', error)
    })
  return openEngine({ ...options, path }, { isLocked: true, moveAway: () => moveAway(path) })
}
