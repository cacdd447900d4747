import { close, constants, fstatSync, mkdirSync, open, openSync } from 'node:fs'
import { readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, extname, join } from 'node:path'
import { promisify } from 'node:util'
import type { LogFileOptions } from '@stratakv/core'
import { type Clock, StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { type LogOutput, type LogOutputDeps, type LogTarget, QueuedOutput } from './log-output.ts'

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

const dayMs = 86_400_000

/**
 * Writes to a file and rotates it by size, as TiKV does: `tikv.log` is renamed to `tikv-2026-11-25T22-28-14.123.log`
 * (UTC) and a new `tikv.log` is created. The actively maintained log rotation libraries are unsuitable: some block or
 * buffer without limit, and others put a sequence number in the name of the active file,
 * which breaks `tail -F`.
 *
 * @throws LogFileError
 */
export function createRotatingOutput(
  deps: LogOutputDeps,
  options: LogFileOptions & { readonly configKey?: string },
): LogOutput & { close(): Promise<void> } {
  let file: RotatingFile | undefined
  let output: QueuedOutput
  try {
    file = new RotatingFile(deps.clock, options)
    output = new QueuedOutput(deps, file)
  } catch (cause) {
    if (file !== undefined) close(file.fd, () => {})
    throw new LogFileError(options.path, { cause }, options.configKey)
  }
  let closing: Promise<void> | undefined
  return {
    write: (line) => output.write(line),
    flush: () => output.flush(),
    close: () => (closing ??= output.close().then(() => close(file.fd, () => {}))),
  }
}

class RotatingFile implements LogTarget {
  fd: number
  readonly #clock: Clock
  readonly #options: LogFileOptions
  #sizeBytes: number
  /** Timestamp in the name of the last rotated file. The next one is always later, so names never collide. */
  #lastRotationMs = 0

  constructor(clock: Clock, options: LogFileOptions) {
    this.#clock = clock
    this.#options = options
    mkdirSync(dirname(options.path), { recursive: true })
    // The first call waits for the reader of a FIFO, without which the second would fail.
    const blocking = openSync(options.path, 'a')
    try {
      this.#sizeBytes = fstatSync(blocking).size
      this.fd = openSync(options.path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK)
    } finally {
      close(blocking, () => {})
    }
  }

  async makeRoom(bytes: number): Promise<number> {
    const maxBytes = this.#options.maxSizeBytes || Number.POSITIVE_INFINITY
    if (this.#sizeBytes > 0 && this.#sizeBytes + bytes > maxBytes) {
      // After a failure, the old file stays in use even if it was renamed, for another `maxSizeBytes`.
      await this.#rotate().catch(() => {})
      this.#sizeBytes = 0
    }
    return maxBytes - this.#sizeBytes
  }

  onWritten(bytes: number): void {
    this.#sizeBytes += bytes
  }

  async #rotate(): Promise<void> {
    const { path } = this.#options
    this.#lastRotationMs = Math.max(this.#clock.unixMs(), this.#lastRotationMs + 1)
    await rename(path, backupPath(path, this.#lastRotationMs))
    const previous = this.fd
    this.fd = await promisify(open)(path, 'a')
    close(previous, () => {})

    const directory = dirname(path)
    for (const name of expiredBackups(await readdir(directory), this.#options, this.#clock.unixMs()))
      await rm(join(directory, name), { force: true })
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
