import { CallAbortedError, type Change, type ChangeBatch } from '@stratakv/client'
import { KiB, MiB, type Timestamp } from '@stratakv/core'
import type { ByteRange } from './layout.ts'

/** A queue is full at this size, or at the lower one once the queues of all subscriptions together are large. */
const maxQueueBytes = MiB(4)
const maxQueueBytesUnderPressure = KiB(8)
const pressureBytes = MiB(64)
/** The approximate memory of a change and of a batch, besides keys and values. */
const overheadBytes = 400

/** What the subscriptions of a database share. */
export interface SubscriptionHost {
  queuedBytes: number
  /** Finds a feed for the subscription, now or later. Idempotent. */
  attach(subscription: Subscription): void
  /** Cancels `attach`. */
  forget(subscription: Subscription): void
}

export interface SubscriptionOptions {
  /** That of a prefix. */
  readonly range: ByteRange
  readonly from: Timestamp
  /** True to get empty batches too. */
  readonly wantsCheckpoints: boolean
  readonly signal: AbortSignal | undefined
}

/**
 * One iteration of a watch, with the batches that its consumer has not taken. It needs a feed only when those run out. Other
 * subscriptions may have the same changes, so they must not be modified. Calls of `next` must not overlap.
 */
export class Subscription implements AsyncIterator<ChangeBatch> {
  readonly range: ByteRange
  /** The start of the range, with one character for each byte. */
  readonly prefix: string
  readonly wantsCheckpoints: boolean
  /** All changes up to this timestamp, or to the checkpoint of `feed` if that is later, have been queued. */
  position: Timestamp
  feed: { resume(): void; remove(subscription: Subscription): void } | undefined
  readonly #host: SubscriptionHost
  readonly #signal: AbortSignal | undefined
  readonly #queue: ChangeBatch[] = []
  #bytes = 0
  #wake: (() => void) | undefined
  #failure: { readonly error: unknown } | undefined
  #isEnded = false

  constructor(host: SubscriptionHost, { range, from, wantsCheckpoints, signal }: SubscriptionOptions) {
    this.#host = host
    this.#signal = signal
    this.range = range
    this.prefix = range.start.toString('latin1')
    this.position = from
    this.wantsCheckpoints = wantsCheckpoints
    if (signal?.aborted) this.#abort()
    else signal?.addEventListener('abort', this.#abort)
  }

  get isFull(): boolean {
    return this.#bytes >= (this.#host.queuedBytes < pressureBytes ? maxQueueBytes : maxQueueBytesUnderPressure)
  }

  async next(): Promise<IteratorResult<ChangeBatch>> {
    while (this.#queue.length === 0) {
      if (this.#isEnded) return { done: true, value: undefined }
      if (this.#failure !== undefined) {
        this.#release()
        throw this.#failure.error
      }
      const woken = new Promise<void>((resolve) => (this.#wake = resolve))
      if (this.feed === undefined) this.#host.attach(this)
      await woken
    }
    const batch = this.#queue.shift()!
    this.#addBytes(-sizeOf(batch))
    this.feed?.resume()
    return { done: false, value: batch }
  }

  async return(): Promise<IteratorResult<ChangeBatch>> {
    this.#isEnded = true
    this.#release()
    return { done: true, value: undefined }
  }

  push({ changes, checkpoint }: ChangeBatch): void {
    // A change that waits must not keep the whole message or slab that it came in.
    const batch = { changes: this.#wake === undefined ? changes.map(copyChange) : changes, checkpoint }
    this.position = checkpoint
    this.#queue.push(batch)
    this.#addBytes(sizeOf(batch))
    this.wake()
  }

  pushCheckpoint(checkpoint: Timestamp): void {
    if (this.#queue.length === 0) this.push({ changes: [], checkpoint })
  }

  /** The consumer gets the error after the queued batches. */
  fail(error: unknown): void {
    this.#failure ??= { error }
    this.wake()
  }

  wake(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  readonly #abort = (): void => {
    this.fail(new CallAbortedError(this.#signal!.reason))
    this.#release()
  }

  #release(): void {
    this.#signal?.removeEventListener('abort', this.#abort)
    this.#host.forget(this)
    this.feed?.remove(this)
    this.#queue.length = 0
    this.#addBytes(-this.#bytes)
    this.wake()
  }

  #addBytes(bytes: number): void {
    this.#bytes += bytes
    this.#host.queuedBytes += bytes
  }
}

function sizeOf({ changes }: ChangeBatch): number {
  return changes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0) + overheadBytes, overheadBytes)
}

function copyChange(change: Change): Change {
  return { ...change, key: new Uint8Array(change.key), value: change.value && new Uint8Array(change.value) }
}
