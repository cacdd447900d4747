import { type Instant, is, type RegionId } from '@stratakv/core'

/**
 * Time a write command spent waiting, in ms. The rest of its duration was spent running on or waiting for the event
 * loop.
 */
export interface WriteWaits {
  /** For other commands with the same keys. */
  readonly latchesMs: number
  /** For a snapshot of the region. */
  readonly snapshotMs: number
  /** For engine reads. */
  readonly readMs: number
  /** For flow control, because compaction is behind. */
  readonly flowControlMs: number
  /** For the write itself: log append, replication to a quorum, and apply. */
  readonly logMs: number
}

/** A write command that exceeded the slow log threshold. */
export interface SlowWrite {
  readonly name: string
  readonly regionId: RegionId
  readonly startedAt: Instant
  readonly durationMs: number
  readonly waits: WriteWaits
}

/** Receives slow write commands. */
export interface SlowWrites {
  /** Commands that take at least this long are reported. Read again for each command. */
  readonly thresholdMs: number
  add(write: SlowWrite): void
}

export const slowWritesCheck = is.implementing('SlowWrites', 'add')
