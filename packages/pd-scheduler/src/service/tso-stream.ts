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
import { pdMethods } from '@stratakv/proto'
import type { TsoRequest, TsoResponse } from '@stratakv/proto/pdpb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { checkClusterId, checkForwarding, responseHeader, toStatusError } from './pd-call.ts'

/** Maximum number of queued requests per stream. At the limit the stream is paused; no request is rejected. */
const maxWaiting = 1024

/**
 * The Tso stream: one response per request, in order. Most requests are served synchronously.
 *
 * client-java uses the stream like a unary call: it sends one message, half-closes, and expects one response and status
 * OK. So the stream is closed when the client has half-closed, and only then: TiKV treats any other close as a leader
 * change.
 */
export function tsoBinding(pd: EmbeddedPlacementDriver, clock: Clock, telemetry: Telemetry): MethodBinding {
  const duration = telemetry.histogram({
    name: 'pd_server_handle_tso_duration_seconds',
    help: 'Duration of TSO requests.',
  })
  return streaming(pdMethods.tso, (stream) => {
    new TsoStream(pd, stream, clock, duration)
  })
}

interface WaitingRequest {
  readonly request: TsoRequest
  readonly since: Instant
  /** Returns the request's bytes to the server's memory quota. */
  readonly release: (() => void) | undefined
}

class TsoStream {
  readonly #pd: EmbeddedPlacementDriver
  readonly #stream: RpcStream<TsoRequest, TsoResponse>
  readonly #clock: Clock
  readonly #duration: Histogram
  readonly #waiting: WaitingRequest[] = []
  /** True while the request at the head of the queue waits for the disk or the clock. */
  #awaiting = false
  /** True while the stream applies backpressure. */
  #full = false
  #paused = false
  #halfClosed = false
  #ended = false

  constructor(
    pd: EmbeddedPlacementDriver,
    stream: RpcStream<TsoRequest, TsoResponse>,
    clock: Clock,
    duration: Histogram,
  ) {
    this.#pd = pd
    this.#stream = stream
    this.#clock = clock
    this.#duration = duration
    stream.onMessage((request) => this.#receive(request))
    stream.onHalfClose(() => {
      this.#halfClosed = true
      this.#advance()
    })
    stream.onDrain(() => {
      this.#full = false
      this.#advance()
    })
    stream.signal.addEventListener('abort', () => {
      this.#ended = true
      for (const { release } of this.#waiting.splice(0)) release?.()
    })
    try {
      checkForwarding(pd, stream)
    } catch (error) {
      this.#fail(error)
    }
  }

  #receive(request: TsoRequest): void {
    if (this.#ended) return
    this.#waiting.push({ request, since: this.#clock.now(), release: this.#stream.retainMessage?.() })
    this.#advance()
    if (this.#waiting.length >= maxWaiting && !this.#paused) {
      this.#paused = true
      this.#stream.pause()
    }
  }

  #advance(): void {
    try {
      while (!this.#awaiting && !this.#full && !this.#ended) {
        const next = this.#waiting[0]
        if (next === undefined) break
        this.#check(next.request)
        const timestamp = this.#pd.tryTimestamps(next.request.count)
        if (timestamp === undefined) {
          this.#waitFor(next)
          return
        }
        this.#waiting.shift()?.release?.()
        this.#respond(next, timestamp)
      }
    } catch (error) {
      this.#fail(error)
      return
    }
    if (this.#paused && this.#waiting.length < maxWaiting / 2) {
      this.#paused = false
      this.#stream.resume()
    }
    if (this.#halfClosed && this.#waiting.length === 0 && !this.#ended) {
      this.#ended = true
      this.#stream.end()
    }
  }

  #waitFor(next: WaitingRequest): void {
    this.#awaiting = true
    this.#pd.timestamps(next.request.count).then(
      (timestamp) => {
        // The stream may have closed in the meantime. Discarding the timestamp is harmless.
        if (this.#ended) return
        this.#awaiting = false
        this.#waiting.shift()?.release?.()
        this.#respond(next, timestamp)
        this.#advance()
      },
      (error) => this.#fail(error),
    )
  }

  #respond({ request, since }: WaitingRequest, timestamp: Timestamp): void {
    const drained = this.#stream.write({
      header: responseHeader(this.#pd),
      count: request.count,
      timestamp: { physical: physicalMs(timestamp), logical: logicalPart(timestamp), suffixBits: 0 },
    })
    this.#duration.observe((this.#clock.now() - since) / 1000)
    if (!drained) this.#full = true
  }

  #check(request: TsoRequest): void {
    checkClusterId(this.#pd, request.header)
    if (request.dcLocation !== '' && request.dcLocation !== 'global') {
      throw new RpcStatusError(rpcStatus.unknown, `there is no timestamp allocator for ${request.dcLocation}`)
    }
  }

  #fail(error: unknown): void {
    if (this.#ended) return
    this.#ended = true
    for (const { release } of this.#waiting.splice(0)) release?.()
    this.#stream.fail(toStatusError(error))
  }
}
