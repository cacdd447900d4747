import { type ClientDeps, createClient, type TikvClient } from '@stratakv/client'
import {
  type ApiVersionName,
  type Checksum,
  fraction,
  noTelemetry,
  type SeededRandom,
  type StoreId,
} from '@stratakv/core'
import type { PdClient } from '@stratakv/grpc/pd-client'
import type { EmbeddedPlacementDriver, PlacementConfig } from '@stratakv/pd-scheduler'
import { type Config, completeConfig, type Logger } from '@stratakv/server'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { createChecksum, createKernels } from '@stratakv/wasm'
import { TimestampWatch } from '../check/timestamps.ts'
import { type LimitValues, setLimits } from '../limits.ts'
import { type Host, Network } from './network.ts'
import { PdMachine, pdAddressOf } from './pd-machine.ts'
import { ProcessClock } from './process-clock.ts'
import { clientOptionsOf } from './region-keys.ts'
import { SimulatedServers } from './simulated-rpc.ts'
import { StoreMachine, type StoreTuning } from './simulated-store.ts'
import { StoreLinks } from './store-link.ts'
import { WireWatch } from './wire-watch.ts'

export interface SimulatedClusterOptions extends StoreTuning {
  readonly storeCount: number
  /** Members of the placement driver. One is alone, without Raft. */
  readonly pdCount: number
  readonly config: Partial<Config>
  /** Overrides `config` without validation. */
  readonly uncheckedConfig?: Partial<Config>
  readonly placement: Partial<PlacementConfig>
  /** Machines' clocks run this much faster or slower, at most: 0.01 is one percent. */
  readonly maxDrift: number
  /** Largest offset of a machine's wall clock. Default 5 s. */
  readonly maxWallOffsetMs?: number
  readonly logger: Logger
  /** They hold for the whole thread, so only one cluster may run at a time. */
  readonly limits: LimitValues
}

/** A client as a process of its own. */
export interface ClientProcess {
  readonly host: Host
  readonly clock: ProcessClock
  readonly client: TikvClient
  /** What `client` was made from, for further clients in the same process. */
  readonly deps: ClientDeps & { readonly placementDriver: PdClient }
}

/** Stores, a placement driver and clients on one clock, each a machine of its own on one network. Production code, but for clock, disk and wires. */
export class SimulatedCluster {
  readonly clock: SimulatedClock = simulatedClock()
  readonly checksum: Checksum = createChecksum({ kernels: createKernels() })
  readonly logger: Logger
  readonly network: Network
  readonly servers: SimulatedServers
  readonly links: StoreLinks
  readonly wire = new WireWatch(this.checksum)
  readonly machines: readonly StoreMachine[]
  readonly clients: ClientProcess[] = []
  readonly pdMachines: PdMachine[]
  readonly timestamps = new TimestampWatch()
  /** What the stores are set to, and the clients speak. */
  readonly apiVersion: ApiVersionName
  readonly #random: SeededRandom
  readonly #options: SimulatedClusterOptions
  /** What stores and clients are configured with when they start. */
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
    this.links = new StoreLinks(this.network, (from, to, message) => this.wire.see(from, to, message))
    this.pdMachines = this.#makePdMachines()
    this.#pdEndpoints = this.pdMachines.map(({ host }) => pdAddressOf(host))
    const config = { ...completeConfig(options.config), ...options.uncheckedConfig }
    const deps = { ...this, world: this.clock, logger: options.logger, config, pdEndpoints: this.#pdEndpoints }
    this.machines = Array.from({ length: options.storeCount }, (_, at) => {
      const own = random.fork(`store ${at + 1}`)
      return new StoreMachine({ ...deps, random: own, tuning: options }, at + 1, this.#clockOf(own.fork('clock')))
    })
  }

  #makePdMachines(): PdMachine[] {
    const { pdCount, placement } = this.#options
    const random = this.#random
    const deps = { world: this.clock, random, servers: this.servers, placement }
    if (pdCount === 1) return [new PdMachine(deps, { host: 'pd', clock: { rate: 1, wallOffsetMs: 0 } })]
    const group = Array.from({ length: pdCount }, (_, at) => `pd-${at + 1}`)
    return group.map((host) => new PdMachine(deps, { host, group, clock: this.#clockOf(random.fork(`${host} clock`)) }))
  }

  /** A PD machine on this network that is neither started nor part of the cluster. */
  newPdMachine(host: Host): PdMachine {
    const random = this.#random.fork(`${host} at ${this.clock.now()}`)
    const deps = { world: this.clock, random, servers: this.servers, placement: this.#options.placement }
    return new PdMachine(deps, { host, clock: this.#clockOf(random.fork('clock')) })
  }

  /** Retires a PD machine and starts an empty one in its place. Running processes keep their old configuration. */
  replacePdMachine(old: PdMachine, host: Host): void {
    const at = this.pdMachines.indexOf(old)
    const machine = this.newPdMachine(host)
    old.retire()
    machine.failures.push(...old.failures)
    this.pdMachines[at] = machine
    this.#pdEndpoints[at] = pdAddressOf(host)
    machine.group = this.pdHosts
    void machine.start()
  }

  /** The placement driver; it is always started first. While none of its members leads, this is the one that led last. */
  get pd(): EmbeddedPlacementDriver {
    this.#lastPd = this.leadingPd?.current ?? this.#lastPd
    return this.#lastPd!
  }

  /** The machine whose placement driver serves just now. */
  get leadingPd(): PdMachine | undefined {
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

  /** Resolves when the placement driver serves. */
  async startPd(): Promise<void> {
    await this.clock.settle(Promise.all(this.pdMachines.map((machine) => machine.start())), 60_000)
    for (let waitedMs = 0; this.leadingPd === undefined; waitedMs += 100) {
      if (waitedMs > 60_000) throw new Error('no member of the placement driver leads')
      await this.clock.advance(100)
    }
  }

  /** The power goes at the whole placement driver, and comes back after `awayMs`. Time passes meanwhile. */
  async restartPd(awayMs = 0): Promise<void> {
    for (const machine of this.pdMachines) machine.crash()
    await this.clock.advance(awayMs)
    await this.clock.settle(Promise.all(this.pdMachines.map((machine) => machine.start())), 60_000)
  }

  addClient(): ClientProcess {
    const host = `client-${this.clients.length + 1}`
    const random = this.#random.fork(host)
    const clock = new ProcessClock(this.clock, this.#clockOf(random.fork('clock')))
    const rpc = this.servers.from(host, clock)
    const deps = { rpc, clock, random, telemetry: noTelemetry() }
    const placementDriver = this.timestamps.client(deps, { endpoints: this.#pdEndpoints })
    // As `connect` does. If PD is unavailable now, the first request tries again.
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

  #clockOf(random: SeededRandom): { rate: number; wallOffsetMs: number } {
    const spread = () => fraction(random) * 2 - 1
    return {
      rate: 1 + spread() * this.#options.maxDrift,
      wallOffsetMs: Math.round(spread() * this.maxWallOffsetMs),
    }
  }

  /** All processes are gone; nothing of them runs on. */
  end(): void {
    for (const machine of this.machines) machine.crash()
    for (const { clock } of this.clients) clock.kill()
    for (const machine of this.pdMachines) machine.end()
  }
}
