import { type ClientDeps, createClient, type TikvClient } from '@stratakv/client'
import {
  type ApiVersionName,
  type Checksum,
  type Logger,
  noTelemetry,
  randomFraction,
  type SeededRandom,
  type StoreId,
} from '@stratakv/core'
import type { PdClient } from '@stratakv/grpc/pd-client'
import type { EmbeddedPlacementDriver, PdConfig } from '@stratakv/pd-server'
import type { ConfigInput } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { createChecksum } from '@stratakv/wasm'
import { TimestampChecker } from '../check/timestamps.ts'
import { type LimitValues, setLimits } from '../limits.ts'
import { type Host, Network } from './network.ts'
import { PdMachine, pdAddressOf } from './pd-machine.ts'
import { ProcessClock } from './process-clock.ts'
import { RaftMessageChecker } from './raft-message-checker.ts'
import { clientOptionsOf } from './region-keys.ts'
import { SimulatedServers } from './simulated-rpc.ts'
import { StoreMachine, type StoreTuning } from './simulated-store.ts'
import { SimulatedTransports } from './simulated-transports.ts'

export interface SimulatedClusterOptions extends StoreTuning {
  readonly storeCount: number
  /** Number of PD members. With 1, PD is standalone and does not use Raft. */
  readonly pdCount: number
  /** See `PdMachineDeps`. */
  readonly hasProductionTimers?: boolean
  readonly config: ConfigInput
  /**
   * Very small values for config keys that set limits. They override `config`, regardless of the order in which
   * simulator features are applied.
   */
  readonly tinyConfig?: ConfigInput
  /** PD's configuration. */
  readonly placement: Partial<PdConfig>
  /** Maximum clock drift of a machine: 0.01 is one percent. */
  readonly maxDrift: number
  /** Maximum offset of a machine's wall clock. Default: 5 s. */
  readonly maxWallOffsetMs?: number
  readonly logger: Logger
  /** Internal limits to set with `setLimits`. They are global to the thread, so only one cluster may run at a time. */
  readonly limits: LimitValues
}

/** A client that runs in its own simulated process. */
export interface ClientProcess {
  readonly host: Host
  readonly clock: ProcessClock
  readonly client: TikvClient
  /** The dependencies of `client`, for creating more clients in the same process. */
  readonly deps: ClientDeps & { readonly placementDriver: PdClient }
}

/**
 * Stores, PD and clients on one simulated clock and network, each on its own machine. They run production code, except
 * for clocks, disks and connections.
 */
export class SimulatedCluster {
  readonly clock: SimulatedClock = simulatedClock()
  readonly checksum: Checksum = createChecksum()
  readonly logger: Logger
  readonly network: Network
  readonly servers: SimulatedServers
  readonly transports: SimulatedTransports
  readonly raftChecker = new RaftMessageChecker(this.checksum)
  readonly machines: readonly StoreMachine[]
  readonly clients: ClientProcess[] = []
  readonly pdMachines: PdMachine[]
  readonly timestamps = new TimestampChecker()
  /** The API version of the stores and the clients. */
  readonly apiVersion: ApiVersionName
  readonly #random: SeededRandom
  readonly #options: SimulatedClusterOptions
  /** The PD endpoints that stores and clients are configured with at startup. */
  readonly #pdEndpoints: string[]
  #lastPd: EmbeddedPlacementDriver | undefined

  constructor(random: SeededRandom, options: SimulatedClusterOptions) {
    setLimits(options.limits)
    this.logger = options.logger
    this.#random = random
    this.#options = options
    this.apiVersion = options.config['storage.api-version'] === 2 ? 'V2' : 'V1'
    this.network = new Network(this.clock, random.fork('network'))
    this.servers = new SimulatedServers(this.network)
    this.transports = new SimulatedTransports(this.network, (from, to, message) =>
      this.raftChecker.observe(from, to, message),
    )
    this.pdMachines = this.#createPdMachines()
    this.#pdEndpoints = this.pdMachines.map(({ host }) => pdAddressOf(host))
    const config = { ...options.config, ...options.tinyConfig }
    const deps = { ...this, globalClock: this.clock, logger: options.logger, config, pdEndpoints: this.#pdEndpoints }
    this.machines = Array.from({ length: options.storeCount }, (_, index) => {
      const storeRandom = random.fork(`store ${index + 1}`)
      return new StoreMachine(
        { ...deps, random: storeRandom, tuning: options },
        index + 1,
        this.#randomClockOptions(storeRandom.fork('clock')),
      )
    })
    this.raftChecker.onElected = (regionId, term) => this.#checkLeases(regionId, term)
  }

  /** A client sees a stale read only if it comes at the right moment. So each election also checks for the lease itself. */
  #checkLeases(regionId: number, term: number): void {
    for (const { running, host, clock } of this.machines) {
      const view = clock.isKilled
        ? undefined
        : running && internalsOf(running.node.store).raftStore.replicaView(regionId)
      if (view?.leadership !== 'confirmed' || view.term >= term) continue
      this.raftChecker.violations.push(
        `stale reads: ${host} still has the lease of term ${view.term} in region ${regionId}, which has a leader in term ${term}`,
      )
    }
  }

