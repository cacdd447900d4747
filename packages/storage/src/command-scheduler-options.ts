import {
  type Clock,
  type Instant,
  is,
  type Kv,
  type LockWaits,
  type Telemetry,
  type WriteAdmission,
} from '@stratakv/core'
import type { CommandEnv } from './command.ts'
import { type ConcurrencyManager, concurrencyManagerCheck } from './concurrency-manager.ts'
import { type SlowWrites, slowWritesCheck } from './slow-writes.ts'

export interface CommandSchedulerDeps extends Pick<CommandEnv, 'checkSafePoint'> {
  readonly kv: Kv
  readonly admission: WriteAdmission
  readonly clock: Clock
  readonly concurrency: ConcurrencyManager
  readonly telemetry: Telemetry
  /** Default: nobody waits for locks. */
  readonly lockWaits?: LockWaits
  /** Absent: nobody wants to know. */
  readonly slowWrites?: SlowWrites | undefined
}

export interface CommandSchedulerOptions {
  /** `storage.scheduler-concurrency`: latch slots, rounded up to a power of two. */
  readonly latchSlotCount: number
  /**
   * `storage.scheduler-pending-write-threshold`: while this many bytes are in flight, new commands are
   * refused, unless they have high priority. The command that reaches the limit is still taken.
   */
  readonly pendingWriteThresholdBytes: number
  /** Greatest number of commands in flight. Commands of high priority count too, and are refused at this limit. */
  readonly maxPendingCommandCount: number
  /** `storage.max-key-size`. */
  readonly maxKeyBytes: number
  /** `raftstore.raft-entry-max-size`: a larger write is refused before it is charged. The Kv may refuse smaller ones as well. */
  readonly raftEntryMaxBytes: number
}

export interface ExecuteOptions {
  /**
   * Moment at which the client gives up. If the write was not handed to the Kv by then, the command fails
   * with ServerIsBusyError. Otherwise it fails with WriteOutcomeUnknownError, and keeps its latches until the
   * Kv answers. Absent: no limit, but the wait for admission ends after 24 hours, as in TiKV.
   */
  readonly deadline?: Instant | undefined
  /** Aborted when the client goes away. If the write was not handed to the Kv by then, the command fails with CommandCancelledError. */
  readonly signal?: AbortSignal | undefined
  /**
   * The command is taken even when the engine is behind or too many bytes are in flight. Its write is charged like any other, and may have
   * to wait. Absent: false.
   */
  readonly isHighPriority?: boolean
}

/** For changes that were decided without a command. */
export interface PlainWriteOptions extends ExecuteOptions {
  /** Keys whose other commands must not run meanwhile. Absent: the write runs beside all others. */
  readonly latchKeys?: readonly Uint8Array[]
  /** See `WriteResult.writer`. */
  readonly writer?: Pick<Kv, 'write'>
}

export const commandSchedulerDepsCheck = is.having<CommandSchedulerDeps>({
  kv: is.implementing('Kv', 'snapshot', 'write'),
  admission: is.implementing('WriteAdmission', 'admit', 'charge'),
  clock: is.clock,
  concurrency: concurrencyManagerCheck,
  telemetry: is.telemetry,
  lockWaits: is.optional(is.implementing('LockWaits', 'wait', 'release')),
  slowWrites: is.optional(slowWritesCheck),
  checkSafePoint: is.optional(is.function),
})
export const commandSchedulerOptionsCheck = is.having<CommandSchedulerOptions>({
  latchSlotCount: is.number(1),
  pendingWriteThresholdBytes: is.nonNegative,
  maxPendingCommandCount: is.nonNegative,
  maxKeyBytes: is.nonNegative,
  raftEntryMaxBytes: is.nonNegative,
})
