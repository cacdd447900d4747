import { type Clock, type Instant, KiB, maxMessageFields, RpcStatusError, rpcStatus } from '@stratakv/core'

/** Estimated heap for one decoded field or one received chunk: an object or a typed array, and its slot in a list. */
export const objectBytes = 128

/**
 * Requests up to this size are always admitted, so that heartbeats and point reads continue. Limits on streams and
 * commands bound their number.
 */
const maxSmallBytes = KiB(16)
/**
 * A request may take this many times the memory that it leaves free, so the largest are rejected first (Choudhury and Hahne, "Dynamic queue
 * length thresholds for shared-memory packet switches").
 */
const freeFactor = 4
/** A request that is still incomplete after this long loses its memory when another request needs it. */
const maxUploadMs = 10_000

/** The smallest limit under which the largest allowed request is admitted on an idle server. */
export function defaultMaxRequestBytes(maxReceiveBytes: number): number {
  return (maxReceiveBytes + maxMessageFields * objectBytes) * (1 + 1 / freeFactor)
}

/** A call that holds an incomplete request. */
export interface Upload {
  /** Ends the call, and releases its memory before it returns. */
  evict(error: RpcStatusError): void
}

/** Accounts for the requests of all connections of a port, from their first byte until their handlers have finished. */
export class RequestMemory {
  readonly #clock: Clock
  readonly #limitBytes: number
  /** When each incomplete request started, oldest first. */
  readonly #uploads = new Map<Upload, Instant>()
  #usedBytes = 0

  constructor(clock: Clock, limitBytes: number) {
    this.#clock = clock
    this.#limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /**
   * Changes the memory held by one request of `call`.
   * @throws RpcStatusError UNAVAILABLE, which clients retry, if it cannot grow that much; it then still holds
   * `fromBytes`
   */
  resize(call: Upload, fromBytes: number, toBytes: number): void {
    if (toBytes > maxSmallBytes && toBytes > fromBytes && !this.#fits(fromBytes, toBytes)) {
      const error = new RpcStatusError(
        rpcStatus.unavailable,
        `requests in flight use ${this.#usedBytes} of ${this.#limitBytes} bytes of memory; retry later or send smaller batches`,
      )
      for (const [upload, since] of this.#uploads) {
        if (this.#clock.now() - since < maxUploadMs || this.#fits(fromBytes, toBytes)) break
        if (upload !== call) upload.evict(error)
      }
      if (!this.#fits(fromBytes, toBytes)) throw error
    }
    this.#usedBytes += toBytes - fromBytes
  }

  release(sizeBytes: number): void {
    this.#usedBytes -= sizeBytes
  }

  beginUpload(call: Upload): void {
    this.#uploads.set(call, this.#clock.now())
  }

  endUpload(call: Upload): void {
    this.#uploads.delete(call)
  }

  #fits(fromBytes: number, toBytes: number): boolean {
    return toBytes <= freeFactor * (this.#limitBytes - this.#usedBytes + fromBytes - toBytes)
  }
}
