import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Clock, systemClock } from '@stratakv/core'
import { ChildProgram, ProgramFailedError, type ProgramOptions } from './child-program.ts'

/** Startup timeout. Startup normally takes under a second; the margin is for slow machines and long recoveries. */
export const maxStartMs = 180_000
/**
 * Timeout of a graceful shutdown, which includes flushing. A process that exceeds it is killed, which fails the
 * caller's check.
 */
export const maxStopMs = 30_000

/** Returns the path of the built `stratakv` executable, resolved like an installed package. */
export function commandPath(): string {
  return join(dirname(fileURLToPath(import.meta.resolve('stratakv/package.json'))), 'dist', 'main.js')
}

export interface StartupOptions extends ProgramOptions {
  /** Called as soon as the process is spawned, before it is ready. */
  readonly onSpawn?: (program: ChildProgram) => void
}

/**
 * Runs Node.js with `args`, and resolves when the process logs that it is ready. Its output is appended to `log`.
 *
 * @throws ProgramFailedError if the process exits first
 */
export async function startAndWaitForReady(
  name: string,
  args: readonly string[],
  log: LogTail,
  clock: Clock = systemClock(),
  options: StartupOptions = {},
): Promise<ChildProgram> {
  let resolveReady = (): void => {}
  const ready = new Promise<void>((resolve) => {
    resolveReady = resolve
  })
  const program = new ChildProgram(process.execPath, args, {
    ...options,
    onLine: (line) => {
      options.onLine?.(line)
      log.append(line)
      if (/\bready\b/.test(line)) resolveReady()
    },
  })
  options.onSpawn?.(program)
  const timeout = clock.after(maxStartMs, () => program.signal('SIGKILL'))
  const rejectOnExit = program.exited.then((exitStatus) => {
    throw new ProgramFailedError(
      name,
      `exited (${exitStatus.signal ?? exitStatus.code}) before it was ready\n${log.text}`,
    )
  })
  try {
    await Promise.race([ready, rejectOnExit])
    return program
  } finally {
    rejectOnExit.catch(() => {})
    timeout.cancel()
  }
}

/** The tail of a process's log, shown when something fails. */
export class LogTail {
  readonly #lines: string[] = []
  readonly #maxCount: number

  constructor(maxCount = 6) {
    this.#maxCount = maxCount
  }

  append(line: string): void {
    if (line.trim() === '') return
    this.#lines.push(line)
    if (this.#lines.length > this.#maxCount) this.#lines.shift()
  }

  get all(): readonly string[] {
    return this.#lines
  }

  get text(): string {
    return this.#lines.join('\n')
  }
}
