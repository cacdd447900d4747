import { StrataError, systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import type { LogToolDeps, LogToolOptions, LogToolProgress } from '@stratakv/raft-engine/tools'
import type { Command } from 'commander'
import { ProgressLine } from '../progress-line.ts'

/** Flags of every command that works on a Raft log. */
export interface LogFlags {
  readonly spillDir?: string
  readonly json?: boolean
}

/** Exit codes. Scripts depend on them, so they must not change. `findings`: the log has problems or pending repairs. */
export const logExitCodes = { ok: 0, findings: 1, failed: 2, interrupted: 130 } as const

export function withLogFlags(command: Command): Command {
  return command
    .argument('<path>', 'the log directory, or one of its files')
    .option('--spill-dir <dir>', 'the spill directory of the log, if any')
}

/**
 * Runs `work` on a Raft log and uses its result as the process exit code. If `work` fails, prints the error and sets
 * exit code 2. The first Ctrl-C (or SIGTERM) aborts the `signal` that is passed to `work`, so that the command stops
 * gracefully.
 */
export async function runOnLog(
  path: string,
  flags: LogFlags,
  work: (deps: LogToolDeps, options: LogToolOptions) => Promise<number>,
): Promise<void> {
  const progressLine = new ProgressLine(process.stderr, systemClock())
  const abortController = new AbortController()
  const interrupt = () => abortController.abort()
  const signals = ['SIGINT', 'SIGTERM'] as const
  for (const name of signals) process.once(name, interrupt)

  try {
    process.exitCode = await work(
      { fileSystem: createNodeFileSystem() },
      {
        paths: flags.spillDir === undefined ? [path] : [path, flags.spillDir],
        onProgress: (progress) => progressLine.show(formatProgress(progress)),
        signal: abortController.signal,
      },
    )
    progressLine.end()
  } catch (error) {
    progressLine.end()
    process.exitCode = abortController.signal.aborted ? logExitCodes.interrupted : logExitCodes.failed
    printFailure(path, flags, abortController.signal.aborted ? 'interrupted' : error)
  } finally {
    for (const name of signals) process.off(name, interrupt)
  }
}

function printFailure(path: string, flags: LogFlags, error: unknown): void {
  const text = error instanceof StrataError ? error.message : error instanceof Error ? error.stack : String(error)
  if (flags.json) {
    const code = error instanceof StrataError ? error.code : error === 'interrupted' ? 'INTERRUPTED' : 'UNEXPECTED'
    process.stdout.write(`${JSON.stringify({ path, error: { code, message: text } })}\n`)
  }
  process.stderr.write(`error: ${text}\n`)
}

/** Formats progress as `read: 12.3 MiB of 45.6 MiB (26%)`. */
function formatProgress({ phase, doneBytes, totalBytes }: LogToolProgress): string {
  const percent = totalBytes === 0 ? 100 : Math.floor((100 * doneBytes) / totalBytes)
  return `${phase}: ${formatMebibytes(doneBytes)} of ${formatMebibytes(totalBytes)} (${percent}%)`
}

export function formatMebibytes(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`
}

/** Formats bytes as lower-case hexadecimal digits. */
export function toLowerHex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')
}

/** Formats a count with its noun: `1 entry`, `2 entries`. */
export function pluralize(count: number, singular: string, plural = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`
}
