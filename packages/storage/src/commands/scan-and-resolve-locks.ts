import {
  chain,
  type KeyChange,
  KiB,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  maxTimestamp,
  runSteps,
  type Steps,
  type Timestamp,
} from '@stratakv/core'
import { type Lock, type LockKind, lockScanSteps, type MvccReader, MvccTxn, withReader } from '@stratakv/mvcc'
import type { CommandEnv, ReleasedLocks, WriteCommand, WriteResult } from '../command.ts'
import { finalResult } from './txn-command.ts'

/** Number of locks that are scanned, latched and resolved per batch. */
export const resolveBatchLockCount = 256
/**
 * Soft limit on the size of one write: the changes for the last lock may exceed it. Small writes let other commands run
 * in between.
 */
export const maxResolveWriteBytes = KiB(32)

export interface ScannedLock {
  /** Encoded key. */
  readonly key: Uint8Array
  readonly kind: LockKind
  readonly startTs: Timestamp
}

/** Specifies which locks of a region a command resolves, and how. */
export interface ScanAndResolveLocksSpec {
  readonly name: string
  readonly kv: KvContext
  /** Throws when the request is invalid. */
  validate?(env: CommandEnv): MaybePromise<void>
  accepts(lock: Lock): boolean
  /** Adds the changes for one lock to `txn`. The lock may have changed since it was found. */
  resolve(reader: MvccReader, txn: MvccTxn, lock: ScannedLock): Steps<unknown>
  /** Commit timestamp reported to the lock's waiters; 0 if its transaction did not commit. */
  commitTsOf(startTs: Timestamp): Timestamp
}

const noKeys: readonly Uint8Array[] = []

/**
 * Creates a command that scans the whole region for locks and resolves them. A read round without latches finds the
 * next `resolveBatchLockCount` locks. The following rounds latch these keys, read them again and resolve the locks.
 * After an error, locks resolved in earlier rounds stay resolved.
 */
export function scanAndResolveLocksCommand(spec: ScanAndResolveLocksSpec): WriteCommand<void> {
  return new ScanAndResolveLocksCommand(spec)
}

class ScanAndResolveLocksCommand implements WriteCommand<void> {
  readonly name: string
  readonly kv: KvContext
  // The number of locks is not known beforehand, but each write is limited to about this size.
  readonly writeBytes = maxResolveWriteBytes
  readonly purpose = 'release'
  readonly isHighPriority = true
  latchKeys: readonly Uint8Array[] = noKeys
  private readonly spec: ScanAndResolveLocksSpec
  /** The current batch of locks, in key order. Their keys are latched. */
  private batch: readonly ScannedLock[] = []
  private resolvedCount = 0
  /** Encoded key at which the next scan starts. */
  private nextScanKey: Uint8Array = new Uint8Array(0)
  private scanHasMore = true

  constructor(spec: ScanAndResolveLocksSpec) {
    this.name = spec.name
    this.kv = spec.kv
    this.spec = spec
  }

  process(snapshot: KvSnapshot, env: CommandEnv): MaybePromise<WriteResult<void>> {
    if (this.resolvedCount === this.batch.length)
      return chain(this.spec.validate?.(env), () => runSteps(this.scanBatch(snapshot)))
    return withReader(snapshot, snapshot.locks, (reader) => this.resolve(reader))
  }

  private *scanBatch(snapshot: KvSnapshot): Steps<WriteResult<void>> {
    const scan = {
      start: this.nextScanKey,
      end: snapshot.region.endKey,
      maxTs: maxTimestamp,
      limit: resolveBatchLockCount,
      accepts: (lock: Lock) => this.spec.accepts(lock),
    }
    const { locks, hasMore } = yield* lockScanSteps(snapshot, scan, snapshot.locks)
    this.batch = locks.map(({ key, lock }) => ({ key, kind: lock.kind, startTs: lock.startTs }))
    this.resolvedCount = 0
    this.scanHasMore = hasMore
    const last = this.batch.at(-1)
    if (last === undefined) return finalResult([], undefined)
    // In bytewise order, the next possible key is the last one with a zero appended.
    this.nextScanKey = new Uint8Array(last.key.length + 1)
    this.nextScanKey.set(last.key)
    this.latchKeys = this.batch.map(({ key }) => key)
    return { changes: [], response: undefined, continue: true }
  }

  private *resolve(reader: MvccReader): Steps<WriteResult<void>> {
    const changes: KeyChange[] = []
    const released: ReleasedLocks[] = []
    let writeBytes = 0
    while (this.resolvedCount < this.batch.length && writeBytes < maxResolveWriteBytes) {
      const lock = this.batch[this.resolvedCount++]!
      const txn = new MvccTxn(lock.startTs)
      yield* this.spec.resolve(reader, txn, lock)
      changes.push(...txn.changes)
      released.push({ startTs: lock.startTs, commitTs: this.spec.commitTsOf(lock.startTs), changes: txn.changes })
      writeBytes += txn.writeBytes
    }
    if (this.resolvedCount < this.batch.length) return { changes, released, response: undefined, continue: true }
    this.latchKeys = noKeys
    return { changes, released, response: undefined, continue: this.scanHasMore }
  }
}
