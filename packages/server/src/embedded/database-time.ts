import { chmodSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { composeTimestamp, type Timestamp } from '@stratakv/core'
import type { InternalStore } from '../contracts/internal-store.ts'
import { socketFileName } from '../data-directory/data-directory.ts'

/*
 * The time of a database is that of its PD, and never goes back. An owner that writes moves it to its wall clock. Under
 * a read-only owner it continues from where it was saved, so it is stale, and jumps when a writer takes over.
 */

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** A smaller difference between two clocks is not worth a warning. */
const maxSkewMs = hourMs
/** If the whole machine's clock is wrong, only the size of the jump tells that from a database that was closed. */
const maxPlausibleDowntimeMs = 180 * dayMs
/** A jump may shorten the life of a snapshot by this fraction. So at most ten holds are in effect at once. */
const negligibleJumpRatio = 0.1

/** Call it when the wall clock, which shows `unixMs`, moves the database's time forward by `jumpMs`. */
export function warnIfClockIsAhead(directory: string, unixMs: number, jumpMs: number): void {
  if (jumpMs <= maxSkewMs) return
  const isAheadOfFileSystem = unixMs - (fileSystemTimeMs(directory) ?? unixMs) > maxSkewMs
  if (!isAheadOfFileSystem && jumpMs <= maxPlausibleDowntimeMs) return

  const jump = jumpMs < 2 * dayMs ? `${Math.round(jumpMs / hourMs)} h` : `${Math.round(jumpMs / dayMs)} days`
  process.emitWarning(
    `the clock of this process has moved the time of ${directory} forward by ${jump}, to ${new Date(unixMs).toISOString()}. ` +
      "If that is wrong, keys expire and delayed jobs run early, and the database's time never goes back: " +
      'correct the clock, or open the database with readOnly',
    { code: 'KV_CLOCK_AHEAD' },
  )
}

/** Returns `undefined` if the directory has no socket. It is synchronous, so that a process that exits soon is warned too. */
function fileSystemTimeMs(directory: string): number | undefined {
  const path = join(directory, socketFileName)
  try {
    // This changes nothing but the file's ctime. For `bigint`, see `listenInDirectory`.
    chmodSync(path, Number(statSync(path, { bigint: true }).mode))
    return Number(statSync(path, { bigint: true }).ctimeMs)
  } catch {
    return undefined
  }
}

/**
 * After a takeover from a read-only owner, its snapshots and watches seem as old as the time has jumped. For one life
 * time, this keeps the versions that GC would have kept without the jump.
 */
export async function holdGcAfterStaleTime(
  { embedded, placementDriver }: InternalStore,
  lifeTimeMs: number,
): Promise<void> {
  const staleMs = embedded!.previousStaleTimeMs()
  if (staleMs === undefined || embedded!.unixMs() - staleMs <= negligibleJumpRatio * lifeTimeMs) return

  const hold = (safePoint: Timestamp) =>
    placementDriver.updateServiceSafePoint(`read-only-owner-${staleMs}`, safePoint, Math.ceil(lifeTimeMs / 1000))
  const wanted = composeTimestamp(Math.max(0, staleMs - lifeTimeMs), 0)
  const lowest = await hold(wanted)
  // PD ignores a safe point below that of GC, which may have run with a shorter life time.
  if (lowest.safePoint > wanted) await hold(lowest.safePoint)
}
