import type { AsyncReadyNode } from '@stratakv/raft'

interface PendingReady {
  readonly number: number
  isDurable: boolean
  readonly onPersisted: () => void
}

/** The Readies of a replica that are not known to be durable yet, in order. */
export class UnpersistedReadies {
  readonly #readies: PendingReady[] = []

  get isEmpty(): boolean {
    return this.#readies.length === 0
  }

  /** `onPersisted` is called when this Ready and all earlier ones are durable. */
  add(number: number, onPersisted: () => void): void {
    this.#readies.push({ number, isDurable: false, onPersisted })
  }

  /**
   * Marks a Ready as durable. Then removes the durable Readies from the front of the queue, stopping at the first that
   * is not durable, and reports them to `node` in order.
   */
  markDurable(number: number, node: Pick<AsyncReadyNode, 'persisted'>): void {
    const matchingReady = this.#readies.find((ready) => ready.number === number)
    if (matchingReady !== undefined) matchingReady.isDurable = true
    while (this.#readies[0]?.isDurable) {
      const first = this.#readies.shift()!
      first.onPersisted()
      node.persisted(first.number)
    }
  }
}
