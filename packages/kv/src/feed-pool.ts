import type { TikvClient } from '@stratakv/client'
import { physicalMs, type Timestamp } from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import { decodeKey, encodeKey } from './key.ts'
import type { ByteRange } from './layout.ts'
import { SharedFeed } from './shared-feed.ts'
import type { Subscription, SubscriptionHost } from './subscription.ts'

/*
 * The watches of a database share a few change feeds. A single feed of the whole keyspace would be simpler, but a store
 * scans all keys of a feed when it opens, and would send every write to every process.
 *
 * - A watch joins a feed that covers its prefix, and is at most a few seconds behind its position.
 * - Otherwise it opens one. If there are already several, the one with the most similar keys is widened instead.
 * - A watch that starts in the past, or that was too slow for its feed, thus gets a feed that catches up. That one is merged
 *   into another when it has.
 */

/** With so many feeds at about the same timestamp, they are widened instead of adding one. */
const maxPeerCount = 8
/** Further watches wait until a feed has caught up, or pauses for its slow consumers. */
const maxFeedCount = 16
/** A watch does not share a feed that is further behind it, because it would have to wait for the backlog. */
const maxLagMs = 5000
/** All tuples start with a lower byte. TiDB's keys, which may be in the same keyspace, start with higher ones. */
const tuplesEnd = Buffer.of(0x40)

export class FeedPool implements SubscriptionHost {
  queuedBytes = 0
  readonly #backend: Pick<TikvClient, 'changes'>
  readonly #feeds = new Set<SharedFeed>()
  readonly #waiting = new Set<Subscription>()

  constructor(backend: Pick<TikvClient, 'changes'>) {
    this.#backend = backend
  }

  attach(subscription: Subscription): void {
    if (!this.#tryAttach(subscription)) this.#waiting.add(subscription)
  }

  forget(subscription: Subscription): void {
    this.#waiting.delete(subscription)
  }

  #tryAttach(subscription: Subscription): boolean {
    const { range, position } = subscription
    const peers = this.#feedsNear(position)
    const joinable = peers.filter((feed) => feed.checkpoint <= position || !feed.hasDispatched)
    const isCrowded = peers.length >= maxPeerCount || this.#feeds.size >= maxFeedCount
    const feed = chooseFeed(joinable, range, isCrowded) ?? this.#openFeed(range, position)
    feed?.extend(widen(feed.range, range), position)
    feed?.add(subscription)
    return feed !== undefined
  }

  #openFeed(range: ByteRange, from: Timestamp): SharedFeed | undefined {
    if (this.#feeds.size >= maxFeedCount) [...this.#feeds].find((feed) => feed.isPaused)?.removeAll()
    if (this.#feeds.size >= maxFeedCount) return undefined
    const deps = { backend: this.#backend, onProgress: this.#onProgress, onClosed: this.#onClosed }
    const feed = new SharedFeed(deps, range, from)
    this.#feeds.add(feed)
    return feed
  }

  readonly #onProgress = (feed: SharedFeed): void => {
    if (feed.isPaused) this.#attachWaiting()
    else if (this.#feeds.size > 1) this.#merge(feed)
  }

  readonly #onClosed = (feed: SharedFeed): void => {
    this.#feeds.delete(feed)
    this.#attachWaiting()
  }

  #attachWaiting(): void {
    if (this.#waiting.size === 0) return
    // The caller is in the middle of changing a feed.
    queueMicrotask(() => {
      for (const subscription of this.#waiting) if (this.#tryAttach(subscription)) this.#waiting.delete(subscription)
    })
  }

  #merge(feed: SharedFeed): void {
    const { range, checkpoint, subscriptions } = feed
    const peers = this.#feedsNear(checkpoint).filter((other) => other !== feed)
    // Of two feeds with the same keys, the one with fewer subscriptions goes.
    const isTarget = (other: SharedFeed) =>
      other.checkpoint <= checkpoint &&
      !other.isPaused &&
      (other.subscriptions.size >= subscriptions.size || !covers(range, other.range))
    const target = chooseFeed(peers.filter(isTarget), range, peers.length >= maxPeerCount)
    if (target === undefined) return
    target.extend(widen(target.range, range), checkpoint)
    for (const subscription of feed.removeAll()) target.add(subscription)
  }

  #feedsNear(timestamp: Timestamp): SharedFeed[] {
    const timeMs = physicalMs(timestamp)
    return [...this.#feeds].filter(({ checkpoint }) => Math.abs(physicalMs(checkpoint) - timeMs) <= maxLagMs)
  }
}

function chooseFeed(feeds: readonly SharedFeed[], range: ByteRange, mayWiden: boolean): SharedFeed | undefined {
  const covering = feeds.find((feed) => covers(feed.range, range))
  if (covering !== undefined || !mayWiden) return covering
  const similarity = (feed: SharedFeed) => commonPrefix(feed.range.start, range.start).length
  return feeds.toSorted((left, right) => similarity(right) - similarity(left))[0]
}

function covers(outer: ByteRange, inner: ByteRange): boolean {
  return outer.start.compare(inner.start) <= 0 && outer.end.compare(inner.end) >= 0
}

/** Returns `range` if it covers `other`, and otherwise all keys with their common prefix, so that it is rarely needed again. */
function widen(range: ByteRange, other: ByteRange): ByteRange {
  if (covers(range, other)) return range
  const start = commonPrefix(range.start, other.start)
  const end = start.length === 0 ? tuplesEnd : Buffer.concat([start, Uint8Array.of(0xff)])
  return { start, end: end.compare(other.end) < 0 ? other.end : end }
}

/** The elements with which two encoded tuples both start. */
function commonPrefix(left: Buffer, right: Buffer): Buffer {
  let length = 0
  for (const part of decodeKey(left)) {
    const end = length + encodeKey([part]).length
    if (!left.subarray(0, end).equals(right.subarray(0, end)) || right[end] === 0xff) break
    length = end
  }
  return left.subarray(0, length)
}
