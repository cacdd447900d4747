import type { Clock, Instant, RegionId, StoreId } from '@stratakv/core'
import {
  ClosedError,
  type SnapshotChunks,
  SnapshotInterruptedError,
  type SnapshotOutcome,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
} from '@stratakv/core'
import { assert, checkArgument, is, unreachableIntervalMs } from '@stratakv/core/internal'

/** The clock of an in-process transport, and how it schedules deliveries. */
export interface InProcessTransportDeps {
  readonly clock: Clock
  /**
   * Schedules a delivery. It must call each `deliver` function once, asynchronously and in FIFO order. Default:
   * schedules a microtask.
   */
  readonly schedule?: (deliver: () => void) => void
}

/** Limits on the messages and snapshots of an in-process transport. */
export interface InProcessTransportOptions {
  /**
   * Maximum number of queued messages per destination store; further messages are dropped. Default: 8192, like TiKV's
   * `raft-client-queue-size`.
   */
  readonly maxQueueCount?: number
  /**
   * Maximum number of snapshots that a store sends concurrently. The same limit applies to receiving. Default: 32, like
   * TiKV's `concurrent-send-snap-limit`.
   */
  readonly maxSnapshotCount?: number
}

const inProcessTransportDepsCheck = is.object<InProcessTransportDeps>({
  clock: is.clock,
  schedule: is.optional(is.function),
})
const inProcessTransportOptionsCheck = is.options<InProcessTransportOptions>({
  maxQueueCount: is.nonNegative,
  maxSnapshotCount: is.nonNegative,
})

/** Connects stores that run in the same process. Messages are passed by reference, without copying. */
export class InProcessNetwork {
  readonly #deps: InProcessTransportDeps
  readonly #options: Required<InProcessTransportOptions>
  readonly #transports = new Map<StoreId, InProcessTransport>()

  constructor(deps: InProcessTransportDeps, options: InProcessTransportOptions = {}) {
    checkArgument('deps', deps, inProcessTransportDepsCheck)
    checkArgument('options', options, inProcessTransportOptionsCheck)
    this.#deps = deps
    this.#options = { maxQueueCount: options.maxQueueCount ?? 8192, maxSnapshotCount: options.maxSnapshotCount ?? 32 }
  }

  /**
   * Creates a store's transport. The store is reachable between `start` and `close`, and `connect` may be called for it
   * again after `close`.
   */
  connect(storeId: StoreId): Transport {
    const schedule = this.#deps.schedule ?? ((deliver) => void Promise.resolve().then(deliver))
    return new InProcessTransport(storeId, this.#transports, this.#deps.clock, schedule, this.#options)
  }
}

class InProcessTransport implements Transport {
  readonly storeId: StoreId
  readonly #transports: Map<StoreId, InProcessTransport>
  readonly #clock: Clock
  readonly #schedule: (deliver: () => void) => void
  readonly #options: Required<InProcessTransportOptions>
  readonly #queues = new Map<StoreId, Uint8Array[]>()
  readonly #unreachableReportedAt = new Map<StoreId, Instant>()
  /** Callbacks that interrupt the snapshots this transport is sending or receiving. */
  readonly #interrupts = new Set<() => void>()
  #receiver: TransportReceiver | undefined
  #isClosed = false
  #sentCount = 0
  #droppedCount = 0
  #sendingCount = 0
  #receivingCount = 0

  constructor(
    storeId: StoreId,
    transports: Map<StoreId, InProcessTransport>,
    clock: Clock,
    schedule: (deliver: () => void) => void,
    options: Required<InProcessTransportOptions>,
  ) {
    this.storeId = storeId
    this.#transports = transports
    this.#clock = clock
    this.#schedule = schedule
    this.#options = options
  }

