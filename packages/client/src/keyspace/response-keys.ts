import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { KeyspaceKeys } from './keyspace-keys.ts'

/** Strips the keyspace prefix from a pair. The value may still reference the store's message. */
export function stripPair({ key, value, commitTs, error }: kvrpcpb.KvPair, keys: KeyspaceKeys): kvrpcpb.KvPair {
  return { key: keys.strip(key), value, commitTs, error: error && stripKeyError(error, keys) }
}

export function stripLock(lock: kvrpcpb.LockInfo, keys: KeyspaceKeys): kvrpcpb.LockInfo {
  return {
    ...lock,
    key: keys.strip(lock.key),
    primaryLock: keys.strip(lock.primaryLock),
    secondaries: lock.secondaries.map((key) => keys.strip(key)),
  }
}

/** Strips the keyspace prefix from all keys in a key error, so that errors report user keys. */
export function stripKeyError(error: kvrpcpb.KeyError, keys: KeyspaceKeys): kvrpcpb.KeyError {
  const { locked, conflict, alreadyExist, deadlock, commitTsExpired, txnNotFound } = error
  const { assertionFailed, primaryMismatch, txnLockNotFound, lockUpgradeConflict, sharedLockLost } = error
  const key = <T extends { readonly key: Uint8Array }>(detail: T | undefined): T | undefined =>
    detail && { ...detail, key: keys.strip(detail.key) }
  return {
    ...error,
    locked: locked && stripLock(locked, keys),
    conflict: conflict && { ...key(conflict)!, primary: keys.strip(conflict.primary) },
    alreadyExist: key(alreadyExist),
    deadlock: deadlock && {
      ...deadlock,
      lockKey: keys.strip(deadlock.lockKey),
      deadlockKey: keys.strip(deadlock.deadlockKey),
      waitChain: deadlock.waitChain.map((wait) => key(wait)!),
    },
    commitTsExpired: key(commitTsExpired),
    txnNotFound: txnNotFound && { ...txnNotFound, primaryKey: keys.strip(txnNotFound.primaryKey) },
    assertionFailed: key(assertionFailed),
    primaryMismatch: primaryMismatch && {
      ...primaryMismatch,
      lockInfo: primaryMismatch.lockInfo && stripLock(primaryMismatch.lockInfo, keys),
    },
    txnLockNotFound: key(txnLockNotFound),
    lockUpgradeConflict: key(lockUpgradeConflict),
    sharedLockLost: key(sharedLockLost),
  }
}
