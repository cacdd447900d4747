import type { Better, Report } from '../report.ts'

/** Target ratios (ours / theirs) of the measured value. */
export interface Goals {
  /** Target ratio against the better of LevelDB and RocksDB. */
  readonly replaced?: number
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
  readonly shown?: ReadonlyMap<string, Readonly<Record<string, string>>>
}

const ours = 'raft-engine'
const crate = 'raft-engine-rs'

/**
 * Reports each engine's result, and the ratios of our Raft Engine to the better KV engine and to the Rust crate.
 * Returns the goals that were missed.
 */
export function reportComparison(report: Report, result: CaseResult): readonly string[] {
  const { unit, better, values } = result
  for (const [impl, value] of values) {
    const shown = result.shown?.get(impl)
    report.measure({ case: result.case, impl, value, unit, better, ...(shown === undefined ? {} : { shown }) })
  }
  const own = values.get(ours)
  if (own === undefined) return []
  const replaced = [...values].filter(([impl]) => impl !== ours && impl !== crate)
  const best = replaced.sort(([, left], [, right]) => (better === 'higher' ? right - left : left - right))[0]
  const missed: string[] = []
  const against = (impl: string, value: number, goal: number | undefined): void => {
    // A value of 0 means that nothing was measured, for example because no write overlapped a purge.
    if (value === 0) return
    const ratio = own / value
    report.ratio({ case: result.case, ratio, against: impl, better })
    if (goal === undefined || (better === 'higher' ? ratio >= goal : ratio <= goal)) return
    const bound = better === 'higher' ? 'at least' : 'at most'
    missed.push(`${result.case}: ${ratio.toFixed(2)} against ${impl}, ${bound} ${goal} is the goal`)
  }
  if (best !== undefined) against(best[0], best[1], result.goals.replaced)
  const theirs = values.get(crate)
  if (theirs !== undefined) against(crate, theirs, result.goals.crate)
  return missed
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((left, right) => left - right)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}
