import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { type Clock, sleep, systemClock } from '@stratakv/core'
import { ChildProgram, ProgramFailedError } from '../child-program.ts'
import { freePorts } from '../free-ports.ts'
import { LogTail, maxStartMs, maxStopMs } from '../process-startup.ts'
import { SqlSession } from './sql-session.ts'

const pollIntervalMs = 20

/** Returns the path in `TIDB_SERVER`, or else that of a `tidb-server` on `PATH`. */
export function findTidbServer(): string | undefined {
  const { TIDB_SERVER, PATH = '' } = process.env
  if (TIDB_SERVER) return resolve(TIDB_SERVER)
  return PATH.split(delimiter)
    .map((directory) => resolve(directory, 'tidb-server'))
    .find(existsSync)
}

/** True for a TiDB that does not start on stores of version 6.1. */
export function needsNewerStores(binary: string): boolean {
  return /^TiKV Min Version: v?6\.[2-9]/m.test(execFileSync(binary, ['-V'], { encoding: 'utf8' }))
}

/** A `tidbConfig` with which a repeated query scans again. Unistore does not support the cache, so comparisons need it. */
export const withoutCoprocessorCache = '[tikv-client.copr-cache]\ncapacity-mb = 0.0\n'

export interface TidbServerOptions {
  /** The path of `tidb-server`. */
  readonly binary: string
  /** PD's addresses, separated by commas. If omitted, TiDB runs on unistore, its built-in mock of TiKV. */
  readonly pdAddress?: string
  /** Additional TOML configuration, which must start with a section header. */
  readonly tidbConfig?: string
  /** Called with each line of TiDB's log. */
  readonly onLine?: (line: string) => void
}

/** An unmodified `tidb-server` on loopback. By default, its only settings are addresses, paths, and telemetry turned off. */
export class TidbServer {
  readonly port: number
  readonly statusPort: number
  readonly #directory: string
  readonly #options: TidbServerOptions
  readonly #log = new LogTail(12)
  readonly #sessions = new Set<SqlSession>()
  #program: ChildProgram | undefined
  #recovery: Promise<void> | undefined

  private constructor(directory: string, ports: readonly number[], options: TidbServerOptions) {
    this.#directory = directory
    this.#options = options
    this.port = ports[0]!
    this.statusPort = ports[1]!
  }

  /** Resolves when the server accepts connections. */
  static async start(options: TidbServerOptions): Promise<TidbServer> {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-tidb-'))
    const server = new TidbServer(directory, await freePorts(2), options)
    try {
      const temporary = JSON.stringify(join(directory, 'tmp'))
      await writeFile(
        join(directory, 'tidb.toml'),
        `enable-telemetry = false\ntmp-storage-path = ${temporary}\n${options.tidbConfig ?? ''}`,
      )
      await server.restart()
      return server
    } catch (error) {
      await server.remove()
      throw error
    }
  }

  get usesUnistore(): boolean {
    return this.#options.pdAddress === undefined
  }

  get pid(): number {
    return this.#program?.pid ?? 0
  }

  /** Opens a connection, which is closed when the server stops. */
  async connect(database = 'test'): Promise<SqlSession> {
    const session = await SqlSession.open(this.port, database)
    this.#sessions.add(session)
    return session
  }

  /** Starts the process again on the same ports, after `stop`. */
  async restart(clock: Clock = systemClock()): Promise<void> {
    const { binary, pdAddress, onLine } = this.#options
    const args = [
      ...['--store', pdAddress === undefined ? 'unistore' : 'tikv'],
      ...['--path', pdAddress ?? join(this.#directory, 'unistore')],
      ...['--host', '127.0.0.1', '--advertise-address', '127.0.0.1', '-P', `${this.port}`],
      ...['--status-host', '127.0.0.1', '--status', `${this.statusPort}`],
      ...['--socket', join(this.#directory, 'tidb.sock'), '--config', join(this.#directory, 'tidb.toml')],
    ]
    const program = new ChildProgram(binary, args, {
      cwd: this.#directory,
      onLine: (line) => {
        this.#log.append(line.slice(0, 600))
        onLine?.(line)
      },
    })
    this.#program = program
    let failure: string | undefined
    program.exited.then(
      ({ code, signal }) => (failure = `exited (${signal ?? code}) before it was ready`),
      (error: Error) => (failure = error.message),
    )
    const deadline = clock.now() + maxStartMs
    for (;;) {
      const session = await SqlSession.open(this.port, 'mysql').catch(() => undefined)
      if (session !== undefined) return session.close()
      if (clock.now() > deadline) failure ??= `not ready after ${maxStartMs / 1000} s`
      if (failure !== undefined) throw new ProgramFailedError('tidb-server', `${failure}\n${this.#log.text}`)
      await sleep(clock, pollIntervalMs)
    }
  }

  /** Unistore runs inside TiDB, and some requests make it panic. @throws `cause` if TiDB runs on StrataKV */
  async recoverUnistore(cause: unknown): Promise<void> {
    if (!this.usesUnistore) throw cause
    const recover = async () => {
      const session = await SqlSession.open(this.port, 'mysql').catch(() => undefined)
      if (session !== undefined) return session.close()
      console.log(`     TiDB on unistore has crashed, and is restarted:\n${this.#log.text}`)
      await this.stop('SIGKILL')
      await this.restart()
    }
    this.#recovery ??= recover().finally(() => (this.#recovery = undefined))
    await this.#recovery
  }

  /** Closes the connections, sends the signal and waits for the process to exit. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    for (const session of this.#sessions) session.close()
    this.#sessions.clear()
    await this.#program?.stop(signal, maxStopMs)
  }

  /** Kills the process if it is still running, and deletes its files. */
  async remove(): Promise<void> {
    await this.stop('SIGKILL').catch(() => {})
    await rm(this.#directory, { recursive: true, force: true })
  }
}
