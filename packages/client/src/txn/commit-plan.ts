import type { Mutation } from './mem-buffer.ts'

/**
 * Soft limit on the size of keys and values per prewrite, commit or rollback request. The key that reaches the limit is
 * still included (client-go's txnCommitBatchSize).
 */
export const maxBatchBytes = 16 * 1024
/**
 * Limits for async commit (client-go's defaults). The primary's lock lists all other keys, so the number and total size
 * of the keys are limited.
 */
const maxAsyncCommitKeyCount = 256
const maxAsyncCommitKeyBytes = 4096
/** Limits for one-phase commit. The store holds the latches of all keys, and writes them in one Raft entry. */
const maxOnePhaseKeyCount = 4096
const maxOnePhaseBytes = 1024 * 1024

/** Minimum lock TTL. A small transaction commits well within it. */
export const minLockTtlMs = 3000
/**
 * A heartbeat sets the lock TTL to the transaction's age plus this value. This value also caps the TTL that is derived
 * from the transaction's size (client-go's ManagedLockTTL).
 */
export const managedLockTtlMs = 20_000
/** Heartbeats stop at this transaction age, so that a hung client cannot block others forever. */
export const maxTransactionAgeMs = 3_600_000
/** Lock TTL for a 1 MiB transaction. The TTL grows with the square root of the transaction's size. */
const lockTtlFactorMs = 6000

export interface CommitPlan {
  /** All mutations. `check-not-exists` mutations are only prewritten, never committed. */
  readonly mutations: readonly Mutation[]
  /** The primary key, whose lock determines the status of the transaction. */
  readonly primary: Uint8Array
  /** The other keys that get locks. */
  readonly secondaries: readonly Uint8Array[]
  /** True if async commit is possible: all keys get locks, and they fit in the primary lock's list of secondaries. */
  readonly fitsAsyncCommit: boolean
  /** True if one-phase commit is possible, provided that all keys are in one region. */
  readonly fitsOnePhase: boolean
  /** Size of all keys and values, in bytes. */
  readonly bytes: number
}

/**
 * Plans the commit of `mutations`, which must not be empty. The primary is the first key that gets a lock, or the first
 * key if none does.
 */
export function planCommit(mutations: readonly Mutation[]): CommitPlan {
  const lockingMutations = mutations.filter(writesLock)
  const primary = (lockingMutations[0] ?? mutations[0]!).key
  const secondaries = lockingMutations.slice(1).map(({ key }) => key)
  let keyBytes = 0
  let bytes = 0
  for (const { key, value } of mutations) {
    keyBytes += key.length
    bytes += key.length + value.length
  }
  // A `check-not-exists` mutation writes no lock, so it has nowhere to record its min_commit_ts.
  const locksAll = lockingMutations.length === mutations.length
  const fitsAsyncCommit = locksAll && mutations.length <= maxAsyncCommitKeyCount && keyBytes <= maxAsyncCommitKeyBytes
  // A single mutation cannot be split anyway.
  const fitsOnePhase =
    locksAll && mutations.length <= maxOnePhaseKeyCount && (bytes <= maxOnePhaseBytes || mutations.length === 1)
  return { mutations, primary, secondaries, fitsAsyncCommit, fitsOnePhase, bytes }
}

export function writesLock({ kind }: Mutation): boolean {
  return kind !== 'check-not-exists'
}

/**
 * Computes the lock TTL. It is measured from the start timestamp, so the transaction's current age (`ageMs`) is added.
 */
export function lockTtlMs(bytes: number, ageMs: number): number {
  const sizeBasedTtlMs = bytes < maxBatchBytes ? minLockTtlMs : Math.floor(lockTtlFactorMs * Math.sqrt(bytes / 2 ** 20))
  return Math.min(Math.max(sizeBasedTtlMs, minLockTtlMs), managedLockTtlMs) + Math.ceil(ageMs)
}

/** Splits the mutations of one region into requests, in order. `indexes` selects them from `mutations`. */
export function splitBatches(mutations: readonly Mutation[], indexes: readonly number[]): number[][] {
  const batches: number[][] = []
  let batch: number[] = []
  let bytes = 0
  for (const index of indexes) {
    const { key, value } = mutations[index]!
    batch.push(index)
    bytes += key.length + value.length
    if (bytes >= maxBatchBytes) {
      batches.push(batch)
      batch = []
      bytes = 0
    }
  }
  if (batch.length > 0) batches.push(batch)
  return batches
}
