import type { ActiveWaitReport } from '@stratakv/status-server/internal/reports'

/** A root blocker: a transaction that others wait for but that is not waiting itself. */
export interface Blocker {
  readonly startTs: string
  /** Number of transactions that wait for this one, directly or transitively. */
  readonly blockedCount: number
  readonly maxWaitedMs: number
  /** The distinct keys that this transaction has locked and others are waiting for. */
  readonly keys: readonly string[]
}

/** Finds the root blockers, ordered by the number of transactions that they block. */
export function findRootBlockers(waits: readonly ActiveWaitReport[]): readonly Blocker[] {
  const waitsFor = new Map(waits.map((wait) => [wait.start_ts, wait.waits_for_ts]))
  const groups = new Map<string, ActiveWaitReport[]>()
  for (const wait of waits) {
    const blocker = findRootBlocker(wait.waits_for_ts, waitsFor)
    groups.set(blocker, [...(groups.get(blocker) ?? []), wait])
  }
  return [...groups]
    .map(([startTs, blocked]) => ({
      startTs,
      blockedCount: new Set(blocked.map(({ start_ts }) => start_ts)).size,
      maxWaitedMs: Math.max(...blocked.map(({ waited_ms }) => waited_ms)),
      keys: [...new Set(blocked.filter((wait) => wait.waits_for_ts === startTs).map(({ key }) => key))],
    }))
    .sort((left, right) => right.blockedCount - left.blockedCount || right.maxWaitedMs - left.maxWaitedMs)
}

/**
 * Follows the wait-for edges to a transaction that is not waiting. If the edges form a cycle (a deadlock that has not
 * been broken yet), returns the oldest transaction in the cycle.
 */
function findRootBlocker(start: string, waitsFor: ReadonlyMap<string, string>): string {
  const seen = new Set<string>()
  let current = start
  while (!seen.has(current)) {
    seen.add(current)
    const next = waitsFor.get(current)
    if (next === undefined) return current
    current = next
  }
  const cycle = [...seen].slice([...seen].indexOf(current))
  return cycle.reduce((left, right) => (BigInt(left) <= BigInt(right) ? left : right))
}
