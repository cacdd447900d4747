import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { KeyspaceCodec } from './keyspace-codec.ts'

/** Strips the keyspace prefix from a pair. The value is not copied, so it may still point into the store's response. */
export function stripPair({ key, value, commitTs, error }: kvrpcpb.KvPair, codec: KeyspaceCodec): kvrpcpb.KvPair {
  return { key: codec.stripPrefix(key), value, commitTs, error: error && stripKeyError(error, codec) }
}

export function stripLock(lock: kvrpcpb.LockInfo, codec: KeyspaceCodec): kvrpcpb.LockInfo {
  return {
    ...lock,
    key: codec.stripPrefix(lock.key),
    primaryLock: codec.stripPrefix(lock.primaryLock),
    secondaries: lock.secondaries.map((key) => codec.stripPrefix(key)),
  }
}

/** Strips the keyspace prefix from all keys in a key error, so that errors report user keys. */
export function stripKeyError(error: kvrpcpb.KeyError, codec: KeyspaceCodec): kvrpcpb.KeyError {
  const { locked, conflict, alreadyExist, deadlock, commitTsExpired, txnNotFound } = error
  const { assertionFailed, primaryMismatch, txnLockNotFound, lockUpgradeConflict, sharedLockLost } = error
  const stripKey = <T extends { readonly key: Uint8Array }>(detail: T | undefined): T | undefined =>
    detail && { ...detail, key: codec.stripPrefix(detail.key) }

  return {
    ...error,
    locked: locked && stripLock(locked, codec),
    conflict: conflict && { ...stripKey(conflict)!, primary: codec.stripPrefix(conflict.primary) },
    alreadyExist: stripKey(alreadyExist),
    deadlock: deadlock && {
      ...deadlock,
      lockKey: codec.stripPrefix(deadlock.lockKey),
      deadlockKey: codec.stripPrefix(deadlock.deadlockKey),
      waitChain: deadlock.waitChain.map((wait) => stripKey(wait)!),
    },
    commitTsExpired: stripKey(commitTsExpired),
    txnNotFound: txnNotFound && { ...txnNotFound, primaryKey: codec.stripPrefix(txnNotFound.primaryKey) },
    assertionFailed: stripKey(assertionFailed),
    primaryMismatch: primaryMismatch && {
      ...primaryMismatch,
      lockInfo: primaryMismatch.lockInfo && stripLock(primaryMismatch.lockInfo, codec),
    },
    txnLockNotFound: stripKey(txnLockNotFound),
    lockUpgradeConflict: stripKey(lockUpgradeConflict),
    sharedLockLost: stripKey(sharedLockLost),
  }
}
