import {
  type Clock,
  type Histogram,
  type Instant,
  logicalPart,
  type MethodBinding,
  physicalMs,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  streaming,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { pdMethods } from '@stratakv/proto'
import type { TsoRequest, TsoResponse } from '@stratakv/proto/pdpb'
import type { LeaseLapse } from '../member/leader-term.ts'
import { PdNotLeaderError } from '../member/member-errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { checkClusterId, checkForwarding, responseHeader, toStatusError } from './pd-call.ts'

/** Maximum number of queued requests per stream. At the limit the stream is paused; no request is rejected. */
const maxQueuedRequests = 1024

export interface TsoStreamDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  /** Returns the current lapse of the leader lease, during which requests wait. A standalone PD has no lease. */
  readonly leaseLapse?: () => LeaseLapse | undefined
}

/**
 * Binds the Tso stream, which sends one response per request, in order. Most requests are served synchronously.
 *
 * client-java uses the stream like a unary call: it sends one message, half-closes, and expects one response and status
 * OK. The server therefore ends the stream with OK once the client has half-closed. It must not do so earlier, because
 * TiKV would treat that as a leader change.
 */
export function tsoBinding(pd: EmbeddedPlacementDriver, deps: TsoStreamDeps): MethodBinding {
  const duration = deps.telemetry.histogram({
    name: 'pd_server_handle_tso_duration_seconds',
    help: 'Duration of TSO requests.',
  })
  return streaming(pdMethods.tso, (stream) => {
    new TsoStream(pd, stream, deps, duration)
  })
}

interface QueuedRequest {
  readonly request: TsoRequest
  readonly receivedAt: Instant
  /** Releases the memory that the request holds in the server's memory quota. */
  readonly release: (() => void) | undefined
}

/**
 * - `open`: the client may send more requests.
 * - `half-closed`: the client has sent its last request. Leads to `ended` once the queue is empty.
 * - `ended`: the queue is empty, and nothing more is written. An error or a cancellation leads here from either state.
 */
type TsoStreamState = 'open' | 'half-closed' | 'ended'

class TsoStream {
  readonly #pd: EmbeddedPlacementDriver
  readonly #stream: RpcStream<TsoRequest, TsoResponse>
  readonly #deps: TsoStreamDeps
  readonly #duration: Histogram
  readonly #queue: QueuedRequest[] = []
  /**
   * True while the request at the head of the queue waits for a TSO window to be persisted, for the physical time to
   * advance, or for the leader lease to be renewed.
   */
  #isHeadBlocked = false
  /** True from a write that fills the stream's send buffer until the buffer drains. */
  #isWriteBufferFull = false
  /** True from when the queue is full until it is less than half full. */
  #paused = false
  #state: TsoStreamState = 'open'

  constructor(
    pd: EmbeddedPlacementDriver,
    stream: RpcStream<TsoRequest, TsoResponse>,
    deps: TsoStreamDeps,
    duration: Histogram,
  ) {
    this.#pd = pd
    this.#stream = stream
    this.#deps = deps
    this.#duration = duration

    stream.onMessage((request) => this.#receive(request))
    stream.onHalfClose(() => {
      if (this.#state === 'open') this.#state = 'half-closed'
      this.#processQueue()
    })
    stream.onDrain(() => {
      this.#isWriteBufferFull = false
      this.#processQueue()
    })
    stream.signal.addEventListener('abort', () => {
      this.#state = 'ended'
      for (const { release } of this.#queue.splice(0)) release?.()
    })

    try {
      checkForwarding(pd, stream)
    } catch (error) {
      this.#fail(error)
    }
  }

  #receive(request: TsoRequest): void {
    if (this.#state === 'ended') return
    this.#queue.push({ request, receivedAt: this.#deps.clock.now(), release: this.#stream.retainMessage?.() })
    this.#processQueue()
    if (this.#queue.length >= maxQueuedRequests && !this.#paused) {
      this.#paused = true
      this.#stream.pause()
    }
  }

  #processQueue(): void {
    try {
      while (!this.#isHeadBlocked && !this.#isWriteBufferFull && this.#state !== 'ended') {
        const next = this.#queue[0]
        if (next === undefined) break
        this.#checkRequest(next.request)
        const timestamp = this.#pd.tryTimestamps(next.request.count)
        if (timestamp === undefined) {
          this.#allocateAsync(next)
          return
        }
        this.#queue.shift()?.release?.()
        this.#respond(next, timestamp)
      }
    } catch (error) {
      this.#retryOrFail(error)
      return
    }

    if (this.#paused && this.#queue.length < maxQueuedRequests / 2) {
      this.#paused = false
      this.#stream.resume()
    }
    if (this.#state === 'half-closed' && this.#queue.length === 0) {
      this.#state = 'ended'
      this.#stream.end()
    }
  }

  #allocateAsync(next: QueuedRequest): void {
    this.#isHeadBlocked = true
    this.#pd.timestamps(next.request.count).then(
      (timestamp) => {
        // The stream may have closed in the meantime. Discarding the timestamp is harmless.
        if (this.#state === 'ended') return
        if (checksInvariants) assert(this.#queue[0] === next, 'a blocked request stays at the head of the queue')
        this.#isHeadBlocked = false
        this.#queue.shift()?.release?.()
        this.#respond(next, timestamp)
        this.#processQueue()
      },
      (error) => this.#retryOrFail(error),
    )
  }

  #retryOrFail(error: unknown): void {
    const lapse = error instanceof PdNotLeaderError ? this.#deps.leaseLapse?.() : undefined
    if (lapse === undefined) {
      this.#fail(error)
      return
    }
    this.#isHeadBlocked = true
    void lapse.ended.then(() => {
      this.#isHeadBlocked = false
      this.#processQueue()
    })
  }

  #respond({ request, receivedAt }: QueuedRequest, timestamp: Timestamp): void {
    const canWriteMore = this.#stream.write({
      header: responseHeader(this.#pd),
      count: request.count,
      timestamp: { physical: physicalMs(timestamp), logical: logicalPart(timestamp), suffixBits: 0 },
    })
    this.#duration.observe((this.#deps.clock.now() - receivedAt) / 1000)
    if (!canWriteMore) this.#isWriteBufferFull = true
  }

  #checkRequest(request: TsoRequest): void {
    checkClusterId(this.#pd, request.header)
    if (request.dcLocation !== '' && request.dcLocation !== 'global') {
      throw new RpcStatusError(rpcStatus.unknown, `there is no timestamp allocator for ${request.dcLocation}`)
    }
  }

  #fail(error: unknown): void {
    if (this.#state === 'ended') return
    this.#state = 'ended'
    for (const { release } of this.#queue.splice(0)) release?.()
    this.#stream.fail(toStatusError(error))
  }
}
