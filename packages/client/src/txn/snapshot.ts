import { chain, type Timestamp } from '@stratakv/core'
import { checkArgument } from '@stratakv/core/internal'
import { type Bytes, type KeyRangeInput, toByteRange } from '../bytes.ts'
import { PageIterator } from '../page-iterator.ts'
import type { KeyValue } from '../raw-options.ts'
import { keyToString } from './key-to-string.ts'
import type { SnapshotReads } from './snapshot-reads.ts'
import { scanPages, type TxnScanOptions, validScanOptions } from './snapshot-scan.ts'
import { type TxnCallOptions, type TxnEnv, validCallOptions } from './txn-env.ts'

/**
 * A read-only view of all keys at one timestamp. Reads wait for transactions that may still commit at or below that
 * timestamp, and resolve locks left by crashed clients. Calls may run concurrently.
 *
 * Strings are encoded as UTF-8. Arguments are copied before the call returns, and the caller owns the results.
 *
 * **Errors.** Any call may fail with InvalidArgumentError, SnapshotTooOldError, BackoffExhaustedError,
 * CallAbortedError, CallRejectedError or ClosedError.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { StorageNode } from '@stratakv/server'
 *
 * // An embedded node has the same methods as a client.
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 * await node.txn((txn) => txn.put('city', 'Ulm'))
 * const snapshot = await node.snapshot()
 * await node.txn((txn) => txn.put('city', 'Bonn'))
 * assert.equal(new TextDecoder().decode(await snapshot.get('city')), 'Ulm')
 * ```
 */
export class Snapshot {
  readonly #env: TxnEnv
  readonly #reads: SnapshotReads

  /** Use `TikvClient.snapshot` to create one. */
  constructor(env: TxnEnv, reads: SnapshotReads) {
    this.#env = env
    this.#reads = reads
  }

  get timestamp(): Timestamp {
    return this.#reads.timestamp
  }

  /** Returns the value of `key`, or `undefined` if it does not exist. */
  async get(key: Bytes, options?: TxnCallOptions): Promise<Uint8Array | undefined> {
    const keyBytes = this.#env.bytes.callSlab.copyArgument('key', key)
    checkArgument('options', options, validCallOptions)
    return await this.#env.call(kinds.get, options?.signal, (scope) =>
      chain(this.#reads.get(scope, keyBytes), (value) =>
        chain(this.#reads.checkSafePoint(scope), () => value && this.#env.bytes.toOwned(value)),
      ),
    )
  }

  /** Returns the values in the order of `keys`, with `undefined` for missing keys. */
  async batchGet(keys: readonly Bytes[], options?: TxnCallOptions): Promise<(Uint8Array | undefined)[]> {
    const keyBytes = this.#env.bytes.callSlab.copyKeys(keys)
    checkArgument('options', options, validCallOptions)
    return await this.#env.call(kinds.batchGet, options?.signal, async (scope) => {
      const values = await this.#reads.batchGet(scope, keyBytes)
      await this.#reads.checkSafePoint(scope)
      return keyBytes.map((key) => {
        const value = values.get(keyToString(key))
        return value === undefined ? undefined : this.#env.bytes.toOwned(value)
      })
    })
  }

  /**
   * Iterates over the pairs in `range` in ascending key order. Pages are fetched lazily, and stopping the iteration
   * ends the scan. Each page has its own backoff budget.
   */
  scan(range: KeyRangeInput = {}, options?: TxnScanOptions): AsyncGenerator<KeyValue, void, undefined> {
    const keyRange = toByteRange(this.#env.bytes.callSlab, range)
    checkArgument('options', options, validScanOptions)
    return new PageIterator(
      scanPages(this.#env, this.#reads, keyRange, { ...options }, false),
      this.#env.bytes.toOwnedPair,
    )
  }

  /** Like `scan`, but iterates over `[start, end)` in descending key order. */
  reverseScan(range: KeyRangeInput = {}, options?: TxnScanOptions): AsyncGenerator<KeyValue, void, undefined> {
    const keyRange = toByteRange(this.#env.bytes.callSlab, range)
    checkArgument('options', options, validScanOptions)
    return new PageIterator(
      scanPages(this.#env, this.#reads, keyRange, { ...options }, true),
      this.#env.bytes.toOwnedPair,
    )
  }
}

const kinds = {
  get: { name: 'txn_get', isWrite: false },
  batchGet: { name: 'txn_batch_get', isWrite: false },
}
