import { type Instant, is, type RegionId } from '@stratakv/core'

/** Where a write command waited, in milliseconds. The rest of its duration it waited for the event loop, or used it. */
export interface WriteWaits {
  /** For other commands with the same keys. */
  readonly latchesMs: number
  /** For a snapshot of the region. */
  readonly snapshotMs: number
  /** For the engine to read what is there. */
  readonly readMs: number
  /** For flow control, because compaction is behind. */
  readonly flowControlMs: number
  /** For the write itself: the log, a majority of the replicas and the engine. */
  readonly logMs: number
}

/** A write command that took long. */
export interface SlowWrite {
  readonly name: string
  readonly regionId: RegionId
  readonly startedAt: Instant
  readonly durationMs: number
  readonly waits: WriteWaits
}

/** Hears of write commands that took long. */
export interface SlowWrites {
  /** Commands that take at least this long are told. Read anew for each command. */
  readonly thresholdMs: number
  add(write: SlowWrite): void
}

export const slowWritesCheck = is.implementing('SlowWrites', 'add')
