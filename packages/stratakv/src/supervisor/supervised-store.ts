import { type ChildProcess, spawn } from 'node:child_process'
import type { Clock, Logger } from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'
import { CommandError } from '../command-error.ts'
import type { Implementations } from '../implementation-lines.ts'

/** What a store process sends to its supervisor once it serves requests. */
export interface StoreReady {
  readonly storeId: number
  /** In decimal. */
  readonly clusterId: string
  readonly implementations: Implementations
  readonly address: string
  readonly statusAddress: string | undefined
}

/** What a store process sends to its supervisor before it exits, if PD has removed the store in its directory. */
export interface StoreRemoved {
  readonly storeId: number
  /** The number of replicas in the store's own engine. */
  readonly replicaCount: number
}

interface StoreMessage {
  readonly storeReady?: StoreReady
  readonly storeRemoved?: StoreRemoved
  /** PD has removed the store in the middle of its start. */
  readonly isRemovedLate?: boolean
}

function storeProcessError(name: string, exitStatus: string, when: string): CommandError {
  return new CommandError(
    'STRATAKV_STORE_PROCESS',
    `the process of ${name} exited (exit code or signal: ${exitStatus}) ${when}; see its log`,
  )
}

export interface SupervisedStoreOptions {
  /** For messages, such as `store-2`. */
  readonly name: string
  /** The complete configuration, as TOML. */
  readonly config: string
  /** Further flags of `stratakv server`. */
  readonly flags: readonly string[]
  /** False for an in-memory store, which would come back empty. */
  readonly isRestartable: boolean
  /** The process is killed if a graceful shutdown takes longer. */
  readonly maxStopMs: number
}

const minBackoffMs = 500
const maxBackoffMs = 30_000
/** A process that has run for this long resets the backoff. */
const stableAfterMs = 60_000

/** Runs a store in a child process, and restarts it with exponential backoff. It shares this process's output. */
export class SupervisedStore {
  /**
   * Resolves when the store first serves requests, or has exited because it was removed. Rejects with
   * STRATAKV_STORE_PROCESS if the process exits for another reason before that.
   */
  readonly ready: Promise<StoreReady | StoreRemoved>
  /** Resolves with the cause if the store has exited on its own and is not restarted. */
  readonly lost: Promise<Error>
  readonly name: string
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #options: SupervisedStoreOptions
  readonly #stopping = new AbortController()
  readonly #finished: Promise<Error | undefined>
  #child: ChildProcess | undefined
  #wasReady = false
  #isRemovedLate = false
  #removed: StoreRemoved | undefined

