import { type ByteQuota, MiB } from '@stratakv/core'

export interface UnreadRepliesOptions {
  /** Limit for all connections together. Other users of memory may share it, such as answers that are still being made. */
  readonly total: ByteQuota
  /** Limit for one connection, so that a single slow reader cannot use up the total. */
  readonly maxConnectionBytes: number
}

/** When half of the total is used, a connection may hold only this part of its own limit. The rest is for clients that read. */
const partWhenTight = 1 / 16

/** Responses are dropped when unread ones exceed the total by this much. */
const floodBytes = MiB(512)

interface Waiting {
  readonly connection: string
  notify(): void
}

/**
 * Counts replies that were handed to the transport and that the client has not taken yet. A client may ask for much and read nothing, and
 * all its replies stay in memory. Over a limit, unary calls of that connection are refused before they run, and streams are told to hold
 * back. The reply that crosses a limit is still sent. Clients that read their replies are not affected by others.
 */
export class UnreadReplies {
  readonly #total: ByteQuota
  #ownBytes = 0
  readonly #maxConnectionBytes: number
  readonly #byConnection = new Map<string, number>()
  readonly #waiting = new Set<Waiting>()

  constructor({ total, maxConnectionBytes }: UnreadRepliesOptions) {
    this.#total = total
    this.#maxConnectionBytes = maxConnectionBytes
  }

  get totalBytes(): number {
    return this.#ownBytes
  }

  /** Connections over their limit while the total runs short. Empty while there is room for all. */
  get blocking(): readonly string[] {
    if (!this.#isTight) return []
    return [...this.#byConnection.keys()].filter((connection) => this.isOver(connection))
  }

  /** True when the connection has too many unread replies. `connection` is its `address:port`. */
  isOver(connection: string): boolean {
    // With so few bytes in all, no connection can be over its limit. This is nearly always so, and saves the lookup.
    if (this.#ownBytes < this.#maxConnectionBytes * partWhenTight) return false
    const limitBytes = this.#maxConnectionBytes * (this.#isTight ? partWhenTight : 1)
    return (this.#byConnection.get(connection) ?? 0) >= limitBytes
  }

  /**
   * True when further responses to the connection must be dropped. Back pressure only stops new requests, and thousands that are already in
   * flight can each return megabytes.
   */
  isFlooded(connection: string): boolean {
    return this.#ownBytes >= this.#total.limitBytes + floodBytes && this.isOver(connection)
  }

  get #isTight(): boolean {
    return this.#total.usedBytes * 2 >= this.#total.limitBytes
  }

  /** Counts a reply that was handed to the transport. */
  sent(connection: string, sizeBytes: number): void {
    this.#total.take(sizeBytes)
    this.#ownBytes += sizeBytes
    this.#byConnection.set(connection, (this.#byConnection.get(connection) ?? 0) + sizeBytes)
  }

  /** Releases the bytes of a reply that the client has taken, or whose call is over. */
  gone(connection: string, sizeBytes: number): void {
    this.#total.giveBack(sizeBytes)
    this.#ownBytes -= sizeBytes
    const rest = (this.#byConnection.get(connection) ?? 0) - sizeBytes
    if (rest > 0) this.#byConnection.set(connection, rest)
    else this.#byConnection.delete(connection)
    for (const waiting of this.#waiting) {
      if (this.isOver(waiting.connection)) continue
      this.#waiting.delete(waiting)
      waiting.notify()
    }
  }

  /**
   * Calls `notify` once, when the connection is no longer over its limit. To be used only while it is.
   * @returns a function that ends the wait
   */
  whenUnder(connection: string, notify: () => void): () => void {
    const waiting: Waiting = { connection, notify }
    this.#waiting.add(waiting)
    return () => this.#waiting.delete(waiting)
  }
}
