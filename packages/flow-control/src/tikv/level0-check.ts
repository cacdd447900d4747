import type { CompactionBacklog, Instant } from '@stratakv/core'
import type { FlowAction } from '../flow-policy.ts'
import { treeName } from './backlog-events.ts'
import { BacklogWindows } from './backlog-windows.ts'
import { maxBytesPerSecond, type SpeedLimit } from './speed-limit.ts'
import type { WriteFlow } from './write-flow.ts'

const slowdownFactor = 0.8
/**
 * The rate limit follows the L0 file count of one LSM tree. Another tree takes over only if its count exceeds the
 * first tree's recent maximum by more than this margin, which avoids flapping.
 */
const switchTreeMarginFiles = 4

/**
 * Lowers the speed limit after each flush or compaction that leaves the L0 file count above the threshold. Removes the
 * limit as soon as a flush or compaction leaves the count at or below the threshold.
 */
export class Level0Check {
  readonly #limit: SpeedLimit
  readonly #flow: WriteFlow
  readonly #fileCountWindows = new BacklogWindows({ capacity: 20 })
  /**
   * The initial value of the rate limit the next time it is activated. 0 until this check has removed a limit for the
   * first time.
   */
  #nextBytesPerSecond = 0

  constructor(limit: SpeedLimit, flow: WriteFlow) {
    this.#limit = limit
    this.#flow = flow
  }

  /** Called after a flush, and after a compaction of level 0. */
  check(backlog: CompactionBacklog, threshold: number, now: Instant): FlowAction[] {
    const tree = treeName(backlog)
    const count = backlog.level0Files
    this.#fileCountWindows.windowFor(tree).observe(count, now)
    if (!this.#fileCountWindows.isPastStartup(tree, threshold, now)) return []
    const actions: FlowAction[] = []
    const throttlingTree = this.#limit.tree
    if (throttlingTree !== undefined && throttlingTree !== tree) {
      const { max } = this.#fileCountWindows.windowFor(throttlingTree)
      if (count <= max + switchTreeMarginFiles) return []
      actions.push(
        this.#limit.switchTree(
          tree,
          `${count} files at level 0, more than the recent maximum of ${max} in CF ${throttlingTree}`,
        ),
      )
    }
    if (!this.#limit.isMemtableTriggered) actions.push(...this.#adjust(tree, count, threshold))
    return actions
  }

  #adjust(tree: string, count: number, threshold: number): FlowAction[] {
    const limit = this.#limit
    if (count > threshold) {
      const cause = `${count} files at level 0, more than ${threshold}`
      if (limit.isActive) return limit.change(tree, limit.bytesPerSecond * slowdownFactor, cause)
      return limit.activate('init', tree, this.#nextBytesPerSecond || this.#flow.p90BytesPerSecond, cause)
    }
    if (!limit.isActive) return []
    // Cap the starting rate of the next limit. TiKV has no such cap, so there the starting rate can exceed the
    // maximum, and from then on every new limit is lifted as soon as it is activated.
    this.#nextBytesPerSecond = Math.min(limit.bytesPerSecond / slowdownFactor, maxBytesPerSecond)
    return limit.change(tree, Number.POSITIVE_INFINITY, `${count} files at level 0, not more than ${threshold}`)
  }
}
