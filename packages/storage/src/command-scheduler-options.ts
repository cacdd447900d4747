import type {
  AdmissionRejection,
  Clock,
  Instant,
  Kv,
  RegionId,
  Telemetry,
  WaiterManager,
  WriteAdmission,
} from '@stratakv/core'
import type { CommandEnv } from './command.ts'
import type { ConcurrencyManager } from './concurrency-manager.ts'
import type { SlowWriteLog } from './slow-writes.ts'

export interface CommandSchedulerDeps extends Pick<CommandEnv, 'checkSafePoint' | 'rawKeys'> {
  readonly kv: Kv
  readonly admission: WriteAdmission
  /** Called when a write to the region fails only because PD does not respond. */
  readonly onPdUnreachable?: ((regionId: RegionId) => void) | undefined
  /** Asked before `admission`. Rejects a write that its region cannot replicate in time. Default: admits all. */
  readonly admitReplication?: (regionId: RegionId) => 'admitted' | AdmissionRejection
  readonly clock: Clock
  readonly concurrency: ConcurrencyManager
  readonly telemetry: Telemetry
  /** Default: lock waiting is disabled. */
  readonly waiterManager?: WaiterManager
  /** If omitted, slow writes are not reported. */
  readonly slowWrites?: SlowWriteLog | undefined
}

export interface CommandSchedulerOptions {
  /** `storage.scheduler-concurrency`: latch slots, rounded up to a power of two. */
  readonly latchSlotCount: number
  /**
   * `storage.scheduler-pending-write-threshold`: while this many bytes are in flight, new commands are rejected unless
   * they have high priority. The command that reaches the limit is still admitted.
   */
  readonly pendingWriteThresholdBytes: number
  /** Maximum number of commands in flight. The limit also applies to high-priority commands. */
  readonly maxPendingCommandCount: number
  /** `storage.max-key-size`. */
  readonly maxKeyBytes: number
  /**
   * `raftstore.raft-entry-max-size`: a write above this size is rejected before it is charged to flow control. The Kv
   * may enforce a lower limit.
   */
  readonly raftEntryMaxBytes: number
}

export interface ExecuteOptions {
  /**
   * The client's deadline. If it passes before the write is submitted to the Kv, the command fails with
   * ServerIsBusyError. If it passes after that, the command fails with WriteOutcomeUnknownError but holds its latches
   * until the Kv responds. Default: no deadline, but the wait for flow control quota times out after 24 hours, as in
   * TiKV.
   */
  readonly deadline?: Instant | undefined
  /**
   * Aborted when the client disconnects. If the write has not been submitted to the Kv by then, the command fails with
   * STORAGE_COMMAND_CANCELLED.
   */
  readonly signal?: AbortSignal | undefined
  /**
   * Exempts the command from `pendingWriteThresholdBytes`, and is passed to `WriteAdmission.admit`. Its write is still
   * charged and may be throttled. Default: false.
   */
  readonly isHighPriority?: boolean
  /** Passed to `WriteAdmission.admit`. Default: `''`. */
  readonly requestSource?: string | undefined
  /** Called when a write ends after its caller has received a response, with its error if it failed. Must not throw. */
  readonly onLateOutcome?: ((error?: unknown) => void) | undefined
}

/** Options for writing precomputed changes without a command. */
export interface PlainWriteOptions extends ExecuteOptions {
  /** Keys to latch for the duration of the write. If omitted, the write runs concurrently with all commands. */
  readonly latchKeys?: readonly Uint8Array[]
  /** See `WriteCommand.firstKey`. */
  readonly firstKey?: Uint8Array | undefined
  /** Replaces `Kv.write` for this write: see `WriteResult.writer`. */
  readonly writer?: Pick<Kv, 'write'>
}
