import { compareBytes, KiB, MiB } from '@stratakv/core'
import type { KeyValue } from '../raw-options.ts'

/** Memory per pair besides its bytes: four numbers with room to grow, its rank and its place in the order. */
const pairOverheadBytes = 64
/** A double holds this many bytes exactly. */
const rankBytes = 6

/**
 * Holds copies of pairs, and sorts them by key. A pair gets objects only when it is read: the garbage collector would
 * otherwise move and mark three for each.
 */
export class SortBuffer {
  count = 0
  memoryBytes = 0
  readonly #chunks: ArrayBuffer[] = []
  #chunk = new Uint8Array(0)
  #usedBytes = 0
  /** For each pair: its chunk, and where in that its key begins, its value begins and its value ends. */
  readonly #fields: number[] = []
  /** The prefix that all keys have. */
  #prefix: Uint8Array | undefined
  #order = new Uint32Array(0)

  add(key: Uint8Array, value: Uint8Array): void {
    const bytes = key.length + value.length
    if (this.count === 0 || this.#usedBytes + bytes > this.#chunk.length) {
      this.memoryBytes += this.#chunk.length - this.#usedBytes
      this.#chunk = new Uint8Array(Math.max(bytes, Math.min(MiB(1), KiB(4) + this.memoryBytes / 8)))
      this.#chunks.push(this.#chunk.buffer)
      this.#usedBytes = 0
    }
    const start = this.#usedBytes
    this.#chunk.set(key, start)
    this.#chunk.set(value, start + key.length)
    this.#usedBytes += bytes
    this.#fields.push(this.#chunks.length - 1, start, start + key.length, this.#usedBytes)
    this.#prefix ??= this.#field(0, 1)
    let length = 0
    while (length < this.#prefix.length && this.#prefix[length] === key[length]) length++
    if (length < this.#prefix.length) this.#prefix = this.#prefix.subarray(0, length)
    this.memoryBytes += pairOverheadBytes + bytes
    this.count++
  }

  /** The last of equal keys comes last. The methods that take an index refer to this order. */
  sort(): void {
    // Most comparisons are decided by the first bytes after the common prefix, without touching the keys.
    const ranks = new Float64Array(this.count)
    this.#order = new Uint32Array(this.count)
    for (let pair = 0; pair < this.count; pair++) {
      const key = this.#field(pair, 1)
      for (let at = 0; at < rankBytes; at++) ranks[pair] = ranks[pair]! * 256 + (key[this.#prefix!.length + at] ?? 0)
      this.#order[pair] = pair
    }
    this.#order.sort(
      (left, right) =>
        ranks[left]! - ranks[right]! || compareBytes(this.#field(left, 1), this.#field(right, 1)) || left - right,
    )
  }

  keyAt(index: number): Uint8Array {
    return this.#field(this.#order[index]!, 1)
  }

  pairAt(index: number): KeyValue {
    return { key: this.keyAt(index), value: this.#field(this.#order[index]!, 2) }
  }

  /** The size of the key and the value. */
  bytesAt(index: number): number {
    const at = 4 * this.#order[index]!
    return this.#fields[at + 3]! - this.#fields[at + 1]!
  }

  /** @param field 1 for the key, 2 for the value */
  #field(pair: number, field: 1 | 2): Uint8Array {
    const start = this.#fields[4 * pair + field]!
    return new Uint8Array(this.#chunks[this.#fields[4 * pair]!]!, start, this.#fields[4 * pair + field + 1]! - start)
  }
}
