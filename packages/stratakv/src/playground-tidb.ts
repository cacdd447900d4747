import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, open, readFile, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { basename, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { Clock } from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'
import { CommandError } from './command-error.ts'
import { ProgressLine, type ProgressOutput } from './progress-line.ts'

export interface PlaygroundTidbDeps {
  readonly clock: Clock
  /** Shows that a slow start is still in progress. */
  readonly output: ProgressOutput
}

export interface PlaygroundTidbOptions {
  /** The `tidb-server` binary: a path, or a name in `PATH`. */
  readonly program: string
  /** For TiDB's configuration, logs, socket and temporary files. Created when TiDB starts. */
  readonly directory: string
  /** 0 picks a free port. */
  readonly sqlPort: number
  readonly statusPort: number
}

const host = '127.0.0.1'
const pollIntervalMs = 200
const versionTimeoutMs = 30_000
/** A start takes seconds, but can wait a minute and a half for the leases of a TiDB that was killed. */
export const tidbStartTimeoutMs = 300_000
const stopTimeoutMs = 30_000
const logName = 'tidb.log'
const quotedLineCount = 5
const maxQuotedLineLength = 400

/** The paths are relative to TiDB's directory, which keeps that of the socket within the length limit. */
const configText = `enable-telemetry = false
socket = "tidb.sock"
tmp-storage-path = "tmp"

[log]
slow-query-file = "slow.log"
`

function tidbError(message: string, options?: ErrorOptions): CommandError {
  return new CommandError('STRATAKV_TIDB', message, options)
}

/** The user's `tidb-server` as a child process of the playground. It listens only on loopback. */
export class PlaygroundTidb {
  /** The settings of the stores without which this TiDB would not start. */
  readonly storeDefaults: { readonly 'server.advertise-version'?: string }
  readonly #deps: PlaygroundTidbDeps
  readonly #options: PlaygroundTidbOptions
  readonly #version: string
  /** Resolves to the exit code or the signal once the process has started and ended. */
  readonly #exited: Promise<string>
  #onExit!: (status: string) => void
  #child: ChildProcess | undefined
  /** Set by `start`. */
  #sqlPort = 0

  private constructor(
    deps: PlaygroundTidbDeps,
    options: PlaygroundTidbOptions,
    { version, needsNewerStores }: Release,
  ) {
    this.storeDefaults = needsNewerStores ? { 'server.advertise-version': '6.5.0' } : {}
    this.#deps = deps
    this.#options = options
    this.#version = version
    this.#exited = new Promise((resolve) => {
      this.#onExit = resolve
    })
  }

  /** Checks the program and the ports, so that a mistake shows before the cluster starts. @throws STRATAKV_TIDB */
  static async prepare(deps: PlaygroundTidbDeps, options: PlaygroundTidbOptions): Promise<PlaygroundTidb> {
    const program = basename(options.program) === options.program ? options.program : resolve(options.program)
    const release = await readRelease(program)
    await checkPorts([options.sqlPort, options.statusPort])
    return new PlaygroundTidb(deps, { ...options, program, directory: resolve(options.directory) }, release)
  }

  /** From 6.3 on, stores evaluate some functions as a newer TiDB does, which an older one cannot read. @throws STRATAKV_TIDB */
  checkStoreVersion(storeVersion: string): void {
    const [major = 0, minor = 0] = storeVersion.match(/\d+/g)!.map(Number)
    if ('server.advertise-version' in this.storeDefaults || major < 6 || (major === 6 && minor < 3)) return
    throw tidbError(`server.advertise-version = "${storeVersion}" is for a newer TiDB than ${this.#version}: remove it`)
  }

  /** TiDB's part of the startup banner, once it has started. */
  get banner(): string {
    const { directory } = this.#options
    const sqlPort = this.#sqlPort
    return `  TiDB               ${host}:${sqlPort}      ${this.#version}, log in ${join(directory, logName)}
  SQL                mysql --host ${host} --port ${sqlPort} --user root`
  }

  /**
   * Starts TiDB. Call `stop` afterwards, whatever the outcome.
   * @returns true once TiDB accepts connections, or false if `stopRequested` resolves first
   * @throws STRATAKV_TIDB
   */
  async start(pdAddress: string, stopRequested: Promise<unknown>): Promise<boolean> {
    const { clock, output } = this.#deps
    await this.#spawn(pdAddress)
    const progress = new ProgressLine(output, clock)
    const waiting = new AbortController()
    try {
      return await Promise.race([
        this.#waitForGreeting(progress, waiting.signal).then(() => true),
        stopRequested.then(() => false),
        this.#exited.then((status) => this.#fail(`exited (exit code or signal: ${status}) before it was ready`)),
        abortableSleep(clock, tidbStartTimeoutMs, waiting.signal).then(() =>
          this.#fail(`has not accepted a connection after ${tidbStartTimeoutMs / 1000} s`),
        ),
      ])
    } finally {
      waiting.abort()
      progress.end()
    }
  }

  /** Rejects with STRATAKV_TIDB when TiDB exits. */
  async failure(): Promise<never> {
    return this.#fail(`exited (exit code or signal: ${await this.#exited})`)
  }

  /** Stops TiDB, which needs the cluster for a clean shutdown. Kills it if that takes too long. */
  async stop(): Promise<void> {
    const child = this.#child
    if (child === undefined) return
    child.kill('SIGTERM')
    const timer = this.#deps.clock.after(stopTimeoutMs, () => {
      this.#deps.output.write('TiDB does not shut down: killing it\n')
      child.kill('SIGKILL')
    })
    await this.#exited
    timer.cancel()
  }

  async #spawn(pdAddress: string): Promise<void> {
    const { program, directory } = this.#options
    await mkdir(directory, { recursive: true, mode: 0o700 })
    await writeFile(join(directory, 'tidb.toml'), configText)

    // Free ports are chosen only now, because the cluster could have taken ones that were free before it started.
    const [sqlPort, statusPort] = await checkPorts([this.#options.sqlPort, this.#options.statusPort])
    this.#sqlPort = sqlPort!
    const flags = {
      config: 'tidb.toml',
      store: 'tikv',
      path: pdAddress,
      host,
      'advertise-address': host,
      P: sqlPort,
      'status-host': host,
      status: statusPort,
    }
    const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`)

    const log = await open(join(directory, logName), 'w')
    try {
      // In its own process group, TiDB does not get the terminal's Ctrl-C, so this process decides when it stops.
      const child = spawn(program, args, { cwd: directory, stdio: ['ignore', log.fd, log.fd], detached: true })
      this.#child = child
      const kill = () => child.kill('SIGKILL')
      process.once('exit', kill)
      void this.#exited.then(() => process.off('exit', kill))
      child.on('error', (error) => child.pid === undefined && this.#onExit(error.message))
      child.once('exit', (code, signal) => this.#onExit(`${code ?? signal}`))
    } finally {
      await log.close()
    }
  }

  async #waitForGreeting(progress: ProgressLine, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    const { directory } = this.#options
    const startedAt = clock.now()
    while (!(await isGreeted(this.#sqlPort, signal))) {
      signal.throwIfAborted()
      const seconds = Math.round((clock.now() - startedAt) / 1000)
      progress.show(`waiting for TiDB to start (${seconds} s); its log is ${join(directory, logName)}`)
      await abortableSleep(clock, pollIntervalMs, signal)
    }
  }

  /** Quotes the end of the log, because a temporary directory is about to be removed. */
  async #fail(problem: string): Promise<never> {
    const text = await readFile(join(this.#options.directory, logName), 'utf8')
    const lines = text.split('\n').filter((line) => line.trim() !== '')
    // A panic is followed by a long stack trace.
    const panicIndex = lines.findLastIndex((line) => /^(panic|fatal error):/.test(line))
    const quoted =
      panicIndex < 0 ? lines.slice(-quotedLineCount) : lines.slice(panicIndex, panicIndex + quotedLineCount)
    const quote = quoted.map((line) => `\n  ${line.slice(0, maxQuotedLineLength)}`).join('')
    throw tidbError(`TiDB ${problem}. ${quote === '' ? 'Its log is empty' : `From its log:${quote}`}`)
  }
}

interface Release {
  readonly version: string
  readonly needsNewerStores: boolean
}

async function readRelease(program: string): Promise<Release> {
  const advice = 'Pass the path of a tidb-server binary'
  const { stdout } = await promisify(execFile)(program, ['-V'], { timeout: versionTimeoutMs }).catch((cause) => {
    const reasons: Record<string, string> = { ENOENT: 'no such file', EACCES: 'not an executable file' }
    const reason = reasons[cause.code] ?? `running it with -V failed (${cause.code ?? cause.signal})`
    throw tidbError(`--tidb ${program}: ${reason}. ${advice}`, { cause })
  })
  const version = /^Release Version: (\S+)/m.exec(stdout)?.[1]
  if (version === undefined) throw tidbError(`--tidb ${program}: -V prints no TiDB version. ${advice}`)
  // A build from source may have no release version, but always has this one.
  const [, major = 0, minor = 0] = /^TiKV Min Version: v?(\d+)\.(\d+)/m.exec(stdout)?.map(Number) ?? []
  return {
    version: version === 'None' ? 'a build from source' : version,
    needsNewerStores: major > 6 || (major === 6 && minor > 1),
  }
}

/** Checks that the ports are free, and replaces each 0 with a free port. */
async function checkPorts(ports: readonly number[]): Promise<number[]> {
  const servers: Server[] = []
  try {
    for (const port of ports) {
      const server = createServer().listen(port, host)
      await once(server, 'listening').catch((cause) => {
        const reason = cause.code === 'EADDRINUSE' ? 'the port is in use' : cause.message
        throw tidbError(`TiDB cannot listen on ${host}:${port}: ${reason}. Choose other ports with --base-port`, {
          cause,
        })
      })
      servers.push(server)
    }
    return servers.map((server) => (server.address() as AddressInfo).port)
  } finally {
    await Promise.all(servers.map((server) => once(server.close(), 'close')))
  }
}

/** True if a server on this port sends the first packet, as a MySQL server does once it serves clients. */
function isGreeted(port: number, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host)
    const close = () => socket.destroy()
    signal.addEventListener('abort', close)
    socket.on('error', close).once('data', () => {
      resolve(true)
      close()
    })
    socket.once('close', () => {
      signal.removeEventListener('abort', close)
      resolve(false)
    })
  })
}
