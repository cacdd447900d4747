import type { Checksum } from '@stratakv/core'

/** A key-value pair. Receivers must not modify its bytes. */
export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** Expiry time of a raw value in Unix seconds. If omitted or 0, it never expires. Not covered by checksums. */
  readonly expiresAt?: number
}

/** Order-independent count, size and checksum of a set of pairs, computed as in TiKV's `RawChecksum`. */
export interface PairChecksum {
  readonly count: number
  /** Size of all keys and values. */
  readonly bytes: number
  /** CRC-64/XZ of each key followed by its value, combined by XOR over all pairs. */
  readonly crc64Xor: bigint
}

/** Computes a {@link PairChecksum}, one pair at a time. */
export class PairChecksummer {
  readonly #checksum: Checksum
  #count = 0
  #bytes = 0
  #crc64Xor = 0n

  constructor(checksum: Checksum) {
    this.#checksum = checksum
  }

  add({ key, value }: Pair): void {
    this.#count++
    this.#bytes += key.length + value.length
    this.#crc64Xor ^= this.#checksum.crc64(value, this.#checksum.crc64(key))
  }

  get sum(): PairChecksum {
    return { count: this.#count, bytes: this.#bytes, crc64Xor: this.#crc64Xor }
  }
}

export function combineChecksums(sums: readonly PairChecksum[]): PairChecksum {
  let [count, bytes, crc64Xor] = [0, 0, 0n]
  for (const sum of sums) {
    count += sum.count
    bytes += sum.bytes
    crc64Xor ^= sum.crc64Xor
  }
  return { count, bytes, crc64Xor }
}

export function equalChecksums(left: PairChecksum, right: PairChecksum): boolean {
  return left.count === right.count && left.bytes === right.bytes && left.crc64Xor === right.crc64Xor
}
