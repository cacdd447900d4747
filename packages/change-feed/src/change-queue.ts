import { type ByteQuota, checkArgument, is, type Timestamp } from '@stratakv/core'
import type { ChangeEvent, SubscriptionName } from './change-event.ts'

export interface ChangeQueueOptions {
  /** Limit for the streams of the store together. */
  readonly total: ByteQuota
  /** Limit for this stream, so that one slow reader cannot use up the total. */
  readonly maxOwnBytes: number
  /**
   * Called when events wait to be taken. `soon`: these are a few rows, and more may follow, so that sending them together saves work. `now`: there are
   * many rows, or another event. Must not throw, and must not take the events within the call.
   */
  readonly onEvent: (when: 'soon' | 'now') => void
}

/** When half of the total is used, a stream may take only this part of its own limit. The rest is for subscribers that read. */
const partWhenTight = 1 / 16
/** Scans wait while more than this is waiting to be sent. It keeps a fast reader busy while the next page is read. */
const scanMarkBytes = 4 * 1024 * 1024
/** Rows of this size are worth a message of their own. */
const maxGatheredBytes = 64 * 1024

export const changeQueueCheck = is.implementing('ChangeQueue', 'tryTake', 'take')
const changeQueueOptionsCheck = is.object<ChangeQueueOptions>({
  total: is.implementing('ByteQuota', 'tryTake', 'take'),
  maxOwnBytes: is.nonNegative,
  onEvent: is.function,
})

/**
 * Events that wait to be sent on one stream. Rows take memory from two quotas before they are added. Rows of a scan wait for the reader.
 * Rows of a write are refused when there is no room, because writers must not wait for a subscriber.
 */
export class ChangeQueue {
  readonly #options: ChangeQueueOptions
  #events: ChangeEvent[] = []
  /** The resolved timestamps in the queue. There is one such event at most. */
  #resolved: Map<SubscriptionName, Timestamp> | undefined
  /** What this stream has taken from the total: for events in the queue, and for rows that are not in it yet. */
  #takenBytes = 0
  #queuedBytes = 0
  #waiting: (() => void)[] = []
  #isClosed = false

  constructor(options: ChangeQueueOptions) {
    checkArgument('options', options, changeQueueOptionsCheck)
    this.#options = options
  }

  get eventCount(): number {
    return this.#events.length
  }

  get takenBytes(): number {
    return this.#takenBytes
  }

  /** Takes memory for rows of a write. False: there is no room, and nothing was taken. */
  tryTake(sizeBytes: number): boolean {
    const { total, maxOwnBytes } = this.#options
    const isTight = total.usedBytes * 2 >= total.limitBytes
    if (this.#takenBytes + sizeBytes > maxOwnBytes * (isTight ? partWhenTight : 1)) return false
    if (!total.tryTake(sizeBytes)) return false
    this.#takenBytes += sizeBytes
    return true
  }

  /** Takes memory for what was read already, even beyond the limits. */
  take(sizeBytes: number): void {
    this.#options.total.take(sizeBytes)
    this.#takenBytes += sizeBytes
  }

  giveBack(sizeBytes: number): void {
    this.#options.total.giveBack(sizeBytes)
    this.#takenBytes -= sizeBytes
  }

  /** Resolves when a scan may read its next page, or when the queue is closed. `undefined`: it may at once. */
  roomForScan(): Promise<void> | undefined {
    if (this.#queuedBytes < scanMarkBytes || this.#isClosed) return undefined
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Adds an event. The memory of its rows must be taken already; the queue gives it back. */
  push(event: Exclude<ChangeEvent, { type: 'resolved' }>): void {
    if (event.type === 'rows') this.#queuedBytes += event.sizeBytes
    this.#add(event)
  }

  /**
   * Adds a resolved timestamp behind all events that the queue has. A slow reader is told fewer of them: nothing is added while an earlier
   * one waits in front of other events. The next timestamp says more anyway.
   */
  resolve(name: SubscriptionName, timestamp: Timestamp): void {
    const last = this.#events.at(-1)
    if (this.#resolved === undefined) {
      this.#resolved = new Map([[name, timestamp]])
      this.#add({ type: 'resolved', timestamps: this.#resolved })
    } else if (last?.type === 'resolved') this.#resolved.set(name, timestamp)
  }

  /** Takes the oldest events out: one at least, and as many as have `maxBytes` bytes of rows. */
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
    const taken = this.#events.splice(0, count)
    this.#release(sizeBytes)
    return taken
  }

  /** Removes all events of one subscription. */
  drop(name: SubscriptionName): void {
    let sizeBytes = 0
    this.#resolved?.delete(name)
    this.#events = this.#events.filter((event) => {
      if (event.type === 'resolved' || event.of !== name) return true
      if (event.type === 'rows') sizeBytes += event.sizeBytes
      return false
    })
    this.#release(sizeBytes)
  }

  /** Removes everything, and lets waiting scans go on, so that they can end. Nothing may be added afterwards. */
  close(): void {
    this.#isClosed = true
    this.#events = []
    this.#release(this.#queuedBytes)
  }

  #add(event: ChangeEvent): void {
    this.#events.push(event)
    if (event.type !== 'rows' || this.#queuedBytes >= maxGatheredBytes) this.#options.onEvent('now')
    else if (this.#events.length === 1) this.#options.onEvent('soon')
  }

  #release(sizeBytes: number): void {
    this.#queuedBytes -= sizeBytes
    this.giveBack(sizeBytes)
    if (this.#queuedBytes >= scanMarkBytes) return
    const waiting = this.#waiting
    this.#waiting = []
    for (const goOn of waiting) goOn()
  }
}
