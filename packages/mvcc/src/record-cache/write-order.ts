/** Assigns sequence numbers to engine writes in call order, and tracks which are still in flight. */
export class WriteOrder {
  #lastNumber = 0
  /** In ascending order. */
  readonly #running = new Set<number>()

  /** Returns the sequence number of a write that starts now. */
  begin(): number {
    this.#lastNumber++
    this.#running.add(this.#lastNumber)
    return this.#lastNumber
  }

  end(number: number): void {
    this.#running.delete(number)
  }

  /** All writes up to this sequence number have completed, so a snapshot taken now includes them. */
  get endedNumber(): number {
    if (this.#running.size === 0) return this.#lastNumber
    const [oldest] = this.#running
    return oldest! - 1
  }
}
