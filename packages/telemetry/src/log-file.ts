import { readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, extname, join } from 'node:path'
import type { LogFileOptions } from '@stratakv/core'
import { type Clock, StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import type pino from 'pino'
import { loadPino } from '../commonjs.cjs'

/** The log file cannot be opened. */
export class LogFileError extends StrataError {
  readonly code = 'SERVER_LOG_FILE'
  readonly path: string
  constructor(path: string, options: { readonly cause: unknown }, configKey = 'log.file.filename') {
    const reason = errorMessage(options.cause)
    super(`${configKey}: cannot write ${path}: ${reason}`, options)
    this.path = path
  }
}

/** A destination for log lines. */
export interface LogOutput {
  /** Writes the line synchronously. Never throws: a line that cannot be written is dropped. */
  write(line: string): void
}

/**
 * Maximum number of buffered characters. After a failed write, lines are buffered, and writing them is retried when the
 * next line is logged. Lines that would exceed this limit are dropped.
 */
const maxBufferedChars = 64 * 1024
const dayMs = 86_400_000

type Destination = ReturnType<typeof pino.destination>

/** Synchronous, so that nothing is lost when the process exits. */
function openDestination(
  target: { readonly fd: number } | { readonly dest: string; readonly mkdir: true },
): Destination {
  const destination = loadPino().destination({ ...target, sync: true, maxLength: maxBufferedChars })
  destination.on('error', () => {})
  return destination
}

/** Writes to an open file descriptor, such as that of standard error. */
export function createFdOutput(fd: number): LogOutput {
  return openDestination({ fd })
}

/**
 * Writes to a file and rotates it by size, as TiKV does: `tikv.log` is renamed to `tikv-2026-11-25T22-28-14.123.log`
 * (UTC) and a new `tikv.log` is created. The actively maintained log rotation libraries are unsuitable: some write
 * asynchronously and lose the last lines in a crash, and others put a sequence number in the name of the active file,
 * which breaks `tail -F`.
 *
 * @throws LogFileError
 */
export function createRotatingOutput(
  { clock }: { readonly clock: Clock },
  options: LogFileOptions & { readonly configKey?: string },
): LogOutput & { close(): void } {
  const { path, maxSizeBytes } = options
  let destination: Destination
  let sizeBytes: number
  try {
    destination = openDestination({ dest: path, mkdir: true })
    sizeBytes = statSync(path).size
  } catch (cause) {
    throw new LogFileError(path, { cause }, options.configKey)
  }
  /** Timestamp in the name of the last rotated file. The next one is always later, so names never collide. */
  let lastRotationMs = 0

  const rotate = () => {
    lastRotationMs = Math.max(clock.unixMs(), lastRotationMs + 1)
    try {
      renameSync(path, backupPath(path, lastRotationMs))
      const next = openDestination({ dest: path, mkdir: true })
      destination.flushSync()
      destination.destroy()
      destination = next
      sizeBytes = 0
      removeOldBackups(options, clock.unixMs())
    } catch {
      // Keep writing to the old file, even if it was already renamed, and retry after another `maxSizeBytes`.
      sizeBytes = 0
    }
  }

  return {
    write(line) {
      const lineBytes = Buffer.byteLength(line)
      if (maxSizeBytes > 0 && sizeBytes > 0 && sizeBytes + lineBytes > maxSizeBytes) rotate()
      sizeBytes += lineBytes
      destination.write(line)
    },
    close: () => destination.destroy(),
  }
}

/** Formats a time as `2026-11-25T22-28-14.123`, like TiKV. Some file systems do not allow colons in names. */
function formatFileTimestamp(unixMs: number): string {
  return new Date(unixMs).toISOString().slice(0, -1).replaceAll(':', '-')
}

function parseFileTimestamp(stamp: string): number {
  return Date.parse(`${stamp.slice(0, 11)}${stamp.slice(11).replaceAll('-', ':')}Z`)
}

const stampPattern = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/

function backupPath(path: string, unixMs: number): string {
  const extension = extname(path)
  return join(dirname(path), `${basename(path, extension)}-${formatFileTimestamp(unixMs)}${extension}`)
}

/** Returns the rotated files to delete: those older than `maxDays`, and the oldest beyond `maxBackupCount`. */
export function expiredBackups(
  files: readonly string[],
  { path, maxDays, maxBackupCount }: LogFileOptions,
  unixMs: number,
): string[] {
  const extension = extname(path)
  const prefix = `${basename(path, extension)}-`
  const backups = files
    .filter((name) => name.startsWith(prefix) && name.endsWith(extension))
    .map((name) => ({ name, stamp: name.slice(prefix.length, name.length - extension.length) }))
    .filter(({ stamp }) => stampPattern.test(stamp))
    .sort((left, right) => (left.stamp < right.stamp ? 1 : -1))
  return backups
    .filter(
      ({ stamp }, index) =>
        (maxBackupCount > 0 && index >= maxBackupCount) ||
        (maxDays > 0 && parseFileTimestamp(stamp) < unixMs - maxDays * dayMs),
    )
    .map(({ name }) => name)
}

function removeOldBackups(options: LogFileOptions, unixMs: number): void {
  const directory = dirname(options.path)
  for (const name of expiredBackups(readdirSync(directory), options, unixMs))
    rmSync(join(directory, name), { force: true })
}
