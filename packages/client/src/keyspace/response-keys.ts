import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { KeyspaceKeys } from './keyspace-keys.ts'

/** Strips the keyspace prefix from a pair. The value is not copied, so it may still point into the store's response. */
export function stripPair({ key, value, commitTs, error }: kvrpcpb.KvPair, keys: KeyspaceKeys): kvrpcpb.KvPair {
  return { key: keys.stripPrefix(key), value, commitTs, error: error && stripKeyError(error, keys) }
}

export function stripLock(lock: kvrpcpb.LockInfo, keys: KeyspaceKeys): kvrpcpb.LockInfo {
  return {
    ...lock,
    key: keys.stripPrefix(lock.key),
    primaryLock: keys.stripPrefix(lock.primaryLock),
    secondaries: lock.secondaries.map((key) => keys.stripPrefix(key)),
  }
}

/** Strips the keyspace prefix from all keys in a key error, so that errors report user keys. */
export function stripKeyError(error: kvrpcpb.KeyError, keys: KeyspaceKeys): kvrpcpb.KeyError {
  const { locked, conflict, alreadyExist, deadlock, commitTsExpired, txnNotFound } = error
  const { assertionFailed, primaryMismatch, txnLockNotFound, lockUpgradeConflict, sharedLockLost } = error
  const stripKey = <T extends { readonly key: Uint8Array }>(detail: T | undefined): T | undefined =>
    detail && { ...detail, key: keys.stripPrefix(detail.key) }
  return {
    ...error,
    locked: locked && stripLock(locked, keys),
    conflict: conflict && { ...stripKey(conflict)!, primary: keys.stripPrefix(conflict.primary) },
    alreadyExist: stripKey(alreadyExist),
    deadlock: deadlock && {
      ...deadlock,
      lockKey: keys.stripPrefix(deadlock.lockKey),
      deadlockKey: keys.stripPrefix(deadlock.deadlockKey),
      waitChain: deadlock.waitChain.map((wait) => stripKey(wait)!),
    },
    commitTsExpired: stripKey(commitTsExpired),
    txnNotFound: txnNotFound && { ...txnNotFound, primaryKey: keys.stripPrefix(txnNotFound.primaryKey) },
    assertionFailed: stripKey(assertionFailed),
    primaryMismatch: primaryMismatch && {
      ...primaryMismatch,
      lockInfo: primaryMismatch.lockInfo && stripLock(primaryMismatch.lockInfo, keys),
    },
    txnLockNotFound: stripKey(txnLockNotFound),
    lockUpgradeConflict: stripKey(lockUpgradeConflict),
    sharedLockLost: stripKey(sharedLockLost),
  }
}
