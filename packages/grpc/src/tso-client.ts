import {
  type Clock,
  ClosedError,
  composeTimestamp,
  type Histogram,
  type Instant,
  type Random,
  type Rpc,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import { inBackground, logicalCount, queueMicrotask } from '@stratakv/core/internal'
import { pdMethods } from '@stratakv/proto'
import { RequestHeader, type TsoRequest, type TsoResponse } from '@stratakv/proto/pdpb'
import { PdClientError } from './pd-client-error.ts'
import { leaderChangedError, PdUnavailableError, pdCountError } from './pd-errors.ts'
import type { PdLeader, PdMembers } from './pd-members.ts'
import { callerAbortedError, isTransient, RetryBudget } from './pd-retry.ts'

/** Maximum number of waiting callers. Further ones are rejected with PD_CLIENT_BUSY. */
const maxWaiting = 100_000
/** Maximum number of timestamps in one batched request, as in PD's own proxies. A single caller may request more. */
const maxBatchTimestamps = 10_000
/**
 * Maximum requests in flight: enough to hide the round-trip latency, but few enough that waiting callers accumulate
 * into batches.
 */
const maxInFlight = 4
/**
 * Maximum timestamps per call. They must all have the same physical part, so the range of the logical part is the
 * limit.
 */
const maxCount = logicalCount - 1
/** Interval between checks of the pending requests. A request older than this triggers a leader check. */
const checkIntervalMs = 250

interface Waiter {
  readonly count: number
  readonly expiresAt: Instant
  readonly resolve: (last: Timestamp) => void
  readonly reject: (error: unknown) => void
  /** Removes the listener from the caller's signal, which may be long-lived and shared by many calls. */
  readonly removeListener: (() => void) | undefined
  /** Whether the caller has a result or has aborted. */
  isSettled: boolean
}

interface Batch {
  readonly count: number
  readonly waiters: readonly Waiter[]
  readonly sentAt: Instant
}

export interface TsoClientDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  readonly members: PdMembers
  readonly telemetry?: Telemetry | undefined
  readonly keepRetrying?: (error: PdUnavailableError) => boolean
}

export interface TsoClientOptions {
  /** A request without a response within this time fails the stream. */
  readonly timeoutMs: number
  /** Maximum wait per caller, across stream failures. */
  readonly maxBackoffMs: number
}

/**
 * The TSO client: fetches timestamps over one Tso stream. Concurrent callers, and those that arrive while requests are
 * in flight, share one request. If the stream breaks, pending requests are resent on a new one; timestamps
 * in lost responses are never used, which is harmless.
 */
export class TsoClient {
  readonly #deps: TsoClientDeps
  readonly #options: TsoClientOptions
  readonly #durations: Histogram | undefined
  readonly #unsubscribe: () => void
  #waiting: Waiter[] = []
  #inFlight: Batch[] = []
  #stream: { readonly call: RpcCallStream<TsoRequest, TsoResponse>; readonly leader: PdLeader } | undefined
  #isConnecting = false
  #isFlushScheduled = false
  #checkTimer: Timer | undefined
  /** Backoff between attempts to open a stream. Reset by every response. */
  #retries: RetryBudget | undefined
  #lastError: unknown
  #lastTimestamp: Timestamp = 0n
  #isClosed = false

