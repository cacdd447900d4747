import type { Timestamp } from '@stratakv/core'
import type { ByteQuota } from '@stratakv/core/internal'
import type { ChangeEvent, SubscriptionId } from './change-event.ts'

export interface ChangeQueueOptions {
  /** The memory quota shared by all streams of the store. */
  readonly sharedQuota: ByteQuota
  /** Memory limit for this stream, so that one slow subscriber cannot use up the shared quota. */
  readonly maxStreamBytes: number
  /**
   * Called when events are ready to be sent. `urgency` is `soon` if only a few rows are queued, so the sender may wait
   * to batch them with later rows. It is `now` if many rows are queued, or if the new event is not a `rows` event. Must
   * not throw, and must not dequeue the events synchronously.
   */
  readonly onEvent: (urgency: 'soon' | 'now') => void
}

/**
 * Once half of the shared quota is used, a stream may use only this fraction of its own limit. This leaves the
 * remaining shared quota for subscribers that are not lagging.
 */
const fractionUnderPressure = 1 / 16
/**
 * High-water mark of the queue, above which incremental scans pause. It is enough to keep a fast subscriber busy while
 * the next page is read.
 */
const scanHighWaterBytes = 4 * 1024 * 1024
/**
 * A stream may always hold this much, however much of the shared quota the others hold. Once half of that is used, it is
 * also the high-water mark for scans.
 */
const guaranteedBytes = 256 * 1024
/** Queued size at which rows are sent immediately instead of being batched. */
const maxBatchBytes = 64 * 1024

/**
 * The send queue of one stream. Before rows are added, their memory is reserved from both the store's shared quota and
 * the stream's own quota. Incremental scans are paused while the queue is full. Rows from live writes are instead
 * rejected when a quota is exhausted, because writers must not wait for a subscriber.
 */
export class ChangeQueue {
  readonly #options: ChangeQueueOptions
  #events: ChangeEvent[] = []
  /** The timestamps of the queued `resolved` event. The queue holds at most one such event. */
  #resolved: Map<SubscriptionId, Timestamp> | undefined
  /**
   * Bytes that this stream has reserved from the shared quota, for queued events and for rows that are not queued yet.
   */
  #reservedBytes = 0
  #queuedBytes = 0
  #waiters: (() => void)[] = []
  #isClosed = false

  constructor(options: ChangeQueueOptions) {
    this.#options = options
  }

  get eventCount(): number {
    return this.#events.length
  }

  get reservedBytes(): number {
    return this.#reservedBytes
  }

  /** True while scans must wait for the subscriber. */
  get isFull(): boolean {
    return !this.#isClosed && this.#queuedBytes >= (this.#isUnderPressure ? guaranteedBytes : scanHighWaterBytes)
  }

  get #isUnderPressure(): boolean {
    const { usedBytes, limitBytes } = this.#options.sharedQuota
    return usedBytes * 2 >= limitBytes
  }

  /** Reserves memory for the rows of a write. Returns false, and reserves nothing, if a quota is exhausted. */
  tryReserve(sizeBytes: number): boolean {
    const { sharedQuota, maxStreamBytes } = this.#options
    const totalBytes = this.#reservedBytes + sizeBytes
    if (totalBytes > maxStreamBytes * (this.#isUnderPressure ? fractionUnderPressure : 1)) return false
    if (totalBytes > guaranteedBytes && sharedQuota.usedBytes + sizeBytes > sharedQuota.limitBytes) return false
    this.reserve(sizeBytes)
    return true
  }

  /** Reserves memory for data that was already read, even beyond the limits. */
  reserve(sizeBytes: number): void {
    this.#options.sharedQuota.acquire(sizeBytes)
    this.#reservedBytes += sizeBytes
  }

  unreserve(sizeBytes: number): void {
    this.#options.sharedQuota.release(sizeBytes)
    this.#reservedBytes -= sizeBytes
  }

  /**
   * Resolves when a scan may read its next page, or when the queue is closed. Returns `undefined` if the scan need not
   * wait.
   */
  waitForCapacity(): Promise<void> | undefined {
    if (!this.isFull) return undefined
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  /** Adds an event. The memory of its rows must already be reserved; the queue releases it. */
  push(event: Exclude<ChangeEvent, { type: 'resolved' }>): void {
    if (event.type === 'rows') this.#queuedBytes += event.sizeBytes
    this.#add(event)
  }

  /**
   * Queues a resolved timestamp after all queued events. If the last queued event is a `resolved` event, the timestamp
   * is merged into that event. If a `resolved` event is queued further ahead, the new timestamp is dropped, so a slow
   * subscriber gets fewer timestamps. Dropping is safe, because a later timestamp supersedes the dropped one.
   */
  resolve(id: SubscriptionId, timestamp: Timestamp): void {
    const last = this.#events.at(-1)
    if (this.#resolved === undefined) {
      this.#resolved = new Map([[id, timestamp]])
      this.#add({ type: 'resolved', timestamps: this.#resolved })
    } else if (last?.type === 'resolved') this.#resolved.set(id, timestamp)
  }

  /** Dequeues the oldest events: at least one, and up to `maxBytes` bytes of rows. */
  shift(maxBytes: number): readonly ChangeEvent[] {
    let count = 0
    let sizeBytes = 0
    for (const event of this.#events) {
      const eventBytes = event.type === 'rows' ? event.sizeBytes : 0
      if (count > 0 && sizeBytes + eventBytes > maxBytes) break
      if (event.type === 'resolved') this.#resolved = undefined
      sizeBytes += eventBytes
      count++
    }
    const dequeued = this.#events.splice(0, count)
    this.#release(sizeBytes)
    return dequeued
  }

  /** Removes all events of one subscription. */
  drop(id: SubscriptionId): void {
    let sizeBytes = 0
    this.#resolved?.delete(id)
    this.#events = this.#events.filter((event) => {
      if (event.type === 'resolved' || event.subscription !== id) return true
      if (event.type === 'rows') sizeBytes += event.sizeBytes
      return false
    })
    this.#release(sizeBytes)
  }

  /** Removes everything and resumes waiting scans, so that they can finish. Nothing may be added afterwards. */
  close(): void {
    this.#isClosed = true
    this.#events = []
    this.#release(this.#queuedBytes)
  }

  #add(event: ChangeEvent): void {
    this.#events.push(event)
    if (event.type !== 'rows' || this.#queuedBytes >= maxBatchBytes) this.#options.onEvent('now')
    else if (this.#events.length === 1) this.#options.onEvent('soon')
  }

  #release(sizeBytes: number): void {
    this.#queuedBytes -= sizeBytes
    this.unreserve(sizeBytes)
    if (this.isFull) return
    const waiters = this.#waiters
    this.#waiters = []
    for (const resume of waiters) resume()
  }
}
