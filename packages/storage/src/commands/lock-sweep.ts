import {
  type KeyChange,
  KiB,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  maxTimestamp,
  type Timestamp,
} from '@stratakv/core'
import {
  type Lock,
  type LockKind,
  lockScanSteps,
  type MvccReader,
  MvccTxn,
  runSteps,
  type Steps,
  withReader,
} from '@stratakv/mvcc'
import type { CommandEnv, ReleasedLocks, WriteCommand, WriteResult } from '../command.ts'
import { done } from './txn-command.ts'

/** Number of locks that are scanned, latched and resolved per batch. */
export const resolveBatchLockCount = 256
/**
 * Soft limit on the size of one write, which the last lock may exceed. Small writes let other commands run in between.
 */
export const maxResolveWriteBytes = KiB(32)

export interface FoundLock {
  /** Encoded key. */
  readonly key: Uint8Array
  readonly kind: LockKind
  readonly startTs: Timestamp
}

/** Specifies which locks of a region a command resolves, and how. */
export interface LockSweep {
  readonly name: string
  readonly kv: KvContext
  /** Throws when the request is invalid. */
  check?(): void
  accepts(lock: Lock): boolean
  /** Adds the changes for one lock to `txn`. The lock may have changed since it was found. */
  resolve(reader: MvccReader, txn: MvccTxn, lock: FoundLock): Steps<unknown>
  /** Commit timestamp reported to the lock's waiters; 0 if its transaction did not commit. */
  commitTsOf(startTs: Timestamp): Timestamp
}

const noKeys: readonly Uint8Array[] = []

/**
 * Creates a command that scans the whole region for locks and resolves them. A read round without latches finds the
 * next `resolveBatchLockCount` locks. The following rounds latch these keys, read them again and resolve the locks.
 * After an error, locks resolved in earlier rounds stay resolved.
 */
export function lockSweepCommand(sweep: LockSweep): WriteCommand<void> {
  return new LockSweepCommand(sweep)
}

class LockSweepCommand implements WriteCommand<void> {
  readonly name: string
  readonly kv: KvContext
  // The number of locks is not known beforehand, but each write is limited to about this size.
  readonly writeBytes = maxResolveWriteBytes
  readonly purpose = 'release'
  readonly isHighPriority = true
  latchKeys: readonly Uint8Array[] = noKeys
  private readonly sweep: LockSweep
  /** The current batch of locks, in key order. Their keys are latched. */
  private found: readonly FoundLock[] = []
  private resolvedCount = 0
  /** Encoded key at which the next scan starts. */
  private searchFrom: Uint8Array = new Uint8Array(0)
  private searchHasMore = true

  constructor(sweep: LockSweep) {
    this.name = sweep.name
    this.kv = sweep.kv
    this.sweep = sweep
  }

  process(snapshot: KvSnapshot, _env: CommandEnv): MaybePromise<WriteResult<void>> {
    this.sweep.check?.()
    if (this.resolvedCount === this.found.length) return runSteps(this.search(snapshot))
    return withReader(snapshot, snapshot.locks, (reader) => this.resolve(reader))
  }

  private *search(snapshot: KvSnapshot): Steps<WriteResult<void>> {
    const scan = {
      start: this.searchFrom,
      end: snapshot.region.endKey,
      maxTs: maxTimestamp,
      limit: resolveBatchLockCount,
      accepts: (lock: Lock) => this.sweep.accepts(lock),
    }
    const { locks, hasMore } = yield* lockScanSteps(snapshot, scan, snapshot.locks)
    this.found = locks.map(({ key, lock }) => ({ key, kind: lock.kind, startTs: lock.startTs }))
    this.resolvedCount = 0
    this.searchHasMore = hasMore
    const last = this.found.at(-1)
    if (last === undefined) return done([], undefined)
    // In bytewise order, the next possible key is the last one with a zero appended.
    this.searchFrom = new Uint8Array(last.key.length + 1)
    this.searchFrom.set(last.key)
    this.latchKeys = this.found.map(({ key }) => key)
    return { changes: [], response: undefined, continue: true }
  }

  private *resolve(reader: MvccReader): Steps<WriteResult<void>> {
    const changes: KeyChange[] = []
    const released: ReleasedLocks[] = []
    let writeBytes = 0
    while (this.resolvedCount < this.found.length && writeBytes < maxResolveWriteBytes) {
      const lock = this.found[this.resolvedCount++]!
      const txn = new MvccTxn(lock.startTs)
      yield* this.sweep.resolve(reader, txn, lock)
      changes.push(...txn.changes)
      released.push({ startTs: lock.startTs, commitTs: this.sweep.commitTsOf(lock.startTs), changes: txn.changes })
      writeBytes += txn.writeBytes
    }
    if (this.resolvedCount < this.found.length) return { changes, released, response: undefined, continue: true }
    this.latchKeys = noKeys
    return { changes, released, response: undefined, continue: this.searchHasMore }
  }
}
