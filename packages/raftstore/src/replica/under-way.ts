interface Work {
  readonly number: number
  isDurable: boolean
  readonly sent: () => void
}

/** The Readies of a replica that are not known to be durable yet, in order. */
export class UnderWay {
  readonly #work: Work[] = []

  get isEmpty(): boolean {
    return this.#work.length === 0
  }

  /** `onPersisted` is called when this Ready and all earlier ones are durable. */
  add(number: number, sent: () => void): void {
    this.#work.push({ number, isDurable: false, sent })
  }

  /**
   * Marks a Ready as durable. Yields, in order, the numbers of the Readies that are now durable together with all
   * earlier ones.
   */
  *durable(number: number): IterableIterator<number> {
    const done = this.#work.find((work) => work.number === number)
    if (done !== undefined) done.isDurable = true
    while (this.#work[0]?.isDurable) {
      const first = this.#work.shift()!
      first.sent()
      yield first.number
    }
  }
}
