import { checkArgument, is } from './arguments.ts'
import { assert } from './assert.ts'
import type { Clock, Instant } from './clock.ts'
import { ClosedError } from './errors.ts'
import type { RegionId, StoreId } from './region.ts'
import {
  type SnapshotChunks,
  SnapshotCutError,
  type SnapshotOutcome,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
  unreachableIntervalMs,
} from './transport.ts'

export interface InProcessTransportDeps {
  readonly clock: Clock
  /** Must call each `deliver` once, asynchronously and in FIFO order. Default: microtasks. */
  readonly schedule?: (deliver: () => void) => void
}

export interface InProcessTransportOptions {
  /**
   * Maximum number of queued messages per destination store; further ones are dropped. Default: 8192, like TiKV's
   * `raft-client-queue-size`.
   */
  readonly maxQueueCount?: number
  /**
   * Maximum number of concurrent snapshots that a store sends, and likewise receives. Default: 32, like TiKV's
   * `concurrent-send-snap-limit`.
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
  readonly #sides = new Map<StoreId, Side>()

  constructor(deps: InProcessTransportDeps, options: InProcessTransportOptions = {}) {
    checkArgument('deps', deps, inProcessTransportDepsCheck)
    checkArgument('options', options, inProcessTransportOptionsCheck)
    this.#deps = deps
    this.#options = { maxQueueCount: options.maxQueueCount ?? 8192, maxSnapshotCount: options.maxSnapshotCount ?? 32 }
  }

  /**
   * Creates a store's transport. The store is reachable between `start` and `close`, and may be connected again
   * afterwards.
   */
  connect(storeId: StoreId): Transport {
    checkArgument('storeId', storeId, is.unsigned)
    const schedule = this.#deps.schedule ?? ((deliver) => void Promise.resolve().then(deliver))
    return new Side(storeId, this.#sides, this.#deps.clock, schedule, this.#options)
  }
}

class Side implements Transport {
  readonly storeId: StoreId
  readonly #sides: Map<StoreId, Side>
  readonly #clock: Clock
  readonly #schedule: (deliver: () => void) => void
  readonly #options: Required<InProcessTransportOptions>
  readonly #queues = new Map<StoreId, Uint8Array[]>()
  readonly #unreachableAt = new Map<StoreId, Instant>()
  /** Callbacks that interrupt the snapshots this transport is sending or receiving. */
  readonly #cuts = new Set<() => void>()
  #receiver: TransportReceiver | undefined
  #isClosed = false
  #sentCount = 0
  #droppedCount = 0
  #sendingCount = 0
  #receivingCount = 0

  constructor(
    storeId: StoreId,
    sides: Map<StoreId, Side>,
    clock: Clock,
    schedule: (deliver: () => void) => void,
    options: Required<InProcessTransportOptions>,
  ) {
    this.storeId = storeId
    this.#sides = sides
    this.#clock = clock
    this.#schedule = schedule
    this.#options = options
  }

  start(receiver: TransportReceiver): void {
    if (this.#isClosed) throw new ClosedError('in-process transport')
    assert(this.#receiver === undefined, 'a transport must be started only once')
    assert(!this.#sides.has(this.storeId), 'a store has only one transport at a time')
    this.#receiver = receiver
    this.#sides.set(this.storeId, this)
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
      // Look up the target for each message, because a receiver may close either transport.
      const side = this.#isClosed ? undefined : this.#sides.get(to)
      const receiver = side === undefined ? undefined : side.#receiver
      if (receiver === undefined) this.#droppedCount++
      else {
        this.#sentCount++
        receiver.onMessage(this.storeId, message)
      }
    }
    if (!this.#sides.has(to)) this.#tellUnreachable(to)
  }

  #tellUnreachable(storeId: StoreId): void {
    const now = this.#clock.now()
    const toldAt = this.#unreachableAt.get(storeId)
    if (this.#isClosed || (toldAt !== undefined && now - toldAt < unreachableIntervalMs)) return
    this.#unreachableAt.set(storeId, now)
    this.#receiver?.onUnreachable(storeId)
  }

  async sendSnapshot(
    to: StoreId,
    _regionId: RegionId,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    if (this.#isClosed || this.#receiver === undefined) return 'closed'
    // Count before the first `await`, so that two callers cannot both get the last slot.
    if (this.#sendingCount >= this.#options.maxSnapshotCount) return 'busy'
    this.#sendingCount++
    try {
      await new Promise<void>((resolve) => this.#schedule(resolve))
      if (this.#isClosed) return 'closed'
      const target = this.#sides.get(to)
      if (target === undefined) {
        this.#tellUnreachable(to)
        return 'unreachable'
      }
      if (target.#receivingCount >= this.#options.maxSnapshotCount) return 'busy'
      return await this.#handOver(target, header, content)
    } finally {
      this.#sendingCount--
    }
  }

  async #handOver(target: Side, header: Uint8Array, content: SnapshotChunks): Promise<SnapshotOutcome> {
    const from = this.storeId
    let hasSourceFailed = false
    let cut: () => void = () => {}
    const isCut = new Promise<'interrupted'>((resolve) => {
      cut = () => resolve('interrupted')
    })
    async function* chunks(): AsyncGenerator<Uint8Array> {
      const source = content.open()[Symbol.asyncIterator]()
      let isAtEnd = false
      try {
        for (;;) {
          const next = await Promise.race([source.next(), isCut])
          if (next === 'interrupted') throw new SnapshotCutError(from)
          isAtEnd = next.done === true
          if (next.done === true) return
          yield next.value
        }
      } catch (cause) {
        if (cause instanceof SnapshotCutError) throw cause
        isAtEnd = true
        hasSourceFailed = true
        throw new SnapshotCutError(from, { cause })
      } finally {
        // Not awaited, because a source that hangs must not keep the receiver waiting.
        if (!isAtEnd) source.return?.().catch(() => {})
      }
    }
    target.#receivingCount++
    for (const side of [this, target]) side.#cuts.add(cut)
    try {
      const taken = target.#receiver!.onSnapshot(from, header, chunks()).then(() => 'taken' as const)
      const outcome = await Promise.race([taken, isCut])
      if (outcome === 'taken') return hasSourceFailed ? 'source-failed' : 'taken'
      taken.catch(() => {})
    } catch {
      // The receiver rejected the snapshot, unless the source failed or a transport was closed.
      if (hasSourceFailed) return 'source-failed'
      if (!this.#isClosed && !target.#isClosed) return 'refused'
    } finally {
      target.#receivingCount--
      for (const side of [this, target]) side.#cuts.delete(cut)
    }
    return this.#isClosed ? 'closed' : 'unreachable'
  }

  counts(): TransportCounts {
    return { sentCount: this.#sentCount, droppedCount: this.#droppedCount }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    if (this.#sides.get(this.storeId) === this) this.#sides.delete(this.storeId)
    for (const queue of this.#queues.values()) this.#droppedCount += queue.length
    this.#queues.clear()
    for (const cut of [...this.#cuts]) cut()
  }
}
