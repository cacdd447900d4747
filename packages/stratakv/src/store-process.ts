import { type ChildProcess, spawn } from 'node:child_process'
import { StrataError } from '@stratakv/core'
import { type Config, configSchema } from '@stratakv/server'
import { standardModules } from './node-modules.ts'

/** The child process of a store exited before the store was ready. */
class StoreProcessError extends StrataError {
  readonly code = 'STRATAKV_STORE_PROCESS'
  constructor(dataDir: string, exitStatus: string) {
    super(
      `the store process for ${dataDir} exited (exit code or signal: ${exitStatus}) before it was ready; see its output above`,
    )
  }
}

/** A store in a child process, which runs `stratakv server`. It shares standard error with this process. */
export class StoreProcess {
  readonly pid: number
  readonly address: string
  readonly statusAddress: string | undefined
  readonly #child: ChildProcess
  readonly #exited: Promise<void>

  private constructor(child: ChildProcess, exited: Promise<void>, banner: string) {
    this.#child = child
    this.#exited = exited
    this.pid = child.pid!
    this.address = /store +(\S+)/.exec(banner)![1]!
    this.statusAddress = /status +https?:\/\/([^/\s]+)/.exec(banner)?.[1]
  }

  /**
   * Starts the process with `config` and additional flags, and resolves when the store is ready.
   *
   * @throws StoreProcessError
   */
  static start(config: Config, flags: readonly string[]): Promise<StoreProcess> {
    // `detached` puts the child in its own process group, so that Ctrl-C reaches only this process, which then stops
    // the child. If this process dies, the `ipc` channel closes and the child exits.
    const child = spawn(process.execPath, [process.argv[1]!, 'server', '--config', '-', ...flags], {
      stdio: ['pipe', 'pipe', 'inherit', 'ipc'],
      detached: true,
    })
    child.stdin!.end(configSchema(standardModules()).toToml(config))
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
    return new Promise((resolve, reject) => {
      let banner = ''
      child.stdout!.setEncoding('utf8').on('data', (text: string) => {
        banner += text
        if (banner.includes('Press Ctrl-C to stop.')) resolve(new StoreProcess(child, exited, banner))
      })
      child.once('error', reject)
      // No effect if the store was already ready, because the promise is settled.
      child.once('exit', (code, signal) =>
        reject(new StoreProcessError(config['storage.data-dir'], `${code ?? signal}`)),
      )
    })
  }

  /** Sends SIGTERM and waits for the process to exit. Resolves immediately if it has already exited. */
  async stop(): Promise<void> {
    this.#child.kill('SIGTERM')
    await this.#exited
  }
}
