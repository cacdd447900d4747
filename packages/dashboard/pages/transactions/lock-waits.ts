import type { RunningWaitReport } from '../../src/locks-report.ts'

/** A root blocker: a transaction that others wait for but that is not waiting itself. */
export interface Blocker {
  readonly startTs: string
  /** Number of transactions that wait for this one, directly or transitively. */
  readonly blockedCount: number
  readonly maxWaitedMs: number
  /** The distinct keys that others are waiting for. */
  readonly keys: readonly string[]
}

/** Finds the root blockers, ordered by the number of transactions that they block. */
export function blockersOf(waits: readonly RunningWaitReport[]): readonly Blocker[] {
  const waitsFor = new Map(waits.map((wait) => [wait.start_ts, wait.waits_for_ts]))
  const groups = new Map<string, RunningWaitReport[]>()
  for (const wait of waits) {
    const blocker = rootBlockerOf(wait.waits_for_ts, waitsFor)
    groups.set(blocker, [...(groups.get(blocker) ?? []), wait])
  }
  return [...groups]
    .map(([startTs, blocked]) => ({
      startTs,
      blockedCount: new Set(blocked.map(({ start_ts }) => start_ts)).size,
      maxWaitedMs: Math.max(...blocked.map(({ waited_ms }) => waited_ms)),
      keys: [...new Set(blocked.filter((wait) => wait.waits_for_ts === startTs).map(({ key }) => key))],
    }))
    .sort((one, other) => other.blockedCount - one.blockedCount || other.maxWaitedMs - one.maxWaitedMs)
}

/**
 * Follows the wait-for edges to a transaction that is not waiting. If the edges form a cycle (a deadlock that has not
 * been broken yet), returns the oldest transaction in the cycle.
 */
function rootBlockerOf(start: string, waitsFor: ReadonlyMap<string, string>): string {
  const seen = new Set<string>()
  let at = start
  while (!seen.has(at)) {
    seen.add(at)
    const next = waitsFor.get(at)
    if (next === undefined) return at
    at = next
  }
  const cycle = [...seen].slice([...seen].indexOf(at))
  return cycle.reduce((one, other) => (BigInt(one) <= BigInt(other) ? one : other))
}
