import { type ChildProcess, spawn } from 'node:child_process'

const readyTimeoutMs = 30_000

/** A server that runs as a child process of the benchmark. */
export interface ServerProcess {
  /** The server's output up to the readiness marker. */
  readonly output: string
  readonly pid: number
  /** Sends the signal, SIGTERM by default, and resolves when the server has exited. */
  stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<void>
}

export interface ServerOptions {
  readonly command: string
  readonly args: readonly string[]
  readonly cwd: string
  /** The readiness marker to wait for in stdout and stderr. */
  readonly readyText: string
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>
}

/** Starts a server and resolves when it reports that it is ready. */
export async function startServer(options: ServerOptions): Promise<ServerProcess> {
  const { command, args, cwd, env = {} } = options
  const child = spawn(command, args, {
    cwd,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()))
  const output = await waitForReady(child, options)
  return {
    output,
    pid: child.pid!,
    async stop(signal = 'SIGTERM') {
      if (child.exitCode === null && child.signalCode === null) process.kill(child.pid!, signal)
      await exited
    },
  }
}

function waitForReady(child: ChildProcess, options: ServerOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    let output = ''
    const timer = setTimeout(() => {
      child.kill('SIGKILL')
      reject(new Error(`${options.command} was not ready within ${readyTimeoutMs} ms:\n${output}`))
    }, readyTimeoutMs)
    const onData = (chunk: Buffer) => {
      output += chunk.toString()
      if (output.includes(options.readyText)) settle(() => resolve(output))
    }
    const settle = (finish: () => void) => {
      clearTimeout(timer)
      for (const stream of [child.stdout!, child.stderr!]) {
        stream.off('data', onData)
        // Discard later output: a full pipe would block the server.
        stream.resume()
      }
      finish()
    }
    child.stdout!.on('data', onData)
    child.stderr!.on('data', onData)
    child.once('error', (error) => settle(() => reject(error)))
    child.once('exit', (code) =>
      settle(() => reject(new Error(`${options.command} exited with ${code} before it was ready:\n${output}`))),
    )
  })
}

/** Runs a command to completion and resolves to its standard output. `env` is added to this process's environment. */
export function runCommand(
  command: string,
  args: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] })
    let output = ''
    let stderr = ''
    child.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString()
    })
    child.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString()
    })
    child.once('error', reject)
    child.once('close', (code) => {
      if (code === 0) resolve(output)
      else reject(new Error(`${command} ${args.join(' ')} exited with ${code}:\n${stderr}`))
    })
  })
}

/** Returns whether `command` is installed, by running it with `versionFlag`. */
export async function hasCommand(command: string, versionFlag: string): Promise<boolean> {
  try {
    await runCommand(command, [versionFlag], '.')
    return true
  } catch {
    return false
  }
}
