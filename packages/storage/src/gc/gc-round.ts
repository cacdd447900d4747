import { compareBytes, emptyBytes, type Timestamp } from '@stratakv/core'

/**
 * Tracks the progress of one GC round over all keys. If the safe point advances meanwhile, the round does not restart.
 * It continues to the last key with the new safe point, then makes a second pass from the first key to the position it
 * had reached when the safe point advanced (the "rewind" in TiKV's `gc_worker/gc_manager.rs`). So each key is visited
 * at most once per safe point.
 */
export class GcRound {
  #safePoint: Timestamp
  /** Encoded key at which this pass continues. Empty means the start of the key space. */
  #position: Uint8Array = emptyBytes
  /** Encoded exclusive end of this pass. Empty: unbounded. */
  #end: Uint8Array = emptyBytes
  /** If set, a second pass follows, from the first key up to this key. */
  #rewindEnd: Uint8Array | undefined
  #isDone = false

  constructor(safePoint: Timestamp) {
    this.#safePoint = safePoint
  }

  get safePoint(): Timestamp {
    return this.#safePoint
  }

  get isDone(): boolean {
    return this.#isDone
  }

  /** The encoded range that remains in this pass. An empty end is unbounded. */
  get remaining(): { readonly start: Uint8Array; readonly end: Uint8Array } {
    return { start: this.#position, end: this.#end }
  }

  /** Switches to a higher safe point. Must not be called while a GC batch is running. */
  advanceSafePoint(safePoint: Timestamp): void {
    this.#safePoint = safePoint
    this.#rewindEnd = this.#position.length === 0 ? undefined : this.#position
    this.#end = emptyBytes
  }

  /** Call this when all keys of `remaining` below `position` have been processed. */
  moveTo(position: Uint8Array): void {
    if (compareBytes(position, this.#position) > 0) this.#position = position
  }

  /** Call this when all keys of `remaining` have been processed. */
  finishPass(): void {
    if (this.#rewindEnd === undefined) {
      this.#isDone = true
      return
    }
    this.#position = emptyBytes
    this.#end = this.#rewindEnd
    this.#rewindEnd = undefined
  }
}
