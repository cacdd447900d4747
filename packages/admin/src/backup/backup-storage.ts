import { dirname } from 'node:path'
import type { File, FileSystem } from '@stratakv/core'
import { parentDirectory } from '@stratakv/core/internal'

/** A file that is either read, or written once from start to end. `sync` completes it: nothing can be appended later. */
export type BackupFile = Pick<File, 'sizeBytes' | 'readAt' | 'append' | 'sync' | 'close'>

/** The part of {@link FileSystem} that an object store can provide. It cannot rename, but writes objects atomically. */
export interface ObjectStorage
  extends Pick<FileSystem, 'stat' | 'list' | 'remove' | 'createDirectory' | 'syncDirectory' | 'lock'> {
  open(path: string, mode: 'read' | 'create-new'): Promise<BackupFile>
  /** Creates or replaces a file, atomically and durably. */
  put(path: string, bytes: Uint8Array): Promise<void>
}

/** Where the files of backups are. */
export type BackupStorage = FileSystem | ObjectStorage

export function isS3(path: string): boolean {
  return path.startsWith('s3://')
}

/** Creates or replaces a file, atomically and durably. On a file system, a crash may leave `path.new` behind. */
export async function writeWholeFile(fs: BackupStorage, path: string, bytes: Uint8Array): Promise<void> {
  if ('put' in fs) return fs.put(path, bytes)
  const file = await fs.open(`${path}.new`, 'create')
  try {
    await file.truncate(0)
    await file.append([bytes])
    await file.sync('all')
  } finally {
    await file.close()
  }
  await fs.rename(`${path}.new`, path)
  await fs.syncDirectory(parentDirectory(path))
}

/** Creates a directory and its missing parents, so that they survive a power failure. */
export async function createDurableDirectory(fs: BackupStorage, path: string): Promise<void> {
  if (isS3(path) || (await fs.stat(path))?.kind === 'directory') return
  const parent = dirname(path)
  if (parent !== path) await createDurableDirectory(fs, parent)
  await fs.createDirectory(path)
  await fs.syncDirectory(parent)
}
