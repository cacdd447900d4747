import { is } from './arguments.ts'
import type { Instant } from './clock.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** A write was rejected because of the engine's compaction backlog. */
export interface AdmissionRejection {
  /** How long the client should wait before retrying. Always finite. If 0, the client uses its own backoff. */
  readonly retryAfterMs: number
}

/**
 * The purpose of a write. A `release` write commits, rolls back, checks or extends existing locks, so other
 * transactions may be waiting for it. It counts against the rate limit but is never delayed, because the write that
 * acquired the locks was already throttled. All other writes are `normal`.
 */
export type WritePurpose = 'normal' | 'release'

/**
 * Flow control for writes: decides whether a write may start while the engine has a compaction backlog. It never
 * accesses the engine's data.
 */
export interface WriteAdmission {
  /** Called before a command acquires its latches. A rejected command fails with a ServerIsBusyError. */
  admit(): 'admitted' | AdmissionRejection
  /**
   * Counts `writeBytes` against the write rate limit. Called once the size of the write is known and the command holds
   * its latches. Waits while writes are throttled, and rejects the write if waiting would hold the latches for too long
   * (the maximum wait never exceeds 10 seconds). Returns `'deadline'` when the deadline passes, or earlier if the wait
   * is certain to exceed the deadline. Call `refund` only if the result was `'charged'`.
   */
  charge(
    writeBytes: number,
    deadline: Instant,
    purpose: WritePurpose,
  ): MaybePromise<'charged' | 'deadline' | AdmissionRejection>
  /** Refunds the bytes charged for a write that failed. */
  refund(writeBytes: number): void
}

/** Creates a {@link WriteAdmission} that admits every write immediately. */
export function unlimitedAdmission(): WriteAdmission {
  return { admit: () => 'admitted', charge: () => 'charged', refund() {} }
}

/** Run-time check for arguments of type {@link WritePurpose}. */
export const writePurposeCheck = is.keyOf<WritePurpose>({ release: true, normal: true })
