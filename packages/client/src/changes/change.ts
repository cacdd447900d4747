import type { Timestamp } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type KeyRangeInput, keyRangeShape } from '../bytes.ts'

/** The API that wrote a key: the raw API or a transaction. */
export type ChangeKind = 'raw' | 'txn'

/** A put or delete of one key. The caller owns its byte arrays. */
export interface Change {
  readonly kind: ChangeKind
  readonly key: Uint8Array
  /** The new value, or `undefined` if the key was deleted. */
  readonly value: Uint8Array | undefined
  /** The commit timestamp, which all changes of one transaction share. */
  readonly timestamp: Timestamp
  /**
   * The start timestamp. It identifies the transaction, because two transactions can share a commit timestamp. For a
   * raw write it equals `timestamp`.
   */
  readonly startTimestamp: Timestamp
  /** When the value expires, in Unix seconds, or 0 if it never does. Only raw values can expire. */
  readonly expiresAtUnixSeconds: number
}

/** Consecutive changes. A transaction is never split across batches. */
export interface ChangeBatch {
  /** The changes in timestamp order. Empty if only the checkpoint has advanced. */
  readonly changes: readonly Change[]
  /**
   * All changes up to and including this timestamp have been delivered. Save it after processing the batch, and resume
   * later with `changes({ from: checkpoint })`.
   */
  readonly checkpoint: Timestamp
}

/** Protects a consumer's unprocessed changes from GC, with a service safe point in PD. */
export interface ChangeRetention {
  /** The consumer's name, which must be unique within the cluster. */
  readonly name: string
  /** How long changes are retained after the iteration ends, in seconds. Must be an integer. */
  readonly ttlSeconds: number
}

/** Options of `TikvClient.changes`, other than the key range. */
export interface ChangeOptions {
  /**
   * Delivers the changes after this timestamp, such as a saved checkpoint or the timestamp of a snapshot. Default: now.
   *
   * Stores take the timestamps of raw writes from a prefetched TSO batch. A raw write made after `from` was allocated
   * can therefore get a timestamp below `from`, in which case it is not delivered. To avoid missing raw writes, omit
   * `from` and read the existing keys after the first batch has arrived.
   */
  readonly from?: Timestamp | undefined
  /** Restricts the feed to raw or transactional keys. Default: both in API V2, and transactional keys in API V1. */
  readonly kind?: ChangeKind | undefined
  /**
   * Protects unprocessed changes from GC. A batch counts as processed once the consumer requests the next one, so a
   * consumer that saves each checkpoint can be offline for `ttlSeconds` and then resume. By default, changes are
   * available only for the cluster's GC life time (10 minutes unless configured).
   */
  readonly retention?: ChangeRetention | undefined
  /** Aborting ends the iteration with CallAbortedError. */
  readonly signal?: AbortSignal | undefined
  /**
   * Memory limit for changes that are waiting for other regions or for the consumer. At the limit, the newest changes
   * go to a temporary file; see `maxSpillBytes`. A single transaction may exceed the limit.
   * Default: 64 MiB.
   */
  readonly maxBufferBytes?: number | undefined
  /**
   * Size limit of the temporary file for changes beyond `maxBufferBytes`. It is in the system's temporary directory, has
   * no name, and is not encrypted. With 0, in a browser, or when the file is full, such changes are dropped and fetched
   * again later, which makes the stores scan a large backlog many times. Default: 4 GiB.
   */
  readonly maxSpillBytes?: number | undefined
  /**
   * How often `batches()` yields an empty batch with a new checkpoint while nothing changes, in milliseconds. The first
   * batch is yielded as soon as all regions are subscribed. Default: 1000.
   */
  readonly checkpointIntervalMs?: number | undefined
  /**
   * With false, changes arrive up to `cdc.min-ts-interval` (1 s) late instead of within milliseconds, and in larger
   * batches, which costs the stores less CPU time. TiKV always behaves that way. Default: true.
   */
  readonly lowLatency?: boolean | undefined
}

/** A range of keys and the other options of `TikvClient.changes`. */
export type ChangesOptions = KeyRangeInput & ChangeOptions

export const validChangesOptions = is.options<ChangesOptions>({
  ...keyRangeShape,
  from: is.uint64,
  kind: is.oneOf('raw', 'txn'),
  retention: is.object<ChangeRetention>({
    name: is.satisfying(
      'a string of 1 to 256 characters',
      (name) => typeof name === 'string' && /^.{1,256}$/s.test(name),
    ),
    ttlSeconds: is.integer(1),
  }),
  signal: is.abortSignal,
  maxBufferBytes: is.integer(0),
  maxSpillBytes: is.integer(0),
  checkpointIntervalMs: is.number(0),
  lowLatency: is.boolean,
})

export const defaultChangeBufferBytes = 64 * 1024 * 1024
export const defaultMaxSpillBytes = 4 * 1024 ** 3
export const defaultCheckpointIntervalMs = 1000

/**
 * A change feed for a key range. Each iteration starts again at `from`. Leaving the loop releases all resources.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { StorageNode } from '@stratakv/server'
 *
 * // An embedded node has the same methods as a client.
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 * const { timestamp } = await node.snapshot()
 * await node.txn((txn) => txn.put('city/ulm', '126000'))
 *
 * for await (const { key } of node.changes({ prefix: 'city/', from: timestamp })) {
 *   assert.equal(new TextDecoder().decode(key), 'city/ulm')
 *   break // ends the feed
 * }
 * ```
 */
export interface Changes extends AsyncIterable<Change> {
  /**
   * Yields the same changes in batches, each with a checkpoint. Use it to resume after a restart, or for high
   * throughput.
   */
  batches(): AsyncIterable<ChangeBatch>
}
