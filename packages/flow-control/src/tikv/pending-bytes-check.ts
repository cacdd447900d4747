import type { Instant, TreeDebt } from '@stratakv/core'
import { byteText } from '../byte-text.ts'
import type { FlowStep } from '../flow-policy.ts'
import type { FlowThresholds } from '../thresholds.ts'
import { treeName } from './debt-events.ts'
import { DebtWindows } from './debt-windows.ts'

/** How much of the old share is in the new one. The estimate of pending bytes goes up and down a lot. */
const inertia = 0.6
const maxFirstShare = 0.01
/** A share is a whole number of ten-millionths, so that one that only shrinks comes to 0. */
const shareUnits = 10_000_000

/** The estimate changes by orders of magnitude, so its logarithm is what counts. That of 0 would be infinite, and spoil every average. */
const scaled = (bytes: number) => Math.log2(Math.max(bytes, 1))
const softLimit = (thresholds: FlowThresholds) => scaled(thresholds.softPendingCompactionBytesLimit)

/** Refuses a share of the commands: none while the pending bytes are below the soft limit, all of them at the hard limit. */
export class PendingBytesCheck {
  readonly #bytes = new DebtWindows({ capacity: 1024, minTrendSpanMs: 60_000 })
  /**
   * Trees that may owe more because a range of keys is or was deleted. No command is refused for that until their debt is below the soft limit
   * again. Meanwhile only memtables and files at level 0 slow clients down.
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
      ? 'the bytes that wait for compaction come from the deletion of a range of keys, and do not count'
      : `${byteText(2 ** average)} wait for compaction on average, and the soft limit is ${byteText(2 ** soft)}`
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
      const cause = `${byteText(debt.pendingCompactionBytes)} wait for compaction after a range of keys was deleted, and do not count`
      steps.push({ action: 'pending_bytes_jump', cause, cf })
    }
    return steps
  }

  /** Begins anew, without the old records. */
  clear(tree: string, cause: string): FlowStep[] {
    this.#bytes.clear()
    if (!this.#isDeletingRange) this.#excused.clear()
    return this.#refuse(0, tree, cause)
  }

  /**
   * TiKV compares with the average from before the deletion instead. It can be 0, and then the tree would be excused for ever. The number of now
   * is not enough either: while the average is still high, commands would be refused for the deletion.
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
