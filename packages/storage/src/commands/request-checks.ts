/*
 * Checks of the timestamps and keys that a transactional command stores. docs/request-limits.md lists them by command.
 */

import { chain, type KvContext, keyInRange, type MaybePromise, type Modify, type Timestamp } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { encodeKey, InvalidTxnRequestError, type MvccError, MvccKeyTooLargeError, type MvccTxn } from '@stratakv/mvcc'
import type { CommandEnv } from '../command.ts'
import { PdUnreachableError } from '../errors.ts'

/**
 * Rejects a timestamp that PD cannot have issued. A record in the future would make every write of its key conflict, GC
 * would never remove it, and a rebuild of PD would take it for the cluster's time.
 * @throws InvalidTxnRequestError; a RegionError if only PD could tell, and it does not respond
 */
export function checkStoredTimestamp(timestamp: Timestamp, kv: KvContext, env: CommandEnv): MaybePromise<void> {
  return chain(env.concurrency.timestamps.checkLimit(timestamp), (result) => {
    if (result === 'unconfirmed') throw new PdUnreachableError(kv.regionId)
    if (result === 'future')
      throw overLimit(
        'timestamp',
        new InvalidTxnRequestError(`timestamp ${timestamp} is in the future: use timestamps that PD has issued`),
      )
  })
}

/** Returns the reason why no transaction can lock this encoded key, if there is one. */
export function storedKeyError(key: Uint8Array, { maxKeyBytes, rawKeys }: CommandEnv): MvccError | undefined {
  if (key.length > maxKeyBytes) return new MvccKeyTooLargeError(key.length, maxKeyBytes)
  if (rawKeys !== undefined && keyInRange(key, rawKeys.start, rawKeys.end))
    return new InvalidTxnRequestError('a transaction cannot use a key of the raw API')
  return undefined
}

/** Checks an encoded key that gets a lock or a write record. @throws MvccKeyTooLargeError, InvalidTxnRequestError */
export function checkStoredKey(key: Uint8Array, env: CommandEnv): void {
  const error = storedKeyError(key, env)
  if (error !== undefined) throw error
}

/**
 * Checks an unencoded key that a lock refers to. A resolver must be able to roll the transaction back on it.
 * @throws MvccKeyTooLargeError, InvalidTxnRequestError
 */
export function checkReferencedKey(key: Uint8Array, env: CommandEnv): void {
  // Encoding keeps the first byte and adds less than this, so most keys need not be encoded.
  const error = storedKeyError(2 * key.length + 9 <= env.maxKeyBytes ? key : encodeKey(key), env)
  if (error !== undefined) throw overLimit('referenced-key', error)
}

/**
 * True if the changes to one key record a rollback without removing a lock. The key and the timestamp then come from the
 * request alone. A lock can always be removed, even if it exceeds the current limits.
 */
export function isRollbackWithoutLock({ changes }: { readonly changes: readonly Modify[] }): boolean {
  return changes.some(({ cf }) => cf === 'write') && !changes.some(({ type, cf }) => type === 'delete' && cf === 'lock')
}

/**
 * Checks the rollback record, if any, that `txn` writes for a transaction that has not locked `key`.
 * @throws the errors of {@link checkStoredKey} and {@link checkStoredTimestamp}
 */
export function checkRollbackRecord(txn: MvccTxn, key: Uint8Array, kv: KvContext, env: CommandEnv): MaybePromise<void> {
  if (!isRollbackWithoutLock(txn)) return
  if (txn.startTs === 0n)
    throw overLimit('timestamp', new InvalidTxnRequestError('a rollback requires a start version'))
  checkStoredKey(key, env)
  return checkStoredTimestamp(txn.startTs, kv, env)
}
