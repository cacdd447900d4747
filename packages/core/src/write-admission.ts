import { is } from './arguments.ts'
import type { Instant } from './clock.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** The write is refused because the engine is behind. */
export interface AdmissionRefusal {
  /** How long the client should wait before it tries again. Finite. 0: the client decides. */
  readonly retryAfterMs: number
}

/**
 * What a write is for. `release`: it commits, rolls back, checks or prolongs locks that exist already, so others may wait for it. It is
 * charged, but never has to wait: the write that took the locks did. `normal`: every other write.
 */
export type WritePurpose = 'normal' | 'release'

/** Decides whether a write may begin while the engine is behind. It only decides, and never touches the engine. */
export interface WriteAdmission {
  /** Called before a command takes latches. A refused command fails with a ServerIsBusyError. */
  admit(): 'go' | AdmissionRefusal
  /**
   * Called when the size of the write is known and the command holds its latches. Waits while the engine is behind. Refuses the write when
   * the wait would keep the latches for too long, at most 10 seconds. Answers `deadline` when the wait reaches `deadline`, or earlier if it
   * certainly will. Only a write that is `charged` may be refunded.
   */
  charge(
    writeBytes: number,
    deadline: Instant,
    purpose: WritePurpose,
  ): MaybePromise<'charged' | 'deadline' | AdmissionRefusal>
  /** Gives back the bytes that were charged for a write that failed. */
  refund(writeBytes: number): void
}

/** Lets every write through at once. */
export function unlimitedAdmission(): WriteAdmission {
  return { admit: () => 'go', charge: () => 'charged', refund() {} }
}

/** Run-time check for arguments of type {@link WritePurpose}. */
export const writePurposeCheck = is.keyOf<WritePurpose>({ release: true, normal: true })
