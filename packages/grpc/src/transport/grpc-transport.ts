import { setMaxListeners } from 'node:events'
import {
  type Clock,
  type Counter,
  type Instant,
  type MemoryUsage,
  type MethodBinding,
  MiB,
  noTelemetry,
  type Random,
  type RegionId,
  type Rpc,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type SnapshotChunks,
  SnapshotInterruptedError,
  type SnapshotOutcome,
  type StoreId,
  streaming,
  type Telemetry,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
  unary,
} from '@stratakv/core'
import { unreachableIntervalMs } from '@stratakv/core/internal'
import { shutdownMessage } from '../shutdown.ts'
import { checkHandshake, type Handshake, handshakeMethod, readHandshake } from './handshake.ts'
import { batchRaftMethod, type RawSnapshotChunk, raftMethod, snapshotMethod } from './raw-messages.ts'
import { receiveSnapshot } from './receive-snapshot.ts'
import { sendSnapshot } from './send-snapshot.ts'
import { SnapshotThrottle } from './snapshot-throttle.ts'
import { performHandshake, StoreConnection, type StoreConnectionOptions } from './store-connection.ts'

export interface GrpcTransportDeps {
  /** Owned by the caller: `close` leaves it open. */
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  /** Default: no metrics. */
  readonly telemetry?: Telemetry
  /** Resolves a store's `host:port` through PD. Called for each new connection. Rejects if the address is unknown. */
  readonly resolve: (storeId: StoreId) => Promise<string>
  /**
   * Called when a store is unreachable or rejects this store, at most once per store per {@link unreachableIntervalMs}.
   */
  readonly onError?: (storeId: StoreId, error: Error) => void
  /** Called instead of `onError` when a store reports that it is shutting down. */
  readonly onShutdown?: (storeId: StoreId) => void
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
  readonly maxConcurrentSnapshotSends?: number
  readonly maxConcurrentSnapshotReceives?: number
  /**
   * Rate limit shared by all outgoing snapshots, or 0 for none. Default: 100 MiB/s, like TiKV's
   * `server.snap-max-write-bytes-per-sec`.
   */
  readonly snapshotBytesPerSecond?: number
  /**
   * Reconnect backoff, during which messages to the failed store are dropped. It doubles with each consecutive failure,
   * from `minBackoffMs` (default 1 s, as in TiKV's `raft_client.rs`) to `maxBackoffMs` (default 5 s).
   */
  readonly minBackoffMs?: number
  readonly maxBackoffMs?: number
}

/**
 * A stream that stayed open at least this long counts as healthy. Its failure is always reported, even if another
 * failure of the same store was reported recently.
 */
const minHealthyStreamMs = 1000

/**
 * Sends Raft messages and snapshots to other stores over TiKV's gRPC methods: one BatchRaft stream per store, and one
 * Snapshot call per snapshot. The stores exchange a handshake before the first message. Nothing is sent to or accepted
 * from a store that belongs to another cluster, has an unexpected ID, or is not a StrataKV store.
 */
export class GrpcTransport implements Transport {
  readonly storeId: StoreId
  /** gRPC methods that other stores call. They must be served at the address that this store registered with PD. */
  readonly methods: readonly MethodBinding[]
  readonly #deps: GrpcTransportDeps
  readonly #clusterId: bigint
  readonly #connectionOptions: StoreConnectionOptions
  readonly #limits: { readonly maxConcurrentSnapshotSends: number; readonly maxConcurrentSnapshotReceives: number }
  readonly #rateLimiter: SnapshotThrottle
  readonly #connections = new Map<StoreId, StoreConnection>()
  readonly #lastReportedAt = new Map<StoreId, Instant>()
  /** Stores with a possibly transient failure for which `onError` has been deferred. */
  readonly #unreported = new Set<StoreId>()
  readonly #incomingCalls = new Set<{ fail(): void }>()
  readonly #closeController = new AbortController()
  readonly #failures: Counter
  readonly #overflows: Counter
  #receiver: TransportReceiver | undefined
  #sendingCount = 0
  #receivingCount = 0
  #sentCount = 0
  #droppedCount = 0

