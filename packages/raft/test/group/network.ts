import { type Random, randomBelow } from '@stratakv/core'
import type { Message, NodeId } from '@stratakv/raft'

/** Messages in flight. They are randomly dropped, duplicated or reordered, and dropped between partitions. */
export class Network {
  readonly #random: Random
  #messages: Message[] = []
  #cut: ReadonlySet<NodeId> = new Set()
  /** Percentage of messages that are lost or delivered twice. */
  faultPercent = 0

  constructor(random: Random) {
    this.#random = random
  }

  get count(): number {
    return this.#messages.length
  }

  post(message: Message): void {
    // A full network drops every message but snapshots: each loss of one is reported to its sender.
    if (this.#messages.length < 400 || message.type === 'snapshot') this.#messages.push(message)
  }

  /** Partitions the network in two: these nodes, and all others. */
  cut(ids: ReadonlySet<NodeId>): void {
    this.#cut = ids
  }

  heal(): void {
    this.#cut = new Set()
  }

  /** The next message to arrive or to be lost. Undefined when there is none. */
  next(): { readonly message: Message; readonly isLost: boolean } | undefined {
    if (this.#messages.length === 0) return undefined
    const random = this.#random
    const isInOrder = this.faultPercent === 0 || randomBelow(random, 3) > 0
    const at = isInOrder ? 0 : randomBelow(random, this.#messages.length)
    const message = this.#messages[at]!
    const isFaulty = randomBelow(random, 100) < this.faultPercent
    if (isFaulty && randomBelow(random, 2) === 0) return { message, isLost: false }
    this.#messages.splice(at, 1)
    return { message, isLost: isFaulty || this.#cut.has(message.from) !== this.#cut.has(message.to) }
  }
}
