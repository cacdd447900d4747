import {
  type SnapshotChunks,
  SnapshotInterruptedError,
  type SnapshotOutcome,
  type StoreId,
  sleep,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
} from '@stratakv/core'
import { assert, unreachableIntervalMs } from '@stratakv/core/internal'
import type { Host, Network } from './network.ts'
import type { ProcessClock } from './process-clock.ts'

/** Maximum number of snapshots that a store sends concurrently. */
const maxConcurrentSnapshots = 8

/** Observes every message that a store sends to another. */
export type MessageListener = (from: StoreId, to: StoreId, message: Uint8Array) => void

/** The registry of Raft transports between the stores on a {@link Network}. */
export class SimulatedTransports {
  readonly #network: Network
  readonly #transports = new Map<StoreId, SimulatedTransport>()
  readonly #listener: MessageListener
  /** Number of Raft snapshot transfers that have started. */
  snapshotCount = 0

  constructor(network: Network, listener: MessageListener = () => {}) {
    this.#network = network
    this.#listener = listener
  }

  /** Creates a store's transport, which works until it is closed or its process is killed. */
  connect(storeId: StoreId, host: Host, process: ProcessClock): Transport {
    return new SimulatedTransport({
      storeId,
      host,
      process,
      network: this.#network,
      transports: this.#transports,
      owner: this,
      listener: this.#listener,
    })
  }
}

interface SimulatedTransportDeps {
  readonly storeId: StoreId
  readonly host: Host
  readonly process: ProcessClock
  readonly network: Network
  readonly transports: Map<StoreId, SimulatedTransport>
  readonly owner: SimulatedTransports
  readonly listener: MessageListener
}

class SimulatedTransport implements Transport {
  readonly storeId: StoreId
  readonly #deps: SimulatedTransportDeps
  #receiver: TransportReceiver | undefined
  #isClosed = false
  #sendingSnapshotCount = 0
  readonly #unreachableReportedAt = new Map<StoreId, number>()
  readonly #snapshotAborts = new Set<() => void>()
  #counts: TransportCounts = { sentCount: 0, droppedCount: 0 }

  constructor(deps: SimulatedTransportDeps) {
    this.storeId = deps.storeId
    this.#deps = deps
  }

  get #isUp(): boolean {
    return this.#receiver !== undefined && !this.#isClosed && !this.#deps.process.isKilled
  }

  start(receiver: TransportReceiver): void {
    assert(this.#receiver === undefined, 'a transport must be started only once')
    this.#receiver = receiver
    this.#deps.transports.set(this.storeId, this)
  }

  send(to: StoreId, _regionId: number, message: Uint8Array): boolean {
    if (!this.#isUp) return false
    const { network, process, transports, host, listener } = this.#deps
    const target = transports.get(to)
    listener(this.storeId, to, message)
    // The sender is notified if there is no connection, but not if the network drops the message.
    if (target === undefined || !target.#isUp) {
      this.#counts = { ...this.#counts, droppedCount: this.#counts.droppedCount + 1 }
      process.after(0, () => this.#reportUnreachable(to))
      return true
    }
    this.#counts = { ...this.#counts, sentCount: this.#counts.sentCount + 1 }
    for (const delayMs of network.sampleDeliveryDelays(host, target.#deps.host)) {
      // Copy, as a real network would, so that the receiver cannot modify the sender's bytes.
      const bytes = message.slice()
      network.clock.after(delayMs, () => target.#deps.process.deliver(() => target.#receive(this.storeId, bytes)))
    }
    return true
  }

  flush(): void {}

  async sendSnapshot(
    to: StoreId,
    _regionId: number,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    if (!this.#isUp) return 'closed'
    if (this.#sendingSnapshotCount >= maxConcurrentSnapshots) return 'busy'
    this.#sendingSnapshotCount++
    try {
      await sleep(this.#deps.process, this.#deps.network.sampleLatencyMs())
      const target = this.#deps.transports.get(to)
      if (target === undefined || !target.#isUp || this.#deps.network.isBlocked(this.#deps.host, target.#deps.host)) {
        this.#reportUnreachable(to)
        return 'unreachable'
      }
      this.#deps.owner.snapshotCount++
      return await this.#transferSnapshot(target, header, content)
    } finally {
      this.#sendingSnapshotCount--
    }
  }

  async #transferSnapshot(
    target: SimulatedTransport,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    const { network, host, process } = this.#deps
    let hasSourceFailed = false
    const isBroken = () => !this.#isUp || !target.#isUp || network.isBlocked(host, target.#deps.host)
    const self = this
    async function* chunks(): AsyncGenerator<Uint8Array> {
      try {
        for await (const chunk of content.open()) {
          await sleep(network.clock, network.sampleLatencyMs())
          if (isBroken()) throw new SnapshotInterruptedError(self.storeId)
          yield chunk.slice()
        }
      } catch (cause) {
        if (cause instanceof SnapshotInterruptedError) throw cause
        hasSourceFailed = true
        throw new SnapshotInterruptedError(self.storeId, { cause })
      }
    }
    // A sender that dies while it reads its engine yields no further chunk, but its connection breaks.
    async function* untilAborted(source: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
      try {
        for (;;) {
          const next = await Promise.race([source.next(), aborted])
          if (typeof next === 'string') throw new SnapshotInterruptedError(self.storeId)
          if (next.done) return
          yield next.value
        }
      } finally {
        source.return(undefined).catch(() => {})
      }
    }
    let abort: () => void = () => {}
    const aborted = new Promise<SnapshotOutcome>((resolve) => {
      abort = () => resolve(this.#isClosed ? 'closed' : 'unreachable')
    })
    for (const side of [this, target]) side.#snapshotAborts.add(abort)
    try {
      await target.#deps.process.waitUntilRunning()
      const receiving = target.#receiver!.onSnapshot(this.storeId, header.slice(), untilAborted(chunks())).then(
        (): SnapshotOutcome => 'accepted',
        (error: unknown): SnapshotOutcome => {
          if (hasSourceFailed) return 'source-failed'
          return error instanceof SnapshotInterruptedError ? 'unreachable' : 'rejected'
        },
      )
      const outcome = await Promise.race([receiving, aborted])
      await process.waitUntilRunning()
      return outcome
    } finally {
      for (const side of [this, target]) side.#snapshotAborts.delete(abort)
    }
  }

  counts(): TransportCounts {
    return this.#counts
  }

  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#deps.transports.get(this.storeId) === this) this.#deps.transports.delete(this.storeId)
    for (const abort of this.#snapshotAborts) abort()
  }

  #receive(from: StoreId, bytes: Uint8Array): void {
    if (this.#isUp) this.#receiver!.onMessage(from, bytes)
  }

  #reportUnreachable(storeId: StoreId): void {
    if (!this.#isUp) return
    const now = this.#deps.process.now()
    const reportedAt = this.#unreachableReportedAt.get(storeId)
    if (reportedAt !== undefined && now - reportedAt < unreachableIntervalMs) return
    this.#unreachableReportedAt.set(storeId, now)
    this.#receiver!.onUnreachable(storeId)
  }
}
