import type { KeyRange, KeyValue, TikvClient } from '@stratakv/client'
import type { Timestamp } from '@stratakv/core'

/**
 * `txn` for keys that transactions have written, `raw` for those that were written without. A cluster can have both, and neither kind can be
 * read as the other.
 */
export type KeyMode = 'txn' | 'raw'

export interface ScanWish {
  readonly limit: number
  readonly reverse: boolean
  readonly keysOnly: boolean
  /** Transactional keys are shown as they were at this timestamp. Absent: now. */
  readonly at?: Timestamp | undefined
}

/** Reads and writes single keys of a cluster, for people. Each write is a transaction of its own. */
export class KeyAccess {
  readonly #client: TikvClient
  readonly mode: KeyMode

  constructor(client: TikvClient, mode: KeyMode) {
    this.#client = client
    this.mode = mode
  }

  /** `undefined`: there is no such key. */
  async get(key: Uint8Array, at?: Timestamp): Promise<Uint8Array | undefined> {
    if (this.mode === 'raw') return this.#client.raw.get(key)
    return (await this.#client.snapshot(at === undefined ? {} : { at })).get(key)
  }

  /** @param ttlSeconds only for raw keys; 0: the value stays for ever */
  async put(key: Uint8Array, value: Uint8Array, ttlSeconds: number): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.put(key, value, { ttlSeconds })
    else await this.#client.txn((txn) => txn.put(key, value))
  }

  async delete(key: Uint8Array): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.delete(key)
    else await this.#client.txn((txn) => txn.delete(key))
  }

  /** At most `limit` pairs. They are read while the caller takes them. */
  async *scan(range: KeyRange, { limit, reverse, keysOnly, at }: ScanWish): AsyncGenerator<KeyValue> {
    const source = this.mode === 'raw' ? this.#client.raw : await this.#client.snapshot(at === undefined ? {} : { at })
    const options = { keyOnly: keysOnly, pageSize: Math.min(limit, maxPageSize) }
    const pairs = reverse ? source.reverseScan(range, options) : source.scan(range, options)
    let count = 0
    for await (const pair of pairs) {
      yield pair
      if (++count === limit) return
    }
  }
}

/** Pairs that are fetched at once. Values can be large. */
const maxPageSize = 256
