import {
  type Checksum,
  type Clock,
  type ClusterId,
  type KvEngine,
  type Rpc,
  randomFraction,
  type SeededRandom,
  type StoreId,
  sleep,
} from '@stratakv/core'
import { type PdClient, PdUnavailableError } from '@stratakv/grpc/pd-client'
import { openRaftEngine, type RaftEngineOptions } from '@stratakv/raft-engine'
import {
  awaitPlacementDriver,
  type ComposedNode,
  type Config,
  composeNode,
  type Logger,
  PdConnection,
  storeMethods,
} from '@stratakv/server'
import { pick } from '../pick.ts'
import { openLoggedEngine } from './logged-engine.ts'
import { healthyDisk, MachineDisk } from './machine-disk.ts'
import type { Host } from './network.ts'
import { ProcessClock, type ProcessClockOptions } from './process-clock.ts'
import { SimulatedCompaction } from './simulated-compaction.ts'
import type { SimulatedServers } from './simulated-rpc.ts'
import type { SimulatedTransports } from './simulated-transports.ts'

/** Possible delays between the failure of a store and the exit of its process. */
const exitDelaysMs = [50, 3000]
/** Delay between the exit of a store's process and its restart by the supervisor. */
const restartDelayMs = 3000

/**
 * Shutdown may exceed `server.graceful-shutdown-timeout` by this much, plus the time of `shutdownSyncCount` disk syncs.
 */
const shutdownSlackMs = 1000
const shutdownSyncCount = 20

export interface StoreTuning {
  readonly logEngine?: Partial<RaftEngineOptions>
  /**
   * If set, each Raft poll round is deferred by a random delay of up to this many milliseconds. Default: poll rounds
   * run in a microtask.
   */
  readonly maxPollDelayMs?: number
}

export interface StoreMachineDeps {
  readonly tuning: StoreTuning
  readonly globalClock: Clock
  readonly random: SeededRandom
  readonly servers: SimulatedServers
  readonly transports: SimulatedTransports
  readonly checksum: Checksum
  readonly logger: Logger
  readonly config: Config
  readonly pdEndpoints: readonly string[]
}

/** The components of a running store process. */
export interface StoreProcess {
  readonly node: ComposedNode
  readonly engine: KvEngine
  readonly stopServing: () => void
}

/** One store machine: a persistent disk, a slightly inaccurate clock, and a store process that can be restarted. */
export class StoreMachine {
  readonly host: Host
  readonly disk: MachineDisk
  readonly #deps: StoreMachineDeps
  readonly #clockOptions: ProcessClockOptions
  #clock: ProcessClock
  #running: StoreProcess | undefined
  #startCount = 0
  /** The cluster ID, kept across restarts. A real node persists it in the marker file of its data directory. */
  #clusterId: ClusterId | undefined
  #isClosing = false
  /** Terminates the process if its store has failed but it has not exited yet. */
  #exitIfFailed = () => {}
  #cleanups: (() => void)[] = []
  storeId: StoreId | undefined
  /** The errors with which the process failed to start or stopped. */
  readonly failures: Error[] = []

  constructor(deps: StoreMachineDeps, storeNumber: number, clockOptions: ProcessClockOptions) {
    this.host = `store-${storeNumber}`
    this.#deps = deps
    this.#clockOptions = clockOptions
    this.disk = new MachineDisk(deps.globalClock, deps.random.fork('disk'))
    this.#clock = new ProcessClock(deps.globalClock, clockOptions)
    this.#clock.kill()
  }

  get running(): StoreProcess | undefined {
    return this.#running
  }

  get clock(): ProcessClock {
    return this.#clock
  }

