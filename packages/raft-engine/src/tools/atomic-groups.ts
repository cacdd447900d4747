import { groupPartOfItem, ItemList, type LogItem } from './item-list.ts'
import { LogFileScan } from './log-file-scan.ts'
import type { LogFile } from './log-folder.ts'
import type { LogToolParts } from './tool-deps.ts'

/** Identifies a batch by its file and offset. */
export function batchPlace(file: LogFile, offset: number): string {
  return `${file.queue} ${file.seq} ${offset}`
}

/** Returns the batch's atomic group marker, or undefined if it has none. */
export function groupMarkOf(items: readonly LogItem[]) {
  for (const item of items) {
    const part = groupPartOfItem(item)
    if (part !== undefined) return { groupId: item.regionId, part }
  }
  return undefined
}

/**
 * Returns the ids of batches in incomplete atomic groups, which recovery ignores. A new first batch supersedes earlier
 * batches of the same group, and a later batch without a first one is an orphan.
 */
export async function incompleteGroupBatches(
  deps: LogToolParts,
  files: readonly LogFile[],
): Promise<ReadonlySet<string>> {
  const incomplete = new Set<string>()
  const open = new Map<number, string[]>()
  const list = new ItemList()
  for (const file of files.filter(({ queue }) => queue === 'rewrite')) {
    const scan = await LogFileScan.open(deps, file)
    try {
      for (;;) {
        const batch = await scan.next(list)
        const mark = groupMarkOf(list.take())
        if (batch === undefined) break
        if (mark === undefined) continue
        const place = batchPlace(file, batch.offset)
        const parts = open.get(mark.groupId)
        if (mark.part === 'begin') {
          for (const part of parts ?? []) incomplete.add(part)
          open.set(mark.groupId, [place])
        } else if (parts === undefined) {
          incomplete.add(place)
        } else if (mark.part === 'middle') {
          parts.push(place)
        } else {
          open.delete(mark.groupId)
        }
      }
    } finally {
      await scan.close()
    }
  }
  for (const parts of open.values()) for (const part of parts) incomplete.add(part)
  return incomplete
}
