import type { FMSketch } from '@stratakv/proto/tipb'

/** The finalizer of MurmurHash3, in which every input bit affects every output bit. */
function mix(value: number): number {
  let bits = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35)
  return bits ^ (bits >>> 16)
}

/**
 * Estimates the number of distinct values (Flajolet and Martin, 1985). It keeps the hashes whose low bits are zero,
 * and requires one more bit whenever it has too many. TiDB merges the sketches of all regions, so every store must use
 * the same hash, but it need not be TiKV's.
 */
export class FmSketch {
  readonly #capacity: number
  readonly #hashes = new Set<number>()
  #mask = 0

  constructor(capacity: number) {
    this.#capacity = Math.max(1, capacity)
  }

  get estimate(): number {
    return (this.#mask + 1) * this.#hashes.size
  }

  add(bytes: Uint8Array): void {
    let low = bytes.length
    let high = 0x9e37_79b9
    for (let at = 0; at < bytes.length; at++) {
      low = Math.imul(low ^ bytes[at]!, 0xcc9e_2d51)
      low ^= low >>> 15
      high = Math.imul(high + bytes[at]!, 0x1b87_3593)
      high ^= high >>> 13
    }
    low = mix(low ^ mix(high)) >>> 0
    if ((low & this.#mask) !== 0) return
    // 53 bits, so that the hash is an exact number.
    if (this.#hashes.add((mix(high) >>> 11) * 2 ** 32 + low).size <= this.#capacity) return
    this.#mask = Math.min(2 * this.#mask + 1, 2 ** 31 - 1)
    for (const hash of this.#hashes) if ((hash & this.#mask) !== 0) this.#hashes.delete(hash)
  }

  toMessage(): FMSketch {
    return { mask: this.#mask, hashset: [...this.#hashes] }
  }
}
