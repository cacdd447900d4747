import { type FileLock, type FileSystem, parentDirectory, RaftLogCorruptionError } from '@stratakv/core'
import { type LogQueue, parseFileName } from './format/file-name.ts'
import type { RecoveryMode, SanitizedOptions } from './options.ts'

/** A log file, as its name describes it. */
export interface NamedFile {
  readonly seq: number
  readonly directory: string
  readonly path: string
}

/** The log files in the log's directories. */
export interface LogDirectoryContents {
  /** Oldest first, without a gap. */
  readonly append: readonly NamedFile[]
  readonly rewrite: readonly NamedFile[]
  readonly reserved: readonly NamedFile[]
}

/** Creates missing directories durably, and locks all directories against other engines. */
export async function lockDirectories(fileSystem: FileSystem, options: SanitizedOptions): Promise<FileLock[]> {
  const locks: FileLock[] = []
  try {
    for (const directory of directoriesOf(options)) {
      if ((await fileSystem.stat(directory)) === undefined) {
        await fileSystem.createDirectory(directory)
        await fileSystem.syncDirectory(parentDirectory(directory))
      }
      locks.push(await fileSystem.lock(`${directory}/LOCK`))
    }
    return locks
  } catch (error) {
    for (const lock of locks) await lock.release()
    throw error
  }
}

/** @throws RaftLogCorruptionError when a file is missing or is there twice */
export async function listLogFiles(fileSystem: FileSystem, options: SanitizedOptions): Promise<LogDirectoryContents> {
  const found: Record<LogQueue | 'reserved', NamedFile[]> = { append: [], rewrite: [], reserved: [] }
  for (const directory of directoriesOf(options)) {
    for (const { name, kind } of await fileSystem.list(directory)) {
      const parsed = kind === 'file' ? parseFileName(name) : undefined
      if (parsed !== undefined) found[parsed.kind].push({ seq: parsed.seq, directory, path: `${directory}/${name}` })
    }
  }
  for (const files of Object.values(found)) files.sort((left, right) => left.seq - right.seq)
  return {
    append: lastRun(found.append, options.recoveryMode),
    rewrite: lastRun(found.rewrite, options.recoveryMode),
    reserved: found.reserved,
  }
}

function directoriesOf({ directory, spillDirectory }: SanitizedOptions): string[] {
  return spillDirectory === undefined ? [directory] : [directory, spillDirectory]
}

/**
 * The files after the last gap. A purge removes the oldest file first, and each removal is durable before the next. So a gap is
 * not caused by a crash: somebody has removed a file that is still needed, or added an old one. (The Rust engine silently ignores
 * the files before a gap. We do so only in the mode that tolerates any corruption.)
 */
function lastRun(files: readonly NamedFile[], mode: RecoveryMode): readonly NamedFile[] {
  let start = files.length
  while (start > 0 && (start === files.length || files[start - 1]!.seq === files[start]!.seq - 1)) start--
  if (start === 0) return files
  const { seq, path } = files[start]!
  if (mode === 'tolerate-any-corruption') return files.slice(start)
  const isTwice = files[start - 1]!.seq === seq
  const detail = isTwice
    ? `the same file is there twice, also as ${files[start - 1]!.path}`
    : `the file before it is missing; the last that is there is ${files[start - 1]!.path}`
  throw new RaftLogCorruptionError(
    path,
    undefined,
    `${detail}. With raft-engine.recovery-mode = "tolerate-any-corruption" the log begins here`,
  )
}
