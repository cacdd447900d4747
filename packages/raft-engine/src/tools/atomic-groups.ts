import { decodeGroupMarkerItem, ItemList, type LogItem } from './item-list.ts'
import { LogFileScan } from './log-file-scan.ts'
import type { LogFile } from './log-listing.ts'
import type { LogToolContext } from './tool-deps.ts'

/** Identifies a batch by its file and offset. */
export function batchId(file: LogFile, offset: number): string {
  return `${file.queue} ${file.seq} ${offset}`
}

/** Returns the batch's atomic group marker, or undefined if it has none. */
export function findGroupMarker(items: readonly LogItem[]) {
  for (const item of items) {
    const part = decodeGroupMarkerItem(item)
    if (part !== undefined) return { groupId: item.regionId, part }
  }
  return undefined
}

/**
 * Returns the ids of batches in incomplete atomic groups, which recovery ignores. A `begin` batch supersedes earlier
 * batches with the same group id, and a `middle` or `end` batch without a preceding `begin` is an orphan.
 */
export async function findIncompleteGroupBatches(
  deps: LogToolContext,
  files: readonly LogFile[],
): Promise<ReadonlySet<string>> {
  const incomplete = new Set<string>()
  const openGroups = new Map<number, string[]>()
  const list = new ItemList()
  for (const file of files.filter(({ queue }) => queue === 'rewrite')) {
    const scan = await LogFileScan.open(deps, file)
    try {
      for (;;) {
        const batch = await scan.next(list)
        const marker = findGroupMarker(list.take())
        if (batch === undefined) break
        if (marker === undefined) continue

        const id = batchId(file, batch.offset)
        const batchIds = openGroups.get(marker.groupId)
        if (marker.part === 'begin') {
          for (const part of batchIds ?? []) incomplete.add(part)
          openGroups.set(marker.groupId, [id])
        } else if (batchIds === undefined) {
          incomplete.add(id)
        } else if (marker.part === 'middle') {
          batchIds.push(id)
        } else {
          openGroups.delete(marker.groupId)
        }
      }
    } finally {
      await scan.close()
    }
  }

  for (const batchIds of openGroups.values()) for (const part of batchIds) incomplete.add(part)
  return incomplete
}
