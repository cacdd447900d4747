import { below, type Instant, type LogIndex, type Random, type ReplicaRead } from '@stratakv/core'
import { decodeReadAnswer, encodeReadQuestion } from '../wire/read-question-record.ts'

export interface PendingRead {
  readonly askedAt: Instant
  /** Set for a transactional follower read, which the leader's store must check. */
  readonly checked?: ReplicaRead | undefined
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
  #next: number
  /** Reads whose ReadIndex request was passed to Raft, by request id. */
  readonly #asked = new Map<number, readonly PendingRead[]>()
  /** Reads waiting for the next request. */
  #waiting: PendingRead[] = []
  /** Reads that wait for an index to be applied, by ascending index. */
  #answered: { readonly index: LogIndex; readonly reads: readonly PendingRead[] }[] = []
  /** The next `retryOverdue` retries requests with a smaller id. */
  #overdueBelow = 0

  constructor(random: Random) {
    this.#next = below(random, 2 ** 32) * 2 ** 20
  }

  get isEmpty(): boolean {
    return this.#asked.size === 0 && this.#waiting.length === 0 && this.#answered.length === 0
  }

  /** True when a read waits for an index to be applied. */
  get waitsForApply(): boolean {
    return this.#answered.length > 0
  }

  get hasQuestion(): boolean {
    return this.#waiting.length > 0
  }

  add(read: PendingRead): void {
    this.#waiting.push(read)
  }

  /** Starts a request for all unsent reads. Returns the context for Raft, which is echoed in the response. */
  takeQuestion(): Uint8Array {
    const id = this.#next++
    const reads = this.#waiting
    this.#asked.set(id, reads)
    this.#waiting = []
    return encodeReadQuestion({ id, reads: reads.flatMap(({ checked }) => checked ?? []) })
  }

  /**
   * Handles a ReadIndex response. Reads rejected by the leader's store fail with the error from `errorOf`. Returns when
   * the first read of the request arrived.
   */
  answer(context: Uint8Array, index: LogIndex, errorOf: (refusal: Uint8Array) => Error): Instant | undefined {
    const answer = decodeReadAnswer(context)
    const reads = answer && this.#asked.get(answer.id)
    if (reads === undefined) return undefined
    this.#asked.delete(answer!.id)
    const refused = new Set<PendingRead>()
    if (answer!.refused.length > 0) {
      const checked = reads.filter((read) => read.checked !== undefined)
      for (const { position, refusal } of answer!.refused) {
        const read = checked[position]
        if (read === undefined) continue
        refused.add(read)
        read.settle(errorOf(refusal))
      }
    }
    this.#insert(index, refused.size === 0 ? reads : reads.filter((read) => !refused.has(read)))
    return reads[0]?.askedAt
  }

  /** Adds a read that needs no ReadIndex request and only waits for `index` to be applied. */
  addAnswered(index: LogIndex, read: PendingRead): void {
    this.#insert(index, [read])
  }

  #insert(index: LogIndex, reads: readonly PendingRead[]): void {
    let at = this.#answered.length
    while (at > 0 && this.#answered[at - 1]!.index > index) at--
    this.#answered.splice(at, 0, { index, reads })
  }

  /** Must be called when entries up to and including `index` are applied. */
  applied(index: LogIndex): void {
    while (this.#answered.length > 0 && this.#answered[0]!.index <= index) {
      for (const read of this.#answered.shift()!.reads) read.settle()
    }
  }

  /** Moves all reads into the next request, including those that already have a read index. */
  repeatAll(): void {
    this.#repeatBelow(this.#next)
    for (const { reads } of this.#answered.splice(0)) this.#waiting.push(...reads)
  }

  /**
   * Moves reads without a response since the last call into the next request. The request or its response may have been
   * lost.
   */
  repeatOverdue(): void {
    this.#repeatBelow(this.#overdueBelow)
    this.#overdueBelow = this.#next
  }

  #repeatBelow(end: number): void {
    for (const [id, reads] of this.#asked) {
      if (id >= end) continue
      this.#asked.delete(id)
      this.#waiting.push(...reads)
    }
  }

  /** Rejects the reads that arrived before `before`. */
  failOlder(before: Instant, error: () => Error): void {
    const isYoung = (read: PendingRead) => {
      if (read.askedAt >= before) return true
      read.settle(error())
      return false
    }
    for (const [id, reads] of this.#asked) {
      const young = reads.filter(isYoung)
      // Keep the list unchanged, because a response identifies rejected reads by position.
      if (young.length === 0) this.#asked.delete(id)
    }
    this.#waiting = this.#waiting.filter(isYoung)
    this.#answered = this.#answered.flatMap(({ index, reads }) => {
      const young = reads.filter(isYoung)
      return young.length === 0 ? [] : { index, reads: young }
    })
  }

  /** Rejects all reads. Their clients retry elsewhere. */
  failAll(error: Error): void {
    const all = [...[...this.#asked.values()].flat(), ...this.#waiting, ...this.#answered.flatMap(({ reads }) => reads)]
    this.#asked.clear()
    this.#waiting = []
    this.#answered = []
    for (const read of all) read.settle(error)
  }
}
