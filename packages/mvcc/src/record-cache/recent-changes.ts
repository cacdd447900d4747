/** Few writes complete during one scan, so this is enough for almost all scans. */
const maxRecentChanges = 1024

/**
 * The keys of the last changes. What a scan has found in a snapshot may be cached only if no later write has touched it.
 * Sequence numbers come from `WriteSequencer`.
 */
export class RecentChanges {
  /** A ring buffer. It is unused until the first call of `since`, so that writes cost nothing without scans. */
  #changes: { readonly key: Uint8Array; readonly sequence: number }[] | undefined
  #count = 0
  /** The last write whose keys are not all in `#changes`. */
  #unknownSequence = 0

  get isInUse(): boolean {
    return this.#changes !== undefined
  }

  add(key: Uint8Array, sequence: number): void {
    if (this.#changes !== undefined) {
      const index = this.#count++ % maxRecentChanges
      this.addUnknown(this.#changes[index]?.sequence ?? 0)
      this.#changes[index] = { key: new Uint8Array(key), sequence }
    } else this.addUnknown(sequence)
  }

  /** Records a write that may have changed any key. A failed write may be reported after a later one has started. */
  addUnknown(sequence: number): void {
    this.#unknownSequence = Math.max(this.#unknownSequence, sequence)
  }

  /** Returns the keys of the writes after `sequence`, or `undefined` if they are not known. */
  since(sequence: number): Uint8Array[] | undefined {
    this.#changes ??= []
    if (this.#unknownSequence > sequence) return undefined
    const keys: Uint8Array[] = []
    for (let index = this.#count - 1; index >= this.#count - this.#changes.length; index--) {
      const change = this.#changes[index % maxRecentChanges]!
      if (change.sequence <= sequence) break
      keys.push(change.key)
    }
    return keys
  }
}
