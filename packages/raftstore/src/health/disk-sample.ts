import type { Instant } from '@stratakv/core'

export const sampleIntervalMs = 250

/** How a store's disk has performed since the previous sample. Every decision about its speed is based on these. */
export interface DiskSample {
  readonly now: Instant
  /** How much of any latency below may be due to a busy event loop, and not to the disk. */
  readonly loopWaitMs: number
  /** The latency per MiB of the writes to the Raft log that have finished; `undefined` if none has. */
  readonly logLatencyMs: number | undefined
  /** The latency per MiB so far of the oldest write to the Raft log that is in flight; 0 if there is none. */
  readonly pendingLogLatencyMs: number
  /** The age of that write. */
  readonly logDelayMs: number
  /** The age of the write to the engine that is in flight; 0 if there is none. */
  readonly engineDelayMs: number
  /** The same, but waits for the rate limit and snapshots count too. */
  readonly engineLatencyMs: number
  /** How long the oldest committed entry has been waiting to be applied. */
  readonly applyDelayMs: number
}
