import { type Clock, type Instant, KiB, RpcStatusError, rpcStatus } from '@stratakv/core'
import { maxMessageFields, overLimit } from '@stratakv/core/internal'

/**
 * Estimated heap bytes used by one decoded field or one received chunk: an object or a typed array, plus its slot in an
 * array.
 */
export const objectOverheadBytes = 128

/**
 * Requests up to this size are always admitted, so that heartbeats and point reads keep working. The number of
 * such requests is bounded by the limits on streams and commands.
 */
const smallRequestBytes = KiB(16)
/**
 * Maximum ratio of a request's size to the memory that remains free after admitting it. As memory fills up, the largest
 * requests are therefore rejected first (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet
 * switches").
 */
const maxSizeToFreeRatio = 4
/** Time after which a partially received request may be evicted to free memory for another request. */
const minEvictionAgeMs = 10_000

/** Returns the smallest request memory limit with which an idle server still admits the largest allowed request. */
export function defaultMaxRequestMemoryBytes(maxReceiveBytes: number): number {
  return (maxReceiveBytes + maxMessageFields * objectOverheadBytes) * (1 + 1 / maxSizeToFreeRatio)
}

/** A call whose request is only partially received. */
export interface PartialRequest {
  /** Ends the call with `error` and synchronously releases the call's memory. */
  evict(error: RpcStatusError): void
}

/** Tracks the memory of all requests on a port, from their first byte until their handlers finish. */
export class RequestMemory {
  readonly #clock: Clock
  readonly #limitBytes: number
  /** When each incomplete request started, oldest first. */
  readonly #partialRequests = new Map<PartialRequest, Instant>()
  #usedBytes = 0

  constructor(clock: Clock, limitBytes: number) {
    this.#clock = clock
    this.#limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /**
   * Changes the memory reserved for one request of `call` from `fromBytes` to `toBytes`. May evict old partially
   * received requests of other calls to make room.
   * @throws RpcStatusError UNAVAILABLE, which clients retry, if there is not enough memory; the request then still
   * holds `fromBytes`
   */
  resize(call: PartialRequest, fromBytes: number, toBytes: number): void {
    if (toBytes > smallRequestBytes && toBytes > fromBytes && !this.#fits(fromBytes, toBytes)) {
      const error = overLimit(
        'request-memory',
        new RpcStatusError(
          rpcStatus.unavailable,
          `requests in flight use ${this.#usedBytes} of ${this.#limitBytes} bytes of memory; retry later or send smaller batches`,
        ),
      )
      for (const [partialRequest, startedAt] of this.#partialRequests) {
        if (this.#clock.now() - startedAt < minEvictionAgeMs || this.#fits(fromBytes, toBytes)) break
        if (partialRequest !== call) partialRequest.evict(error)
      }
      if (!this.#fits(fromBytes, toBytes)) throw error
    }
    this.#usedBytes += toBytes - fromBytes
  }

  release(sizeBytes: number): void {
    this.#usedBytes -= sizeBytes
  }

  beginPartialRequest(call: PartialRequest): void {
    this.#partialRequests.set(call, this.#clock.now())
  }

  endPartialRequest(call: PartialRequest): void {
    this.#partialRequests.delete(call)
  }

  #fits(fromBytes: number, toBytes: number): boolean {
    return toBytes <= maxSizeToFreeRatio * (this.#limitBytes - this.#usedBytes + fromBytes - toBytes)
  }
}
