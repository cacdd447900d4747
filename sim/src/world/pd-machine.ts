import { type Clock, type HttpHandler, noTelemetry, type SeededRandom } from '@stratakv/core'
import {
  type EmbeddedPlacementDriver,
  openPlacementDriver,
  type PdConfig,
  PlacementDriverMember,
} from '@stratakv/pd-server'
import { memberHttp, memberServices, pdHttp, pdServices } from '@stratakv/pd-server/service'
import { openRaftEngine } from '@stratakv/raft-engine'
import { MachineDisk } from './machine-disk.ts'
import type { Host } from './network.ts'
import { ProcessClock, type ProcessClockOptions } from './process-clock.ts'
import type { SimulatedServers } from './simulated-rpc.ts'

export interface PdMachineDeps {
  readonly globalClock: Clock
  readonly random: SeededRandom
  readonly servers: SimulatedServers
  readonly placement: Partial<PdConfig>
  /** Default: short timeouts, which fit more elections into a run. */
  readonly hasProductionTimers?: boolean | undefined
}

export interface PdMachineOptions {
  readonly host: Host
  /** The hosts of all members. If omitted, PD is standalone. */
  readonly group?: readonly Host[]
  readonly clock: ProcessClockOptions
}

interface PdProcess {
  readonly current: () => EmbeddedPlacementDriver | undefined
  readonly member?: PlacementDriverMember
  readonly http?: HttpHandler
  readonly stopServing: () => void
}

export const pdAddressOf = (host: Host): string => `${host}:2379`

/** One PD machine: a standalone PD, or one member of a Raft-replicated PD. */
export class PdMachine {
  readonly host: Host
  readonly disk: MachineDisk
  readonly #deps: PdMachineDeps
  readonly #options: PdMachineOptions
  #clock: ProcessClock
  #running: PdProcess | undefined
  #startCount = 0
  #wipeCount = 0
  #isDecommissioned = false
  #stray: PdMachine | undefined
  /** The hosts of the PD members to join on the next start, or `undefined` to start standalone. */
  group: readonly Host[] | undefined
  /** The errors with which the process failed to start or stopped. */
  readonly failures: Error[] = []

  constructor(deps: PdMachineDeps, options: PdMachineOptions) {
    this.host = options.host
    this.#deps = deps
    this.#options = options
    this.group = options.group
    this.disk = new MachineDisk(deps.globalClock, deps.random.fork(`${options.host} disk`))
    this.#clock = new ProcessClock(deps.globalClock, options.clock)
    this.#clock.kill()
  }

  get clock(): ProcessClock {
    return this.#clock
  }

  /** The PD instance, if it is running here and is standalone or the leader. */
  get current(): EmbeddedPlacementDriver | undefined {
    return this.#running?.current()
  }

  get member(): PlacementDriverMember | undefined {
    return this.#running?.member
  }

  /** The HTTP API of the running process. It does not forward requests, so call the leader's. */
  get http(): HttpHandler | undefined {
    return this.#running?.http
  }

  /** The PD of another cluster that has this machine's address, from `startStray` until `stopStray`. */
  get stray(): PdMachine | undefined {
    return this.#stray
  }

  /** Starts an empty standalone PD at this machine's address, as a start without `--join` does. The member must be down. */
  startStray(): void {
    const deps = { ...this.#deps, random: this.#deps.random.fork(`stray ${this.#startCount}`) }
    this.#stray = new PdMachine(deps, { host: this.host, clock: this.#options.clock })
    void this.#stray.start()
  }

  stopStray(): void {
    this.#stray?.kill()
    this.#stray = undefined
  }

  /** Kills the process and discards its data, so that it restarts with an empty data directory. */
  wipe(): void {
    this.crash()
    this.#wipeCount++
  }

  /** Kills the process permanently. */
  decommission(): void {
    this.kill()
    this.#isDecommissioned = true
  }

  /**
   * Starts the process, unless it is already running or the machine is decommissioned. Never rejects; errors are
   * recorded in `failures`.
   */
  async start(): Promise<void> {
    if (!this.#clock.isKilled || this.#isDecommissioned) return
    const clock = new ProcessClock(this.#deps.globalClock, this.#options.clock)
    this.#clock = clock
    try {
      const running = await (this.group === undefined ? this.#openStandalone(clock) : this.#openMember(clock))
      if (clock.isKilled) running.stopServing()
      else this.#running = running
    } catch (error) {
      this.#onFailure(clock, error as Error)
    }
  }

  /** Simulates a power failure on this machine. */
  crash(): void {
    if (this.#clock.isKilled) return
    this.kill()
    this.disk.simulatePowerFailure()
  }

  /** Kills the process. */
  kill(): void {
    this.#clock.kill()
    this.#running?.stopServing()
    this.#running = undefined
  }

  #onFailure(clock: ProcessClock, error: Error): void {
    if (clock !== this.#clock || clock.isKilled) return
    this.failures.push(error)
    this.crash()
  }

  #createDeps(clock: ProcessClock) {
    const random = this.#deps.random.fork(`${this.host} ${++this.#startCount}`)
    return { fs: this.disk.createFileSystem(clock), clock, random, telemetry: noTelemetry() }
  }

  async #openStandalone(clock: ProcessClock): Promise<PdProcess> {
    const deps = this.#createDeps(clock)
    const driver = await openPlacementDriver(deps, this.#driverOptions)
    return { current: () => driver, http: pdHttp(driver), stopServing: this.#serve(clock, pdServices(driver, deps)) }
  }

  async #openMember(clock: ProcessClock): Promise<PdProcess> {
    const deps = this.#createDeps(clock)
    const rpc = this.#deps.servers.createClient(this.host, clock)
    const logEngine = await openRaftEngine(
      { fileSystem: deps.fs, clock },
      { directory: `/pd-raft-${this.#wipeCount}`, targetFileSize: 64 * 1024, purgeThreshold: 256 * 1024 },
    )
    const timing = this.#deps.hasProductionTimers
      ? {}
      : { tickIntervalMs: 200, electionIntervalMs: 1000, leaseMs: 1000 }
    const member = await PlacementDriverMember.open(
      { ...deps, rpc, logEngine },
      { ...this.#driverOptions, ...timing, name: this.host, join: this.group!.map(pdAddressOf) },
    )
    void member.failed.then((error) => this.#onFailure(clock, error))
    const stopServing = this.#serve(clock, memberServices(member, { ...deps, rpc }))
    return {
      member,
      http: memberHttp(member, { rpc, forward: () => Promise.reject(new Error('not the leader')) }),
      current: () => member.current,
      stopServing() {
        stopServing()
        void rpc.close()
      },
    }
  }

  get #driverOptions() {
    const clientUrls = [`http://${pdAddressOf(this.host)}`]
    return { directory: `/pd-${this.#wipeCount}`, clientUrls, placement: this.#deps.placement }
  }

  #serve(process: ProcessClock, methods: ReturnType<typeof pdServices>): () => void {
    return this.#deps.servers.serve(pdAddressOf(this.host), { host: this.host, process }, methods)
  }
}