  /** Starts the process. Does not wait for startup to finish, because PD or other stores may be down. */
  start(): void {
    this.#exitIfFailed()
    if (!this.#clock.isKilled) return
    const clock = new ProcessClock(this.#deps.globalClock, this.#clockOptions)
    this.#clock = clock
    this.#open(clock).catch((error: unknown) => this.#onFailure(clock, error as Error))
  }

  async #open(clock: ProcessClock): Promise<void> {
    const { servers, logger } = this.#deps
    const random = this.#deps.random.fork(`start ${++this.#startCount}`)
    const rpc = servers.createClient(this.host, clock)
    this.#cleanups.push(() => void rpc.close())
    const deps = { rpc, clock, random, logger }
    const endpoints = [...this.#deps.pdEndpoints]
    try {
      this.#clusterId = await awaitPlacementDriver(deps, endpoints, undefined, this.#clusterId)
      const connection = new PdConnection(deps, { endpoints, clusterId: this.#clusterId })
      this.#cleanups.push(() => connection.client.close())
      await connection.withStartupRetries(() => this.#compose(clock, random, rpc, connection.client))
    } catch (error) {
      // Omit `cause`: an error that was caused by an injected fault is tolerated, but this timeout must be reported.
      throw error instanceof PdUnavailableError ? new Error(`a store timed out waiting for PD: ${error}`) : error
    }
  }

  async #compose(clock: ProcessClock, random: SeededRandom, rpc: Rpc, placementDriver: PdClient): Promise<void> {
    const { servers, transports, checksum, logger, config } = this.#deps
    const fileSystem = this.disk.createFileSystem(clock)
    const engine = await openLoggedEngine(
      {
        fileSystem,
        checksum,
        readDelay: () => this.disk.readDelay(clock),
        compaction: new SimulatedCompaction(this.disk, clock),
      },
      '/db',
    )
    const logEngine = await openRaftEngine(
      { fileSystem, clock },
      {
        directory: '/raft',
        targetFileSize: 64 * 1024,
        purgeThreshold: 1024 * 1024,
        enableLogRecycle: true,
        ...this.#deps.tuning.logEngine,
      },
    )
    const { maxPollDelayMs } = this.#deps.tuning
    const node = await composeNode(
      {
        engine,
        logEngine,
        diskSpace: async () => ({
          capacityBytes: healthyDisk.availableBytes,
          availableBytes: this.disk.behavior.availableBytes,
        }),
        ...(maxPollDelayMs !== undefined && {
          schedule: (poll: () => void) => void clock.after(randomFraction(random) * maxPollDelayMs, poll),
        }),
        transport: ({ storeId }) => {
          this.storeId = storeId
          const transport = transports.connect(storeId, this.host, clock)
          this.#cleanups.push(() => void transport.close())
          return transport
        },
        rpc,
        snapshots: { fileSystem, directory: '/snap' },
        records: placementDriver.records,
        placementDriver,
        clock,
        random,
        checksum,
        logger,
      },
      { ...config, 'server.advertise-addr': this.address, 'server.addr': this.address },
    )
    if (clock.isKilled) return
    void node.failed.then(async (error) => {
      // A failed store keeps responding until it exits, and those responses must be correct.
      if (!clock.isKilled) this.#exitIfFailed = () => this.#onFailure(clock, error)
      await sleep(clock, pick(this.#deps.random, exitDelaysMs))
      this.#onFailure(clock, error)
    })
    const onUnexpectedError = (path: string, error: unknown) => {
      this.failures.push(new Error(`${path} failed unexpectedly`, { cause: error }))
    }
    const serverProcess = { host: this.host, process: clock }
    const stopServing = servers.serve(this.address, serverProcess, storeMethods(node, onUnexpectedError))
    this.#cleanups.push(stopServing)
    await node.registerStore({ address: this.address, statusAddress: '' })
    if (clock.isKilled) return
    this.#running = { node, engine, stopServing }
  }

  get address(): string {
    return `${this.host}:20160`
  }

  /** Handles a process failure as a supervisor would: records it, and restarts the process after a delay. */
  #onFailure(clock: ProcessClock, error: Error): void {
    if (clock !== this.#clock || clock.isKilled) return
    this.failures.push(error)
    this.crash()
    this.#deps.globalClock.after(restartDelayMs, () => this.start())
  }

  /**
   * Shuts the process down gracefully, as on SIGTERM, in the same order as `StorageNode`. Regardless of the state of
   * other nodes, shutdown must not take much longer than `server.graceful-shutdown-timeout`.
   */
  async close(): Promise<void> {
    const clock = this.#clock
    const running = this.#running
    if (clock.isKilled || running === undefined || this.#isClosing) return
    this.#isClosing = true
    void this.#checkShutdownDeadline(clock)
    try {
      await running.node.drain()
      running.stopServing()
      await running.node.close()
    } catch (error) {
      this.failures.push(error as Error)
    }
    if (clock === this.#clock) this.#kill()
  }

  async #checkShutdownDeadline(clock: ProcessClock): Promise<void> {
    const timeoutMs = this.#deps.config['server.graceful-shutdown-timeout']
    let waitedMs = 0
    // Wait in short steps, so that time spent paused is not counted, and so that the deadline is recomputed if the
    // disk becomes slow.
    while (waitedMs < timeoutMs + shutdownSlackMs + shutdownSyncCount * this.disk.behavior.syncMs) {
      await sleep(clock, 100)
      waitedMs += 100
    }
    if (clock === this.#clock) this.failures.push(new Error(`shutdown did not finish within ${waitedMs} ms`))
  }

  /** Simulates a power failure on this machine. */
  crash(): void {
    if (this.#clock.isKilled) return
    this.#kill()
    this.disk.simulatePowerFailure()
  }

  #kill(): void {
    this.#clock.kill()
    this.#running = undefined
    this.#isClosing = false
    for (const cleanup of this.#cleanups.splice(0)) cleanup()
  }
}
