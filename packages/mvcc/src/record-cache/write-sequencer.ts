import { assert } from '@stratakv/core/internal'

/** Assigns sequence numbers to engine writes in call order, and tracks which are still in flight. */
export class WriteSequencer {
  #lastSequence = 0
  /** Sequence numbers of the writes in flight, in ascending order. */
  readonly #inFlight: number[] = []

  /** Returns the sequence number of a write that starts now. */
  begin(): number {
    this.#lastSequence++
    this.#inFlight.push(this.#lastSequence)
    return this.#lastSequence
  }

  end(sequence: number): void {
    const index = this.#inFlight.indexOf(sequence)
    assert(index >= 0, 'only a write in flight can end')
    this.#inFlight.splice(index, 1)
  }

  /** All writes up to this sequence number have completed, so a snapshot taken now includes them. */
  get completedSequence(): number {
    return this.#inFlight.length === 0 ? this.#lastSequence : this.#inFlight[0]! - 1
  }
}