  constructor(deps: GrpcTransportDeps, options: GrpcTransportOptions) {
    this.storeId = options.storeId
    this.#deps = deps

    const { telemetry = noTelemetry() } = deps
    this.#failures = telemetry.counter({
      name: 'tikv_server_report_failure_msg_total',
      help: 'Raft messages that were dropped because their store was unreachable',
      labels: ['type', 'store_id'],
    })
    this.#overflows = telemetry.counter({
      name: 'tikv_channel_full_total',
      help: 'Raft messages that were dropped because the queue for their store was full',
      labels: ['type'],
    })
    // Prometheus sees an increase only in a series that existed before.
    this.#overflows.add(0, 'raft_client')

    this.#clusterId = options.clusterId
    this.#connectionOptions = {
      maxQueueCount: options.maxQueueCount ?? 8192,
      maxQueueBytes: options.maxQueueBytes ?? MiB(64),
      maxBatchCount: options.maxBatchCount ?? 128,
      maxBatchBytes: options.maxBatchBytes ?? MiB(4),
      minBackoffMs: options.minBackoffMs ?? 1000,
      maxBackoffMs: options.maxBackoffMs ?? 5000,
    }
    this.#limits = {
      maxConcurrentSnapshotSends: options.maxConcurrentSnapshotSends ?? 32,
      maxConcurrentSnapshotReceives: options.maxConcurrentSnapshotReceives ?? 32,
    }
    this.#rateLimiter = new SnapshotThrottle(deps.clock, options.snapshotBytesPerSecond ?? MiB(100))

    this.methods = [
      unary(handshakeMethod, (handshake) => this.#acceptHandshake(handshake)),
      streaming(raftMethod, (stream) => this.#receiveMessages(stream, (message) => [message])),
      streaming(batchRaftMethod, (stream) => this.#receiveMessages(stream, (messages) => messages)),
      streaming(snapshotMethod, (stream) => this.#receiveSnapshot(stream)),
    ]
  }

  /** Changes `snapshotBytesPerSecond`, also for the snapshots in flight. */
  setSnapshotRate(bytesPerSecond: number): void {
    this.#rateLimiter.setRate(bytesPerSecond)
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
    return this.#connectionTo(to).send(message)
  }

  flush(): void {
    for (const connection of this.#connections.values()) connection.flush()
  }

  async sendSnapshot(
    to: StoreId,
    _regionId: RegionId,
    header: Uint8Array,
    content: SnapshotChunks,
  ): Promise<SnapshotOutcome> {
    if (this.#isClosed || this.#receiver === undefined) return 'closed'
    if (this.#sendingCount >= this.#limits.maxConcurrentSnapshotSends) return 'busy'

    this.#sendingCount++
    try {
      const handshake = this.#handshakeFor(to)
      const { rpc } = this.#deps
      const address = await this.#deps.resolve(to)
      await performHandshake(rpc, address, handshake)
      if (this.#isClosed) return 'closed'

      const { signal } = this.#closeController
      // Each transfer listens for it, and Node.js warns above ten listeners.
      setMaxListeners(0, signal)
      return await sendSnapshot(this.#deps, this.#rateLimiter, { address, handshake, header, content, signal })
    } catch (error) {
      if (this.#isClosed) return 'closed'
      this.#reportFailure(to, error as Error)
      return 'unreachable'
    } finally {
      this.#sendingCount--
    }
  }

  memoryUsage(): MemoryUsage[] {
    const holders = [...this.#connections]
      .map(([storeId, { queuedBytes }]) => ({ name: `store ${storeId}`, bytes: queuedBytes }))
      .filter(({ bytes }) => bytes > 0)
    const bytes = holders.reduce((sum, holder) => sum + holder.bytes, 0)
    return [{ owner: 'grpc-raft_messages', space: 'js', bytes, holders }]
  }

  counts(): TransportCounts {
    return { sentCount: this.#sentCount, droppedCount: this.#droppedCount }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#closeController.abort()
    for (const connection of this.#connections.values()) connection.close()
    for (const call of [...this.#incomingCalls]) call.fail()
  }

  get #isClosed(): boolean {
    return this.#closeController.signal.aborted
  }

  #handshakeFor(to: StoreId): Handshake {
    return { clusterId: this.#clusterId, from: this.storeId, to }
  }

  #connectionTo(to: StoreId): StoreConnection {
    const existing = this.#connections.get(to)
    if (existing !== undefined) return existing

    const connection = new StoreConnection(
      {
        ...this.#deps,
        onSent: (count) => {
          this.#sentCount += count
        },
        onDropped: (count, reason) => {
          this.#droppedCount += count
          if (reason === 'unreachable') this.#failures.add(count, reason, `${to}`)
          if (reason === 'full') this.#overflows.add(count, 'raft_client')
        },
        onDown: (error, openMs, isFirstFailure) => {
          // Report each restart of a store, even in quick succession, but rate-limit reports for a store that closes
          // every stream immediately.
          if (openMs >= minHealthyStreamMs) this.#lastReportedAt.delete(to)
          // The first failure may be transient: a new store registers with PD shortly before it starts listening.
          this.#reportFailure(to, error, isFirstFailure && openMs === 0 && isUnavailable(error))
        },
      },
      this.#handshakeFor(to),
      this.#connectionOptions,
    )
    this.#connections.set(to, connection)
    return connection
  }

  /** @param mayBeTransient if true, the error callback is deferred until the next attempt has also failed */
  #reportFailure(storeId: StoreId, error: Error, mayBeTransient = false): void {
    if (this.#isClosed) return
    const now = this.#deps.clock.now()
    const reportedAt = this.#lastReportedAt.get(storeId)
    const isRecentlyReported = reportedAt !== undefined && now - reportedAt < unreachableIntervalMs
    if (!isRecentlyReported) {
      this.#lastReportedAt.set(storeId, now)
      this.#receiver?.onUnreachable(storeId)
    }
    const hasDeferredReport = this.#unreported.delete(storeId)
    if (mayBeTransient) this.#unreported.add(storeId)
    else if (isRecentlyReported && !hasDeferredReport) return
    else if (error.message === shutdownMessage) this.#deps.onShutdown?.(storeId)
    else this.#deps.onError?.(storeId, error)
  }

  // Receiving.

  #acceptHandshake(handshake: Handshake): Handshake {
    this.#validateHandshake(handshake)
    return this.#handshakeFor(handshake.from)
  }

  /** @throws RpcStatusError */
  #validateHandshake(handshake: Handshake): TransportReceiver {
    if (this.#isClosed || this.#receiver === undefined) {
      throw new RpcStatusError(
        rpcStatus.unavailable,
        `store ${this.storeId} is not accepting Raft messages: it is starting or stopping`,
      )
    }
    checkHandshake({ clusterId: this.#clusterId, storeId: this.storeId }, handshake)
    return this.#receiver
  }

  #receiveMessages<M>(stream: RpcStream<M, Uint8Array>, messagesOf: (message: M) => readonly Uint8Array[]): void {
    const { from } = this.#acceptStream(stream)
    stream.onMessage((message) => {
      // Shorten any backoff first, so that a response to the message can be sent.
      this.#connections.get(from)?.onActivity()
      for (const raftMessage of messagesOf(message)) if (!this.#isClosed) this.#receiver!.onMessage(from, raftMessage)
    })
    stream.onHalfClose(() => {
      stream.write(noBytes)
      stream.end()
    })
  }

  #receiveSnapshot(stream: RpcStream<RawSnapshotChunk, Uint8Array>): void {
    const { from } = this.#acceptStream(stream)
    if (this.#receivingCount >= this.#limits.maxConcurrentSnapshotReceives) {
      throw new RpcStatusError(rpcStatus.resourceExhausted, 'too many snapshots are being received')
    }

    this.#receivingCount++
    const { header, chunks, abort } = receiveSnapshot(stream, from)
    const call = { fail: abort }
    this.#incomingCalls.add(call)

    header
      .then((headerBytes) => this.#receiver!.onSnapshot(from, headerBytes, chunks))
      .then(
        () => {
          stream.write(noBytes)
          stream.end()
        },
        (error: Error) => {
          // UNAVAILABLE: the connection broke, or this transport was closed. ABORTED: the receiver rejected the
          // snapshot.
          const status =
            error instanceof SnapshotInterruptedError || this.#isClosed ? rpcStatus.unavailable : rpcStatus.aborted
          stream.fail(new RpcStatusError(status, error.message))
        },
      )
      .finally(() => {
        this.#receivingCount--
        this.#incomingCalls.delete(call)
      })
  }

  /**
   * Validates the sender of an incoming stream. Registers the stream so that `close` fails it.
   * @throws RpcStatusError if the sender is rejected
   */
  #acceptStream(stream: Pick<RpcStream<never, Uint8Array>, 'metadata' | 'peer' | 'signal' | 'fail'>): Handshake {
    const handshake = readHandshake(stream)
    this.#validateHandshake(handshake)
    const call = { fail: () => stream.fail(new RpcStatusError(rpcStatus.unavailable, shutdownMessage)) }
    this.#incomingCalls.add(call)
    stream.signal.addEventListener('abort', () => this.#incomingCalls.delete(call))
    return handshake
  }
}

function isUnavailable(error: Error): boolean {
  return error instanceof RpcStatusError && error.status === rpcStatus.unavailable
}

const noBytes = new Uint8Array(0)
