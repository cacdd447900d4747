import type { Instant, LogIndex, Random } from '@stratakv/core'
import type { ReadState } from '../raft-core.ts'

export interface PendingCall<Value> {
  readonly deadline: Instant
  readonly resolve: (value: Value) => void
  readonly reject: (error: unknown) => void
}

interface Read extends PendingCall<void> {
  readonly number: number
  /** The entry that must be applied first. Infinite until the leader has responded. */
  index: LogIndex
}

/**
 * A replica's linearizable reads. A ReadIndex request carries the number of the newest read, so its response is valid
 * for that read and all earlier ones, however late it arrives.
 */
export class PendingReads {
  /** Tells this start's requests from those of an earlier one, whose responses may still be in flight. */
  readonly #session: string
  readonly #reads = new Set<Read>()
  #lastNumber = 0
  #requestedNumber = 0
  #confirmedNumber = 0

  constructor(random: Random) {
    this.#session = `${random.uint32()}.${random.uint32()}`
  }

  add(call: PendingCall<void>): void {
    this.#reads.add({ ...call, number: ++this.#lastNumber, index: Number.POSITIVE_INFINITY })
  }

  /** The context of the ReadIndex request to send now, if one is needed. */
  takeRequest(): Uint8Array | undefined {
    if (this.#reads.size === 0 || this.#requestedNumber === this.#lastNumber) return undefined
    this.#requestedNumber = this.#lastNumber
    return new TextEncoder().encode(`${this.#session} ${this.#lastNumber}`)
  }

  /** Treats the requests without a response as lost. */
  retry(): void {
    this.#requestedNumber = this.#confirmedNumber
  }

  confirm({ context, index }: ReadState): void {
    const [session, number] = new TextDecoder().decode(context).split(' ')
    if (session !== this.#session) return
    this.#confirmedNumber = Math.max(this.#confirmedNumber, Number(number))
    for (const read of this.#reads) if (read.number <= Number(number)) read.index = Math.min(read.index, index)
  }

  onApplied(index: LogIndex): void {
    for (const read of this.#reads) {
      if (read.index > index) break
      this.#reads.delete(read)
      read.resolve()
    }
  }

  expire(now: Instant, createError: () => Error): void {
    expireCalls(this.#reads, now, createError)
  }
}

/** Rejects and removes the calls whose deadline has passed. They must be in the order of their deadlines. */
export function expireCalls<Key>(
  calls: { entries(): Iterable<[Key, PendingCall<never>]>; delete(key: Key): unknown },
  now: Instant,
  createError: () => Error,
): void {
  for (const [key, { deadline, reject }] of calls.entries()) {
    if (deadline > now) break
    calls.delete(key)
    reject(createError())
  }
}
