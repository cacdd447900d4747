import {
  type Clock,
  checkArgument,
  type Instant,
  is,
  type MethodBinding,
  MiB,
  type Random,
  type RegionId,
  type Rpc,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type SnapshotChunks,
  SnapshotCutError,
  type SnapshotOutcome,
  type StoreId,
  streaming,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
  unary,
  unreachableIntervalMs,
} from '@stratakv/core'
import { shutDownText } from '../shut-down.ts'
import { ByteRate } from './byte-rate.ts'
import { checkIntroduction, type Introduction, introduceMethod, introductionOf } from './introduction.ts'
import { batchRaftMethod, type RawSnapshotChunk, raftMethod, snapshotMethod } from './raw-messages.ts'
import { incomingSnapshot } from './receive-snapshot.ts'
import { sendSnapshot } from './send-snapshot.ts'
import { introduce, StoreLink, type StoreLinkOptions } from './store-link.ts'

export interface GrpcTransportDeps {
  /** Owned by the caller: `close` leaves it open. */
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  /** Resolves a store's `host:port` through PD. Called for each new connection. Rejects if the address is unknown. */
  readonly resolve: (storeId: StoreId) => Promise<string>
  /**
   * Called when a store is unreachable or rejects this one, at most once per store per {@link unreachableIntervalMs}.
   */
  readonly onTrouble?: (storeId: StoreId, error: Error) => void
  /** Called instead of `onError` when a store reports that it is shutting down. */
  readonly onShutDown?: (storeId: StoreId) => void
}

export interface GrpcTransportOptions {
  readonly clusterId: bigint
  readonly storeId: StoreId
  /**
   * Maximum queued messages per store; further ones are dropped. Default: 8192, like TiKV's
   * `server.raft-client-queue-size`.
   */
  readonly maxQueueCount?: number
  /** Maximum queued bytes per store. Default: 64 MiB. */
  readonly maxQueueBytes?: number
  /** Maximum messages per batch. Default: 128, like TiKV's `server.raft-msg-max-batch-size`. */
  readonly maxBatchCount?: number
  /** Approximate size limit of one batch. Default 4 MiB. */
  readonly maxBatchBytes?: number
  /**
   * Maximum concurrent outgoing and incoming snapshots. Default: 32 each, like TiKV's
   * `server.concurrent-send-snap-limit` and `server.concurrent-recv-snap-limit`.
   */
  readonly maxSendingCount?: number
  readonly maxReceivingCount?: number
  /**
   * Rate limit shared by all outgoing snapshots, or 0 for none. Default: 100 MiB/s, like TiKV's
   * `server.snap-max-write-bytes-per-sec`.
   */
  readonly snapshotBytesPerSecond?: number
  /**
   * After a failure, messages to that store are dropped for this long. The time doubles with each failure,
   * from 1 s (as in TiKV's `raft_client.rs`) to 5 s.
   */
  readonly minBackoffMs?: number
  readonly maxBackoffMs?: number
}

const validDeps = is.having<GrpcTransportDeps>({
  rpc: is.rpc,
  clock: is.clock,
  random: is.random,
  resolve: is.function,
  onTrouble: is.optional(is.function),
  onShutDown: is.optional(is.function),
})

const limit = is.optional(is.integer(1))
const nonNegative = is.optional(is.number(0))
const validOptions = is.object<GrpcTransportOptions>({
  clusterId: is.uint64,
  storeId: is.integer(1),
  maxQueueCount: limit,
  maxQueueBytes: limit,
  maxBatchCount: limit,
  maxBatchBytes: limit,
  maxSendingCount: limit,
  maxReceivingCount: limit,
  snapshotBytesPerSecond: nonNegative,
  minBackoffMs: nonNegative,
  maxBackoffMs: nonNegative,
})

/** A stream that stayed open this long was healthy, so its loss is reported as a new failure. */
const steadyMs = 1000

/**
 * Sends Raft messages and snapshots to other stores over TiKV's methods: one BatchRaft stream per store, and one
 * Snapshot call per snapshot. The stores exchange a handshake before the first message. Nothing is sent to or accepted
 * from a store that belongs to another cluster, has an unexpected ID, or is not a StrataKV store.
 */
