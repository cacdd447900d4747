import type { Instant } from './clock.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** Describes a write that requests admission. */
export interface AdmissionRequest {
  /** kvrpcpb.Context.request_source, or `''` if there is none. The client chooses it, and it is not authenticated. */
  readonly requestSource: string
  /** Estimated size of the write, including keys and values. The size passed to `charge` may differ. */
  readonly writeBytes: number
  /**
   * The first key of the request or the start of its range, as the client sent it: not encoded, and with the keyspace
   * prefix in API V2. The request's other keys are in the same region, but need not share a prefix with it. Undefined
   * for garbage collection and for a request without keys. Do not modify it, and copy it to keep it after the call.
   */
  readonly firstKey: Uint8Array | undefined
  /**
   * True if kvrpcpb.Context.priority is High. Any client can set it, so the {@link WriteAdmission} decides whether to
   * honor it.
   */
  readonly isHighPriority: boolean
}

/** A write was rejected, for example because of the engine's compaction backlog. */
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
 * Admission control: decides whether a write may start, for example based on the engine's compaction backlog or on
 * a tenant's quota. It never accesses the engine's data.
 */
export interface WriteAdmission {
  /**
   * Called before a `normal` write of any priority acquires its latches, and never for a `release` write. A rejected
   * command fails with a ServerIsBusyError.
   */
  admit(request: AdmissionRequest): 'admitted' | AdmissionRejection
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
