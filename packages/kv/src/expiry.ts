import { RequestRejectedError, type TikvClient, type Transaction } from '@stratakv/client'
import { type Clock, concatBytes, physicalMs, type Timer } from '@stratakv/core'
import { assert, checkArgument, is } from '@stratakv/core/internal'
import { fairRetries } from './fair-retries.ts'
import { expiryOf } from './record.ts'

/** The expiry index lies after all tuples, because no tuple starts with 0xff. See FORMAT.md. */
const indexPrefix = Uint8Array.of(0xff, 0x01)
const indexEnd = Uint8Array.of(0xff, 0x02)
const indexHeaderBytes = indexPrefix.length + 8
const indexValue = Uint8Array.of(0)
/** Index entries per transaction. With their keys, they stay within the 256 keys of an async commit. */
const batchSize = 128
/**
 * A pass starts where the previous one ended, to avoid the deleted entries that GC has not yet removed. Every so many
 * passes start at the beginning, for the entries of transactions that committed after their own expiry.
 */
const passesPerFullScan = 60
/** A process may live for less than one interval. */
const firstPassDelayMs = 200

export function indexKey(expiresAtMs: number, key: Uint8Array = new Uint8Array(0)): Buffer {
  const bytes = Buffer.concat([indexPrefix, new Uint8Array(8), key])
  bytes.writeBigUInt64BE(BigInt(expiresAtMs), indexPrefix.length)
  return bytes
}

/**
 * Returns the pair to put in the same transaction as a record with an expiry, so that the stored `key` is deleted then.
 * @throws InvalidArgumentError
 */
export function expiryIndexEntry(key: Uint8Array, expiresAtMs: number): { key: Uint8Array; value: Uint8Array } {
  checkArgument('key', key, is.bytes)
  checkArgument('expiresAtMs', expiresAtMs, is.unsigned)
  return { key: indexKey(expiresAtMs, key), value: indexValue.slice() }
}

/** Indexes a key that `txn` sets with a TTL, and removes the index entry of `previous`, the value that it replaces. */
export function indexExpiry(
  txn: Pick<Transaction, 'put' | 'delete'>,
  key: Uint8Array,
  expiresAtMs: number,
  previous?: Uint8Array,
): void {
  const previousExpiry = expiryOf(previous)
  if (previousExpiry !== undefined) txn.delete(indexKey(previousExpiry, key))
  txn.put(indexKey(expiresAtMs, key), indexValue)
}

export interface ExpirySweeperDeps {
  readonly client: Pick<TikvClient, 'txn'>
  readonly clock: Clock
  /**
   * Only for an embedded database. Its owner alone deletes keys, and only when some may have expired, because each
   * timestamp may cause a write to the disk.
   */
  readonly embedded?: { readonly local: { readonly writeCount: number; unixMs(): number } | undefined } | undefined
  /** Called for the first of consecutive failed passes. */
  readonly onError: (error: Error) => void
}

interface SweptBatch {
  /** Where the next batch starts. */
  readonly position: Uint8Array
  readonly hasMore: boolean
}

/**
 * Deletes expired keys in the background. Reads do not depend on it. It uses ordinary transactions, so several processes
 * can run one, and it conflicts with a concurrent write instead of deleting the new value.
 */
export class ExpirySweeper {
  readonly #deps: ExpirySweeperDeps
  readonly #intervalMs: number
  readonly #closing = new AbortController()
  #timer: Timer | undefined
  #pass: Promise<void> | undefined
  #passCount = 0
  #position: Uint8Array = indexKey(0)
  /** The position after the last entry that a module has not let us delete. The next full scan tries those again. */
  #afterRejected: Uint8Array | undefined
  #isFailing = false
  /** For an embedded database: its node and write count before the last pass, and the next expiry if nothing was written since. */
  #lastSeen: { readonly node: object; readonly writeCount: number } | undefined
  #nextExpiryMs: number | undefined

