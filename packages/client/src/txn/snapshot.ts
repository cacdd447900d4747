import { checkArgument, checkNoSurplus, type Timestamp } from '@stratakv/core'
import { type Bytes, type KeyRange, toByteRange } from '../bytes.ts'
import type { KeyValue } from '../raw-options.ts'
import { keyName } from './key-name.ts'
import type { SnapshotReads } from './snapshot-reads.ts'
import { scanPairs, type TxnScanOptions, validScanOptions } from './snapshot-scan.ts'
import { type TxnCallOptions, type TxnEnv, validCallOptions } from './txn-env.ts'

/**
 * All keys as they were at one timestamp. Reads wait for transactions that may still commit before it, and remove locks
 * that crashed clients have left. Calls may overlap.
 *
 * Text means its UTF-8 bytes. Arguments are copied before the call returns. Results belong to the caller.
 *
 * **Errors** of every call: InvalidArgumentError, SnapshotTooOldError, BackoffExhaustedError, CallAbortedError, CallRefusedError, ClosedError.
 */
export class Snapshot {
  readonly #env: TxnEnv
  readonly #reads: SnapshotReads

  /** Made by `TikvClient.snapshot`. */
  constructor(env: TxnEnv, reads: SnapshotReads) {
    this.#env = env
    this.#reads = reads
  }

  get timestamp(): Timestamp {
    return this.#reads.timestamp
  }

  /** `undefined`: not found. */
  async get(key: Bytes, options?: TxnCallOptions, ...surplus: []): Promise<Uint8Array | undefined> {
    const keyBytes = this.#env.bytes.call.takeArgument('key', key)
    checkArgument('options', options, validCallOptions)
    checkNoSurplus(2, surplus)
    return await this.#env.call(kinds.get, options?.signal, async (scope) => {
      const value = await this.#reads.get(scope, keyBytes)
      await this.#reads.checkSafePoint(scope)
      return value === undefined ? undefined : this.#env.bytes.own(value)
    })
  }

  /** Values in the order of `keys`; `undefined`: not found. */
  async batchGet(
    keys: readonly Bytes[],
    options?: TxnCallOptions,
    ...surplus: []
  ): Promise<(Uint8Array | undefined)[]> {
    const keyBytes = this.#env.bytes.call.takeKeys(keys)
    checkArgument('options', options, validCallOptions)
    checkNoSurplus(2, surplus)
    return await this.#env.call(kinds.batchGet, options?.signal, async (scope) => {
      const found = await this.#reads.batchGet(scope, keyBytes)
      await this.#reads.checkSafePoint(scope)
      return keyBytes.map((key) => {
        const value = found.get(keyName(key))
        return value === undefined ? undefined : this.#env.bytes.own(value)
      })
    })
  }

  /**
   * Pairs in ascending order. Pages are fetched when they are needed, and leaving the loop ends the
   * scan. Every page has the budget of a separate call.
   */
  scan(range: KeyRange = {}, options?: TxnScanOptions, ...surplus: []): AsyncGenerator<KeyValue, void, undefined> {
    const bytes = toByteRange(this.#env.bytes.call, range)
    checkArgument('options', options, validScanOptions)
    checkNoSurplus(2, surplus)
    return scanPairs(this.#env, this.#reads, bytes, { ...options, reverse: false })
  }

  /** Pairs of `[start, end)` in descending order; otherwise as `scan`. */
  reverseScan(
    range: KeyRange = {},
    options?: TxnScanOptions,
    ...surplus: []
  ): AsyncGenerator<KeyValue, void, undefined> {
    const bytes = toByteRange(this.#env.bytes.call, range)
    checkArgument('options', options, validScanOptions)
    checkNoSurplus(2, surplus)
    return scanPairs(this.#env, this.#reads, bytes, { ...options, reverse: true })
  }
}

const kinds = {
  get: { name: 'txn_get', isWrite: false },
  batchGet: { name: 'txn_batch_get', isWrite: false },
}
