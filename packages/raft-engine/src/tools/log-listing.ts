import type { FileSystem } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type LogQueue, logQueueCheck, parseFileName } from '../format/file-name.ts'
import { RaftEngineError } from '../raft-engine-error.ts'

/** A log file found in a directory listing. */
export interface LogFile {
  readonly path: string
  readonly queue: LogQueue
  readonly seq: number
  readonly sizeBytes: number
}

export interface LogListing {
  /**
   * The files that recovery reads: in each queue, those after the last gap in the sequence numbers. Rewrite files come
   * first; each queue is sorted by sequence number.
   */
  readonly files: readonly LogFile[]
  /**
   * Files before a sequence gap or a duplicated sequence number. The cause is a lost file, or a crash during recycling.
   * The Rust raft-engine ignores these files. StrataKV rejects the log, except in `tolerate-any-corruption` mode.
   */
  readonly skipped: readonly LogFile[]
  /** Total size of `files`. */
  readonly totalBytes: number
}

/** @throws RAFT_ENGINE_LOG_NOT_FOUND, FileNotFoundError */
export async function listLog(fs: FileSystem, paths: readonly string[]): Promise<LogListing> {
  const found = (await Promise.all(paths.map((path) => findLogFiles(fs, path)))).flat()
  if (found.length === 0) throw new RaftEngineError('RAFT_ENGINE_LOG_NOT_FOUND', `no log files at ${paths.join(', ')}`)
  const queues = (['rewrite', 'append'] as const).map((queue) =>
    splitAtLastGap(found.filter((file) => file.queue === queue).toSorted((left, right) => left.seq - right.seq)),
  )
  const files = queues.flatMap(({ contiguous }) => contiguous)
  return {
    files,
    skipped: queues.flatMap(({ skipped }) => skipped),
    totalBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  }
}

async function findLogFiles(fs: FileSystem, path: string): Promise<LogFile[]> {
  const stat = await fs.stat(path)
  const names = stat?.kind === 'file' ? [baseName(path)] : (await fs.list(path)).map(({ name }) => name)
  const files: LogFile[] = []
  for (const name of names) {
    const parsed = parseFileName(name)
    if (parsed === undefined || parsed.kind === 'reserved') continue
    const filePath = stat?.kind === 'file' ? path : `${path}/${name}`
    const fileStat = await fs.stat(filePath)
    if (fileStat?.kind !== 'file') continue
    files.push({ path: filePath, queue: parsed.kind, seq: parsed.seq, sizeBytes: fileStat.sizeBytes })
  }
  return files
}

/** The name of a file without its directory. */
function baseName(path: string): string {
  return path.split(/[/\\]/).at(-1)!
}

/**
 * Splits files, sorted by sequence number, at the last gap. If two files have the same number, the file from the later
 * entry of `paths` is kept in the log.
 */
function splitAtLastGap(files: readonly LogFile[]): { contiguous: readonly LogFile[]; skipped: readonly LogFile[] } {
  let start = Math.max(files.length - 1, 0)
  while (start > 0 && files[start - 1]!.seq + 1 === files[start]!.seq) start--
  return { contiguous: files.slice(start), skipped: files.slice(0, start) }
}

export const logFileCheck = is.having<LogFile>({
  path: is.string,
  queue: logQueueCheck,
  seq: is.anyNumber,
  sizeBytes: is.anyNumber,
})
