import type { Timestamp } from '@stratakv/core'

/**
 * The transaction stage of a change (`cdcpb.Event.LogType`).
 * - `prewrite`: a transaction has locked the key and is about to change it.
 * - `commit`: the transaction of an earlier `prewrite` is committed. This row repeats the value only if it is a
 *   short value (inlined in the write record).
 * - `rollback`: the transaction of an earlier `prewrite` was rolled back.
 * - `committed`: a self-contained change without a `prewrite`: a raw write, a one-phase commit, or a change committed
 *   before the subscription.
 */
export type ChangeStage = 'prewrite' | 'commit' | 'rollback' | 'committed'

/** A change of one key. The row owns its buffers. */
export interface ChangeRow {
  readonly stage: ChangeStage
  /** `undefined` in a rollback. */
  readonly operation: 'put' | 'delete' | undefined
  /** The user's key, not memcomparable-encoded. In API V2 it begins with the mode and the keyspace. */
  readonly key: Uint8Array
  readonly startTs: Timestamp
  /** 0 in a prewrite and in a rollback. */
  readonly commitTs: Timestamp
  /** Empty for a delete, and for a commit whose value is not a short value. */
  readonly value: Uint8Array
  /** Expiry time of a raw key, in Unix seconds. 0 means that it never expires. */
  readonly expiresAtUnixSeconds: number
  /**
   * The timestamp at which to read the old value. `undefined` if the row has no old value, or if the old value is
   * already loaded.
   */
  readonly oldValueTs: Timestamp | undefined
  /** `undefined` if the key did not exist before, or if the subscriber did not request old values. */
  readonly oldValue: Uint8Array | undefined
}

/** Approximate per-row overhead in memory and on the wire. */
const rowOverheadBytes = 128

export function rowBytes({ key, value, oldValue }: ChangeRow): number {
  return rowOverheadBytes + key.length + value.length + (oldValue?.length ?? 0)
}

export const noBytes: Uint8Array = new Uint8Array(0)

/** Copies the bytes. Does not use `slice()`, because on a Buffer that method returns a view instead of a copy. */
export function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(bytes.length)
  copy.set(bytes)
  return copy
}
