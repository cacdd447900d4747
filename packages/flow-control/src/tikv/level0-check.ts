import type { Instant, TreeDebt } from '@stratakv/core'
import type { FlowStep } from '../flow-policy.ts'
import { treeName } from './debt-events.ts'
import { DebtWindows } from './debt-windows.ts'
import { maxBytesPerSecond, type SpeedLimit } from './speed-limit.ts'
import type { WriteFlow } from './write-flow.ts'

const slowdown = 0.8
/** Another tree takes over the limit only with this many more files, to avoid flapping. */
const takeOverFileCount = 4

/**
 * Lowers the speed limit at each flush or compaction that leaves too many L0 files, and lifts it at the first that does
 * not.
 */
export class Level0Check {
  readonly #limit: SpeedLimit
  readonly #flow: WriteFlow
  readonly #files = new DebtWindows({ capacity: 20 })
  /** Initial value of the next limit; 0 if there has been no limit yet. */
  #nextBytesPerSecond = 0

  constructor(limit: SpeedLimit, flow: WriteFlow) {
    this.#limit = limit
    this.#flow = flow
  }

  /** Called after a flush, and after a compaction of level 0. */
  check(debt: TreeDebt, threshold: number, now: Instant): FlowStep[] {
    const tree = treeName(debt)
    const count = debt.level0Files
    this.#files.of(tree).observe(count, now)
    if (!this.#files.hasStarted(tree, threshold, now)) return []
    const steps: FlowStep[] = []
    const decisive = this.#limit.tree
    if (decisive !== undefined && decisive !== tree) {
      const { max } = this.#files.of(decisive)
      if (count <= max + takeOverFileCount) return []
      steps.push(this.#limit.handOver(tree, `${count} files at level 0, and at most ${max} in ${decisive}`))
    }
    if (!this.#limit.isFromMemtables) steps.push(...this.#adjust(tree, count, threshold))
    return steps
  }

  #adjust(tree: string, count: number, threshold: number): FlowStep[] {
    const limit = this.#limit
    if (count > threshold) {
      const cause = `${count} files at level 0, more than ${threshold}`
      if (limit.isOn) return limit.change(tree, limit.bytesPerSecond * slowdown, cause)
      return limit.begin('init', tree, this.#nextBytesPerSecond || this.#flow.usualBytesPerSecond, cause)
    }
    if (!limit.isOn) return []
    // TiKV lets this exceed the maximum limit, after which every new limit is lifted as soon as it starts.
    this.#nextBytesPerSecond = Math.min(limit.bytesPerSecond / slowdown, maxBytesPerSecond)
    return limit.change(tree, Number.POSITIVE_INFINITY, `${count} files at level 0, not more than ${threshold}`)
  }
}
