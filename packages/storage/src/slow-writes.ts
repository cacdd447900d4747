import type { Instant, RegionId } from '@stratakv/core'

/**
 * Time a write command spent waiting, in ms. The rest of its duration was spent running on or waiting for the event
 * loop.
 */
export interface WriteWaitTimes {
  /** Waiting for latches held by other commands. */
  readonly latchesMs: number
  /** Waiting for a region snapshot. */
  readonly snapshotMs: number
  /** Waiting for engine reads. */
  readonly readMs: number
  /** Throttled by flow control because of a compaction backlog. */
  readonly flowControlMs: number
  /** Waiting for Raft: log append, replication to a quorum, and apply. */
  readonly raftMs: number
}

/** A write command that exceeded the slow log threshold. */
export interface SlowWrite {
  readonly name: string
  readonly regionId: RegionId
  readonly startedAt: Instant
  readonly durationMs: number
  readonly waits: WriteWaitTimes
}

/** Receives slow write commands. */
export interface SlowWriteLog {
  /** Commands that take at least this long are reported. Read again for each command. */
  readonly thresholdMs: number
  add(write: SlowWrite): void
}
