import { type MemoryLock, maxTimestamp, type Steps, type Timestamp, wait } from '@stratakv/core'
import {
  AlreadyExistError,
  KeyIsLockedError,
  LockTypeNotMatchError,
  MvccWriteConflictError,
  PessimisticLockRolledBackError,
} from '../errors.ts'
import { decodeKey } from '../key.ts'
import { lockInfo } from '../lock-info.ts'
import type { Lock } from '../lock-record.ts'
import type { MvccReader } from '../reader.ts'
import type { VersionedWrite } from '../write-record.ts'
import { maxTimestampOf, type TxnConcurrencyControl } from './prewrite.ts'

/** What to return for each locked key (kvrpcpb's `check_existence` and `return_values`). */
export type LockReturnMode = 'nothing' | 'existence' | 'value'

/** Properties shared by all keys of one lock request. */
export interface PessimisticLockProperties {
  readonly startTs: Timestamp
  /** Raw key. */
  readonly primary: Uint8Array
  readonly lockTtlMs: number
  /** The transaction has seen all commits up to this timestamp. A newer version of a key is a conflict. */
  readonly forUpdateTs: Timestamp
  readonly minCommitTs: Timestamp
  readonly returns: LockReturnMode
  /** Do not acquire a new lock on a key that has no value. Default: false. */
  readonly locksOnlyIfExists?: boolean
  /**
   * Lock a key that has a version newer than `forUpdateTs` instead of throwing MvccWriteConflictError (TiKV's
   * `allow_lock_with_conflict`, for fair locking). Default: false.
   */
  readonly allowsConflict?: boolean
}

export interface PessimisticLockOutcome {
  /**
   * The lock that the caller must store, in memory or on disk. `undefined` if the transaction already holds the lock,
   * or if `locksOnlyIfExists` is set and the key has no value.
   */
  readonly lock: MemoryLock | undefined
  /** Always false if neither existence nor the value was requested. */
  readonly exists: boolean
  /** `undefined` if the key has no value or the value was not requested. */
  readonly value: Uint8Array | undefined
  /**
   * Set if the key was locked despite a conflict: the lock's for_update_ts, which is above the requested one. `exists`
   * and `value` are then always set, and describe the newest version.
   */
  readonly conflictTs?: Timestamp
}

/**
 * Checks whether a transaction can acquire a pessimistic lock on one key. The caller stores the returned lock.
 *
 * @param key encoded
 * @param mustNotExist the client is going to insert the key
 * @throws KeyIsLockedError, LockTypeNotMatchError, MvccWriteConflictError, PessimisticLockRolledBackError,
 * AlreadyExistError
 */
export function* acquirePessimisticLock(
  reader: MvccReader,
  properties: PessimisticLockProperties,
  concurrencyControl: Pick<TxnConcurrencyControl, 'updateMaxTs'>,
  key: Uint8Array,
  mustNotExist: boolean,
): Steps<PessimisticLockOutcome> {
  const { startTs, forUpdateTs, returns, locksOnlyIfExists = false } = properties
  const needsData = mustNotExist || locksOnlyIfExists || returns !== 'nothing'
  // Reading the key's data counts as a read at `forUpdateTs`, so later async or one-phase commits must get a higher
  // commit timestamp.
  if (needsData) concurrencyControl.updateMaxTs(forUpdateTs)

  const existingLock = yield* wait(reader.loadLock(key))
  if (existingLock !== undefined) {
    if (existingLock.startTs !== startTs) throw new KeyIsLockedError(lockInfo(key, existingLock))
    if (existingLock.kind !== 'pessimistic') throw new LockTypeNotMatchError(startTs, decodeKey(key), false)
    // A retry must report the conflict again, because the client may have missed the first response.
    if (properties.allowsConflict && existingLock.forUpdateTs > forUpdateTs) {
      const newestData = yield* reader.dataWriteSteps(key, maxTimestamp)
      if (mustNotExist && newestData?.write.kind === 'put') throw new AlreadyExistError(decodeKey(key))
      const outcome = yield* buildOutcome(reader, key, 'value', newestData, undefined)
      return { ...outcome, conflictTs: existingLock.forUpdateTs }
    }
    // The lock rules out a conflict only above its own for_update_ts. The client may not know that it has this lock: a
    // request that it has abandoned can succeed later.
    if (existingLock.forUpdateTs > forUpdateTs) {
      const newestData = yield* reader.dataWriteSteps(key, maxTimestamp)
      if (newestData !== undefined && newestData.commitTs > forUpdateTs) {
        const { write, commitTs } = newestData
        throw new MvccWriteConflictError(startTs, write.startTs, commitTs, decodeKey(key), properties.primary)
      }
    }
    // The request that acquired the lock may not have checked for existence (tikv#14037).
    const dataWrite = needsData ? yield* reader.dataWriteSteps(key, forUpdateTs) : undefined
    if (mustNotExist && dataWrite?.write.kind === 'put') throw new AlreadyExistError(decodeKey(key))
    return yield* buildOutcome(reader, key, returns, dataWrite, updatedLock(properties, existingLock))
  }

  const newest = yield* wait(reader.seekWrite(key, maxTimestamp))
  if (newest === undefined) {
    return { lock: locksOnlyIfExists ? undefined : newLock(properties), exists: false, value: undefined }
  }
  if (newest.commitTs > forUpdateTs) return yield* lockWithConflict(reader, properties, key, mustNotExist, newest)
  yield* checkNotFinished(reader, properties, key, newest)
  // `checkNotFinished` may have moved the reader's cursor. That is harmless because `newestDataSteps` seeks again if it
  // needs the cursor.
  const dataWrite = needsData ? yield* reader.newestDataSteps(key, newest) : undefined
  if (mustNotExist && dataWrite?.write.kind === 'put') throw new AlreadyExistError(decodeKey(key))
  const takesLock = !locksOnlyIfExists || dataWrite?.write.kind === 'put'
  return yield* buildOutcome(reader, key, returns, dataWrite, takesLock ? newLock(properties) : undefined)
}

