import type { Better, Report } from '../report.ts'

/** Targets for the ratio of our Raft Engine's measured value to a baseline's value. */
export interface Goals {
  /** Target ratio against the Raft log on RocksDB. */
  readonly kvEngine?: number
  /** Target ratio against the Rust raft-engine crate. */
  readonly crate?: number
}

export interface CaseResult {
  readonly case: string
  readonly unit: string
  readonly better: Better
  readonly goals: Goals
  /** The median over all rounds, by engine. */
  readonly values: ReadonlyMap<string, number>
  readonly extraColumns?: ReadonlyMap<string, Readonly<Record<string, string>>>
}

const ourImpl = 'raft-engine'
const crateImpl = 'raft-engine-rs'

/**
 * Reports each engine's result, and the ratios of our Raft Engine to the better KV engine and to the Rust crate.
 * Returns the goals that were missed.
 */
export function reportComparison(report: Report, result: CaseResult): readonly string[] {
  const { unit, better, values } = result
  for (const [impl, value] of values) {
    const extraColumns = result.extraColumns?.get(impl)
    report.measure({
      case: result.case,
      impl,
      value,
      unit,
      better,
      ...(extraColumns === undefined ? {} : { extraColumns }),
    })
  }
  const ourValue = values.get(ourImpl)
  if (ourValue === undefined) return []
  const kvResults = [...values].filter(([impl]) => impl !== ourImpl && impl !== crateImpl)
  const best = kvResults.sort(([, left], [, right]) => (better === 'higher' ? right - left : left - right))[0]
  const missed: string[] = []
  const reportRatio = (impl: string, value: number, goal: number | undefined): void => {
    // A value of 0 means that nothing was measured, for example because no write overlapped a purge.
    if (value === 0) return
    const ratio = ourValue / value
    report.ratio({ case: result.case, ratio, against: impl, better })
    if (goal === undefined || (better === 'higher' ? ratio >= goal : ratio <= goal)) return
    const bound = better === 'higher' ? 'at least' : 'at most'
    missed.push(`${result.case}: ${ratio.toFixed(2)} against ${impl}, ${bound} ${goal} is the goal`)
  }
  if (best !== undefined) reportRatio(best[0], best[1], result.goals.kvEngine)
  const crateValue = values.get(crateImpl)
  if (crateValue !== undefined) reportRatio(crateImpl, crateValue, result.goals.crate)
  return missed
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((left, right) => left - right)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}
