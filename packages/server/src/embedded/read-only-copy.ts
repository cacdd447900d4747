import { existsSync, rmSync } from 'node:fs'
import {
  chmod,
  copyFile,
  type FileHandle,
  mkdir,
  mkdtemp,
  open,
  readdir,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FileLockedError } from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import { lockFileShared, toFileError } from '@stratakv/file-io/internal'
import { lockFileName, ownEntries, socketFileName } from '../data-directory/data-directory.ts'
import { DataDirectoryInUseError } from '../data-directory/errors.ts'

/** RocksDB never modifies these files, and they hold nearly all data. */
const immutableFiles = /\.(sst|blob)$/

export interface ReadOnlyCopy {
  readonly path: string
  remove(): Promise<void>
}

/**
 * Makes a directory that cannot be written to usable by a node, which has to write when it recovers and elects leaders.
 * The temporary copy links to the data files, and has its own logs and metadata. Writers are locked out only until
 * those are copied and the data files are open. An open file stays readable even if a writer deletes it.
 *
 * @throws DataDirectoryInUseError, FileIoError
 */
export async function createReadOnlyCopy(directory: string): Promise<ReadOnlyCopy> {
  const names = await readdir(directory)
  const lock = !names.includes(lockFileName)
    ? undefined
    : await lockFileShared(join(directory, lockFileName)).catch((cause) => {
        throw cause instanceof FileLockedError ? new DataDirectoryInUseError(directory, cause.holder, { cause }) : cause
      })

  let path: string | undefined
  const dataFiles = new Map<string, FileHandle>()
  const removeOnExit = () => rmSync(path!, { recursive: true, force: true })
  const remove = async () => {
    process.off('exit', removeOnExit)
    await releaseAll([() => path && rm(path, { recursive: true, force: true }), ...dataFiles.values()])
  }

  try {
    try {
      path = await mkdtemp(join(tmpdir(), 'stratakv-read-only-'))
      process.on('exit', removeOnExit)
      await copyTree(directory, path, dataFiles, (name) => ownEntries.includes(name) && name !== socketFileName)
    } finally {
      await lock?.release()
    }
    for (const [target, file] of dataFiles) await linkOpenFile(file, target)
    return { path, remove }
  } catch (error) {
    await remove()
    throw toFileError(error, (error as NodeJS.ErrnoException).path ?? directory, 'copy')
  }
}

/** Only Linux has a path for an open file that has been deleted. Other systems need a copy. */
async function linkOpenFile(file: FileHandle, target: string): Promise<void> {
  const source = `/proc/self/fd/${file.fd}`
  if (existsSync(source)) await symlink(source, target)
  else await writeFile(target, file.createReadStream())
}

/** Opens the data files instead of copying them, and adds them to `dataFiles` by their paths in the copy. */
async function copyTree(
  from: string,
  to: string,
  dataFiles: Map<string, FileHandle>,
  isIncluded = (_name: string) => true,
): Promise<void> {
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)]
    if (!isIncluded(entry.name)) continue
    if (entry.isDirectory()) await mkdir(target).then(() => copyTree(source, target, dataFiles))
    else if (immutableFiles.test(entry.name)) dataFiles.set(target, await open(source))
    else await copyFile(source, target).then(() => chmod(target, 0o600))
  }
}
