import {
  type Clock,
  type FileSystem,
  type Instant,
  type MethodDefinition,
  noTelemetry,
  type Random,
  type Rpc,
  type RpcCallOptions,
  RpcStatusError,
  randomFraction,
  rpcStatus,
  sleep,
  type Timer,
} from '@stratakv/core'
import { createMemoryDisk, InProcessServers, inProcessRpc, type MemoryDisk } from '@stratakv/memory'
import { type MemberTimingOptions, PlacementDriverMember, type PlacementDriverMemberOptions } from '@stratakv/pd-server'
import { memberServices } from '@stratakv/pd-server/service'
import { openRaftEngine } from '@stratakv/raft-engine'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'

/** The clock of one process. Its timers do not fire while it is paused, or after `kill`. */
export class ProcessClock implements Clock {
  rate = 1
  wallOffsetMs = 0
  isKilled = false
  #isPaused = false
  #due: (() => void)[] = []
  readonly #world: Clock

  constructor(world: Clock) {
    this.#world = world
  }

  now(): Instant {
    return this.#world.now() * this.rate
  }

  unixMs(): number {
    return this.#world.unixMs() + this.wallOffsetMs
  }

  after(delayMs: number, fire: () => void): Timer {
    let isCancelled = false
    const run = () => {
      if (isCancelled || this.isKilled) return
      if (this.#isPaused) this.#due.push(run)
      else fire()
    }
    const timer = this.#world.after(delayMs / this.rate, run)
    return {
      cancel() {
        isCancelled = true
        timer.cancel()
      },
    }
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    for (const run of this.#due.splice(0)) this.#world.after(0, run)
  }

  kill(): void {
    this.isKilled = true
    this.#due = []
  }
}

/** A simulated machine whose disk survives process restarts. */
export class GroupMachine {
  readonly address: string
  disk: MemoryDisk
  clock: ProcessClock
  member: PlacementDriverMember | undefined
  syncMs = 0
  /** Wraps the disk for the next process. */
  faults: (disk: FileSystem) => FileSystem = (disk) => disk
  readonly #group: MemberGroup
  readonly #label: string
  #startCount = 0
  #stopServing: () => void = () => {}

  /** @param label distinguishes machines that reuse an address */
  constructor(group: MemberGroup, address: string, label = address) {
    this.address = address
    this.#label = label
    this.#group = group
    this.disk = createMemoryDisk({ random: group.random.fork(address) })
    this.clock = new ProcessClock(group.clock)
  }

  get random(): ReturnType<typeof seededRandom> {
    return this.#group.random.fork(`${this.#label} ${this.#startCount}`)
  }

  async start(options: Partial<PlacementDriverMemberOptions> = {}): Promise<PlacementDriverMember> {
    const { clock: world, servers, join } = this.#group
    this.#startCount++
    const { rate, wallOffsetMs } = this.clock
    const clock = new ProcessClock(world)
    Object.assign(clock, { rate, wallOffsetMs })
    this.clock = clock
    const fs = this.faults(this.#openedBy(clock))
    const rpc = new GroupRpc(this.#group, this.address, clock, inProcessRpc({ clock }, servers))
    const deps = { fs, clock, rpc, random: this.random, telemetry: noTelemetry() }
    await fs.createDirectory('pd')
    await fs.syncDirectory('.')
    const logEngine = await openRaftEngine({ fileSystem: fs, clock }, { directory: 'pd/raft', ...smallLog })
    const member = await PlacementDriverMember.open(
      { ...deps, logEngine },
      {
        directory: 'pd',
        clientUrls: [`http://${this.address}`],
        name: this.address.split(':')[0]!,
        join,
        ...this.#group.timing,
        ...options,
      },
    )
    this.member = member
    const server = servers.serve(this.address, memberServices(member, deps))
    this.#stopServing = () => server.close()
    return member
  }

  /** Shuts the process down gracefully, as on SIGTERM. */
  async stop(): Promise<void> {
    const { member } = this
    this.member = undefined
    await member?.close()
    this.#stopServing()
    this.clock.kill()
  }

  /** Kills the process. With `power`, unsynced data is randomly kept, lost or torn. */
  crash(power: 'power' | 'process' = 'power'): void {
    this.clock.kill()
    this.member = undefined
    this.#stopServing()
    this.#stopServing = () => {}
    this.disk =
      power === 'power' ? this.disk.cloneAfterPowerFailure(this.random) : this.disk.cloneAfterPowerFailure(keepsAll)
  }

  /** Disk operations of a killed process never complete. */
  #openedBy(clock: ProcessClock): FileSystem {
    return new InterceptedFileSystem(this.disk, async (call, run) => {
      if (clock.isKilled) return new Promise(() => {})
      if (this.syncMs > 0 && call.operation.startsWith('sync')) await sleep(clock, this.syncMs)
      const result = await run()
      return clock.isKilled ? new Promise(() => {}) : result
    })
  }
}

/** Makes the log compact after a few entries. */
const smallLog = { targetFileSize: 2048, purgeThreshold: 4096 }

/** Decides in a power cut that every unsynced change is kept. */
const keepsAll: Random = { uint32: () => 1 }

/** Several machines on one clock and one network. */
export class MemberGroup {
  readonly clock: SimulatedClock = simulatedClock()
  readonly servers = new InProcessServers()
  readonly random: ReturnType<typeof seededRandom>
  readonly join: readonly string[]
  readonly machines: readonly GroupMachine[]
  /** Pairs `from>to` whose messages are lost. */
  readonly cut = new Set<string>()
  /** Applies to the members that start later. Short timeouts need fewer simulated ticks. */
  timing: MemberTimingOptions = { tickIntervalMs: 200, electionIntervalMs: 1000, leaseMs: 1000 }
  latencyMs = 0.5
  dropping = 0

  constructor(seed: number, count = 3) {
    this.random = seededRandom(seed)
    this.join = Array.from({ length: count }, (_, at) => `pd-${at + 1}:2379`)
    this.machines = this.join.map((address) => new GroupMachine(this, address))
  }

  async start(): Promise<void> {
    await Promise.all(this.machines.map((machine) => this.clock.settle(machine.start(), 10_000)))
  }

  /** Advances time until a leader is serving, and returns its machine. */
  async leader(maxMs = 20_000): Promise<GroupMachine> {
    await this.until(() => this.serving.length > 0, maxMs)
    return this.serving[0]!
  }

  get serving(): GroupMachine[] {
    return this.machines.filter(({ member }) => member?.current !== undefined)
  }

  async until(condition: () => boolean, maxMs = 20_000): Promise<void> {
    for (let waitedMs = 0; !condition(); waitedMs += 10) {
      if (waitedMs >= maxMs) throw new Error(`condition not met after ${maxMs} ms: ${condition}`)
      await this.clock.advance(10)
    }
  }

  /** Partitions these machines from all others, in both directions. */
  isolate(...machines: readonly GroupMachine[]): void {
    const inside = new Set(machines.map(({ address }) => address))
    for (const from of this.join) {
      for (const to of this.join) if (inside.has(from) !== inside.has(to)) this.cut.add(`${from}>${to}`)
    }
  }

  heal(): void {
    this.cut.clear()
    this.dropping = 0
  }

  async stop(): Promise<void> {
    for (const { clock } of this.machines) clock.resume()
    this.heal()
    await Promise.all(this.machines.map((machine) => this.clock.settle(machine.stop(), 20_000)))
  }
}

/** RPCs with latency and message loss in both directions. */
class GroupRpc implements Rpc {
  readonly supports = { prefersBatching: false }
  readonly #group: MemberGroup
  readonly #from: string
  readonly #clock: ProcessClock
  readonly #inner: Rpc

  constructor(group: MemberGroup, from: string, clock: ProcessClock, inner: Rpc) {
    this.#group = group
    this.#from = from
    this.#clock = clock
    this.#inner = inner
  }

  unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    { timeoutMs = 1000, metadata = {} }: RpcCallOptions = {},
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(timeoutMs, () => {
        reject(new RpcStatusError(rpcStatus.deadlineExceeded, `no response within ${timeoutMs} ms`))
      })
      this.#call(address, method, request, { metadata })
        .then(resolve, reject)
        .finally(() => timer.cancel())
    })
  }

  async #call<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options: RpcCallOptions,
  ): Promise<Res> {
    await this.#travel(this.#from, address)
    const target = this.#group.machines.find((machine) => machine.address === address)
    if (target === undefined) throw new RpcStatusError(rpcStatus.unavailable, `no machine at ${address}`)
    await sleep(target.clock, 0)
    // As on a real network, the two sides share no buffers.
    const copy = method.request.decode(method.request.encode(request))
    const response = await this.#inner.unary(address, method, copy, options)
    await this.#travel(address, this.#from)
    return method.response.decode(method.response.encode(response))
  }

  /** Only forwarded etcd calls use streams. They have no latency and ignore partitions. */
  readonly stream: Rpc['stream'] = (address, method, options) => this.#inner.stream(address, method, options)

  close(): Promise<void> {
    return this.#inner.close()
  }

  /** Never resolves when the message is lost. */
  async #travel(from: string, to: string): Promise<void> {
    const { cut, dropping, random, latencyMs, clock } = this.#group
    if (cut.has(`${from}>${to}`) || randomFraction(random) < dropping) return new Promise(() => {})
    await sleep(clock, latencyMs * (0.5 + randomFraction(random)))
    await sleep(this.#clock, 0)
  }
}
