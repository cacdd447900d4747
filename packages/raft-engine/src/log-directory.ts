import { type FileLock, type FileSystem, RaftLogCorruptionError } from '@stratakv/core'
import { parentDirectory, releaseAll } from '@stratakv/core/internal'
import { type LogQueue, parseFileName } from './format/file-name.ts'
import type { LogTruncation } from './listener.ts'
import type { RecoveryMode, SanitizedOptions } from './options.ts'

/** A log file found in a directory listing. */
export interface LogFileInfo {
  readonly seq: number
  readonly directory: string
  readonly path: string
}

/** The log files in the log's directories. */
export interface LogDirectoryContents {
  /** Sorted oldest first, with consecutive sequence numbers. */
  readonly append: readonly LogFileInfo[]
  readonly rewrite: readonly LogFileInfo[]
  readonly reserved: readonly LogFileInfo[]
}

/** Creates missing directories durably, and locks each directory so that no other engine instance can open it. */
export async function lockDirectories(fileSystem: FileSystem, options: SanitizedOptions): Promise<FileLock[]> {
  const locks: FileLock[] = []
  try {
    for (const directory of logDirectories(options)) {
      if ((await fileSystem.stat(directory)) === undefined) {
        await fileSystem.createDirectory(directory)
        await fileSystem.syncDirectory(parentDirectory(directory))
      }
      locks.push(await fileSystem.lock(`${directory}/LOCK`))
    }
    return locks
  } catch (error) {
    await releaseAll(locks)
    throw error
  }
}

/** @throws RaftLogCorruptionError if a file is missing or duplicated */
export async function listLogFiles(
  fileSystem: FileSystem,
  options: SanitizedOptions,
  report: (truncation: LogTruncation) => void,
): Promise<LogDirectoryContents> {
  const found: Record<LogQueue | 'reserved', LogFileInfo[]> = { append: [], rewrite: [], reserved: [] }
  for (const directory of logDirectories(options)) {
    for (const { name, kind } of await fileSystem.list(directory)) {
      const parsed = kind === 'file' ? parseFileName(name) : undefined
      if (parsed !== undefined) found[parsed.kind].push({ seq: parsed.seq, directory, path: `${directory}/${name}` })
    }
  }
  for (const files of Object.values(found)) files.sort((left, right) => left.seq - right.seq)

  for (const files of [found.append, found.rewrite]) {
    const ignoredCount = files.length - filesAfterLastGap(files, options.recoveryMode).length
    for (const { path } of files.splice(0, ignoredCount)) {
      const lengthBytes = (await fileSystem.stat(path))!.sizeBytes
      const detail = 'the file is ignored, because a later file is missing or duplicated'
      report({ kind: 'corruption', path, offset: 0, lengthBytes, detail, backupPath: path })
    }
  }
  return found
}

function logDirectories({ directory, spillDirectory }: SanitizedOptions): string[] {
  return spillDirectory === undefined ? [directory] : [directory, spillDirectory]
}

/**
 * Returns the files after the last gap in the sequence numbers. A crash cannot cause a gap, because a purge removes the
 * oldest file first and makes each removal durable before the next. A gap therefore means that someone deleted a needed
 * file or restored an old file. (TiKV's Raft Engine silently ignores the files before a gap. We do so only in
 * `tolerate-any-corruption` mode.)
 */
function filesAfterLastGap(files: readonly LogFileInfo[], mode: RecoveryMode): readonly LogFileInfo[] {
  let start = files.length
  while (start > 0 && (start === files.length || files[start - 1]!.seq === files[start]!.seq - 1)) start--
  if (start === 0) return files
  const { seq, path } = files[start]!
  if (mode === 'tolerate-any-corruption') return files.slice(start)
  const isDuplicate = files[start - 1]!.seq === seq
  const detail = isDuplicate
    ? `duplicate log file, also found at ${files[start - 1]!.path}`
    : `the preceding log file is missing; the last file before the gap is ${files[start - 1]!.path}`
  throw new RaftLogCorruptionError(
    path,
    undefined,
    `${detail}. Set raft-engine.recovery-mode = "tolerate-any-corruption" to start the log at this file`,
  )
}