/** Locks a key whose newest record is above `forUpdateTs`, if the request allows that. @throws MvccWriteConflictError */
function* lockWithConflict(
  reader: MvccReader,
  properties: PessimisticLockProperties,
  key: Uint8Array,
  mustNotExist: boolean,
  newest: VersionedWrite,
): Steps<PessimisticLockOutcome> {
  const { startTs, primary, allowsConflict, locksOnlyIfExists } = properties
  const { commitTs } = newest
  // No commit timestamp could follow the highest timestamp.
  if (allowsConflict && commitTs < maxTimestamp) {
    yield* checkNotFinished(reader, properties, key, newest)
    const dataWrite = yield* reader.newestDataSteps(key, newest)
    // Without a lock, the client must not act on a version that is newer than its for_update_ts.
    if (dataWrite?.write.kind === 'put' ? !mustNotExist : !locksOnlyIfExists) {
      const minCommitTs = maxTimestampOf(properties.minCommitTs, commitTs + 1n)
      const lock = { ...newLock(properties), forUpdateTs: commitTs, minCommitTs }
      const { exists, value } = yield* buildOutcome(reader, key, 'value', dataWrite, lock)
      return { lock, exists, value, conflictTs: commitTs }
    }
  }
  throw new MvccWriteConflictError(startTs, newest.write.startTs, commitTs, decodeKey(key), primary)
}

/**
 * Rejects a stale lock request from a transaction that was already committed or rolled back on this key. The lock would
 * remain until its TTL expires, and would let a prewrite commit the key a second time.
 */
function* checkNotFinished(
  reader: MvccReader,
  { startTs, primary }: PessimisticLockProperties,
  key: Uint8Array,
  newest: VersionedWrite,
): Steps<void> {
  if (newest.commitTs < startTs) return
  const record = yield* reader.commitRecordSteps(key, startTs)
  if (record.type === 'none') return
  if (record.type === 'record' && record.write.kind !== 'rollback')
    throw new MvccWriteConflictError(startTs, startTs, record.commitTs, decodeKey(key), primary)
  throw new PessimisticLockRolledBackError(startTs, decodeKey(key))
}

function* buildOutcome(
  reader: MvccReader,
  key: Uint8Array,
  returns: LockReturnMode,
  dataWrite: VersionedWrite | undefined,
  lock: MemoryLock | undefined,
): Steps<PessimisticLockOutcome> {
  if (returns === 'nothing' || dataWrite?.write.kind !== 'put') return { lock, exists: false, value: undefined }
  const value = returns === 'value' ? yield* wait(reader.loadValue(key, dataWrite.write)) : undefined
  return { lock, exists: true, value }
}

function newLock(properties: PessimisticLockProperties): MemoryLock {
  const { primary, startTs, lockTtlMs, forUpdateTs, minCommitTs } = properties
  return { primary, startTs, ttlMs: lockTtlMs, forUpdateTs, minCommitTs }
}

/**
 * Returns the lock that replaces the transaction's existing lock, or `undefined` if the request's `forUpdateTs` is not
 * newer (a duplicate or stale request).
 */
function updatedLock(properties: PessimisticLockProperties, existingLock: Lock): MemoryLock | undefined {
  if (properties.forUpdateTs <= existingLock.forUpdateTs) return undefined
  const lock = newLock(properties)
  // Heartbeats and readers may have raised the TTL and `minCommitTs` without the client's knowledge. Keep the higher
  // values (TiKV 6.1 does not).
  return {
    ...lock,
    ttlMs: Math.max(lock.ttlMs, existingLock.ttlMs),
    minCommitTs: maxTimestampOf(lock.minCommitTs, existingLock.minCommitTs),
  }
}
