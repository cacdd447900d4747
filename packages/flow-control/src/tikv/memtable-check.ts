import { type CompactionBacklog, type Instant, MiB } from '@stratakv/core'
import type { FlowAction } from '../flow-policy.ts'
import { treeName } from './backlog-events.ts'
import { BacklogWindows } from './backlog-windows.ts'
import type { SpeedLimit } from './speed-limit.ts'
import type { WriteFlow } from './write-flow.ts'

const stepBytesPerSecond = MiB(1)

/**
 * Activates the speed limit when too many immutable memtables are waiting to be flushed. If the limit is already
 * active, adjusts it in small steps as the memtable count changes, and reverts those steps once the count has
 * recovered.
 */
export class MemtableCheck {
  readonly #limit: SpeedLimit
  readonly #flow: WriteFlow
  readonly #memtableCountWindows = new BacklogWindows({ capacity: 20 })
  /**
   * For each LSM tree, the net number of steps by which this check has lowered the limit. Reset when they are reverted.
   */
  readonly #stepsDown = new Map<string, number>()

  constructor(limit: SpeedLimit, flow: WriteFlow) {
    this.#limit = limit
    this.#flow = flow
  }

  /** Called after a flush. */
  check(backlog: CompactionBacklog, threshold: number, now: Instant): FlowAction[] {
    const tree = treeName(backlog)
    const count = backlog.immutableMemtables
    const window = this.#memtableCountWindows.windowFor(tree)
    const before = window.recent
    window.observe(count, now)
    if (!this.#memtableCountWindows.isPastStartup(tree, threshold, now) || !this.#memtableCountWindows.isWorst(tree))
      return []

    const limit = this.#limit
    const { average } = window
    const isOverThreshold = average > threshold
    const counts = `${count} now, ${before} before, ${Number(average.toFixed(2))} on average`
    const cause = `immutable memtables: ${counts}, threshold ${threshold}`

    if (!limit.isActive) {
      this.#stepsDown.delete(tree)
      return isOverThreshold ? limit.activate('memtable_init', tree, this.#flow.p90BytesPerSecond, cause) : []
    }

    const stepsDown = this.#stepsDown.get(tree) ?? 0
    if (!isOverThreshold || count < threshold) {
      if (limit.isMemtableTriggered) return limit.change(tree, Number.POSITIVE_INFINITY, cause)
      this.#stepsDown.delete(tree)
      return limit.change(tree, limit.bytesPerSecond + stepsDown * stepBytesPerSecond, cause)
    }

    const step = Math.sign(count - before)
    this.#stepsDown.set(tree, stepsDown + step)
    return limit.change(tree, limit.bytesPerSecond - step * stepBytesPerSecond, cause)
  }
}
