import type { ChangeBatch, KeyRangeInput, KeyValue, TikvClient, Transaction } from '@stratakv/client'
import { physicalMs, type Timestamp } from '@stratakv/core'
import { putRecord, type StoredRecord } from '@stratakv/dashboard/internal'
import { CommandError } from '../command-error.ts'
import { flagValueError } from '../flag-value.ts'

/** `txn` for transactional keys, `raw` for raw keys. Each API reads only its own kind. */
export type KeyMode = 'txn' | 'raw'

export interface KeyScanOptions {
  readonly limit: number
  readonly reverse: boolean
  readonly keysOnly: boolean
}

/** Reads and writes individual keys for the CLI. Without `txn`, each write is a separate transaction. */
export class DataClient {
  readonly #client: TikvClient
  readonly #txn: Transaction | undefined
  readonly mode: KeyMode
  #hasWritten = false

  constructor(client: TikvClient, mode: KeyMode, txn?: Transaction) {
    this.#client = client
    this.mode = mode
    this.#txn = txn
  }

  get hasWritten(): boolean {
    return this.#hasWritten
  }

  /** Returns the timestamp at which to read transactional keys: `at`, the start of the transaction, or now. */
  async readTimestamp(at?: Timestamp): Promise<Timestamp | undefined> {
    if (at === undefined) return this.mode === 'raw' ? undefined : (this.#txn?.startTs ?? this.#client.timestamp())
    if (this.mode === 'raw')
      throw new CommandError('STRATAKV_FLAG_CONFLICT', '--at is only supported for transactional keys')
    if (this.#txn !== undefined)
      throw new CommandError('STRATAKV_FLAG_CONFLICT', '--at cannot be used in a transaction')
    const now = await this.#client.timestamp()
    if (at > now)
      throw flagValueError(
        '--at',
        String(at),
        `a time that is not in the future; PD's time is ${new Date(physicalMs(now)).toISOString()}`,
      )
    return at
  }

  /** Returns PD's time in Unix milliseconds. Expiry does not depend on the clock of this machine. */
  async nowMs(): Promise<number> {
    return physicalMs(await this.#client.timestamp())
  }

  /** Returns `undefined` if the key does not exist. */
  async get(key: Uint8Array, at: Timestamp | undefined): Promise<Uint8Array | undefined> {
    // Keys that a transaction has read are part of its conflict check, which prevents write skew.
    this.#txn?.lock(key)
    return (await this.#reader(at)).get(key)
  }

  /** @param ttlSeconds raw keys only; 0 means no expiry */
  async put(key: Uint8Array, value: Uint8Array, ttlSeconds = 0): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.put(key, value, { ttlSeconds })
    else await this.#write((txn) => txn.put(key, value))
  }

  /** Writes a transactional key in the format of `@stratakv/kv`. */
  putRecord(key: Uint8Array, record: StoredRecord): Promise<void> {
    return this.#write((txn) => putRecord(txn, key, record))
  }

  async delete(key: Uint8Array): Promise<void> {
    if (this.mode === 'raw') await this.#client.raw.delete(key)
    else await this.#write((txn) => txn.delete(key))
  }

  /** Yields at most `limit` pairs, fetched lazily. */
  async *scan(
    range: KeyRangeInput,
    { limit, reverse, keysOnly }: KeyScanOptions,
    at?: Timestamp,
  ): AsyncGenerator<KeyValue> {
    const source = await this.#reader(at)
    const options = { keyOnly: keysOnly, pageSize: Math.min(limit, maxPageSize) }
    const pairs = reverse ? source.reverseScan(range, options) : source.scan(range, options)
    let count = 0
    for await (const pair of pairs) {
      this.#txn?.lock(pair.key)
      yield pair
      if (++count === limit) return
    }
  }

  /** The first batch arrives as soon as the range is subscribed. */
  changes(
    range: KeyRangeInput,
    from: Timestamp | undefined,
    signal: AbortSignal | undefined,
  ): AsyncIterable<ChangeBatch> {
    if (this.#txn !== undefined)
      throw new CommandError('STRATAKV_FLAG_CONFLICT', 'watch cannot be used in a transaction')
    return this.#client.changes({ ...range, kind: this.mode, from, signal }).batches()
  }

  async #reader(at: Timestamp | undefined) {
    if (this.mode === 'raw') return this.#client.raw
    return this.#txn ?? this.#client.snapshot(at === undefined ? {} : { at })
  }

  async #write(write: (txn: Transaction) => void): Promise<void> {
    if (this.#txn === undefined) await this.#client.txn(write)
    else write(this.#txn)
    this.#hasWritten = true
  }
}

/** Pairs per scan request. Kept small because values can be large. */
const maxPageSize = 256
