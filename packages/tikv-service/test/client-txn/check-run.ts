import { snapshotIsolationAnomalies } from '@stratakv/testkit/internal'
import { bankTotal, type SimulationResult } from './simulation.ts'

/** Describes all violations in a run. Empty if there are none. */
export function violationsOf({ history, bankTotals, staleStarts, locksLeft }: SimulationResult): string[] {
  const found = snapshotIsolationAnomalies(history).map(
    ({ type, key, txns, detail }) => `${type}${key === undefined ? '' : ` of ${key}`}, transactions ${txns}: ${detail}`,
  )
  for (const total of new Set(bankTotals)) {
    if (total !== bankTotal) found.push(`the accounts add up to ${total}, not to ${bankTotal}`)
  }
  if (locksLeft > 0) found.push(`${locksLeft} locks outlive their transactions`)
  return [...found, ...staleStarts]
}
