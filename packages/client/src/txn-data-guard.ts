import { isVersionedKey } from '@stratakv/api-v2/internal'
import { compareBytes, concatBytes, type KeyRange } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { MixedDataError } from './errors.ts'
import { forEachConcurrently } from './raw-batches.ts'
import type { KeyValue } from './raw-options.ts'

/** Iterates over the stored keys of a column family with `RawScan`. */
export type ScanStoredKeys = (cf: 'lock' | 'write', range: KeyRange) => AsyncIterable<KeyValue>

const timestampBytes = 8
const groupBytes = 9
/** Sorts after every timestamp suffix. */
const afterVersions = new Uint8Array(timestampBytes + 1).fill(0xff)
const anyTimestamp = new Uint8Array(timestampBytes)
const maxConcurrentProbes = 16

/** True if transactions could have stored this key in `cf`. It depends only on the key's bytes. */
export function hasTxnLayout(cf: string, key: Uint8Array): boolean {
  return isVersionedKey(cf === 'lock' ? concatBytes(key, anyTimestamp) : key)
}

/**
 * Keeps the raw calls of API V1 away from transactional data, which is in the same column families. A transaction
 * stores a long value in `default`, under its memcomparable-encoded key followed by a timestamp. That value always has
 * a lock or a write record, which a raw scan of `lock` or `write` finds. Such scans are sent only for ranges, and for keys
 * that have this layout.
 */
export class TxnDataGuard {
  readonly #scan: ScanStoredKeys

  constructor(scan: ScanStoredKeys) {
    this.#scan = scan
  }

  /** @throws MixedDataError if the range of stored keys has transactional data */
  async checkRange(command: string, { start, end }: KeyRange): Promise<void> {
    // The range may start between the records of a key and its value.
    const record = await this.#findRecord({ start: encodedKeyOf(start) ?? start, end })
    if (record !== undefined) throw new MixedDataError(command, record)
  }

  /** @throws MixedDataError if one of the keys belongs to a transactional key */
  async checkKeys(command: string, cf: string, keys: readonly Uint8Array[]): Promise<void> {
    const [record] = (await this.#findOwners(keys.filter((key) => hasTxnLayout(cf, key)))).values()
    if (record !== undefined) throw new MixedDataError(command, record)
  }

  /** Removes the values of transactions from pairs of the `default` column family. */
  async withoutTxnValues(pairs: readonly KeyValue[]): Promise<KeyValue[]> {
    const owners = await this.#findOwners(pairs.map(({ key }) => key).filter((key) => isVersionedKey(key)))
    return pairs.filter(({ key }) => !isVersionedKey(key) || !owners.has(toHex(encodedKeyOf(key)!)))
  }

  /** Returns a lock or write record for each transactional key that owns one of `keys`, by encoded key in hex. */
  async #findOwners(keys: readonly Uint8Array[]): Promise<Map<string, Uint8Array>> {
    const owners = new Map<string, Uint8Array>()
    const encoded = keys.map((key) => encodedKeyOf(key)!).sort(compareBytes)
    const find = (first: Uint8Array, last: Uint8Array) =>
      this.#findRecord({ start: first, end: concatBytes(last, afterVersions) })
    // One check for all keys is enough for an application whose raw keys merely have the same layout.
    if (encoded.length === 0 || (await find(encoded[0]!, encoded.at(-1)!)) === undefined) return owners
    const distinct = new Map(encoded.map((key) => [toHex(key), key]))
    await forEachConcurrently([...distinct], maxConcurrentProbes, async ([hex, key]) => {
      const record = await find(key, key)
      if (record !== undefined) owners.set(hex, record)
    })
    return owners
  }

  async #findRecord(range: KeyRange): Promise<Uint8Array | undefined> {
    // Locks are read first, because a commit turns a lock into a write record.
    for (const cf of ['lock', 'write'] as const) {
      for await (const { key } of this.#scan(cf, range)) if (hasTxnLayout(cf, key)) return key
    }
    return undefined
  }
}

/** The memcomparable-encoded key with which `stored` begins, if any. */
function encodedKeyOf(stored: Uint8Array): Uint8Array | undefined {
  let length = groupBytes
  while (stored[length - 1] === 0xff) length += groupBytes
  const encoded = stored.subarray(0, length)
  return hasTxnLayout('lock', encoded) ? encoded : undefined
}
