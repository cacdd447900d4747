import { backupMarkRecords, builtInGcServiceId } from '@stratakv/cluster-records'
import type { ClusterRecords, KeyRange, PlacementDriver } from '@stratakv/core'
import { retryLaterError } from './errors.ts'
import type { GuardedDeletion } from './range-deletes.ts'

/** Where a store finds those who may still read the old versions of a range. */
export interface HistoryReaders {
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'gcSafePoint'>
  /** True if a change feed of this store is subscribed to any key in `range`. */
  isWatched(range: KeyRange): boolean
  /** Returns the IDs of the services that have a safe point in PD. */
  safePointServices(): Promise<readonly string[]>
}

/** These have a safe point in order to delete history, and read none. */
const garbageCollectors = ['gc_worker', builtInGcServiceId]

/**
 * True if a watch, a backup or another service may need the versions that `deletion` would destroy.
 * @throws RegionError if PD is unavailable, or the record of a backup is malformed
 */
export async function isHistoryNeeded(readers: HistoryReaders, deletion: GuardedDeletion): Promise<boolean> {
  // Every store gets its own UnsafeDestroyRange, and all must decide alike.
  if (deletion.command !== 'unsafe_destroy_range' && readers.isWatched(deletion)) return true

  try {
    if (await hasBackup(readers)) return true
    return (await readers.safePointServices()).some((id) => !garbageCollectors.includes(id))
  } catch (cause) {
    throw retryLaterError(0, `failed to find out from PD whether a backup needs the range: ${String(cause)}`)
  }
}

/** True if a backup has a checkpoint that GC has not passed, so that it can be continued. */
async function hasBackup({ records, placementDriver }: HistoryReaders): Promise<boolean> {
  const marks = [...(await backupMarkRecords.readAll(records)).values()].flatMap(({ checkpoints }) => checkpoints)
  if (marks.length === 0) return false
  const safePoint = await placementDriver.gcSafePoint()
  return marks.some((mark) => mark >= safePoint)
}
