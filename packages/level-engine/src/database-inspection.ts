import { copyFile, cp, link, mkdir, readdir, readFile, rename, stat, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { type Checksum, checkArgument, is, type KvEngine } from '@stratakv/core'
import { ClassicLevel } from 'classic-level'
import { checkLog, checkTable, type FileCorruption, markCorruptBlocks } from './file-check.ts'
import { openLevelEngine } from './level-engine.ts'
import { fromLevelError } from './level-errors.ts'
import { syncDirectory } from './wal-syncer.ts'

/** A corrupt file, with the first corruption found in it. */
export interface CorruptFile extends FileCorruption {
  readonly name: string
}

const tablePattern = /^\d+\.(?:ldb|sst)$/
const logPattern = /^(?:\d+\.log|MANIFEST-\d+)$/

const optionsCheck = is.object({ checksum: is.checksum })

/**
 * Verifies the checksums in all files of a closed database. Read-only. Missing files are detected only by opening the
 * database.
 *
 * @param onProgress called after each file
 * @throws FileIoError if a file cannot be read
 */
export async function inspectLevelFiles(
  options: { readonly checksum: Checksum },
  path: string,
  onProgress: (bytesDone: number, bytesTotal: number) => void = () => {},
): Promise<CorruptFile[]> {
  checkArgument('options', options, optionsCheck)
  checkArgument('path', path, is.string)
  checkArgument('onProgress', onProgress, is.function)
  const { checksum } = options
  try {
    return await inspect(checksum, path, onProgress)
  } catch (thrown) {
    throw fromLevelError(path, 'inspect', thrown)
  }
}

async function inspect(
  checksum: Checksum,
  path: string,
  onProgress: (bytesDone: number, bytesTotal: number) => void,
): Promise<CorruptFile[]> {
  const names = (await readdir(path)).filter((name) => tablePattern.test(name) || logPattern.test(name)).sort()
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(path, name))).size))
  const bytesTotal = sizes.reduce((total, size) => total + size, 0)
  let bytesDone = 0
  const corrupt: CorruptFile[] = []
  for (const [index, name] of names.entries()) {
    const file = await readFile(join(path, name))
    const corruption = tablePattern.test(name) ? checkTable(checksum, file) : checkLog(checksum, file)
    if (corruption !== undefined) corrupt.push({ name, ...corruption })
    bytesDone += sizes[index]!
    onProgress(bytesDone, bytesTotal)
  }
  return corrupt
}

/**
 * Opens a copy of a closed database for reading, because LevelDB modifies a database on open. The copy is created in
 * `scratch`, with symlinks to the immutable SST files and copies of the other files. `scratch` must not exist, and the
 * caller must remove it after closing the engine.
 *
 * @throws EngineCorruptionError with the path of the copy, or any other error that `openLevelEngine` throws
 */
export async function openLevelCopy(path: string, scratch: string): Promise<KvEngine> {
  checkArgument('path', path, is.string)
  checkArgument('scratch', scratch, is.string)
  try {
    await mkdir(scratch, { recursive: true })
    for (const name of await readdir(path)) {
      const [from, to] = [resolve(path, name), join(scratch, name)]
      if (name === 'LOCK' || (await stat(from)).isDirectory()) continue
      if (tablePattern.test(name)) await symlink(from, to).catch(() => copyFile(from, to))
      else await copyFile(from, to)
    }
  } catch (thrown) {
    throw fromLevelError(path, 'copy', thrown)
  }
  return openLevelEngine({ path: scratch })
}

/**
 * Copies a closed database to `backupPath`, which must not exist. SST files are immutable, so they are hard-linked
 * where the file system supports it.
 *
 * @throws FileIoError, NoSpaceError
 */
export async function backUpLevelDatabase(path: string, backupPath: string): Promise<void> {
  checkArgument('path', path, is.string)
  checkArgument('backupPath', backupPath, is.string)
  try {
    await mkdir(backupPath)
    for (const name of await readdir(path)) {
      const [from, to] = [join(path, name), join(backupPath, name)]
      if (tablePattern.test(name)) await link(from, to).catch(() => copyFile(from, to))
      else await cp(from, to, { recursive: true })
    }
    await syncDirectory(backupPath)
  } catch (thrown) {
    throw fromLevelError(path, 'copy', thrown)
  }
}

/**
 * Rebuilds a closed database from its readable SST and WAL files. Unreadable data is lost, and LevelDB does not report
 * which data was lost. The directory is first copied to `backupPath`; see {@link backUpLevelDatabase}.
 *
 * @throws FileIoError, NoSpaceError, EngineCorruptionError. If the backup fails, the database is unchanged
 */
export async function repairLevelDatabase(
  options: { readonly checksum: Checksum },
  path: string,
  backupPath: string,
): Promise<void> {
  checkArgument('options', options, optionsCheck)
  checkArgument('path', path, is.string)
  checkArgument('backupPath', backupPath, is.string)
  const { checksum } = options
  await backUpLevelDatabase(path, backupPath)
  try {
    for (const name of (await readdir(path)).filter((file) => tablePattern.test(file))) {
      const table = join(path, name)
      const marked = markCorruptBlocks(checksum, await readFile(table))
      if (marked === undefined) continue
      // Write a new file, because the old one may be hard-linked into the backup.
      await writeFile(`${table}.new`, marked, { flush: true })
      await rename(`${table}.new`, table)
    }
    await ClassicLevel.repair(path)
    await syncDirectory(path)
  } catch (thrown) {
    throw fromLevelError(path, 'repair', thrown)
  }
}