export class GrpcTransport implements Transport {
  readonly storeId: StoreId
  /** Methods that other stores call. They must be served at the address that this store registered with PD. */
  readonly methods: readonly MethodBinding[]
  readonly #deps: GrpcTransportDeps
  readonly #clusterId: bigint
  readonly #linkOptions: StoreLinkOptions
  readonly #limits: { readonly maxSendingCount: number; readonly maxReceivingCount: number }
  readonly #rate: ByteRate
  readonly #links = new Map<StoreId, StoreLink>()
  readonly #troubleAt = new Map<StoreId, Instant>()
  /** Stores with a failure that has not been reported yet. */
  readonly #untold = new Set<StoreId>()
  readonly #incoming = new Set<{ fail(): void }>()
  readonly #closing = new AbortController()
  #receiver: TransportReceiver | undefined
  #sendingCount = 0
  #receivingCount = 0
  #sentCount = 0
  #droppedCount = 0

  constructor(deps: GrpcTransportDeps, options: GrpcTransportOptions) {
    checkArgument('deps', deps, validDeps)
    checkArgument('options', options, validOptions)
    this.storeId = options.storeId
    this.#deps = deps
    this.#clusterId = options.clusterId
    this.#linkOptions = {
      maxQueueCount: options.maxQueueCount ?? 8192,
      maxQueueBytes: options.maxQueueBytes ?? MiB(64),
      maxBatchCount: options.maxBatchCount ?? 128,
      maxBatchBytes: options.maxBatchBytes ?? MiB(4),
      minBackoffMs: options.minBackoffMs ?? 1000,
      maxBackoffMs: options.maxBackoffMs ?? 5000,
    }
    this.#limits = {
      maxSendingCount: options.maxSendingCount ?? 32,
      maxReceivingCount: options.maxReceivingCount ?? 32,
    }
    this.#rate = new ByteRate(deps.clock, options.snapshotBytesPerSecond ?? MiB(100))
    this.methods = [
      unary(introduceMethod, (introduction) => this.#answer(introduction)),
      streaming(raftMethod, (stream) => this.#takeMessages(stream, (message) => [message])),
      streaming(batchRaftMethod, (stream) => this.#takeMessages(stream, (messages) => messages)),
      streaming(snapshotMethod, (stream) => this.#takeSnapshot(stream)),
    ]
  }

  start(receiver: TransportReceiver): void {
    this.#receiver = receiver
  }

  // Sending.

  send(to: StoreId, _regionId: RegionId, message: Uint8Array): boolean {
    if (this.#isClosed || this.#receiver === undefined) {
      this.#droppedCount++
      return false
    }
    return this.#linkTo(to).send(message)
  }

  flush(): void {
    for (const link of this.#links.values()) link.flush()
  }

  async sendSnapshot(
    to: StoreId,
    _regionId: RegionId,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    if (this.#isClosed || this.#receiver === undefined) return 'closed'
    if (this.#sendingCount >= this.#limits.maxSendingCount) return 'busy'
    this.#sendingCount++
    try {
      const introduction = this.#introductionTo(to)
      const { rpc } = this.#deps
      const address = await this.#deps.resolve(to)
      await introduce(rpc, address, introduction)
      if (this.#isClosed) return 'closed'
      const { signal } = this.#closing
      return await sendSnapshot(this.#deps, this.#rate, { address, introduction, header, content, signal })
    } catch (error) {
      if (this.#isClosed) return 'closed'
      this.#tellTrouble(to, error as Error)
      return 'unreachable'
    } finally {
      this.#sendingCount--
    }
  }

  counts(): TransportCounts {
    return { sentCount: this.#sentCount, droppedCount: this.#droppedCount }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#closing.abort()
    for (const link of this.#links.values()) link.close()
    for (const call of [...this.#incoming]) call.fail()
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  #introductionTo(to: StoreId): Introduction {
    return { clusterId: this.#clusterId, from: this.storeId, to }
  }

  #linkTo(to: StoreId): StoreLink {
    const found = this.#links.get(to)
    if (found !== undefined) return found
    const link = new StoreLink(
      {
        ...this.#deps,
        onSent: (count) => {
          this.#sentCount += count
        },
        onDropped: (count) => {
          this.#droppedCount += count
        },
        onDown: (error, openMs, isFirst) => {
          // A store that restarts twice in quick succession is reported twice; one that closes every stream
          // immediately is not.
          if (openMs >= steadyMs) this.#troubleAt.delete(to)
          // A new store registers with PD shortly before it starts listening.
          this.#tellTrouble(to, error, isFirst && openMs === 0 && isUnavailable(error))
        },
      },
      this.#introductionTo(to),
      this.#linkOptions,
    )
    this.#links.set(to, link)
    return link
  }

  /** @param mayBeTransient defers the report until the next attempt has also failed */
  #tellTrouble(storeId: StoreId, error: Error, mayPass = false): void {
    if (this.#isClosed) return
    const now = this.#deps.clock.now()
    const toldAt = this.#troubleAt.get(storeId)
    const isKnown = toldAt !== undefined && now - toldAt < unreachableIntervalMs
    if (!isKnown) {
      this.#troubleAt.set(storeId, now)
      this.#receiver?.onUnreachable(storeId)
    }
    const isUntold = this.#untold.delete(storeId)
    if (mayPass) this.#untold.add(storeId)
    else if (isKnown && !isUntold) return
    else if (error.message === shutDownText) this.#deps.onShutDown?.(storeId)
    else this.#deps.onTrouble?.(storeId, error)
  }

  // Receiving.

  #answer(introduction: Introduction): Introduction {
    this.#admit(introduction)
    return this.#introductionTo(introduction.from)
  }

  /** @throws RpcStatusError */
  #admit(introduction: Introduction): TransportReceiver {
    if (this.#isClosed || this.#receiver === undefined) {
      throw new RpcStatusError(rpcStatus.unavailable, `store ${this.storeId} is not open`)
    }
    checkIntroduction({ clusterId: this.#clusterId, storeId: this.storeId }, introduction)
    return this.#receiver
  }

  #takeMessages<M>(stream: RpcStream<M, Uint8Array>, messagesOf: (message: M) => readonly Uint8Array[]): void {
    const { from } = this.#admitStream(stream)
    stream.onMessage((message) => {
      // End any backoff first, so that a response to the message can be sent.
      this.#links.get(from)?.heard()
      for (const one of messagesOf(message)) if (!this.#isClosed) this.#receiver!.onMessage(from, one)
    })
    stream.onHalfClose(() => {
      stream.write(noBytes)
      stream.end()
    })
  }

  #takeSnapshot(stream: RpcStream<RawSnapshotChunk, Uint8Array>): void {
    const { from } = this.#admitStream(stream)
    if (this.#receivingCount >= this.#limits.maxReceivingCount) {
      throw new RpcStatusError(rpcStatus.resourceExhausted, 'too many snapshots are being received')
    }
    this.#receivingCount++
    const { header, chunks, cut } = incomingSnapshot(stream, from)
    const call = { fail: cut }
    this.#incoming.add(call)
    header
      .then((first) => this.#receiver!.onSnapshot(from, first, chunks))
      .then(
        () => {
          stream.write(noBytes)
          stream.end()
        },
        (error: Error) => {
          // UNAVAILABLE: the connection broke, or this side closed. ABORTED: the receiver rejected the snapshot.
          const status = error instanceof SnapshotCutError || this.#isClosed ? rpcStatus.unavailable : rpcStatus.aborted
          stream.fail(new RpcStatusError(status, error.message))
        },
      )
      .finally(() => {
        this.#receivingCount--
        this.#incoming.delete(call)
      })
  }

  /**
   * Validates the sender of an incoming stream. The stream will end when this side closes.
   * @throws RpcStatusError if the sender is rejected
   */
  #admitStream(stream: Pick<RpcStream<never, Uint8Array>, 'metadata' | 'peer' | 'signal' | 'fail'>): Introduction {
    const introduction = introductionOf(stream)
    this.#admit(introduction)
    const closed = { fail: () => stream.fail(new RpcStatusError(rpcStatus.unavailable, shutDownText)) }
    this.#incoming.add(closed)
    stream.signal.addEventListener('abort', () => this.#incoming.delete(closed))
    return introduction
  }
}

function isUnavailable(error: Error): boolean {
  return error instanceof RpcStatusError && error.status === rpcStatus.unavailable
}

const noBytes = new Uint8Array(0)