  constructor(deps: ExpirySweeperDeps, intervalMs: number) {
    this.#deps = deps
    this.#intervalMs = intervalMs
    this.#schedule(Math.min(intervalMs, firstPassDelayMs))
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.#timer?.cancel()
    await this.#pass
  }

  #schedule(delayMs = this.#intervalMs): void {
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.#pass = this.#runPass()
    })
  }

  async #runPass(): Promise<void> {
    const { signal } = this.#closing
    try {
      if (!(await this.#isDue())) return
      if (this.#passCount++ % passesPerFullScan === 0) {
        this.#position = indexKey(0)
        this.#afterRejected = undefined
      }
      await this.#deleteExpired()
      if (this.#afterRejected === undefined) this.#isFailing = false
    } catch (error) {
      this.report(error)
    } finally {
      if (!signal.aborted) this.#schedule()
    }
  }

  /** Passes the first error after a successful pass to `onError`. */
  report(error: unknown): void {
    if (!this.#closing.signal.aborted && !this.#isFailing) this.#deps.onError(error as Error)
    this.#isFailing = true
  }

  /** If a module rejects a batch, smaller ones find the keys that it protects, so that those do not hold up the others. */
  async #deleteExpired(): Promise<void> {
    const { signal } = this.#closing
    for (let limit = batchSize, hasMore = true; hasMore;) {
      let batch: SweptBatch | undefined
      try {
        await this.#deps.client.txn(
          async (txn) => {
            batch = await this.#deleteBatch(txn, limit)
          },
          { ...fairRetries, signal },
        )
        limit = Math.min(batchSize, 2 * limit)
      } catch (error) {
        if (!(error instanceof RequestRejectedError) || batch === undefined) throw error
        if (limit > 1) {
          limit = 1
          continue
        }
        this.#afterRejected = batch.position
        this.report(error)
      }

      assert(batch !== undefined, 'a transaction that has reached its commit must have a batch')
      this.#position = batch.position
      hasMore = batch.hasMore
    }
  }

  async #isDue(): Promise<boolean> {
    const { embedded, client } = this.#deps
    if (embedded === undefined) return true
    const { local } = embedded
    if (local === undefined) {
      this.#lastSeen = undefined
      return false
    }
    if (local !== this.#lastSeen?.node || local.writeCount !== this.#lastSeen.writeCount) {
      this.#lastSeen = { node: local, writeCount: local.writeCount }
      this.#nextExpiryMs = undefined
      return true
    }
    this.#nextExpiryMs ??= await client.txn(async (txn) => {
      const options = { limit: 1, keyOnly: true, signal: this.#closing.signal }
      for await (const { key } of txn.scan({ start: this.#afterRejected ?? indexKey(0), end: indexEnd }, options))
        return Number(Buffer.from(key).readBigUInt64BE(indexPrefix.length))
      return Number.POSITIVE_INFINITY
    })
    if (local.unixMs() < this.#nextExpiryMs) return false
    this.#position = indexKey(this.#nextExpiryMs)
    this.#nextExpiryMs = undefined
    return true
  }

  async #deleteBatch(txn: Transaction, limit: number): Promise<SweptBatch> {
    const { signal } = this.#closing
    const nowMs = physicalMs(txn.startTs)
    const range = { start: this.#position, end: indexKey(nowMs + 1) }
    const entries: Uint8Array[] = []
    for await (const { key } of txn.scan(range, { limit, keyOnly: true, signal })) entries.push(key)
    const keys = entries.map((entry) => entry.subarray(indexHeaderBytes))
    const values = await txn.batchGet(keys, { signal })
    for (const [index, entry] of entries.entries()) {
      txn.delete(entry)
      // The key may have been deleted or overwritten since it was indexed.
      const expiresAtMs = expiryOf(values[index])
      if (expiresAtMs !== undefined && expiresAtMs <= nowMs) txn.delete(keys[index]!)
    }
    const hasMore = entries.length === limit
    return { position: hasMore ? concatBytes(entries.at(-1)!, Uint8Array.of(0)) : indexKey(nowMs), hasMore }
  }
}
