import type { Instant, LogIndex } from '@stratakv/core'
import { isClearlySlower } from '@stratakv/pd-scheduler/internal'

const minSlowWrites = 3
const minSlowMs = 3000
/** By then, this leader has evicted the leaders of a store on the same disk. Its successor would have to start over. */
const maxEvictionMs = 8000

/**
 * Tells a leader that its disk is clearly slower than its followers'. They write each entry at the same time as it does,
 * so it compares its own write with the time that they need to commit the entry without it.
 */
export class LeaderDiskMonitor {
  /** The write that is being timed. */
  #write: { readonly index: LogIndex; readonly startedAt: Instant; committedAt?: Instant } | undefined
  /** The consecutive slow writes up to the last one. */
  #streak: { readonly since: Instant; readonly until: Instant; readonly count: number } | undefined
  #quorumLatencyMs = 0

  /**
   * How long the last timed write took on this disk or on those of the followers, whichever was faster. 0 at first. It
   * falls as soon as the followers commit the next write sooner, because that write may never end on this disk.
   */
  get quorumLatencyMs(): number {
    const { startedAt = 0, committedAt = Number.POSITIVE_INFINITY } = this.#write ?? {}
    return Math.min(this.#quorumLatencyMs, committedAt - startedAt)
  }

  /** @param hasEvictedSlowStore called only if the disk is slow */
  shouldResign(hasEvictedSlowStore: () => boolean): boolean {
    if (this.#streak === undefined || this.#streak.count < minSlowWrites) return false
    const slowMs = this.#streak.until - this.#streak.since
    return slowMs >= maxEvictionMs || (slowMs >= minSlowMs && hasEvictedSlowStore())
  }

  /** Must be called when the member's role changes, and when it starts a leader transfer. */
  reset(): void {
    this.#write = undefined
    this.#streak = undefined
    this.#quorumLatencyMs = 0
  }

  /** @param index the last entry of the write */
  onWriteStarted(index: LogIndex, now: Instant): void {
    this.#write ??= { index, startedAt: now }
  }

  onCommitted(index: LogIndex, now: Instant): void {
    if (this.#write !== undefined && index >= this.#write.index) this.#write.committedAt ??= now
  }

  onWritten(index: LogIndex, now: Instant): void {
    if (this.#write?.index !== index) return
    const { startedAt, committedAt = now } = this.#write
    const { since = startedAt, count = 0 } = this.#streak ?? {}
    this.#quorumLatencyMs = committedAt - startedAt
    const isSlow = isClearlySlower({ metric: 'logLatencyMs', ms: now - startedAt, peerMs: this.#quorumLatencyMs })
    this.#write = undefined
    this.#streak = isSlow ? { since, until: now, count: count + 1 } : undefined
  }
}
