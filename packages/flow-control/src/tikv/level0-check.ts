import type { CompactionBacklog, Instant } from '@stratakv/core'
import type { FlowAction } from '../flow-policy.ts'
import { treeName } from './backlog-events.ts'
import { BacklogWindows } from './backlog-windows.ts'
import { maxBytesPerSecond, type SpeedLimit } from './speed-limit.ts'
import type { WriteFlow } from './write-flow.ts'

const slowdownFactor = 0.8
/**
 * Number of additional L0 files that another tree must have before it takes control of the limit. The margin avoids
 * flapping.
 */
const switchTreeMarginFiles = 4

/**
 * Lowers the speed limit at each flush or compaction that leaves L0 above the threshold, and removes the limit as soon
 * as one leaves L0 at or below it.
 */
export class Level0Check {
  readonly #limit: SpeedLimit
  readonly #flow: WriteFlow
  readonly #files = new BacklogWindows({ capacity: 20 })
  /** Initial value of the next limit; 0 if there has been no limit yet. */
  #nextBytesPerSecond = 0

  constructor(limit: SpeedLimit, flow: WriteFlow) {
    this.#limit = limit
    this.#flow = flow
  }

  /** Called after a flush, and after a compaction of level 0. */
  check(backlog: CompactionBacklog, threshold: number, now: Instant): FlowAction[] {
    const tree = treeName(backlog)
    const count = backlog.level0Files
    this.#files.windowFor(tree).observe(count, now)
    if (!this.#files.isPastStartup(tree, threshold, now)) return []
    const actions: FlowAction[] = []
    const throttlingTree = this.#limit.tree
    if (throttlingTree !== undefined && throttlingTree !== tree) {
      const { max } = this.#files.windowFor(throttlingTree)
      if (count <= max + switchTreeMarginFiles) return []
      actions.push(this.#limit.switchTree(tree, `${count} files at level 0, and at most ${max} in ${throttlingTree}`))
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
    // Cap the next limit. TiKV does not, so its value can exceed the maximum, after which every new limit is lifted as
    // soon as it starts.
    this.#nextBytesPerSecond = Math.min(limit.bytesPerSecond / slowdownFactor, maxBytesPerSecond)
    return limit.change(tree, Number.POSITIVE_INFINITY, `${count} files at level 0, not more than ${threshold}`)
  }
}
