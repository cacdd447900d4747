import {
  type Checksum,
  type Clock,
  type KvEngine,
  type Logger,
  randomFraction,
  type SeededRandom,
  type StoreId,
  sleep,
} from '@stratakv/core'
import { PdUnavailableError } from '@stratakv/grpc/pd-client'
import { openRaftEngine, type RaftEngineOptions } from '@stratakv/raft-engine'
import { type ConfigInput, cdc, gc, type Module, type Parts, resolvedTs, StorageNode } from '@stratakv/server'
import { lazyImports } from '@stratakv/server/internal'
import { pick } from '../pick.ts'
import { openLoggedEngine } from './logged-engine.ts'
import { healthyDisk, MachineDisk } from './machine-disk.ts'
import type { Host } from './network.ts'
import { ProcessClock, type ProcessClockOptions } from './process-clock.ts'
import { SimulatedCompaction } from './simulated-compaction.ts'
import type { SimulatedServers } from './simulated-rpc.ts'
import type { SimulatedTransports } from './simulated-transports.ts'

// Loading code takes real time, and `setLimits` reaches only the files that are loaded.
await Promise.all(Object.values(lazyImports).map((load) => load()))

/** Possible delays between the failure of a store and the exit of its process. */
const exitDelaysMs = [50, 3000]
/** Delay between the exit of a store's process and its restart by the supervisor. */
const restartDelayMs = 3000

/**
 * Shutdown may exceed `server.graceful-shutdown-timeout` by this much, plus the time of `shutdownSyncCount` disk syncs.
 */
const shutdownSlackMs = 1000
const shutdownSyncCount = 20

const smallRaftLogOptions = { targetFileSize: 64 * 1024, purgeThreshold: 1024 * 1024, enableLogRecycle: true }

export interface StoreTuning {
  /** If set, a store draws new Raft timeouts and a new lease duration at each start. */
  readonly hasMixedTimeouts?: boolean
  readonly raftLog?: Partial<RaftEngineOptions>
  /**
   * If set, each Raft poll round is deferred by a random delay of up to this many milliseconds. Default: poll rounds
   * run in a microtask.
   */
  readonly maxPollDelayMs?: number
  /**
   * Gives each store a disk of this size. The store then measures its free space itself, and sizes its Raft log from its
   * config, so `raftLog` has no effect. Default: unlimited.
   */
  readonly diskBytes?: number
}

export interface StoreMachineDeps {
  readonly tuning: StoreTuning
  readonly globalClock: Clock
  readonly random: SeededRandom
  readonly servers: SimulatedServers
  readonly transports: SimulatedTransports
  readonly checksum: Checksum
  readonly logger: Logger
  readonly config: ConfigInput
  readonly pdEndpoints: readonly string[]
}

/** The components of a running store process. */
export interface StoreProcess {
  readonly node: StorageNode
  /** Unlike `node.store.engine`, it bypasses the record cache. */
  readonly engine: KvEngine
}

/** One store machine: a persistent disk, a slightly inaccurate clock, and a store process that can be restarted. */
export class StoreMachine {
  readonly host: Host
  #disk: MachineDisk
  readonly #deps: StoreMachineDeps
  readonly #clockOptions: ProcessClockOptions
  #clock: ProcessClock
  #running: StoreProcess | undefined
  #startCount = 0
  #isClosing = false
  /** Terminates the process if its store has failed but it has not exited yet. */
  #exitIfFailed = () => {}
  #cleanups: (() => void)[] = []
  storeId: StoreId | undefined
  /** Modules for the next start, besides the default ones. */
  modules: Module<void>[] = []
  /** The errors with which the process failed to start or stopped. */
  readonly failures: Error[] = []

  constructor(deps: StoreMachineDeps, storeNumber: number, clockOptions: ProcessClockOptions) {
    this.host = `store-${storeNumber}`
    this.#deps = deps
    this.#clockOptions = clockOptions
    this.#disk = new MachineDisk(deps.globalClock, deps.random.fork('disk'), deps.tuning.diskBytes)
    this.#clock = new ProcessClock(deps.globalClock, clockOptions)
    this.#clock.kill()
  }

  get disk(): MachineDisk {
    return this.#disk
  }

