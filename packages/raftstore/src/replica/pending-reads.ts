import { type Instant, type LogIndex, type Random, type ReplicaRead, randomBelow } from '@stratakv/core'
import type { ClockReading } from '@stratakv/raft'
import { decodeReadIndexResult, encodeReadIndexContext } from '../wire/read-index-context.ts'

export interface PendingRead {
  readonly requestedAt: Instant
  /** Set for a transactional follower read, which the leader's store must check with its `ReplicaReadGuard`. */
  readonly replicaRead?: ReplicaRead | undefined
  /** Completes the read: with an error if it failed, without one if it can be served now. */
  readonly settle: (error?: Error) => void
}

/**
 * The read index queue. The leader first confirms its leadership with a quorum and returns a read index. The read then
 * waits until that index is applied. Reads that arrive together share one ReadIndex request.
 */
export class PendingReads {
  /**
   * The next request id. It starts at a random multiple of 2^20, so that after a restart a late response to an old
   * request is not mistaken for the response to a new one.
   */
  #nextRequestId: number
  /** Reads whose ReadIndex request was passed to Raft, by request id. */
  readonly #inFlight = new Map<number, { readonly reads: readonly PendingRead[]; readonly sentAt: ClockReading }>()
  /** Reads waiting to be sent in the next ReadIndex request. */
  #unsent: PendingRead[] = []
  /** Reads that wait for an index to be applied, by ascending index. */
  #awaitingApply: { readonly index: LogIndex; readonly reads: readonly PendingRead[] }[] = []
  /** The next call of `retryUnacknowledged` retries the requests whose id is below this value. */
  #retryBelowId = 0

  constructor(random: Random) {
    this.#nextRequestId = randomBelow(random, 2 ** 32) * 2 ** 20
  }

  get isEmpty(): boolean {
    return this.#inFlight.size === 0 && this.#unsent.length === 0 && this.#awaitingApply.length === 0
  }

  /** True when a read waits for an index to be applied. */
  get isWaitingForApply(): boolean {
    return this.#awaitingApply.length > 0
  }

  get hasUnsentReads(): boolean {
    return this.#unsent.length > 0
  }

  /** True if a read has no read index yet. */
  get hasUnconfirmedReads(): boolean {
    return this.#unsent.length + this.#inFlight.size > 0
  }

  add(read: PendingRead): void {
    this.#unsent.push(read)
  }

  /**
   * Groups all unsent reads into one ReadIndex request and marks it as in flight. Returns the request context to pass
   * to Raft, which echoes it in the response.
   */
  takeRequest(sentAt: ClockReading): Uint8Array {
    const id = this.#nextRequestId++
    const reads = this.#unsent
    this.#inFlight.set(id, { reads, sentAt })
    this.#unsent = []
    return encodeReadIndexContext({ id, reads: reads.flatMap(({ replicaRead }) => replicaRead ?? []) })
  }

  /**
   * Handles a ReadIndex response. Reads rejected by the leader's store fail with the error from `toError`. Returns the
   * time at which the request was made.
   */
  onResponse(
    context: Uint8Array,
    index: LogIndex,
    toError: (rejection: Uint8Array) => Error,
  ): ClockReading | undefined {
    const response = decodeReadIndexResult(context)
    const request = response && this.#inFlight.get(response.id)
    if (request === undefined) return undefined
    const { reads, sentAt } = request
    this.#inFlight.delete(response!.id)
    const rejected = new Set<PendingRead>()
    if (response!.rejected.length > 0) {
      const replicaReads = reads.filter((read) => read.replicaRead !== undefined)
      for (const { position, rejection } of response!.rejected) {
        const read = replicaReads[position]
        if (read === undefined) continue
        rejected.add(read)
        read.settle(toError(rejection))
      }
    }
    this.#insert(index, rejected.size === 0 ? reads : reads.filter((read) => !rejected.has(read)))
    return sentAt
  }

  /** Adds a read that needs no ReadIndex request and only waits for `index` to be applied. */
  addWithIndex(index: LogIndex, read: PendingRead): void {
    this.#insert(index, [read])
  }

  #insert(index: LogIndex, reads: readonly PendingRead[]): void {
    let at = this.#awaitingApply.length
    while (at > 0 && this.#awaitingApply[at - 1]!.index > index) at--
    this.#awaitingApply.splice(at, 0, { index, reads })
  }

  /** Must be called when entries up to and including `index` are applied. */
  onApplied(index: LogIndex): void {
    while (this.#awaitingApply.length > 0 && this.#awaitingApply[0]!.index <= index) {
      for (const read of this.#awaitingApply.shift()!.reads) read.settle()
    }
  }

  /** Moves all reads into the next request, including those that already have a read index. */
  retryAll(): void {
    this.#retryBelow(this.#nextRequestId)
    for (const { reads } of this.#awaitingApply.splice(0)) this.#unsent.push(...reads)
  }

  /**
   * Requeues the reads whose request has been in flight since before the previous call of this method, because the
   * request or its response may have been lost.
   */
  retryUnacknowledged(): void {
    this.#retryBelow(this.#retryBelowId)
    this.#retryBelowId = this.#nextRequestId
  }

  #retryBelow(end: number): void {
    for (const [id, { reads }] of this.#inFlight) {
      if (id >= end) continue
      this.#inFlight.delete(id)
      this.#unsent.push(...reads)
    }
  }

  /** Rejects the reads that arrived before `before`. */
  failOlderThan(before: Instant, error: () => Error): void {
    const keepIfRecent = (read: PendingRead) => {
      if (read.requestedAt >= before) return true
      read.settle(error())
      return false
    }
    for (const [id, { reads }] of this.#inFlight) {
      const recent = reads.filter(keepIfRecent)
      // Do not remove individual expired reads from an in-flight request, because its response identifies rejected
      // reads by their position in the list.
      if (recent.length === 0) this.#inFlight.delete(id)
    }
    this.#unsent = this.#unsent.filter(keepIfRecent)
    this.#awaitingApply = this.#awaitingApply.flatMap(({ index, reads }) => {
      const recent = reads.filter(keepIfRecent)
      return recent.length === 0 ? [] : { index, reads: recent }
    })
  }

  /** Rejects all reads. Their clients retry elsewhere. */
  failAll(error: Error): void {
    const all = [
      ...[...this.#inFlight.values()].flatMap(({ reads }) => reads),
      ...this.#unsent,
      ...this.#awaitingApply.flatMap(({ reads }) => reads),
    ]
    this.#inFlight.clear()
    this.#unsent = []
    this.#awaitingApply = []
    for (const read of all) read.settle(error)
  }
}
