import assert from 'node:assert/strict'
import { appendFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { type Clock, sleep } from '@stratakv/core'
import { ProgramFailedError } from '../child-program.ts'
import type { Machine } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import type { LinkState } from './link-proxy.ts'
import type { Network } from './network.ts'

/** The arguments that make Node.js load `preload.ts`. */
export const preloadArgs: readonly string[] = ['--import', new URL('preload.js', import.meta.url).href]

export interface ChaosNodeDeps {
  readonly directory: string
  readonly clock: Clock
  readonly network: Network
  /** Called if the process exits unexpectedly. */
  readonly fail: (error: Error) => void
  /** The compiled `faulty-sync.c`, if this machine can build it. */
  readonly syncLibrary: string | undefined
}

/** Wraps a machine with fault injection. Create the wrapper and call `setUpProxies` before the machine starts. */
export class ChaosNode {
  readonly machine: Machine
  /**
   * For each other node, the ports of the proxies that carry this node's connections to it: one per store and one for
   * its PD.
   */
  readonly outboundProxies = new Map<ChaosNode, number[]>()
  /** The proxies that carry the connections of this node's store processes to all PD members, before the others do. */
  readonly #storeToPdProxies: number[] = []
  /** The value of `--stores` at the next start. */
  storeCount: number
  readonly #clock: Clock
  readonly #network: Network
  readonly #env = {
    CHAOS_CLOCK_OFFSET_MS: '0',
    CHAOS_CLOCK_FILE: '',
    CHAOS_ROUTES: '{}',
    CHAOS_STORE_ROUTES: '{}',
    CHAOS_SYNC_FILE: '',
  }
  /** The pid of each store process, by the store's name. Empty if the machine is a single process. */
  readonly #storePids = new Map<string, number>()
  #storeStartCount = 0
  #confirmedOffsetMs: number | undefined
  #isExitExpected = false
  /** The output since the start, while it is being collected. */
  #lines: string[] | undefined

  constructor(machine: Machine, { directory, clock, network, fail, syncLibrary }: ChaosNodeDeps) {
    this.machine = machine
    this.storeCount = machine.storeAddresses.length
    this.#clock = clock
    this.#network = network
    const logPath = join(directory, `${this.name.replace(' ', '-')}.log`)
    this.#env.CHAOS_CLOCK_FILE = logPath.replace(/log$/, 'clock')
    this.#env.CHAOS_SYNC_FILE = logPath.replace(/log$/, 'sync')
    if (syncLibrary !== undefined) Object.assign(this.#env, { LD_PRELOAD: syncLibrary })
    this.#setOffset(0)
    machine.process.options = {
      nodeArgs: preloadArgs,
      env: this.#env,
      hasStdin: true,
      hasOwnSession: true,
      onUnexpectedExit: (error) => this.#isExitExpected || fail(error),
      onLine: (line) => {
        // Prefix each line with the runner's time, because clock jumps distort the node's own timestamps.
        appendFileSync(logPath, `${(clock.now() / 1000).toFixed(3)} ${line}\n`)
        const started = /store process started.*store=([\w-]+).*pid=(\d+)/.exec(line)
        if (started) {
          this.#storePids.set(started[1]!, Number(started[2]))
          this.#storeStartCount++
        }
        const exited = /(?:store process exited|removed a store).*store=([\w-]+)/.exec(line)
        if (exited) this.#storePids.delete(exited[1]!)
        this.#lines?.push(line)
        const confirmed = /^chaos: clock offset (.+)/.exec(line)
        if (confirmed) this.#confirmedOffsetMs = Number(confirmed[1])
      },
    }
  }

  get name(): string {
    return this.machine.process.name
  }

  async setUpProxies(nodes: readonly ChaosNode[]): Promise<void> {
    const routes: Record<number, number> = {}
    for (const node of nodes.filter((other) => other !== this)) {
      const proxies: number[] = []
      this.outboundProxies.set(node, proxies)
      for (const address of [...node.machine.storeAddresses, node.machine.pdAddress]) {
        const port = Number(address.split(':')[1])
        routes[port] = await this.#network.addProxy(port)
        proxies.push(routes[port])
      }
    }
    this.#env.CHAOS_ROUTES = JSON.stringify(routes)
    for (const { machine } of nodes) {
      const port = Number(machine.pdAddress.split(':')[1])
      routes[port] = await this.#network.addProxy(routes[port] ?? port)
      this.#storeToPdProxies.push(routes[port])
    }
    this.#env.CHAOS_STORE_ROUTES = JSON.stringify(routes)
  }

  /**
   * Cuts the store processes off from all PD members for `durationMs`. Clients and other stores still reach both.
   *
   * @returns whether traffic was blocked
   */
  cutStoresOffFromPd(state: LinkState, durationMs: number): Promise<boolean> {
    return this.#network.block(this.#storeToPdProxies, state, durationMs)
  }

  /**
   * Kills the machine with SIGKILL and restarts it after `durationMs`.
   *
   * @returns whether the signal terminated the process
   * @throws ProgramFailedError if the restart fails
   */
  async kill(durationMs: number): Promise<boolean> {
    const exitStatus = await this.stop('SIGKILL')
    await sleep(this.#clock, durationMs)
    await this.start()
    return exitStatus === 'SIGKILL'
  }

  /** @returns the exit code or signal */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<string> {
    // This waits until the output is closed, and so fails if a store process outlives its supervisor.
    const exitStatus = await this.machine.process.stop(signal)
    this.#storePids.clear()
    return exitStatus
  }

  start(): Promise<void> {
    this.#isExitExpected = false
    const hasSupervisor = this.machine.storeAddresses.length > 1
    return this.machine.process.start(this.#clock, hasSupervisor ? ['--stores', `${this.storeCount}`] : [])
  }

  /** Allows the machine to exit by itself, until its next start. */
  expectExit(): void {
    this.#isExitExpected = true
  }

  /** Starts a machine that is expected to fail, and kills it `durationMs` after it is ready. @returns its output */
  async runUntilFailure(durationMs: number): Promise<string[]> {
    const lines: string[] = []
    this.#lines = lines
    const started = this.start()
    this.expectExit()
    try {
      await started
      await sleep(this.#clock, durationMs)
    } catch (error) {
      if (!(error instanceof ProgramFailedError)) throw error
    }
    await this.stop('SIGKILL')
    this.#lines = undefined
    return lines
  }

  /**
   * For `durationMs`, delays every sync of the machine by `delayMs`, or makes it fail with EIO. A failed sync stops a
   * store or a PD member for good, so the machine is then restarted.
   *
   * @returns whether a sync was affected
   */
  async disturbSyncs(fault: { readonly delayMs: number } | 'fail', durationMs: number): Promise<boolean> {
    const path = this.#env.CHAOS_SYNC_FILE
    const text = fault === 'fail' ? `0 ${constants.errno.EIO} ` : `${fault.delayMs} 0 `
    if (fault === 'fail') this.expectExit()
    writeFileSync(`${path}.new`, text)
    renameSync(`${path}.new`, path)
    await sleep(this.#clock, durationMs)
    const tookEffect = statSync(path).size > text.length
    rmSync(path)
    if (fault === 'fail') await this.kill(0)
    return tookEffect
  }

  /**
   * Kills one store process with SIGKILL, and waits for the supervisor to restart it.
   *
   * @throws if the store is not back within `timeoutMs`
   */
  async killStore(index: number, timeoutMs: number): Promise<boolean> {
    const startCount = this.#storeStartCount
    process.kill([...this.#storePids.values()][index]!, 'SIGKILL')
    return poll(this.#clock, timeoutMs, `a store of ${this.name} was not restarted`, () => {
      assert(this.#storeStartCount > startCount, 'no store has started')
      return true
    })
  }

  /** Signals all processes of the machine, or only those that run `part`. */
  signal(signal: 'SIGSTOP' | 'SIGCONT', part?: 'pd' | 'stores'): void {
    if (part !== 'stores' || this.#storePids.size === 0) this.machine.process.program?.signal(signal)
    if (part !== 'pd') for (const pid of this.#storePids.values()) process.kill(pid, signal)
  }

  /**
   * Suspends all processes with SIGSTOP for `durationMs`. Halfway through, resends the current clock offset as a probe,
   * which a running process would confirm.
   *
   * @returns whether the process was unresponsive during the pause
   */
  async pause(durationMs: number): Promise<boolean> {
    this.signal('SIGSTOP')
    await sleep(this.#clock, durationMs / 2)
    this.#setOffset(Number(this.#env.CHAOS_CLOCK_OFFSET_MS))
    await sleep(this.#clock, durationMs / 2)
    this.signal('SIGCONT')
    return this.#confirmedOffsetMs === undefined
  }

  /**
   * Shifts the node's wall clock by `offsetMs` for `durationMs`, and then restores it. The offset stays in effect if
   * the node restarts in the meantime.
   *
   * @returns whether the process confirmed the jump
   */
  async jumpClock(offsetMs: number, durationMs: number): Promise<boolean> {
    this.#setOffset(offsetMs)
    await sleep(this.#clock, durationMs)
    const isConfirmed = this.#confirmedOffsetMs === offsetMs
    this.#setOffset(0)
    return isConfirmed
  }

  #setOffset(offsetMs: number): void {
    this.#confirmedOffsetMs = undefined
    this.#env.CHAOS_CLOCK_OFFSET_MS = String(offsetMs)
    writeFileSync(`${this.#env.CHAOS_CLOCK_FILE}.new`, String(offsetMs))
    renameSync(`${this.#env.CHAOS_CLOCK_FILE}.new`, this.#env.CHAOS_CLOCK_FILE)
    this.machine.process.program?.writeLine(String(offsetMs))
  }
}
