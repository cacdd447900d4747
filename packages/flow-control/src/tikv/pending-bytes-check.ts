import type { CompactionBacklog, Instant } from '@stratakv/core'
import type { FlowAction } from '../flow-policy.ts'
import { formatBytes } from '../format-bytes.ts'
import type { FlowThresholds } from '../thresholds.ts'
import { treeName } from './backlog-events.ts'
import { BacklogWindows } from './backlog-windows.ts'

/**
 * Weight of the previous discard ratio in the exponential moving average, which smooths the noisy estimate of pending
 * bytes.
 */
const emaFactor = 0.6
const maxInitialRatio = 0.01
/**
 * Fixed-point scale of the discard ratio. The ratio is truncated to a multiple of `1 / ratioScale`, so that a decaying
 * ratio eventually reaches 0.
 */
const ratioScale = 10_000_000

/**
 * Pending bytes vary by orders of magnitude, so they are compared on a log scale. The input is clamped to at least 1,
 * because log2(0) would make every average infinite.
 */
const logScale = (bytes: number) => Math.log2(Math.max(bytes, 1))
const logSoftLimit = (thresholds: FlowThresholds) => logScale(thresholds.softPendingCompactionBytesLimit)

/**
 * Computes the discard ratio from the pending compaction bytes. It is 0 below the soft limit and rises to 1 at the hard
 * limit.
 */
export class PendingBytesCheck {
  readonly #logBytesWindows = new BacklogWindows({ capacity: 1024, minTrendSpanMs: 60_000 })
  /**
   * LSM trees whose backlog may be inflated by a range deletion. Their pending bytes are ignored until they are below
   * the soft limit again. Meanwhile only memtables and L0 files throttle clients.
   */
  readonly #exemptTrees = new Set<string>()
  #isDeletingRange = false
  #discardRatio = 0

  get discardRatio(): number {
    return this.#discardRatio
  }

  /** Called after a compaction. */
  check(backlog: CompactionBacklog, thresholds: FlowThresholds, now: Instant): FlowAction[] {
    const tree = treeName(backlog)
    const soft = logSoftLimit(thresholds)
    this.#logBytesWindows.windowFor(tree).observe(logScale(backlog.pendingCompactionBytes), now)
    if (!this.#logBytesWindows.isPastStartup(tree, soft, now)) return []
    if (!this.#isDeletingRange && this.#isBelowSoftLimit(backlog, soft)) this.#exemptTrees.delete(tree)
    if (!this.#logBytesWindows.isWorst(tree)) return []
    const { average } = this.#logBytesWindows.windowFor(tree)
    const isExempt = this.#exemptTrees.has(tree)
    const ratio = average < soft || isExempt ? 0 : this.#nextRatio(average, thresholds)
    const cause = isExempt
      ? 'ignoring pending compaction bytes caused by a range deletion'
      : `pending compaction bytes average ${formatBytes(2 ** average)}, soft limit ${formatBytes(2 ** soft)}`
    return this.#setDiscardRatio(ratio, tree, cause)
  }

  onRangeDeletionStart(backlogs: readonly CompactionBacklog[], thresholds: FlowThresholds): void {
    this.#isDeletingRange = true
    const soft = logSoftLimit(thresholds)
    for (const tree of backlogs.map(treeName)) {
      if (this.#logBytesWindows.windowFor(tree).average <= soft) this.#exemptTrees.add(tree)
    }
  }

  onRangeDeletionEnd(backlogs: readonly CompactionBacklog[], thresholds: FlowThresholds): FlowAction[] {
    this.#isDeletingRange = false
    const soft = logSoftLimit(thresholds)
    const actions: FlowAction[] = []
    for (const backlog of backlogs.filter((each) => this.#exemptTrees.has(treeName(each)))) {
      const cf = treeName(backlog)
      if (this.#isBelowSoftLimit(backlog, soft)) {
        this.#exemptTrees.delete(cf)
        continue
      }
      const cause = `ignoring ${formatBytes(backlog.pendingCompactionBytes)} of pending compaction bytes after a range deletion`
      actions.push({ action: 'pending_bytes_jump', cause, cf })
    }
    return actions
  }

  /** Resets the check and discards its samples. */
  clear(tree: string, cause: string): FlowAction[] {
    this.#logBytesWindows.clear()
    if (!this.#isDeletingRange) this.#exemptTrees.clear()
    return this.#setDiscardRatio(0, tree, cause)
  }

  /**
   * True if both the current and the average pending bytes are below the soft limit, which ends a tree's exemption.
   * Checking only the current value would end the exemption while the range deletion still inflates the average, and
   * commands would then be rejected.
   *
   * TiKV uses the average from before the deletion instead of the soft limit. That average can be 0, in which case the
   * tree would stay exempt forever.
   */
  #isBelowSoftLimit(backlog: CompactionBacklog, soft: number): boolean {
    return (
      logScale(backlog.pendingCompactionBytes) < soft &&
      this.#logBytesWindows.windowFor(treeName(backlog)).average < soft
    )
  }

  #nextRatio(average: number, thresholds: FlowThresholds): number {
    const soft = logSoftLimit(thresholds)
    const hard = logScale(thresholds.hardPendingCompactionBytesLimit)
    const target = hard > soft ? (average - soft) / (hard - soft) : 1
    if (this.#discardRatio === 0) return Math.min(target, maxInitialRatio)
    return Math.min(emaFactor * this.#discardRatio + (1 - emaFactor) * target, 1)
  }

  #setDiscardRatio(ratio: number, cf: string, cause: string): FlowAction[] {
    const before = this.#discardRatio
    this.#discardRatio = Math.floor(ratio * ratioScale) / ratioScale
    if (this.#discardRatio === before) return []
    if (this.#discardRatio === 0) return [{ action: 'discard_none', cause, cf }]
    return [{ action: this.#discardRatio > before ? 'discard_more' : 'discard_less', cause, cf }]
  }
}