  /** Kills the process and installs an empty disk, so that the machine starts as a new store. */
  replaceDisk(): void {
    const { globalClock, random, tuning } = this.#deps
    this.crash()
    this.#disk = new MachineDisk(globalClock, random.fork(`disk after start ${this.#startCount}`), tuning.diskBytes)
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
    const { config, pdEndpoints, tuning, random } = this.#deps
    const timeouts = tuning.hasMixedTimeouts ? randomTimeouts(random) : {}
    let engine!: KvEngine
    try {
      const node = await StorageNode.open({
        dataDir: '/data',
        defaultApiVersion: 1,
        config: { ...config, ...timeouts, 'server.addr': this.address, 'pd.endpoints': pdEndpoints },
        // The default module `drain-watcher` is left out, because it calls PD over real HTTP.
        modules: [resolvedTs(), cdc(), gc(), ...this.modules],
        logger: this.#createLogger(),
        parts: {
          ...this.#createParts(clock),
          engine: async ({ fileSystem, directory }) => {
            const readDelay = () => this.disk.readDelay(clock)
            const compaction = new SimulatedCompaction(this.disk, clock)
            const writeDelay = (sizeBytes: number) => this.disk.engineWriteDelay(clock, sizeBytes)
            const { diskBytes } = this.#deps.tuning
            const rewriteAfterBytes = diskBytes && diskBytes / 64
            const deps = { ...this.#deps, fileSystem, readDelay, writeDelay, compaction, rewriteAfterBytes }
            engine = await openLoggedEngine(deps, directory)
            return engine
          },
        },
      })
      void node.failed.then(async (error) => {
        // A failed store keeps responding until it exits, and those responses must be correct.
        if (!clock.isKilled) this.#exitIfFailed = () => this.#onFailure(clock, error)
        await sleep(clock, pick(this.#deps.random, exitDelaysMs))
        this.#onFailure(clock, error)
      })
      await node.serve()
      if (!clock.isKilled) this.#running = { node, engine }
    } catch (error) {
      // Omit `cause`, or `runSeed` would attribute this timeout to an injected fault and not report a violation.
      throw error instanceof PdUnavailableError ? new Error(`a store timed out waiting for PD: ${error}`) : error
    }
  }

  #createParts(clock: ProcessClock): Parts {
    const { servers, transports, checksum, tuning } = this.#deps
    const { host, address, disk } = this
    const random = this.#deps.random.fork(`start ${++this.#startCount}`)
    const fileSystem = disk.createFileSystem(clock)
    /**
     * Opens a connection that is closed when the process is killed. Never resolves if the process was already killed.
     */
    const connect = async <T extends { close(): unknown }>(open: () => T): Promise<T> => {
      if (clock.isKilled) return new Promise(() => {})
      const connection = open()
      this.#cleanups.push(() => void connection.close())
      return connection
    }
    return {
      clock: () => clock,
      random: () => random,
      checksum: () => checksum,
      fileSystem: () => fileSystem,
      rpc: () => connect(() => servers.createClient(host, clock)),
      transport: ({ storeId }) => {
        this.storeId = storeId
        return connect(() => transports.connect(storeId, host, clock))
      },
      async listener({ methods, defer }) {
        const server = await connect(() => ({ close: servers.serve(address, { host, process: clock }, methods) }))
        defer(server.close)
        return { address }
      },
      ...(tuning.diskBytes === undefined && {
        raftLog: ({ directory }) =>
          openRaftEngine(
            { fileSystem, clock },
            { directory, zeroCopy: true, ...smallRaftLogOptions, ...tuning.raftLog },
          ),
        diskSpace: () => async () => ({
          capacityBytes: healthyDisk.availableBytes,
          availableBytes: disk.behavior.availableBytes,
        }),
      }),
      eventLoop: () => ({
        schedule(poll) {
          if (tuning.maxPollDelayMs === undefined) queueMicrotask(poll)
          else clock.after(randomFraction(random) * tuning.maxPollDelayMs, poll)
        },
      }),
    }
  }

  /** Creates a logger that records a failure for each error that a request handler did not map to a response. */
  #createLogger(): Logger {
    const { logger } = this.#deps
    return {
      ...logger,
      error: (message, fields) => {
        if (message.endsWith(' failed unexpectedly')) this.failures.push(new Error(`${message}: ${fields?.error}`))
        logger.error(message, fields)
      },
    }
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
   * Shuts the process down gracefully, as on SIGTERM. Regardless of the state of other nodes, shutdown must not take
   * much longer than `server.graceful-shutdown-timeout`.
   */
  async close(): Promise<void> {
    const clock = this.#clock
    const running = this.#running
    if (clock.isKilled || running === undefined || this.#isClosing) return
    this.#isClosing = true
    void this.#checkShutdownDeadline(clock, running.node.config['server.graceful-shutdown-timeout'])
    try {
      await running.node.close()
    } catch (error) {
      this.failures.push(error as Error)
    }
    if (clock === this.#clock) this.#kill()
  }

  async #checkShutdownDeadline(clock: ProcessClock, timeoutMs: number): Promise<void> {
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

function randomTimeouts(random: SeededRandom): ConfigInput {
  return {
    'raftstore.raft-base-tick-interval': pick(random, [40, 100, 160]),
    'raftstore.raft-store-max-leader-lease': pick(random, [0, 100, 900, 9000]),
    'raftstore.store-failure-timeout': pick(random, [200, 400, 1000]),
  }
}