  #createPdMachines(): PdMachine[] {
    const { pdCount, placement, hasProductionTimers } = this.#options
    const random = this.#random
    const deps = { globalClock: this.clock, random, servers: this.servers, placement, hasProductionTimers }
    if (pdCount === 1) return [new PdMachine(deps, { host: 'pd', clock: { rate: 1, wallOffsetMs: 0 } })]
    const group = Array.from({ length: pdCount }, (_, index) => `pd-${index + 1}`)
    return group.map(
      (host) => new PdMachine(deps, { host, group, clock: this.#randomClockOptions(random.fork(`${host} clock`)) }),
    )
  }

  /** Creates a PD machine on this network, without starting it or adding it to the cluster. */
  createPdMachine(host: Host): PdMachine {
    const random = this.#random.fork(`${host} at ${this.clock.now()}`)
    const deps = { globalClock: this.clock, random, servers: this.servers, placement: this.#options.placement }
    return new PdMachine(deps, { host, clock: this.#randomClockOptions(random.fork('clock')) })
  }

  /** Decommissions a PD machine and starts an empty replacement. Running processes keep their old PD endpoints. */
  replacePdMachine(old: PdMachine, host: Host): void {
    const index = this.pdMachines.indexOf(old)
    const machine = this.createPdMachine(host)
    old.decommission()
    machine.failures.push(...old.failures)
    this.pdMachines[index] = machine
    this.#pdEndpoints[index] = pdAddressOf(host)
    machine.group = this.pdHosts
    void machine.start()
  }

  /** The current PD leader, or the most recent leader while there is none. Must not be used before PD has started. */
  get pd(): EmbeddedPlacementDriver {
    this.#lastPd = this.pdLeaderMachine?.current ?? this.#lastPd
    return this.#lastPd!
  }

  /** The machine of the current PD leader. */
  get pdLeaderMachine(): PdMachine | undefined {
    return this.pdMachines.find(({ current }) => current !== undefined)
  }

  get maxWallOffsetMs(): number {
    return this.#options.maxWallOffsetMs ?? 5000
  }

  get hosts(): Host[] {
    return [...this.machines.map(({ host }) => host), ...this.clients.map(({ host }) => host), ...this.pdHosts]
  }

  get pdHosts(): Host[] {
    return this.pdMachines.map(({ host }) => host)
  }

  /** Resolves when PD has a leader. */
  async startPd(): Promise<void> {
    await this.clock.settle(Promise.all(this.pdMachines.map((machine) => machine.start())), 60_000)
    for (let waitedMs = 0; this.pdLeaderMachine === undefined; waitedMs += 100) {
      if (waitedMs > 60_000) throw new Error('PD did not elect a leader')
      await this.clock.advance(100)
    }
  }

  /** Crashes all PD machines, and restarts them after `downMs`. Advances the clock. */
  async restartPd(downMs = 0): Promise<void> {
    for (const machine of this.pdMachines) machine.crash()
    await this.clock.advance(downMs)
    await this.clock.settle(Promise.all(this.pdMachines.map((machine) => machine.start())), 60_000)
  }

  addClient(): ClientProcess {
    const host = `client-${this.clients.length + 1}`
    const random = this.#random.fork(host)
    const clock = new ProcessClock(this.clock, this.#randomClockOptions(random.fork('clock')))
    const rpc = this.servers.createClient(host, clock)
    const deps = { rpc, clock, random, telemetry: noTelemetry() }
    const placementDriver = this.timestamps.client(deps, { endpoints: this.#pdEndpoints })
    // Fetch the cluster ID eagerly, as `connect` does. If PD is unavailable now, the first request retries.
    placementDriver.clusterId().catch(() => {})
    const process = {
      host,
      clock,
      deps: { ...deps, placementDriver },
      client: createClient({ ...deps, placementDriver }, clientOptionsOf(this.apiVersion)),
    }
    this.clients.push(process)
    return process
  }

  machineOf(storeId: StoreId): StoreMachine | undefined {
    return this.machines.find((machine) => machine.storeId === storeId)
  }

  #randomClockOptions(random: SeededRandom): { rate: number; wallOffsetMs: number } {
    const randomSignedFraction = () => randomFraction(random) * 2 - 1
    return {
      rate: 1 + randomSignedFraction() * this.#options.maxDrift,
      wallOffsetMs: Math.round(randomSignedFraction() * this.maxWallOffsetMs),
    }
  }

  /** Kills all processes. */
  shutdown(): void {
    for (const machine of this.machines) machine.crash()
    for (const { clock } of this.clients) clock.kill()
    for (const machine of this.pdMachines) machine.kill()
  }
}
