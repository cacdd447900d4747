import { compareBytes } from '../src/byte-order.ts'
import { type ColumnFamily, columnFamilies } from '../src/column-family.ts'
import type { IterateOptions, KeyChange } from '../src/kv-engine.ts'

/** One key and its value. */
export type Entry = readonly [key: Uint8Array, value: Uint8Array]

/**
 * A trivially correct reference implementation of `KvEngine`: one sorted array per column family, copied for each
 * snapshot.
 */
export class ReferenceEngine {
  readonly #entries: Map<ColumnFamily, Entry[]>

  constructor(entries: ReadonlyMap<ColumnFamily, readonly Entry[]> = new Map()) {
    this.#entries = new Map(columnFamilies.map((cf) => [cf, [...(entries.get(cf) ?? [])]]))
  }

  write(batch: readonly KeyChange[]): void {
    for (const change of batch) {
      const entries = this.#entries.get(change.cf)!
      const found = entries.findIndex(([key]) => compareBytes(key, change.key) >= 0)
      const index = found < 0 ? entries.length : found
      const deleteCount = found >= 0 && compareBytes(entries[found]![0], change.key) === 0 ? 1 : 0
      if (change.type === 'put') entries.splice(index, deleteCount, [change.key, change.value])
      else entries.splice(index, deleteCount)
    }
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): void {
    const remaining = this.#entries
      .get(cf)!
      .filter(([key]) => compareBytes(key, start) < 0 || (end.length > 0 && compareBytes(key, end) >= 0))
    this.#entries.set(cf, remaining)
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    return this.#entries.get(cf)!.find(([entryKey]) => compareBytes(entryKey, key) === 0)?.[1]
  }

  /** The entries that an iterator with these options can visit, in key order. */
  range(cf: ColumnFamily, options: IterateOptions): Entry[] {
    const { lowerBound, upperBound } = options
    return this.#entries
      .get(cf)!
      .filter(
        ([key]) =>
          (lowerBound === undefined || compareBytes(key, lowerBound) >= 0) &&
          (upperBound === undefined || upperBound.length === 0 || compareBytes(key, upperBound) < 0),
      )
  }

  snapshot(): ReferenceEngine {
    return new ReferenceEngine(this.#entries)
  }
}

/** Generates random test data from a seed, using xorshift32 (Marsaglia, 2003). */
export class TestDataGenerator {
  #state: number

  /** `seed` is an integer in [1, 2^32). */
  constructor(seed: number) {
    this.#state = seed >>> 0
    // Small seeds produce similar initial outputs, so discard the first few.
    for (let round = 0; round < 16; round++) this.#next()
  }

  /** Returns an integer in [0, bound). The slight bias does not matter here. */
  below(bound: number): number {
    return this.#next() % bound
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!
  }

  /** Returns a short key over a small alphabet, so that equal keys, prefixes and adjacent keys are common. */
  key(): Uint8Array {
    const key = new Uint8Array(1 + this.below(4))
    for (let at = 0; at < key.length; at++) key[at] = this.pick([0x00, 0x01, 0x7f, 0x80, 0xff])
    return key
  }

  value(): Uint8Array {
    const value = new Uint8Array(this.below(8) === 0 ? this.below(3000) : this.below(24))
    for (let at = 0; at < value.length; at++) value[at] = this.#next() >>> 24
    return value
  }

  changes(): KeyChange[] {
    return Array.from({ length: 1 + this.below(6) }, (): KeyChange => {
      const cf = this.pick(columnFamilies)
      return this.below(3) === 0
        ? { type: 'delete', cf, key: this.key() }
        : { type: 'put', cf, key: this.key(), value: this.value() }
    })
  }

  bounds(): IterateOptions {
    return {
      ...(this.below(2) === 0 ? {} : { lowerBound: this.key() }),
      ...(this.below(2) === 0 ? {} : { upperBound: this.key() }),
      ...(this.below(3) === 0 ? { keysOnly: true } : {}),
      ...(this.below(2) === 0 ? {} : { expectedCount: 1 + this.below(12) }),
    }
  }

  #next(): number {
    let state = this.#state
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    this.#state = state >>> 0
    return this.#state
  }
}