  constructor(deps: { readonly clock: Clock; readonly logger: Logger }, options: SupervisedStoreOptions) {
    this.#deps = deps
    this.#options = options
    this.name = options.name
    let onReady: (ready: StoreReady | StoreRemoved) => void
    const ready = new Promise<StoreReady | StoreRemoved>((resolve) => {
      onReady = resolve
    })
    this.#finished = this.#supervise(onReady!)
    this.lost = this.#finished.then((error) =>
      error && !this.#stopping.signal.aborted ? error : new Promise(() => {}),
    )
    this.ready = Promise.race([ready, this.lost.then((error) => Promise.reject(error))])
    // The caller may be waiting for another store at that moment.
    this.ready.catch(() => {})
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Shuts the store down gracefully. Resolves to an error if its process did not exit cleanly. Idempotent. */
  async stop(): Promise<Error | undefined> {
    const child = this.#child
    // A second SIGTERM would end the shutdown at once.
    if (!this.#stopping.signal.aborted && child !== undefined) requestStop(child)
    this.#stopping.abort()
    const timer = this.#deps.clock.after(this.#options.maxStopMs, () => {
      this.#deps.logger.error('killing a store process that does not shut down', { store: this.name })
      child?.kill('SIGKILL')
    })
    const error = await this.#finished
    timer.cancel()
    return child && error
  }

  async #supervise(onReady: (ready: StoreReady | StoreRemoved) => void): Promise<Error | undefined> {
    const { clock, logger } = this.#deps
    const { name, isRestartable } = this.#options
    const { signal } = this.#stopping
    for (let backoffMs = minBackoffMs; !signal.aborted; backoffMs = Math.min(2 * backoffMs, maxBackoffMs)) {
      const startedAt = clock.now()
      this.#isRemovedLate = false
      const status = await this.#runProcess(onReady)
      // SIGTERM ends a process that has not installed its handlers yet, and so has opened nothing.
      if (signal.aborted)
        return ['0', 'SIGTERM'].includes(status) ? undefined : storeProcessError(name, status, 'during shutdown')
      if (this.#removed !== undefined) {
        if (this.#wasReady)
          logger.warn('PD has removed a store; the next start replaces it with an empty one', { store: name })
        onReady(this.#removed)
        return undefined
      }
      if (!this.#wasReady && !this.#isRemovedLate) return storeProcessError(name, status, 'before it was ready')
      if (!isRestartable) return storeProcessError(name, status, 'and its in-memory data is lost')
      if (clock.now() - startedAt >= stableAfterMs) backoffMs = minBackoffMs
      logger.warn('store process exited; restarting it', { store: name, status, afterMs: backoffMs })
      await abortableSleep(clock, backoffMs, signal).catch(() => {})
    }
    return undefined
  }

  /** Resolves to the exit code or the signal. */
  #runProcess(onReady: (ready: StoreReady) => void): Promise<string> {
    const { name, config, flags } = this.#options
    // Only one process can listen on the inspector's port.
    const nodeArgs = process.execArgv.filter((arg) => !arg.startsWith('--inspect'))
    // `detached` puts the child in its own process group, so that Ctrl-C reaches only this process, which then stops
    // the child. If this process dies, the `ipc` channel closes and the child exits.
    const args = [...nodeArgs, process.argv[1]!, 'server', '--supervised', '--config', '-', ...flags]
    // On Windows, a detached process cannot write to its parent's console.
    const output = process.platform === 'win32' ? 'pipe' : 'inherit'
    const child = spawn(process.execPath, args, { stdio: ['pipe', output, output, 'ipc'], detached: true })
    child.stdout?.on('data', (chunk) => process.stdout.write(chunk))
    child.stderr?.on('data', (chunk) => process.stderr.write(chunk))
    this.#child = child
    // A hung process would not notice that the channel has closed.
    const kill = () => child.kill('SIGKILL')
    process.setMaxListeners(process.getMaxListeners() + 1).once('exit', kill)
    // A failure to start the process or to write to it is reported through its exit.
    child.stdin?.on('error', () => {}).end(config)
    child.on('message', (message: StoreMessage | null) => {
      this.#isRemovedLate ||= message?.isRemovedLate === true
      this.#removed ??= message?.storeRemoved
      if (message?.storeReady === undefined) return
      this.#wasReady = true
      this.#deps.logger.info('store process started', {
        store: name,
        pid: child.pid,
        addr: message.storeReady.address,
      })
      onReady(message.storeReady)
    })
    return new Promise<string>((resolve) => {
      child.on('error', (error) => child.pid === undefined && resolve(error.message))
      // Unlike `exit`, this event follows the last message.
      child.once('close', (code, signal) => resolve(`${code ?? signal}`))
    }).finally(() => {
      this.#child = undefined
      process.off('exit', kill).setMaxListeners(process.getMaxListeners() - 1)
    })
  }
}

const stopMessage = 'stop'

/** On Windows, every signal kills a process at once, so a message stands in for SIGTERM. */
function requestStop(child: ChildProcess): void {
  if (process.platform === 'win32') child.send(stopMessage, (error) => error && child.kill('SIGTERM'))
  else child.kill('SIGTERM')
}

/** Makes a store process exit with its supervisor. An abrupt exit loses no data, and frees the locks for a restart. */
export function exitWithSupervisor(): void {
  const exit = () => process.kill(process.pid, 'SIGKILL')
  if (process.connected === false) exit()
  process.once('disconnect', exit)
  process.on('message', (message) => {
    // A process without a handler has opened nothing yet.
    if (message === stopMessage && !process.emit('SIGTERM', 'SIGTERM')) process.exit(0)
  })
  // Do not let the IPC channel keep the process alive.
  process.channel?.unref()
}
