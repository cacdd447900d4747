import { is, type Timestamp } from '@stratakv/core'
import { type KeyRange, keyRangeShape } from '../bytes.ts'

/** Raw keys are written by `raw`, transactional ones by transactions. */
export type ChangeKind = 'raw' | 'txn'

/** A key that was written or deleted. Its bytes belong to the caller. */
export interface Change {
  readonly kind: ChangeKind
  readonly key: Uint8Array
  /** `undefined`: the key was deleted. */
  readonly value: Uint8Array | undefined
  /** When the change was committed. All changes of one transaction have the same timestamp. */
  readonly timestamp: Timestamp
  /** Identifies the transaction, because two of them can have the same commit timestamp. For a raw write it equals `timestamp`. */
  readonly startTimestamp: Timestamp
  /** When the value expires, in Unix seconds; 0 = never. Only raw values can expire. */
  readonly expiresAtUnixSeconds: number
}

/** Changes that follow each other. A transaction is never split over two batches. */
export interface ChangeBatch {
  /** In the order of their timestamps. Empty: time has passed, and nothing has changed. */
  readonly changes: readonly Change[]
  /**
   * Every change up to here, with this timestamp included, is in this batch or an earlier one. Save it when the work on the batch is done. The
   * next run continues there with `changes({ from: checkpoint })`.
   */
  readonly checkpoint: Timestamp
}

/** A consumer whose changes garbage collection keeps. */
export interface HistoryFor {
  /** Unique among the consumers of the cluster. */
  readonly name: string
  /** How long the changes stay after the iteration has ended. Whole seconds. */
  readonly seconds: number
}

/** Options of `TikvClient.changes`, beside the range of keys. */
export interface ChangeOptions {
  /**
   * Changes after this timestamp are wanted: the checkpoint of an earlier run, or the timestamp of a snapshot. Default: now.
   *
   * Stores take the timestamps of raw writes from a stock, so a raw write can have an earlier timestamp than one that was given out just before
   * it. To miss no raw write, read the keys after the first batch has come, instead of choosing a timestamp.
   */
  readonly from?: Timestamp | undefined
  /** Only changes of these keys. Default: of all keys that have a history, which raw keys have in API V2 only. */
  readonly kind?: ChangeKind | undefined
  /**
   * Keeps the changes that this consumer has not finished: those after the checkpoint of the last batch before it asked for another one.
   * So a consumer that saves each checkpoint can be away for `seconds` and then continue. Default: changes stay as long as the cluster's
   * garbage collection lets them, 10 minutes unless it is configured.
   */
  readonly keepFor?: HistoryFor | undefined
  /** Aborting ends the iteration with CallAbortedError. */
  readonly signal?: AbortSignal | undefined
  /**
   * Memory for changes that wait for other regions or for the caller, in bytes. At the limit the newest are dropped, and read again later. One
   * transaction may be larger. Default {@link defaultChangeBufferBytes}.
   */
  readonly maxBufferBytes?: number | undefined
  /**
   * When nothing changes, `batches()` gives an empty batch with a new checkpoint this often, in milliseconds. Default 1000. The first batch comes
   * as soon as all regions are followed.
   */
  readonly checkpointIntervalMs?: number | undefined
}

/** A range of keys and the other options of `TikvClient.changes`. */
export type ChangesOptions = KeyRange & ChangeOptions

export const validChangesOptions = is.options<ChangesOptions>({
  ...keyRangeShape,
  from: is.uint64,
  kind: is.oneOf('raw', 'txn'),
  keepFor: is.object<HistoryFor>({
    name: is.satisfying(
      'a string of 1 to 256 characters',
      (name) => typeof name === 'string' && /^.{1,256}$/s.test(name),
    ),
    seconds: is.integer(1),
  }),
  signal: is.abortSignal,
  maxBufferBytes: is.integer(0),
  checkpointIntervalMs: is.number(0),
})

export const defaultChangeBufferBytes = 64 * 1024 * 1024
export const defaultCheckpointIntervalMs = 1000

/**
 * The changes of a range of keys. Each loop over it begins anew at `from`. Leaving the loop frees everything.
 *
 * @example
 * for await (const { key, value } of client.changes({ prefix: 'city/' })) update(key, value)
 */
export interface Changes extends AsyncIterable<Change> {
  /** The same changes in batches, with a checkpoint after each. For callers that continue after a restart, and for many changes a second. */
  batches(): AsyncIterable<ChangeBatch>
}
