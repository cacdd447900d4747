import { type Change, type ChangeBatch, ChangesExpiredError, type TikvClient } from '@stratakv/client'
import { MiB, type Timestamp } from '@stratakv/core'
import { inBackground } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import type { ByteRange } from './layout.ts'
import type { Subscription } from './subscription.ts'

/** The memory of a feed for changes that it has not dispatched. Beyond it, they go to a temporary file. */
const maxBufferBytes = MiB(16)
const checkpointIntervalMs = 1000

export interface SharedFeedDeps {
  readonly backend: Pick<TikvClient, 'changes'>
  /** Called after each batch, and when the feed pauses. */
  onProgress(feed: SharedFeed): void
  onClosed(feed: SharedFeed): void
}

/**
 * One change feed, whose changes it dispatches to subscriptions by their prefixes. The cost of a change does not depend on
 * the number of subscriptions that it does not match.
 *
 * A subscription whose queue is full is removed, so that it delays no other. If all are full, the feed pauses instead.
 */
export class SharedFeed {
  range: ByteRange
  /** All changes up to this timestamp have been dispatched. */
  checkpoint: Timestamp
  /** False until the first batch has arrived. */
  hasDispatched = false
  readonly subscriptions = new Set<Subscription>()
  readonly #deps: SharedFeedDeps
  readonly #byPrefix = new Map<string, Set<Subscription>>()
  /** The number of keys of `#byPrefix` with each length. */
  readonly #prefixLengths = new Map<number, number>()
  /** Those that want checkpoints, and those of them that have had none from this feed. */
  readonly #checkpointed = new Set<Subscription>()
  readonly #new = new Set<Subscription>()
  #checkpointedAt = Number.NEGATIVE_INFINITY
  #batches: AsyncIterator<ChangeBatch> | undefined
  #resume: (() => void) | undefined
  #isClosed = false

  constructor(deps: SharedFeedDeps, range: ByteRange, from: Timestamp) {
    this.#deps = deps
    this.range = range
    this.checkpoint = from
    void inBackground(() => this.#run())
  }

  get isPaused(): boolean {
    return this.#resume !== undefined
  }

  /** Restarts the feed if it has to cover more keys, or start earlier. The latter is possible only before the first batch. */
  extend(range: ByteRange, from: Timestamp): void {
    if (range === this.range && from >= this.checkpoint) return
    this.range = range
    if (from < this.checkpoint) this.checkpoint = from
    this.#endIteration()
  }

  /** The subscription must be within the range, and not behind the checkpoint. */
  add(subscription: Subscription): void {
    const { prefix } = subscription
    subscription.feed = this
    this.subscriptions.add(subscription)
    if (!this.#byPrefix.has(prefix)) {
      this.#byPrefix.set(prefix, new Set())
      this.#prefixLengths.set(prefix.length, (this.#prefixLengths.get(prefix.length) ?? 0) + 1)
    }
    this.#byPrefix.get(prefix)!.add(subscription)
    if (subscription.wantsCheckpoints) for (const set of [this.#checkpointed, this.#new]) set.add(subscription)
    this.resume()
  }

  /** The feed closes with its last subscription. */
  remove(subscription: Subscription): void {
    const { prefix } = subscription
    subscription.feed = undefined
    if (subscription.position < this.checkpoint) subscription.position = this.checkpoint
    const siblings = this.#byPrefix.get(prefix)!
    for (const set of [this.subscriptions, siblings, this.#checkpointed, this.#new]) set.delete(subscription)
    if (siblings.size === 0) {
      this.#byPrefix.delete(prefix)
      const count = this.#prefixLengths.get(prefix.length)! - 1
      if (count === 0) this.#prefixLengths.delete(prefix.length)
      else this.#prefixLengths.set(prefix.length, count)
    }
    if (this.subscriptions.size > 0) return
    this.#isClosed = true
    this.#endIteration()
    this.#deps.onClosed(this)
  }

  /** Returns the subscriptions. */
  removeAll(): Subscription[] {
    const subscriptions = [...this.subscriptions]
    for (const subscription of subscriptions) this.remove(subscription)
    return subscriptions
  }

  /** Call it when a subscription may have room again. */
  resume(): void {
    this.#resume?.()
    this.#resume = undefined
  }

  #endIteration(): void {
    void this.#batches?.return?.()
    this.#batches = undefined
    this.resume()
  }

  async #run(): Promise<void> {
    // The watches that start together extend the feed before it opens.
    await new Promise<void>((resolve) => clock.immediate(resolve))
    while (!this.#isClosed) {
      if (this.#areAllFull()) {
        await new Promise<void>((resolve) => {
          this.#resume = resolve
          this.#deps.onProgress(this)
        })
        continue
      }
      try {
        const options = { ...this.range, from: this.checkpoint, kind: 'txn', maxBufferBytes } as const
        this.#batches ??= this.#deps.backend.changes(options).batches()[Symbol.asyncIterator]()
        const batches = this.#batches
        const result = await batches.next()
        if (batches !== this.#batches || result.done) continue
        this.#dispatch(result.value)
      } catch (error) {
        return this.#fail(error)
      }
      if (!this.#isClosed) this.#deps.onProgress(this)
    }
  }

  #areAllFull(): boolean {
    for (const subscription of this.subscriptions) if (!subscription.isFull) return false
    return true
  }

  #dispatch({ changes, checkpoint }: ChangeBatch): void {
    const matches = this.#match(changes)
    // This comes first, because removing a subscription records the checkpoint up to which it has everything.
    for (const subscription of matches.keys()) if (subscription.isFull) this.remove(subscription)
    this.checkpoint = checkpoint
    this.hasDispatched = true
    for (const [subscription, matching] of matches)
      if (subscription.feed === this) subscription.push({ changes: matching, checkpoint })
    const now = clock.now()
    // The client's own empty batches come at this interval, give or take.
    const isDue = now - this.#checkpointedAt >= 0.9 * checkpointIntervalMs
    if (isDue) this.#checkpointedAt = now
    for (const subscription of isDue ? this.#checkpointed : this.#new) {
      if (subscription.position < checkpoint) subscription.pushCheckpoint(checkpoint)
      if (subscription.position === checkpoint) this.#new.delete(subscription)
    }
  }

  #match(changes: readonly Change[]): Map<Subscription, Change[]> {
    const matches = new Map<Subscription, Change[]>()
    for (const change of changes) {
      const { key, timestamp } = change
      const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
      for (const length of this.#prefixLengths.keys()) {
        // After a string, 0xff escapes its last byte: the key has a longer element than the prefix.
        if (length > key.length || key[length] === 0xff) continue
        for (const subscription of this.#byPrefix.get(name.slice(0, length)) ?? []) {
          if (timestamp <= subscription.position) continue
          if (matches.get(subscription)?.push(change) === undefined) matches.set(subscription, [change])
        }
      }
    }
    return matches
  }

  #fail(error: unknown): void {
    for (const subscription of this.removeAll()) {
      // Those that started later than the feed may be unaffected.
      const mayContinue = error instanceof ChangesExpiredError && subscription.position >= error.safePoint
      if (mayContinue) subscription.wake()
      else subscription.fail(error)
    }
  }
}
