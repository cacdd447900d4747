import { readFile } from 'node:fs/promises'
import type { BackupProgress } from '@stratakv/admin'
import { composeTimestamp, physicalMs, StrataError, type Timestamp } from '@stratakv/core'
import { parseDuration, parseSize } from '@stratakv/server/internal'
import { Option } from 'commander'
import { flagValueError } from './flag-value.ts'

/** The PD address of a node with the default configuration. */
export const defaultPdAddress = '127.0.0.1:2379'

/** @throws STRATAKV_FLAG_VALUE */
export function parseEndpoints(text: string): string[] {
  const endpoints = text
    .split(',')
    .map((endpoint) => endpoint.trim())
    .filter((endpoint) => endpoint !== '')
  if (endpoints.length === 0) throw flagValueError('--pd', text, 'addresses such as 127.0.0.1:2379,127.0.0.2:2379')
  return endpoints
}

/** A flag that may be given several times, and has an array of values. */
export function repeatableOption(flags: string, description: string): Option {
  return new Option(flags, `${description}; may be repeated`).argParser((value, previous: string[] = []) => [
    ...previous,
    value,
  ])
}

export const identityOption = () =>
  repeatableOption('--identity <file>', 'file with the private key of an encrypted backup')

/** @throws STRATAKV_FLAG_VALUE */
export function readIdentityFiles(paths: readonly string[] | undefined): Promise<string[]> | undefined {
  const read = (path: string) =>
    readFile(path, 'utf8').catch((error) => {
      const shown = /^AGE-SECRET-KEY-/i.test(path) ? 'AGE-SECRET-KEY-…' : path
      throw flagValueError('--identity', shown, `the path of a readable file (${error.code})`)
    })
  return paths && Promise.all(paths.map(read))
}

/** Parses a TSO timestamp or a time such as `2026-11-25T22:28:14Z`. Without a zone it is local. @throws STRATAKV_FLAG_VALUE */
export function parseTimestampFlag(text: string, flag = '--at'): Timestamp {
  if (/^\d{10,19}$/.test(text)) return BigInt(text)
  // `Date.parse` would guess what other texts mean, take a date without a time for UTC, and read February 30 as March 2.
  const date = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?$/.exec(text)?.[1]
  const unixMs = Date.parse(text)
  if (date === undefined || !(unixMs >= 0 && unixMs < 2 ** 46) || !new Date(date).toISOString().startsWith(date))
    throw flagValueError(flag, text, 'a TSO timestamp or a time such as 2026-11-25T22:28:14Z')
  return composeTimestamp(unixMs, 0)
}

/** Formats a timestamp with its time in UTC. */
export function formatTimestamp(ts: Timestamp): string {
  return `${ts} (${new Date(physicalMs(ts)).toISOString()})`
}

/** @throws STRATAKV_FLAG_VALUE */
export function parseSizeFlag(
  flag: string,
  text: string,
  limits: { readonly min: number; readonly max: number },
): number {
  const bytes = parseSize(text)
  if (bytes === undefined || bytes < limits.min || bytes > limits.max) {
    throw flagValueError(flag, text, `a size such as 64MiB, from ${limits.min} to ${limits.max} bytes`)
  }
  return bytes
}

/** Parses a duration into seconds, rounded up. @throws STRATAKV_FLAG_VALUE */
export function parseSecondsFlag(flag: string, text: string): number {
  const durationMs = parseDuration(text)
  if (durationMs === undefined || durationMs < 1000)
    throw flagValueError(flag, text, 'a duration of at least 1s, such as 1h')
  return Math.ceil(durationMs / 1000)
}

/** @throws STRATAKV_FLAG_VALUE */
export function parseCountFlag(flag: string, text: string, max: number): number {
  const count = /^\d{1,6}$/.test(text) ? Number(text) : 0
  if (count < 1 || count > max) throw flagValueError(flag, text, `an integer from 1 to ${max}`)
  return count
}

/** Formats progress as `restoring: 1234 pairs, 5.6 MiB of 9.1 MiB (61%)`. */
export function formatProgress({ phase, count, bytes, totalBytes, checkpoint }: BackupProgress): string {
  if (checkpoint !== undefined) return `${phase}: ${count} changes, checkpoint ${formatTimestamp(checkpoint)}`
  const percent = totalBytes === undefined || totalBytes === 0 ? '' : ` (${Math.floor((100 * bytes) / totalBytes)}%)`
  const total = totalBytes === undefined ? '' : ` of ${formatMebibytes(totalBytes)}${percent}`
  return `${phase}: ${count} pairs, ${formatMebibytes(bytes)}${total}`
}

function formatMebibytes(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`
}

/** The exit code that a shell reports for a process terminated by SIGINT. */
const interruptedExitCode = 130

/**
 * Runs an interruptible command. Errors are printed to standard error and set exit code 1. The first Ctrl-C (or
 * SIGTERM) aborts `signal`, so that the command stops gracefully and keeps its progress. A second one terminates the
 * process immediately.
 */
export async function runInterruptibly(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const abortController = new AbortController()
  const interrupt = () => abortController.abort()
  const signals = ['SIGINT', 'SIGTERM'] as const
  for (const name of signals) process.once(name, interrupt)
  try {
    await work(abortController.signal)
  } catch (error) {
    const isInterrupted = abortController.signal.aborted
    const message = isInterrupted ? 'interrupted: run the same command again to resume' : describeError(error)
    process.stderr.write(`error: ${message}\n`)
    process.exitCode = isInterrupted ? interruptedExitCode : 1
  } finally {
    for (const name of signals) process.off(name, interrupt)
  }
}

/** The backup guide lists errors by their codes. */
function describeError(error: unknown): string | undefined {
  if (!(error instanceof StrataError)) return error instanceof Error ? error.stack : String(error)
  return /^(BACKUP|RESTORE)_/.test(error.code) ? `${error.message} [${error.code}]` : error.message
}
