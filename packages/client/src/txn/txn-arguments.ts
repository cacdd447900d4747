import { is, type Shape } from '@stratakv/core/internal'
import { validReadFrom } from '../follower-reader.ts'
import type { BackgroundTasksOptions } from './background-tasks.ts'
import { managedLockTtlMs } from './commit-plan.ts'
import type { LockResolverOptions } from './lock-resolver.ts'
import type { ResolveLocksOptions } from './scan-and-resolve-locks.ts'
import type { RunOptions, SnapshotAtOptions, TxnClientOptions } from './txn-client.ts'

/** Rejects generator functions: their body would never run, and an empty transaction would be committed. */
export const validTxnCallback = is.satisfying(
  'a function that is not a generator',
  (value) => typeof value === 'function' && !Object.prototype.toString.call(value).includes('Generator'),
)

const beginShape: Shape<Omit<RunOptions, 'lockAfterConflicts'>> = {
  mode: is.oneOf('optimistic', 'pessimistic'),
  signal: is.abortSignal,
  lockWaitTimeoutMs: is.number(0),
  onLockWait: is.function,
  lockTtlMs: is.integer(1, managedLockTtlMs),
  asyncCommit: is.boolean,
  onePhaseCommit: is.boolean,
  maxEntries: is.integer(0),
  maxEntryBytes: is.integer(0),
  maxTransactionBytes: is.integer(0),
}
export const validBeginOptions = is.options<Omit<RunOptions, 'lockAfterConflicts'>>(beginShape)
export const validRunOptions = is.options<RunOptions>({ ...beginShape, lockAfterConflicts: is.integer(1) })

export const validSnapshotOptions = is.options<SnapshotAtOptions>({
  at: is.uint64,
  ageMs: is.number(0),
  isolation: is.oneOf('si', 'rc'),
  readFrom: validReadFrom,
  signal: is.abortSignal,
})

export const validResolveLocksOptions = is.options<ResolveLocksOptions>({
  signal: is.abortSignal,
  // ScanLockRequest.limit has 32 bits.
  pageSize: is.integer(1, 2 ** 32 - 1),
  force: is.boolean,
})

export const validTxnClientOptions = is.options<TxnClientOptions>({
  maxBackoffMs: is.number(0),
  background: is.object<BackgroundTasksOptions>({ maxTasks: is.integer(0), closeTimeoutMs: is.number(0) }),
  lockResolver: is.object<LockResolverOptions>({ resolvedCacheSize: is.integer(0) }),
})
