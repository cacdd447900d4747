import type { Instant, TreeDebt } from '@stratakv/core'
import { byteText } from '../byte-text.ts'
import type { FlowStep } from '../flow-policy.ts'
import type { FlowThresholds } from '../thresholds.ts'
import { treeName } from './debt-events.ts'
import { DebtWindows } from './debt-windows.ts'

/** Weight of the previous discard ratio in the new one. The estimate of pending bytes is noisy. */
const inertia = 0.6
const maxFirstShare = 0.01
/** The ratio is truncated to ten-millionths, so that a decaying one reaches 0. */
const shareUnits = 10_000_000

/**
 * The estimate varies by orders of magnitude, so its logarithm is used. The logarithm of 0 would make every average
 * infinite.
 */
const scaled = (bytes: number) => Math.log2(Math.max(bytes, 1))
const softLimit = (thresholds: FlowThresholds) => scaled(thresholds.softPendingCompactionBytesLimit)

/** Rejects a fraction of commands: none below the soft limit of pending compaction bytes, all at the hard limit. */
export class PendingBytesCheck {
  readonly #bytes = new DebtWindows({ capacity: 1024, minTrendSpanMs: 60_000 })
  /**
   * Trees whose backlog may be inflated by a range deletion. Their pending bytes are ignored until they are below the
   * soft limit again. Meanwhile only memtables and L0 files throttle clients.
   */
  readonly #excused = new Set<string>()
  #isDeletingRange = false
  #refusedShare = 0

  get refusedShare(): number {
    return this.#refusedShare
  }

  /** Called after a compaction. */
  check(debt: TreeDebt, thresholds: FlowThresholds, now: Instant): FlowStep[] {
    const tree = treeName(debt)
    const soft = softLimit(thresholds)
    this.#bytes.of(tree).observe(scaled(debt.pendingCompactionBytes), now)
    if (!this.#bytes.hasStarted(tree, soft, now)) return []
    if (!this.#isDeletingRange && this.#isBelow(debt, soft)) this.#excused.delete(tree)
    if (!this.#bytes.isWorst(tree)) return []
    const { average } = this.#bytes.of(tree)
    const isExcused = this.#excused.has(tree)
    const share = average < soft || isExcused ? 0 : this.#nextShare(average, thresholds)
    const cause = isExcused
      ? 'ignoring pending compaction bytes caused by a range deletion'
      : `pending compaction bytes average ${byteText(2 ** average)}, soft limit ${byteText(2 ** soft)}`
    return this.#refuse(share, tree, cause)
  }

  rangeDeletionBegins(debts: readonly TreeDebt[], thresholds: FlowThresholds): void {
    this.#isDeletingRange = true
    const soft = softLimit(thresholds)
    for (const tree of debts.map(treeName)) {
      if (this.#bytes.of(tree).average <= soft) this.#excused.add(tree)
    }
  }

  rangeDeletionEnds(debts: readonly TreeDebt[], thresholds: FlowThresholds): FlowStep[] {
    this.#isDeletingRange = false
    const soft = softLimit(thresholds)
    const steps: FlowStep[] = []
    for (const debt of debts.filter((each) => this.#excused.has(treeName(each)))) {
      const cf = treeName(debt)
      if (this.#isBelow(debt, soft)) {
        this.#excused.delete(cf)
        continue
      }
      const cause = `ignoring ${byteText(debt.pendingCompactionBytes)} of pending compaction bytes after a range deletion`
      steps.push({ action: 'pending_bytes_jump', cause, cf })
    }
    return steps
  }

  /** Resets the check and discards its samples. */
  clear(tree: string, cause: string): FlowStep[] {
    this.#bytes.clear()
    if (!this.#isDeletingRange) this.#excused.clear()
    return this.#refuse(0, tree, cause)
  }

  /**
   * TiKV compares with the average from before the deletion instead. That can be 0, and the tree would then be exempt
   * forever. The current value alone is not enough either: while the average is still high, commands would be rejected
   * because of the deletion.
   */
  #isBelow(debt: TreeDebt, soft: number): boolean {
    return scaled(debt.pendingCompactionBytes) < soft && this.#bytes.of(treeName(debt)).average < soft
  }

  #nextShare(average: number, thresholds: FlowThresholds): number {
    const soft = softLimit(thresholds)
    const hard = scaled(thresholds.hardPendingCompactionBytesLimit)
    const target = hard > soft ? (average - soft) / (hard - soft) : 1
    if (this.#refusedShare === 0) return Math.min(target, maxFirstShare)
    return Math.min(inertia * this.#refusedShare + (1 - inertia) * target, 1)
  }

  #refuse(share: number, cf: string, cause: string): FlowStep[] {
    const before = this.#refusedShare
    this.#refusedShare = Math.floor(share * shareUnits) / shareUnits
    if (this.#refusedShare === before) return []
    if (this.#refusedShare === 0) return [{ action: 'refuse_none', cause, cf }]
    return [{ action: this.#refusedShare > before ? 'refuse_more' : 'refuse_less', cause, cf }]
  }
}
