import type { RunningWaitReport } from '../../src/locks-report.ts'

/** A transaction that others wait for, while it waits for nobody. When it ends, they go on. */
export interface Blocker {
  readonly startTs: string
  /** Transactions that wait for this one, or for one that does. */
  readonly behindCount: number
  readonly maxWaitedMs: number
  /** The keys that others want to lock, each once. */
  readonly keys: readonly string[]
}

/** Finds out who holds up whom in the end. Those who hold up most come first. */
export function blockersOf(waits: readonly RunningWaitReport[]): readonly Blocker[] {
  const waitsFor = new Map(waits.map((wait) => [wait.start_ts, wait.waits_for_ts]))
  const groups = new Map<string, RunningWaitReport[]>()
  for (const wait of waits) {
    const blocker = lastOf(wait.waits_for_ts, waitsFor)
    groups.set(blocker, [...(groups.get(blocker) ?? []), wait])
  }
  return [...groups]
    .map(([startTs, behind]) => ({
      startTs,
      behindCount: new Set(behind.map(({ start_ts }) => start_ts)).size,
      maxWaitedMs: Math.max(...behind.map(({ waited_ms }) => waited_ms)),
      keys: [...new Set(behind.filter((wait) => wait.waits_for_ts === startTs).map(({ key }) => key))],
    }))
    .sort((one, other) => other.behindCount - one.behindCount || other.maxWaitedMs - one.maxWaitedMs)
}

/** Follows the waits to the transaction that waits for nobody. In a circle, which lasts for a moment only, that is the oldest of it. */
function lastOf(start: string, waitsFor: ReadonlyMap<string, string>): string {
  const seen = new Set<string>()
  let at = start
  while (!seen.has(at)) {
    seen.add(at)
    const next = waitsFor.get(at)
    if (next === undefined) return at
    at = next
  }
  const circle = [...seen].slice([...seen].indexOf(at))
  return circle.reduce((one, other) => (BigInt(one) <= BigInt(other) ? one : other))
}
