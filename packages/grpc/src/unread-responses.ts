import { type MemoryHolder, MiB } from '@stratakv/core'
import type { ByteQuota } from '@stratakv/core/internal'

export interface UnreadResponsesOptions {
  /**
   * Limit for all connections together. It may be shared with other consumers, such as responses that are still being
   * built.
   */
  readonly total: ByteQuota
  /** Limit for one connection, above which its further requests wait. */
  readonly maxConnectionBytes: number
}

/**
 * Fraction of `maxConnectionBytes` that a connection may use once half of the total limit is used. This keeps memory
 * available for clients that read their responses.
 */
const fractionUnderPressure = 1 / 16

/** Margin above the total limit at which responses to over-limit connections are dropped. */
const dropMarginBytes = MiB(512)

interface Waiter {
  readonly connection: string
  notify(): void
}

/**
 * Tracks responses that were written to the transport but not yet read by the client. Without a limit, a client that
 * sends many requests and reads nothing would keep all its responses in memory. Above the limit, the connection's unary
 * calls wait before they run, and its streams get backpressure. The response that crosses the limit is still
 * sent, and may by itself exceed the total.
 */
export class UnreadResponses {
  readonly #totalQuota: ByteQuota
  #unreadBytes = 0
  readonly #maxConnectionBytes: number
  readonly #byConnection = new Map<string, number>()
  readonly #waiters = new Set<Waiter>()

  constructor({ total, maxConnectionBytes }: UnreadResponsesOptions) {
    this.#totalQuota = total
    this.#maxConnectionBytes = maxConnectionBytes
  }

  get totalBytes(): number {
    return this.#unreadBytes
  }

  /** The connections that have unread responses. */
  get holders(): MemoryHolder[] {
    return [...this.#byConnection].map(([name, bytes]) => ({ name, bytes }))
  }

  /**
   * While the memory quota is under pressure (at least half used), the connections that are over their limit. Once
   * three quarters are used, all that have unread responses, because one client can open many connections.
   */
  get blockingConnections(): readonly string[] {
    if (!this.#isUnderPressure) return []
    const isNearlyFull = this.#unreadBytes * 4 >= this.#totalQuota.limitBytes * 3
    return [...this.#byConnection.keys()].filter((connection) => isNearlyFull || this.isOverLimit(connection))
  }

  /** True when the connection has too many unread responses. `connection` is its `address:port`. */
  isOverLimit(connection: string): boolean {
    // Fast path: with so few bytes in total, no connection can be over its limit.
    if (this.#unreadBytes < this.#maxConnectionBytes * fractionUnderPressure) return false
    const limitBytes = this.#maxConnectionBytes * (this.#isUnderPressure ? fractionUnderPressure : 1)
    return (this.#byConnection.get(connection) ?? 0) >= limitBytes
  }

  /**
   * True when further responses to the connection must be dropped. Backpressure only stops new requests, and thousands
   * of requests that are already in flight can each return megabytes.
   */
  shouldDropResponses(connection: string): boolean {
    return this.#unreadBytes >= this.#totalQuota.limitBytes + dropMarginBytes && this.isOverLimit(connection)
  }

  get #isUnderPressure(): boolean {
    return this.#totalQuota.usedBytes * 2 >= this.#totalQuota.limitBytes
  }

  /** Counts a response that was handed to the transport. */
  acquire(connection: string, sizeBytes: number): void {
    this.#totalQuota.acquire(sizeBytes)
    this.#unreadBytes += sizeBytes
    this.#byConnection.set(connection, (this.#byConnection.get(connection) ?? 0) + sizeBytes)
  }

  /** Releases the bytes of a response that the client has read, or whose call has ended. */
  release(connection: string, sizeBytes: number): void {
    this.#totalQuota.release(sizeBytes)
    this.#unreadBytes -= sizeBytes
    const remainingBytes = (this.#byConnection.get(connection) ?? 0) - sizeBytes
    if (remainingBytes > 0) this.#byConnection.set(connection, remainingBytes)
    else this.#byConnection.delete(connection)
    for (const waiter of this.#waiters) {
      if (this.isOverLimit(waiter.connection)) continue
      this.#waiters.delete(waiter)
      waiter.notify()
    }
  }

  /**
   * Calls `notify` once the connection is below its limit. Only call this while it is over the limit.
   * @returns a function that cancels the wait
   */
  whenBelowLimit(connection: string, notify: () => void): () => void {
    const waiter: Waiter = { connection, notify }
    this.#waiters.add(waiter)
    return () => this.#waiters.delete(waiter)
  }
}
