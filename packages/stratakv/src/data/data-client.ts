import type { KeyRangeInput, KeyValue, TikvClient } from '@stratakv/client'
import type { Timestamp } from '@stratakv/core'

/** `txn` for transactional keys, `raw` for raw keys. A cluster can hold both kinds, but each API reads only its own. */
export type KeyMode = 'txn' | 'raw'

export interface KeyScanOptions {
  readonly limit: number
  readonly reverse: boolean
  readonly keysOnly: boolean
  /** Snapshot timestamp for transactional keys. Default: now. */
  readonly at?: Timestamp | undefined
}

/** Reads and writes individual keys for the CLI. Each write is a separate transaction. */
export class DataClient {
  readonly #client: TikvClient
  readonly mode: KeyMode

  constructor(client: TikvClient, mode: KeyMode) {
    this.#client = client
    this.mode = mode
  }

  /** Returns `undefined` if the key does not exist. */
  async get(key: Uint8Array, at?: Timestamp): Promise<Uint8Array | undefined> {
    if (this.mode === 'raw') return this.#client.raw.get(key)
    return (await this.#client.snapshot(at === undefined ? {} : { at })).get(key)
  }

  /** @param ttlSeconds raw keys only; 0 means no expiry */
  async put(key: Uint8Array, value: Uint8Array, ttlSeconds: number): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.put(key, value, { ttlSeconds })
    else await this.#client.txn((txn) => txn.put(key, value))
  }

  async delete(key: Uint8Array): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.delete(key)
    else await this.#client.txn((txn) => txn.delete(key))
  }

  /** Yields at most `limit` pairs, fetched lazily. */
  async *scan(range: KeyRangeInput, { limit, reverse, keysOnly, at }: KeyScanOptions): AsyncGenerator<KeyValue> {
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

/** Pairs per scan request. Kept small because values can be large. */
const maxPageSize = 256