  constructor(deps: TsoClientDeps, options: TsoClientOptions) {
    this.#deps = deps
    this.#options = options
    this.#durations = deps.telemetry?.histogram({
      name: 'pd_client_request_handle_requests_duration_seconds',
      help: 'Round-trip time of a request to PD for a batch of timestamps',
      labels: ['type'],
    })
    this.#unsubscribe = deps.members.onLeaderChange((leader) => {
      // A partitioned or paused leader may keep its stream open for a long time.
      if (this.#stream !== undefined && this.#stream.leader !== leader)
        this.#onFailure(leaderChangedError(this.#stream.leader.address))
    })
  }

  /** Resolves to the last of `count` consecutive timestamps. Callers are served in the order of their calls. */
  getTimestamps(count: number, signal?: AbortSignal): Promise<Timestamp> {
    if (this.#isClosed) return Promise.reject(new ClosedError('PD client'))
    if (!Number.isInteger(count) || count < 1 || count > maxCount) {
      return Promise.reject(pdCountError('timestamps', count, maxCount))
    }
    if (signal?.aborted) return Promise.reject(callerAbortedError(signal))
    if (this.#waiting.length >= maxWaiting)
      return Promise.reject(
        new PdClientError('PD_CLIENT_BUSY', `too many pending timestamp requests (limit ${maxWaiting})`),
      )

    return new Promise((resolve, reject) => {
      const abort = () => settle(waiter, () => reject(callerAbortedError(signal)))
      const waiter: Waiter = {
        count,
        expiresAt: this.#deps.clock.now() + this.#options.maxBackoffMs,
        resolve,
        reject,
        removeListener: signal && (() => signal.removeEventListener('abort', abort)),
        isSettled: false,
      }
      signal?.addEventListener('abort', abort)
      this.#waiting.push(waiter)
      this.#scheduleFlush()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe()
    this.#rejectAll(new ClosedError('PD client'))
    this.#checkTimer?.cancel()
    this.#checkTimer = undefined
    this.#stream?.call.cancel()
    this.#stream = undefined
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#inFlight.length >= maxInFlight) return
    this.#isFlushScheduled = true
    queueMicrotask(() => {
      this.#isFlushScheduled = false
      inBackground(() => this.#flush())
    })
  }

  #flush(): void {
    if (this.#isClosed || this.#waiting.length === 0) return
    this.#scheduleCheck()
    if (this.#stream === undefined) {
      this.#connect()
      return
    }
    const { call, leader } = this.#stream
    while (this.#inFlight.length < maxInFlight) {
      const batch = this.#nextBatch()
      if (batch === undefined) return
      this.#inFlight.push(batch)
      const header = RequestHeader.create({ clusterId: leader.clusterId })
      call.write({ header, count: batch.count, dcLocation: 'global' })
    }
  }

  #nextBatch(): Batch | undefined {
    const waiters: Waiter[] = []
    let count = 0
    let taken = 0
    for (const waiter of this.#waiting) {
      if (!waiter.isSettled) {
        if (count > 0 && count + waiter.count > maxBatchTimestamps) break
        waiters.push(waiter)
        count += waiter.count
      }
      taken++
    }
    this.#waiting.splice(0, taken)
    return count === 0 ? undefined : { count, waiters, sentAt: this.#deps.clock.now() }
  }

  async #connect(): Promise<void> {
    if (this.#isConnecting) return
    this.#isConnecting = true
    const { clock, random, members, rpc } = this.#deps
    let leader: PdLeader | undefined
    try {
      if (this.#lastError !== undefined) {
        this.#retries ??= new RetryBudget(clock, random, Number.POSITIVE_INFINITY)
        await this.#retries.wait(members.addresses, this.#lastError)
      }
      leader = await members.leader()
      if (this.#isClosed) return
      this.#attachStream(rpc.stream(leader.address, pdMethods.tso, { skipBackoff: true }), leader)
    } catch (error) {
      this.#onFailure(error, leader)
    } finally {
      this.#isConnecting = false
      this.#scheduleFlush()
    }
  }

  #attachStream(call: RpcCallStream<TsoRequest, TsoResponse>, leader: PdLeader): void {
    this.#stream = { call, leader }
    const isCurrent = () => this.#stream?.call === call
    call.onMessage((response) => {
      if (isCurrent()) this.#onResponse(response)
    })
    call.onEnd((error) => {
      if (isCurrent())
        this.#onFailure(error ?? new PdClientError('PD_CLIENT_PROTOCOL', 'PD closed the TSO stream'), leader)
    })
  }

  #onResponse({ header, count, timestamp }: TsoResponse): void {
    const batch = this.#inFlight.shift()
    if (batch === undefined || header?.error !== undefined || timestamp === undefined || count !== batch.count) {
      if (batch !== undefined) this.#inFlight.unshift(batch)
      this.#onFailure(
        new PdClientError('PD_CLIENT_PROTOCOL', header?.error?.message ?? 'TSO response does not match its request'),
      )
      return
    }

    this.#durations?.observe((this.#deps.clock.now() - batch.sentAt) / 1000, 'tso')
    const last = composeTimestamp(timestamp.physical, timestamp.logical)
    let cursor = last - BigInt(count)
    if (cursor < this.#lastTimestamp) {
      // A timestamp that goes backward would break transaction ordering, so the callers get an error instead.
      const error = new PdClientError(
        'PD_CLIENT_PROTOCOL',
        `timestamps went backward: PD returned a batch of ${count} ending at ${last}, but had already returned ${this.#lastTimestamp}`,
      )
      for (const waiter of batch.waiters) settle(waiter, () => waiter.reject(error))
      this.#onFailure(error)
      return
    }

    this.#lastTimestamp = last
    this.#lastError = undefined
    this.#retries = undefined
    for (const waiter of batch.waiters) {
      cursor += BigInt(waiter.count)
      const timestampForWaiter = cursor
      settle(waiter, () => waiter.resolve(timestampForWaiter))
    }
    this.#flush()
  }

  /**
   * Abandons the stream or the attempt to open one. Waiting callers are kept for the next stream unless the error is
   * permanent.
   */
  #onFailure(error: unknown, leader: PdLeader | undefined = this.#stream?.leader): void {
    this.#stream?.call.cancel()
    this.#stream = undefined
    this.#lastError = error
    if (leader !== undefined) this.#deps.members.invalidateLeader(leader)
    // Requeue the in-flight callers at the front, in their original order.
    this.#waiting = [...this.#inFlight.flatMap(({ waiters }) => waiters), ...this.#waiting]
    this.#inFlight = []
    if (!isTransient(error) && !isRetryableStreamError(error)) this.#rejectAll(error)
    this.#scheduleFlush()
  }

  #rejectAll(error: unknown): void {
    const waiters = [...this.#inFlight.flatMap((batch) => batch.waiters), ...this.#waiting]
    this.#inFlight = []
    this.#waiting = []
    for (const waiter of waiters) settle(waiter, () => waiter.reject(error))
  }

  /** Uses one timer for all waiting callers, because a timer per caller would cost more than fetching the timestamp. */
  #scheduleCheck(): void {
    this.#checkTimer ??= this.#deps.clock.after(checkIntervalMs, () => {
      this.#checkTimer = undefined
      this.#checkTimeouts()
      if (this.#waiting.length > 0 || this.#inFlight.length > 0) this.#scheduleCheck()
    })
  }

  #checkTimeouts(): void {
    const now = this.#deps.clock.now()
    const oldest = this.#inFlight[0]
    if (oldest !== undefined && now - oldest.sentAt >= this.#options.timeoutMs) {
      this.#onFailure(
        new PdClientError('PD_CLIENT_PROTOCOL', `TSO request timed out after ${this.#options.timeoutMs} ms`),
      )
    } else if (oldest !== undefined && now - oldest.sentAt >= checkIntervalMs && this.#stream !== undefined) {
      this.#deps.members.recheckLeader(this.#stream.leader)
    }
    for (const waiter of this.#waiting) {
      if (now < waiter.expiresAt) continue
      const error = new PdUnavailableError(this.#deps.members.addresses, this.#lastError)
      if (!this.#deps.keepRetrying?.(error)) settle(waiter, () => waiter.reject(error))
    }
    this.#waiting = this.#waiting.filter(({ isSettled }) => !isSettled)
  }
}

const transientStatuses: ReadonlySet<number> = new Set([
  rpcStatus.unknown,
  rpcStatus.resourceExhausted,
  rpcStatus.internal,
])

/**
 * True for errors after which a new stream may work. For example, PD ends streams with UNKNOWN while its TSO allocator
 * is still initializing.
 */
function isRetryableStreamError(error: unknown): boolean {
  if (error instanceof PdClientError && error.code === 'PD_CLIENT_PROTOCOL') return true
  return error instanceof RpcStatusError && transientStatuses.has(error.status)
}

function settle(waiter: Waiter, complete: () => void): void {
  if (waiter.isSettled) return
  waiter.isSettled = true
  waiter.removeListener?.()
  complete()
}