  start(receiver: TransportReceiver): void {
    if (this.#isClosed) throw new ClosedError('in-process transport')
    assert(this.#receiver === undefined, 'a transport must be started only once')
    assert(!this.#transports.has(this.storeId), 'a store has only one transport at a time')
    this.#receiver = receiver
    this.#transports.set(this.storeId, this)
  }

  send(to: StoreId, _regionId: RegionId, message: Uint8Array): boolean {
    let queue = this.#queues.get(to)
    if (this.#isClosed || this.#receiver === undefined || (queue?.length ?? 0) >= this.#options.maxQueueCount) {
      this.#droppedCount++
      return false
    }
    if (queue === undefined) {
      queue = []
      this.#queues.set(to, queue)
      this.#schedule(() => this.#deliver(to))
    }
    queue.push(message)
    return true
  }

  /** Does nothing: delivery is scheduled when the first message is queued. */
  flush(): void {}

  #deliver(to: StoreId): void {
    const queue = this.#queues.get(to)
    this.#queues.delete(to)
    if (queue === undefined) return
    for (const message of queue) {
      // Look up the target for each message, because the receiver's `onMessage` may close either transport.
      const transport = this.#isClosed ? undefined : this.#transports.get(to)
      const receiver = transport === undefined ? undefined : transport.#receiver
      if (receiver === undefined) this.#droppedCount++
      else {
        this.#sentCount++
        receiver.onMessage(this.storeId, message)
      }
    }
    if (!this.#transports.has(to)) this.#reportUnreachable(to)
  }

  #reportUnreachable(storeId: StoreId): void {
    const now = this.#clock.now()
    const reportedAt = this.#unreachableReportedAt.get(storeId)
    if (this.#isClosed || (reportedAt !== undefined && now - reportedAt < unreachableIntervalMs)) return
    this.#unreachableReportedAt.set(storeId, now)
    this.#receiver?.onUnreachable(storeId)
  }

  async sendSnapshot(
    to: StoreId,
    _regionId: RegionId,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    if (this.#isClosed || this.#receiver === undefined) return 'closed'
    // Check and increment `#sendingCount` before the first `await`, so that two callers cannot both get the last slot.
    if (this.#sendingCount >= this.#options.maxSnapshotCount) return 'busy'
    this.#sendingCount++
    try {
      await new Promise<void>((resolve) => this.#schedule(resolve))
      if (this.#isClosed) return 'closed'
      const target = this.#transports.get(to)
      if (target === undefined) {
        this.#reportUnreachable(to)
        return 'unreachable'
      }
      if (target.#receivingCount >= this.#options.maxSnapshotCount) return 'busy'
      return await this.#transferSnapshot(target, header, content)
    } finally {
      this.#sendingCount--
    }
  }

  async #transferSnapshot(
    target: InProcessTransport,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    const from = this.storeId
    let hasSourceFailed = false
    let interrupt: () => void = () => {}
    const interrupted = new Promise<'interrupted'>((resolve) => {
      interrupt = () => resolve('interrupted')
    })

    async function* chunks(): AsyncGenerator<Uint8Array> {
      const source = content.open()[Symbol.asyncIterator]()
      let isAtEnd = false
      try {
        for (;;) {
          const next = await Promise.race([source.next(), interrupted])
          if (next === 'interrupted') throw new SnapshotInterruptedError(from)
          isAtEnd = next.done === true
          if (next.done === true) return
          yield next.value
        }
      } catch (cause) {
        if (cause instanceof SnapshotInterruptedError) throw cause
        isAtEnd = true
        hasSourceFailed = true
        throw new SnapshotInterruptedError(from, { cause })
      } finally {
        // Not awaited, because a chunk iterator that hangs must not keep the receiver waiting.
        if (!isAtEnd) source.return?.().catch(() => {})
      }
    }

    target.#receivingCount++
    for (const transport of [this, target]) transport.#interrupts.add(interrupt)
    try {
      const received = target.#receiver!.onSnapshot(from, header, chunks()).then(() => 'accepted' as const)
      const outcome = await Promise.race([received, interrupted])
      if (outcome === 'accepted') return hasSourceFailed ? 'source-failed' : 'accepted'
      received.catch(() => {})
    } catch {
      // The receiver rejected the snapshot, unless reading its content failed or a transport was closed.
      if (hasSourceFailed) return 'source-failed'
      if (!this.#isClosed && !target.#isClosed) return 'rejected'
    } finally {
      target.#receivingCount--
      for (const transport of [this, target]) transport.#interrupts.delete(interrupt)
    }
    return this.#isClosed ? 'closed' : 'unreachable'
  }

  counts(): TransportCounts {
    return { sentCount: this.#sentCount, droppedCount: this.#droppedCount }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    if (this.#transports.get(this.storeId) === this) this.#transports.delete(this.storeId)
    for (const queue of this.#queues.values()) this.#droppedCount += queue.length
    this.#queues.clear()
    for (const interrupt of [...this.#interrupts]) interrupt()
  }
}
