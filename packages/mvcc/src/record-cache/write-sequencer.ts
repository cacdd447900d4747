/** Assigns sequence numbers to engine writes in call order, and tracks which are still in flight. */
export class WriteSequencer {
  #lastSequence = 0
  /** Sequence numbers of the writes in flight, in ascending order. */
  readonly #inFlight = new Set<number>()

  /** Returns the sequence number of a write that starts now. */
  begin(): number {
    this.#lastSequence++
    this.#inFlight.add(this.#lastSequence)
    return this.#lastSequence
  }

  end(sequence: number): void {
    this.#inFlight.delete(sequence)
  }

  /** All writes up to this sequence number have completed, so a snapshot taken now includes them. */
  get completedSequence(): number {
    if (this.#inFlight.size === 0) return this.#lastSequence
    const [oldest] = this.#inFlight
    return oldest! - 1
  }
}
