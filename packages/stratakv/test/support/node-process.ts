import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'

/** How a process exited. */
export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** The process exited before it was ready. */
export class NotReadyError extends Error {
  readonly exit: Exit
  constructor(exit: Exit) {
    super(`the node exited with ${exit.code ?? exit.signal}: ${exit.stderr}`)
    this.exit = exit
  }
}

export interface NodeProcessOptions {
  /** Path of the CLI bundle. */
  readonly command: string
  /** Default: `server`. */
  readonly subcommand?: string
  /** Arguments after the subcommand. */
  readonly flags: readonly string[]
  /** Command that runs node as its child, such as strace with its options. It must pass on the exit code. */
  readonly tracer?: readonly string[]
  /** Command that execs node, such as `ip netns exec NAME`. */
  readonly launcher?: readonly string[]
}

/** Any free ports, and no status server. */
export const anyPorts = ['--addr', '127.0.0.1:0', '--pd-addr', '127.0.0.1:0', '--status-addr', ''] as const

/** A running node. */
export class NodeProcess implements AsyncDisposable {
  readonly #child: ChildProcess
  readonly #output: Output
  readonly #isTraced: boolean
  readonly exited: Promise<Exit>
  /** `host:port`. */
  readonly pd: string
  readonly store: string

  private constructor({ child, exited, output }: Launched, isTraced: boolean) {
    this.#child = child
    this.#output = output
    this.#isTraced = isTraced
    this.exited = exited
    this.pd = /placement driver +(\S+)/.exec(output.stdout)![1]!
    this.store = /store +(\S+)/.exec(output.stdout)?.[1] ?? ''
  }

  /** Resolves when the node has printed its startup banner. @throws NotReadyError */
  static start(options: NodeProcessOptions): Promise<NodeProcess> {
    const launched = launch(options)
    const { child, exited, output } = launched
    return new Promise((resolve, reject) => {
      child.stdout!.on('data', () => {
        if (output.stdout.includes('Press Ctrl-C to stop.')) {
          resolve(new NodeProcess(launched, options.tracer !== undefined))
        }
      })
      // No effect if the node was already ready, because the promise is settled.
      exited.then((exit) => reject(new NotReadyError(exit)), reject)
    })
  }

  /**
   * Starts a node with its standard output closed, and stops it once it logs the failed banner write. `flags` must
   * include `--log-level debug`.
   */
  static async runWithClosedStdout(options: NodeProcessOptions, signal: NodeJS.Signals): Promise<Exit> {
    const { child, exited, output } = launch(options)
    child.stdout!.destroy()
    while (!output.stderr.includes('failed to write the startup banner')) {
      const isDone = await Promise.race([exited.then(() => true), once(child.stderr!, 'data').then(() => false)])
      if (isDone) return exited
    }
    child.kill(signal)
    return exited
  }

  /** Runs a command that is expected to exit by itself. */
  static run(options: NodeProcessOptions): Promise<Exit> {
    return launch(options).exited
  }

  /** Process id of the node itself, not of its tracer. */
  get pid(): number {
    const pid = this.#child.pid!
    return this.#isTraced ? Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()) : pid
  }

  /** The standard output so far. */
  get banner(): string {
    return this.#output.stdout
  }

  get metricsUrl(): string {
    return /status +(\S+)/.exec(this.#output.stdout)![1]!
  }

  /** Resolves when the log contains this text. */
  async logged(text: string): Promise<void> {
    while (!this.#output.stderr.includes(text)) await once(this.#child.stderr!, 'data')
  }

  /** Sends a signal. Await `exited` for the result. */
  signal(signal: NodeJS.Signals): void {
    process.kill(this.pid, signal)
  }

  async stop(signal: NodeJS.Signals): Promise<Exit> {
    this.signal(signal)
    return this.exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    this.signal('SIGKILL')
    await this.exited
  }
}

interface Output {
  stdout: string
  stderr: string
}

interface Launched {
  readonly child: ChildProcess
  readonly exited: Promise<Exit>
  readonly output: Output
}

function launch({ command, subcommand = 'server', flags, tracer = [], launcher = [] }: NodeProcessOptions): Launched {
  const [program, ...rest] = [...tracer, ...launcher, process.execPath, command, subcommand, ...flags]
  const child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'pipe'] })
  const output: Output = { stdout: '', stderr: '' }
  child.stdout.on('data', (chunk) => {
    output.stdout += chunk
  })
  child.stderr.on('data', (chunk) => {
    output.stderr += chunk
  })
  const exited = new Promise<Exit>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => resolve({ code, signal, ...output }))
  })
  return { child, exited, output }
}
