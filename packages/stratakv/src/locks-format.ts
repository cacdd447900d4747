import { physicalMs } from '@stratakv/core'
import { formatLockedKey } from '@stratakv/dashboard/internal'
import { expiredLocks, type LockReport, type LocksReport } from '@stratakv/status-server/internal/reports'
import { formatTable } from './table-format.ts'

/** The locks of one store, or the error from fetching them. */
export interface StoreLocks {
  readonly storeId: number
  readonly locks: LocksReport | Error
}

/** Maximum displayed key length. Longer keys are truncated. */
const maxKeyChars = 60

/**
 * Formats a cluster's locks as a table of holders, waiters and wait times. Ends in a newline.
 *
 * @param unixMs the current time, used to compute transaction ages
 */
export function formatLocks(stores: readonly StoreLocks[], unixMs: number): string {
  const lines: string[] = []
  const rows: string[][] = []
  const deadlocks: LocksReport['deadlocks'][number][] = []
  const truncationNotes: string[] = []
  const expired = expiredLocks(stores.flatMap(({ locks }) => (locks instanceof Error ? [] : locks.locks)))
  for (const { storeId, locks } of stores) {
    if (locks instanceof Error) {
      lines.push(`cannot fetch locks from store ${storeId}: ${locks.message}`)
      continue
    }
    rows.push(...toRows(locks, expired, unixMs))
    deadlocks.push(...locks.deadlocks)
    if (locks.locks.length < locks.lock_count) {
      const lowerBoundPrefix = locks.is_complete ? '' : 'more than '
      truncationNotes.push(
        `store ${storeId}: showing the ${locks.locks.length} oldest of ${lowerBoundPrefix}${locks.lock_count} locks`,
      )
    }
  }

  if (rows.length === 0) lines.push('No locks and no lock waits.')
  else lines.push(...formatTable(['KEY', 'LOCKED BY', 'WAITING'], rows), ...truncationNotes)

  for (const { time, chain } of deadlocks.sort((left, right) => (left.time < right.time ? -1 : 1))) {
    lines.push('', `deadlock at ${time}`)
    for (const { start_ts, waits_for_ts, key } of chain) {
      lines.push(`  ${start_ts} waited for ${waits_for_ts} on ${formatShortKey(key)}`)
    }
    lines.push(`  ${chain.at(-1)!.start_ts} was aborted`)
  }
  return `${lines.join('\n')}\n`
}

/** One row for each key that is locked or waited for. */
function toRows({ locks, waits }: LocksReport, expired: ReadonlySet<LockReport>, unixMs: number): string[][] {
  const rows = new Map<string, { holder: string; hasExpired: boolean; waiters: string[] }>()
  for (const lock of locks) rows.set(lock.key, { holder: lock.start_ts, hasExpired: expired.has(lock), waiters: [] })
  for (const { key, start_ts, waits_for_ts, waited_ms } of waits) {
    // The lock may be missing from a truncated list, or may have just been released.
    const row = rows.get(key) ?? { holder: waits_for_ts, hasExpired: false, waiters: [] }
    rows.set(key, row)
    row.waiters.push(`${start_ts} for ${formatSeconds(waited_ms)}`)
  }
  return [...rows].map(([key, { holder, hasExpired, waiters }]) => {
    const ageMs = Math.max(0, unixMs - physicalMs(BigInt(holder)))
    const expiredSuffix = hasExpired ? ', expired' : ''
    return [formatShortKey(key), `${holder}, started ${formatSeconds(ageMs)} ago${expiredSuffix}`, waiters.join('\n')]
  })
}

function formatShortKey(escapedText: string): string {
  const key = formatLockedKey(escapedText)
  return key.length > maxKeyChars ? `${key.slice(0, maxKeyChars - 1)}…` : key
}

function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
