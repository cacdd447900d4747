import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { type Clock, systemClock } from '@stratakv/core'

/** How a process exited. */
export interface ExitStatus {
  /** Null if the process was terminated by a signal. */
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface ProgramOptions {
  readonly cwd?: string
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>
  /** Called with each line of standard output and standard error. */
  readonly onLine?: (line: string) => void
  /** If true, the process has a standard input, which `writeLine` writes to. Default: false. */
  readonly hasStdin?: boolean
  /**
   * If true, the process leads a new session. Use it for all processes that saturate the CPU beside supervised stores.
   * Linux divides CPU time among sessions first (`sched(7)`, autogroups) and each such store has one, so processes that
   * share a session starve. The process survives a SIGKILL of this one's process group. Default: false.
   */
  readonly hasOwnSession?: boolean
}

/** A process could not be started, or exited abnormally. */
export class ProgramFailedError extends Error {
  override readonly name = 'ProgramFailedError'
  readonly command: string

  constructor(command: string, reason: string, options?: ErrorOptions) {
    super(`${command}: ${reason}`, options)
    this.command = command
  }
}

/** Child processes that are still running. They must not outlive this process. */
const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})
for (const signal of ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
}

/** One child process, always signaled by PID and never by name. */
export class ChildProgram {
  readonly command: string
  readonly exited: Promise<ExitStatus>
  private readonly child: ChildProcess

  constructor(command: string, args: readonly string[], options: ProgramOptions = {}) {
    this.command = command
    const child = spawn(command, args, {
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      env: { ...process.env, ...options.env },
      stdio: [options.hasStdin ? 'pipe' : 'ignore', 'pipe', 'pipe'],
      detached: options.hasOwnSession ?? false,
    })
    // A line written to a process that has just exited is lost. `exited` reports the exit.
    child.stdin?.on('error', () => {})
    this.child = child
    running.add(child)
    const drained = [child.stdout, child.stderr].map((stream) => drain(stream, options.onLine))
    this.exited = new Promise<ExitStatus>((resolve, reject) => {
      child.once('error', (cause) => {
        running.delete(child)
        reject(new ProgramFailedError(command, cause.message, { cause }))
      })
      child.once('close', (code, signal) => {
        running.delete(child)
        // Deliver the last lines before reporting the exit.
        void Promise.all(drained).then(() => resolve({ code, signal }))
      })
    })
    // A spawn failure surfaces when `exited` is awaited. Until then it must not be an unhandled rejection.
    this.exited.catch(() => {})
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  get isRunning(): boolean {
    return running.has(this.child)
  }

  /** Writes a line to the standard input of a process started with `hasStdin`. */
  writeLine(line: string): void {
    this.child.stdin?.write(`${line}\n`)
  }

  /** Sends a signal to this process only. Does nothing if it has exited. */
  signal(signal: NodeJS.Signals): void {
    if (running.has(this.child)) this.child.kill(signal)
  }

  /** Sends `signal`, then SIGKILL if the process has not exited after `graceMs`. */
  async stop(signal: NodeJS.Signals, graceMs: number, clock: Clock = systemClock()): Promise<ExitStatus> {
    this.signal(signal)
    const killTimer = clock.after(graceMs, () => this.signal('SIGKILL'))
    try {
      return await this.exited
    } finally {
      killTimer.cancel()
    }
  }
}

/** Runs a program to completion and returns its exit status and output. It is killed after `timeoutMs`. */
export async function runProgram(
  command: string,
  args: readonly string[],
  timeoutMs: number,
  options: ProgramOptions = {},
): Promise<ExitStatus & { readonly lines: readonly string[]; readonly timedOut: boolean }> {
  const lines: string[] = []
  let timedOut = false
  const program = new ChildProgram(command, args, {
    ...options,
    onLine: (line) => {
      lines.push(line)
      options.onLine?.(line)
    },
  })
  const timer = systemClock().after(timeoutMs, () => {
    timedOut = true
    program.signal('SIGKILL')
  })
  try {
    return { ...(await program.exited), lines, timedOut }
  } finally {
    timer.cancel()
  }
}

async function drain(stream: Readable | null, onLine: ((line: string) => void) | undefined): Promise<void> {
  if (!stream) return
  for await (const line of createInterface({ input: stream })) onLine?.(line)
}
