import {
  type Clock,
  type Instant,
  type Random,
  type Rpc,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  type StoreId,
  type Timer,
} from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import { GrpcSetupError } from '../grpc-setup-error.ts'
import { checkHandshake, type Handshake, handshakeHeaders, handshakeMethod } from './handshake.ts'
import { batchRaftMethod } from './raw-messages.ts'

export interface StoreConnectionDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  /** Current address of a store, `host:port`. Rejects when it is unknown. */
  readonly resolve: (storeId: StoreId) => Promise<string>
  readonly onSent: (count: number) => void
  readonly onDropped: (count: number, reason: 'full' | 'unreachable' | 'closed') => void
  /**
   * Called when the connection fails. `openMs` is how long the stream was open, or 0 if it never opened. Messages are
   * dropped until the backoff ends. `isFirstFailure` marks the first failure since the connection was last healthy.
   */
  readonly onDown: (error: Error, openMs: number, isFirstFailure: boolean) => void
}

export interface StoreConnectionOptions {
  readonly maxQueueCount: number
  readonly maxQueueBytes: number
  readonly maxBatchCount: number
  readonly maxBatchBytes: number
  readonly minBackoffMs: number
  readonly maxBackoffMs: number
}

/**
 * Backoff for a store from which a message has just arrived. It is not 0, because such a store may still be
 * unreachable, for example if its address is wrong.
 */
const minRetryIntervalMs = 100

type BatchStream = RpcCallStream<readonly Uint8Array[], Uint8Array>

/**
 * Sends Raft messages to one other store over a lazily opened stream. After a failure it backs off, and drops all
 * messages during the backoff. The queue is bounded in count and bytes; messages that do not fit are dropped.
 */
export class StoreConnection {
  readonly #deps: StoreConnectionDeps
  readonly #options: StoreConnectionOptions
  readonly #handshake: Handshake
  #queue: Uint8Array[] = []
  #queuedBytes = 0
  #state: 'idle' | 'connecting' | 'open' | 'backoff' | 'closed' = 'idle'
  #stream: BatchStream | undefined
  #isBackpressured = false
  #isFlushScheduled = false
  #openedAt: Instant | undefined
  /** Number of consecutive failures. Reset when a stream has stayed open for at least `maxBackoffMs`. */
  #failureCount = 0
  #timer: Timer | undefined
  #backoffStartedAt: Instant = 0
  /** Whether the other store has sent anything during the current backoff. */
  #hasSeenActivity = false

