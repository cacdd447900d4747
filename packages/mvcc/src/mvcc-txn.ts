import type { KeyChange, Timestamp } from '@stratakv/core'
import { appendTs } from './key.ts'
import { encodeLock, type Lock } from './lock-record.ts'
import { createWrite, encodeWrite, type Write, writeKindOf } from './write-record.ts'

/** A lock of an async or one-phase commit that is not written yet, because its commit timestamp is not known. */
interface DeferredLock {
  readonly key: Uint8Array
  readonly lock: Lock
  /** The key has a pessimistic lock, which the commit has to remove. */
  readonly replacesPessimistic: boolean
  readonly lastChangeTs: Timestamp | undefined
}

/**
 * Collects the changes that a command makes for one transaction, in the form that the engine accepts. Keys are encoded.
 * Keys and values are not copied, so do not modify them until the changes are applied.
 */
export class MvccTxn {
  readonly startTs: Timestamp
  /**
   * The highest timestamp of a record that a prewrite has found above the transaction's own timestamps, without a
   * conflict; 0 if there is none. The transaction has to commit above it, although its client does not know it.
   */
  newerWriteTs: Timestamp = 0n
  private pending: KeyChange[] = []
  private deferred: DeferredLock[] = []
  private bytes = 0

  constructor(startTs: Timestamp) {
    this.startTs = startTs
  }

  get changes(): readonly KeyChange[] {
    return this.pending
  }

  /** Bytes of keys and values collected so far. */
  get writeBytes(): number {
    return this.bytes
  }

  get isEmpty(): boolean {
    return this.pending.length === 0
  }

  get hasDeferredLocks(): boolean {
    return this.deferred.length > 0
  }

  putLock(key: Uint8Array, lock: Lock): void {
    this.put('lock', key, encodeLock(lock))
  }

  unlock(key: Uint8Array): void {
    this.delete('lock', key)
  }

  putWrite(key: Uint8Array, commitTs: Timestamp, write: Write): void {
    this.put('write', appendTs(key, commitTs), encodeWrite(write))
  }

  deleteWrite(key: Uint8Array, commitTs: Timestamp): void {
    this.delete('write', appendTs(key, commitTs))
  }

  putValue(key: Uint8Array, startTs: Timestamp, value: Uint8Array): void {
    this.put('default', appendTs(key, startTs), value)
  }

  deleteValue(key: Uint8Array, startTs: Timestamp): void {
    this.delete('default', appendTs(key, startTs))
  }

  /** Defers a lock until {@link commitDeferred}, {@link putAsyncCommitLocks} or {@link putDeferredLocks} is called. */
  deferLock(key: Uint8Array, lock: Lock, replacesPessimistic: boolean, lastChangeTs?: Timestamp): void {
    this.deferred.push({ key, lock, replacesPessimistic, lastChangeTs })
  }

  /**
   * Completes a one-phase commit: the deferred locks become commit records, without ever having been written as locks.
   * A pessimistic lock is removed before the commit record is put, whereas a two-phase commit removes its lock
   * afterwards. CDC uses this order to distinguish one-phase from two-phase commits.
   */
  commitDeferred(commitTs: Timestamp): void {
    for (const { key, lock, replacesPessimistic, lastChangeTs } of this.deferred) {
      if (replacesPessimistic) this.unlock(key)
      this.putWrite(key, commitTs, createWrite(writeKindOf(lock.kind), lock.startTs, lock.shortValue, lastChangeTs))
    }
    this.deferred = []
  }

  /** Completes the prewrite of an async commit. `minCommitTs` must be above the `closedTs` of the deferred locks. */
  putAsyncCommitLocks(minCommitTs: Timestamp): void {
    for (const { key, lock } of this.deferred) this.putLock(key, { ...lock, minCommitTs, closedTs: 0n })
    this.deferred = []
  }

  /**
   * Falls back from async or one-phase commit: the deferred locks become ordinary locks, which the client commits in a
   * second phase.
   */
  putDeferredLocks(): void {
    for (const { key, lock } of this.deferred) this.putLock(key, { ...lock, useAsyncCommit: false, secondaries: [] })
    this.deferred = []
  }

  /** Discards all collected changes. */
  clear(): void {
    this.pending = []
    this.deferred = []
    this.bytes = 0
  }

  private put(cf: KeyChange['cf'], key: Uint8Array, value: Uint8Array): void {
    this.pending.push({ type: 'put', cf, key, value })
    this.bytes += key.length + value.length
  }

  private delete(cf: KeyChange['cf'], key: Uint8Array): void {
    this.pending.push({ type: 'delete', cf, key })
    this.bytes += key.length
  }
}
