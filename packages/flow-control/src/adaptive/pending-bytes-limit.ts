import type { Instant } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'
import { tricklingRatio } from './tuning.ts'

/** The fractions of the stall threshold at which the limit starts and ends. The gap keeps it from flapping. */
const startRatio = 0.5
const endRatio = 0.375
/** A compaction reduces the pending bytes all at once, so a shorter measurement would overstate its rate. */
const minMeasuredMs = 5_000
/** The lowest base rate writes as many bytes as the stall threshold in this time. */
const maxFillSeconds = 1800

/**
 * Limits writes by one LSM tree's pending compaction bytes, whatever its L0 files and memtables are.
 *
 * The write amplification is unknown, so this is a proportional controller: the limit is a base rate, scaled by the square
 * of the remaining headroom. The backlog settles where that equals the sustainable rate, for example at 84% of the
 * threshold under tenfold overload.
 */
export class PendingBytesLimit {
  /** `Infinity` while the backlog is small. */
  bytesPerSecond = Number.POSITIVE_INFINITY
  /** As the engine last reported them. */
  pendingBytes = 0
  /** What range deletions have added and compaction has not yet removed. As in TiKV, it throttles no client. */
  #ignoredBytes = 0
  #episode: { readonly startedAt: Instant; baseBytesPerSecond: number; drainedBytes: number } | undefined

  observe(
    { now, isDeletingRange }: FlowObservation,
    state: { readonly pendingBytes: number; readonly stallBytes: number; readonly clientBytesPerSecond: number },
  ): void {
    const addedBytes = state.pendingBytes - this.pendingBytes
    this.pendingBytes = state.pendingBytes
    // A deletion does not excuse the growth of a backlog that is being throttled already.
    if (addedBytes < 0 || (isDeletingRange && this.#episode === undefined))
      this.#ignoredBytes = Math.max(0, this.#ignoredBytes + addedBytes)

    const ratio = (this.pendingBytes - this.#ignoredBytes) / state.stallBytes
    if (ratio < (this.#episode === undefined ? startRatio : endRatio)) {
      this.#episode = undefined
      this.bytesPerSecond = Number.POSITIVE_INFINITY
      return
    }

    // After a start with a backlog, clients have no rate yet. The lowest one applies until the backlog shrinks faster.
    this.#episode ??= { startedAt: now, baseBytesPerSecond: state.clientBytesPerSecond, drainedBytes: 0 }
    const episode = this.#episode
    episode.drainedBytes += Math.max(0, -addedBytes)
    const drainedPerSecond = (1000 * episode.drainedBytes) / Math.max(minMeasuredMs, now - episode.startedAt)
    episode.baseBytesPerSecond = Math.max(
      episode.baseBytesPerSecond,
      drainedPerSecond,
      state.stallBytes / maxFillSeconds,
    )

    const headroom = Math.max(0, (1 - ratio) / (1 - startRatio))
    this.bytesPerSecond = Math.max(episode.baseBytesPerSecond * headroom ** 2, drainedPerSecond * tricklingRatio)
  }
}