  constructor(deps: StoreConnectionDeps, handshake: Handshake, options: StoreConnectionOptions) {
    this.#deps = deps
    this.#handshake = handshake
    this.#options = options
  }

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Queues a message. Returns false if it was dropped. */
  send(message: Uint8Array): boolean {
    const { maxQueueCount, maxQueueBytes } = this.#options
    const isFull = this.#queue.length >= maxQueueCount || this.#queuedBytes + message.length > maxQueueBytes
    // An empty queue accepts a message of any length.
    if (this.#state === 'backoff' || this.#state === 'closed' || (isFull && this.#queue.length > 0)) {
      this.#deps.onDropped(1, this.#dropReason)
      return false
    }
    this.#queue.push(message)
    this.#queuedBytes += message.length
    if (this.#state === 'idle') this.#connect()
    else this.#scheduleFlush()
    return true
  }

  flush(): void {
    this.#isFlushScheduled = false
    const stream = this.#stream
    if (stream === undefined || this.#state !== 'open') return
    while (this.#queue.length > 0 && !this.#isBackpressured) {
      const batch = this.#takeBatch()
      this.#isBackpressured = !stream.write(batch)
      // The stream may have ended without `onEnd` having been called yet. These messages are then lost, which Raft tolerates.
      this.#deps.onSent(batch.length)
    }
  }

  /**
   * Called when a message arrives from the other store. That store is evidently up, so the backoff is shortened to
   * `minRetryIntervalMs`, however many attempts have failed.
   */
  onActivity(): void {
    if (this.#state !== 'backoff' || this.#hasSeenActivity) return
    this.#hasSeenActivity = true
    this.#backOffUntil(this.#backoffStartedAt + minRetryIntervalMs)
  }

  close(): void {
    this.#state = 'closed'
    this.#timer?.cancel()
    this.#dropAll()
    this.#stream?.cancel()
    this.#stream = undefined
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#state !== 'open') return
    this.#isFlushScheduled = true
    queueMicrotask(() => this.flush())
  }

  #takeBatch(): Uint8Array[] {
    const { maxBatchCount, maxBatchBytes } = this.#options
    let count = 0
    let bytes = 0
    while (count < this.#queue.length && count < maxBatchCount) {
      const { length } = this.#queue[count]!
      if (count > 0 && bytes + length > maxBatchBytes) break
      bytes += length
      count++
    }
    this.#queuedBytes -= bytes
    return this.#queue.splice(0, count)
  }

  #connect(): void {
    this.#state = 'connecting'
    this.#open().catch((error: Error) => this.#onFailure(error))
  }

  async #open(): Promise<void> {
    const { rpc, resolve } = this.#deps
    const address = await resolve(this.#handshake.to)
    if (this.#state !== 'connecting') return
    await performHandshake(rpc, address, this.#handshake)
    if (this.#state !== 'connecting') return
    const stream = rpc.stream(address, batchRaftMethod, { metadata: handshakeHeaders(this.#handshake) })
    stream.onMessage(() => {})
    stream.onDrain(() => {
      this.#isBackpressured = false
      this.flush()
    })
    stream.onEnd((error) => {
      if (this.#stream === stream) this.#onFailure(error ?? new Error('the store ended the stream'))
    })
    this.#stream = stream
    this.#isBackpressured = false
    this.#state = 'open'
    this.#openedAt = this.#deps.clock.now()
    this.flush()
  }

  #onFailure(error: Error): void {
    if (this.#state === 'closed') return
    this.#stream?.cancel()
    this.#stream = undefined
    this.#state = 'backoff'
    this.#dropAll()
    const { minBackoffMs, maxBackoffMs } = this.#options
    // Opening a stream does not reset the backoff by itself, because a store may accept a stream and end it
    // immediately.
    const openMs = this.#openedAt === undefined ? 0 : this.#deps.clock.now() - this.#openedAt
    if (openMs >= maxBackoffMs) this.#failureCount = 0
    this.#openedAt = undefined
    const isFirstFailure = this.#failureCount === 0
    const backoffMs = Math.min(maxBackoffMs, minBackoffMs * 2 ** this.#failureCount++)
    // Jitter between half and all of `backoffMs`, so that the stores do not all reconnect at once.
    const waitMs = backoffMs / 2 + (this.#deps.random.uint32() / 2 ** 32) * (backoffMs / 2)
    this.#backoffStartedAt = this.#deps.clock.now()
    this.#hasSeenActivity = false
    this.#backOffUntil(this.#backoffStartedAt + waitMs)
    this.#deps.onDown(error, openMs, isFirstFailure)
  }

  #backOffUntil(end: Instant): void {
    const { clock } = this.#deps
    this.#timer?.cancel()
    const remainingMs = end - clock.now()
    if (remainingMs <= 0) this.#state = 'idle'
    else {
      this.#timer = clock.after(remainingMs, () => {
        if (this.#state === 'backoff') this.#state = 'idle'
      })
    }
  }

  get #dropReason() {
    return this.#state === 'closed' ? 'closed' : this.#state === 'backoff' ? 'unreachable' : 'full'
  }

  #dropAll(): void {
    if (this.#queue.length > 0) this.#deps.onDropped(this.#queue.length, this.#dropReason)
    this.#queue = []
    this.#queuedBytes = 0
  }
}

/**
 * Timeout of the store handshake. It can be generous, because a slow handshake delays only the messages to one store.
 */
const handshakeTimeoutMs = 5000

/**
 * Exchanges handshakes with the store at `address` and validates its response.
 * @throws RpcStatusError (FAILED_PRECONDITION if a different store responds), GRPC_NOT_STRATAKV
 */
export async function performHandshake(
  rpc: Rpc,
  address: string,
  local: Handshake,
  metadata: Readonly<Record<string, string>> = {},
): Promise<void> {
  let response: Handshake
  try {
    // Skip the gRPC channel's reconnect backoff. `StoreConnection` has its own backoff, which ends early when the
    // other store sends a message.
    response = await rpc.unary(address, handshakeMethod, local, {
      timeoutMs: handshakeTimeoutMs,
      skipBackoff: true,
      metadata,
    })
  } catch (error) {
    if (!(error instanceof RpcStatusError) || error.status !== rpcStatus.unimplemented) throw error
    throw new GrpcSetupError(
      'GRPC_NOT_STRATAKV',
      `store ${local.to} at ${address} is not a StrataKV store (it may be TiKV), so regions cannot be replicated to it. Remove it from the cluster`,
      { cause: error },
    )
  }

  checkHandshake({ clusterId: local.clusterId, storeId: local.from }, response)
}
