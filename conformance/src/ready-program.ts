import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Clock, systemClock } from '@stratakv/core'
import { ChildProgram, ProgramFailedError, type ProgramOptions } from './child-program.ts'

/** A process is up in well under a second; a slow machine and a long recovery fit in. */
export const maxStartMs = 60_000
/** A graceful shutdown flushes. A process that takes longer is killed, which fails the caller's check. */
export const maxStopMs = 30_000

/** The built command, found as an installed package would be. */
export function commandPath(): string {
  return join(dirname(fileURLToPath(import.meta.resolve('stratakv/package.json'))), 'dist', 'main.js')
}

export interface ReadyOptions extends ProgramOptions {
  /** Gets the program before it is ready. */
  readonly onSpawn?: (program: ChildProgram) => void
}

/**
 * Starts `node` with these arguments. Resolves when it logs that it is ready. `log` gets its last lines.
 *
 * @throws ProgramFailedError if it exits first
 */
export async function startReady(
  name: string,
  args: readonly string[],
  log: LastLines,
  clock: Clock = systemClock(),
  options: ReadyOptions = {},
): Promise<ChildProgram> {
  let ready = (): void => {}
  const serving = new Promise<void>((resolve) => {
    ready = resolve
  })
  const program = new ChildProgram(process.execPath, args, {
    ...options,
    onLine: (line) => {
      options.onLine?.(line)
      log.take(line)
      if (/\bready\b/.test(line)) ready()
    },
  })
  options.onSpawn?.(program)
  const timeout = clock.after(maxStartMs, () => program.signal('SIGKILL'))
  const ended = program.ended.then((end) => {
    throw new ProgramFailedError(name, `exited (${end.signal ?? end.code}) before it was ready\n${log.text}`)
  })
  try {
    await Promise.race([serving, ended])
    return program
  } finally {
    ended.catch(() => {})
    timeout.cancel()
  }
}

/** The tail of a process's log, shown when something fails. */
export class LastLines {
  readonly #lines: string[] = []
  readonly #maxCount: number

  constructor(maxCount = 6) {
    this.#maxCount = maxCount
  }

  take(line: string): void {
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
