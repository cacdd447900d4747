import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, systemClock } from '@stratakv/core'
import { type ChildProgram, type ExitStatus, ProgramFailedError } from './child-program.ts'
import { freePorts } from './free-ports.ts'
import { commandPath, LogTail, maxStopMs, startAndWaitForReady } from './process-startup.ts'

export interface StrataNodeOptions {
  /** Where the temporary data directory is created. Default: the system's temporary directory. */
  readonly parentDir?: string
  /** Path of the `stratakv` executable. Default: that of this checkout. */
  readonly command?: string | undefined
  /** Arguments for the Node.js runtime, for example `--cpu-prof`. */
  readonly nodeArgs?: readonly string[]
  /** Additional arguments for the `stratakv` command. */
  readonly serverArgs?: readonly string[]
  /** Additional TOML configuration. */
  readonly config?: string
  /** Fault injection rules. If set, the node is started with `stratakv playground` instead of `stratakv server`. */
  readonly faultRules?: readonly string[]
}

/**
 * A StrataKV node that runs the built executable in its own process, as in a real deployment. It keeps its data
 * directory and ports across restarts.
 */
export class StrataNode {
  /** The address of the embedded PD, which clients connect to. */
  readonly pdAddress: string
  readonly storeAddress: string
  readonly statusAddress: string
  readonly dataDir: string
  private readonly directory: string
  private readonly options: StrataNodeOptions
  private readonly log = new LogTail()
  private process: ChildProgram | undefined

  private constructor(directory: string, ports: readonly number[], options: StrataNodeOptions) {
    this.directory = directory
    this.dataDir = join(directory, 'data')
    this.options = options
    const [pd, store, status] = ports.map((port) => `127.0.0.1:${port}`)
    this.pdAddress = pd!
    this.storeAddress = store!
    this.statusAddress = status!
  }

  /** Starts a node on an empty data directory. */
  static async start(options: StrataNodeOptions = {}): Promise<StrataNode> {
    const directory = await mkdtemp(join(options.parentDir ?? tmpdir(), 'stratakv-'))
    const node = new StrataNode(directory, await freePorts(3), options)
    try {
      await node.writeConfig()
      await node.restart()
    } catch (error) {
      await node.remove()
      throw error
    }
    return node
  }

  /** The last lines that the node printed. */
  get lastLines(): readonly string[] {
    return this.log.all
  }

  get pid(): number {
    return this.process?.pid ?? 0
  }

  /** Starts the process again on the same directory and ports. Resolves when the node reports that it is ready. */
  async restart(clock: Clock = systemClock()): Promise<void> {
    const args = [...(this.options.nodeArgs ?? []), ...this.arguments()]
    this.process = await startAndWaitForReady('stratakv server', args, this.log, clock)
  }

  /** Kills the process with SIGKILL, so nothing is flushed. */
  async kill(): Promise<ExitStatus> {
    return this.process!.stop('SIGKILL', maxStopMs)
  }

  /** Shuts down gracefully, and throws if that fails. The data directory is kept. */
  async stop(): Promise<void> {
    const exitStatus = await this.process!.stop('SIGTERM', maxStopMs)
    if (exitStatus.code !== 0) {
      throw new ProgramFailedError(
        'stratakv server',
        `unclean shutdown (${exitStatus.signal ?? exitStatus.code})\n${this.log.text}`,
      )
    }
  }

  /** Kills the process if it is still running, and deletes the data. */
  async remove(): Promise<void> {
    await this.process?.stop('SIGKILL', maxStopMs).catch(() => {})
    await rm(this.directory, { recursive: true, force: true })
  }

  private get configPath(): string {
    return join(this.directory, 'node.toml')
  }

  private async writeConfig(): Promise<void> {
    const server = `addr = "${this.storeAddress}"\nstatus-addr = "${this.statusAddress}"\n`
    // A table can appear only once.
    const [, topLevel, more = '', config] = /^([^[]*)(?:\[server\]\n([^[]*))?(.*)/s.exec(this.options.config ?? '')!
    await writeFile(
      this.configPath,
      `${topLevel}[server]\n${server}${more}[embedded-pd]\naddr = "${this.pdAddress}"\n${config}`,
    )
  }

  private arguments(): string[] {
    const { faultRules, serverArgs = [] } = this.options
    const command = faultRules === undefined ? ['server', '--data-dir'] : ['playground', '--dir']
    // A fixed seed, so that a failure is reproducible.
    const faults = (faultRules ?? []).flatMap((rule) => ['--fault', rule, '--fault-seed', '7'])
    const executable = this.options.command ?? commandPath()
    return [executable, ...command, this.dataDir, '--config', this.configPath, ...faults, ...serverArgs]
  }
}
