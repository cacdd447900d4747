import { RaftLogCorruptionError, type RegionId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type FormatVersion, formatVersionCheck } from '../format/file-header.ts'
import type { LogQueue } from '../format/file-name.ts'
import { type LogBounds, logBoundsBytes, reachesBeyond } from '../log-bounds.ts'
import { findBoundsFile } from './bounds-file.ts'
import { type LogHole, logHoleCheck } from './check.ts'
import { examineTail } from './file-tail.ts'
import { ItemList, type LogItem } from './item-list.ts'
import { LogFileScan } from './log-file-scan.ts'
import { type LogFile, listLog, logFileCheck } from './log-listing.ts'
import { RegionSpans } from './region-spans.ts'
import { assertRepairRule, findRuleAction, type RepairRule, repairRuleCheck } from './repair-rule.ts'
import {
  createToolContext,
  type LogToolContext,
  type LogToolDeps,
  type LogToolOptions,
  logToolDepsCheck,
} from './tool-deps.ts'
import { ToolProgress } from './tool-progress.ts'

/**
 * - `empty`: the file header is corrupt; replace the file with an empty log file.
 * - `cut`: truncate the file at `offset`.
 * - `skip`: remove the corrupt bytes between two batches.
 * - `drop-batch`: remove a batch whose entries are corrupt.
 * - `drop-item`: remove one item of a batch. `item` is its position in the batch.
 * - `drop-existing`: drop all existing entries of an item's region before the item is replayed.
 */
export type RepairAction = { readonly offset: number; readonly detail: string } & (
  | { readonly kind: 'empty' | 'cut' | 'skip' | 'drop-batch'; readonly lengthBytes: number }
  | { readonly kind: 'drop-item' | 'drop-existing'; readonly item: number; readonly regionId: RegionId }
)

/** The changes that a repair makes to one file. */
export interface FileRepair {
  readonly file: LogFile
  /** Format version of the repaired file. Unchanged, unless the header is corrupt. */
  readonly version: FormatVersion
  /** Sorted by offset, and within a batch by item. */
  readonly actions: readonly RepairAction[]
}

/** The changes that would repair a log. */
export interface RepairPlan {
  /** Files to change, in recovery order. */
  readonly files: readonly FileRepair[]
  /**
   * Files to move out of the log (renamed to `.bak`), because they precede a sequence gap or their sequence number is
   * duplicated. The record of the log's bounds is among them if it would not describe the repaired log.
   */
  readonly quarantined: readonly Pick<LogFile, 'path' | 'sizeBytes'>[]
  /** Holes (gaps in entry indexes) that no rule covers. The plan can be applied only if this is empty. */
  readonly unresolved: readonly LogHole[]
}

export interface RepairPlanOptions extends LogToolOptions {
  readonly rules?: readonly RepairRule[]
  /**
   * What to do if valid batches follow a corrupt one: `cut` truncates the file at the corruption,
   * and `skip` removes only the corrupt range. Default: `cut`.
   */
  readonly onCorruption?: 'cut' | 'skip'
}

const repairActionCheck = is.variant<RepairAction['kind']>('kind', {
  cut: { offset: is.unsigned, detail: is.string, lengthBytes: is.unsigned },
  empty: { offset: is.unsigned, detail: is.string, lengthBytes: is.unsigned },
  skip: { offset: is.unsigned, detail: is.string, lengthBytes: is.unsigned },
  'drop-batch': { offset: is.unsigned, detail: is.string, lengthBytes: is.unsigned },
  'drop-existing': { offset: is.unsigned, detail: is.string, item: is.anyNumber, regionId: is.unsigned },
  'drop-item': { offset: is.unsigned, detail: is.string, item: is.anyNumber, regionId: is.unsigned },
})
const fileRepairCheck = is.having<FileRepair>({
  file: logFileCheck,
  version: formatVersionCheck,
  actions: is.arrayOf(repairActionCheck),
})
export const repairPlanCheck = is.having<RepairPlan>({
  files: is.arrayOf(fileRepairCheck),
  quarantined: is.arrayOf(is.having({ path: is.string, sizeBytes: is.unsigned })),
  unresolved: is.arrayOf(logHoleCheck),
})
const repairPlanOptionsCheck = is.object<RepairPlanOptions>({
  rules: is.optional(is.arrayOf(repairRuleCheck)),
  onCorruption: is.optional(is.oneOf('cut', 'skip')),
  paths: is.arrayOf(is.string),
  onProgress: is.optional(is.function),
  signal: is.optional(is.abortSignal),
})

/**
 * Plans the changes that make the log recoverable. Read-only.
 *
 * Trailing bytes left by preallocation or recycling do not affect recovery, so the plan leaves them alone.
 *
 * @throws RAFT_ENGINE_REPAIR_RULE, RAFT_ENGINE_LOG_NOT_FOUND, FileNotFoundError, FileIoError; RaftLogCorruptionError if no
 * file has a readable header (as with an encrypted log) or a file has an unknown format version, because such files
 * must not be emptied
 * @example
 * ```ts
 * import { truncate } from 'node:fs/promises'
 * import { systemClock } from '@stratakv/core'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { openRaftEngine } from '@stratakv/raft-engine'
 * import { applyRepair, planRepair } from '@stratakv/raft-engine/tools'
 *
 * const fileSystem = createNodeFileSystem()
 * const clock = systemClock()
 * const log = await openRaftEngine({ fileSystem, clock }, { directory: 'log' })
 * await log.append(1, [Uint8Array.of(7)])
 * await log.close()
 *
 * await truncate('log/0000000000000001.raftlog', 80)
 * const plan = await planRepair({ fileSystem }, { paths: ['log'] })
 * const { changed } = await applyRepair({ fileSystem }, plan)
 * console.log(changed[0]?.backup) // log/0000000000000001.raftlog.bak
 * ```
 */
export async function planRepair(deps: LogToolDeps, options: RepairPlanOptions): Promise<RepairPlan> {
  checkArgument('deps', deps, logToolDepsCheck)
  checkArgument('options', options, repairPlanOptionsCheck)
  const rules = options.rules ?? []
  for (const rule of rules) assertRepairRule(rule)
  const context = createToolContext(deps)
  const { files, skipped, totalBytes } = await listLog(context.fs, options.paths)
  const boundsFile = await findBoundsFile(context, options.paths, files)
  const planner = new RepairPlanner(
    context,
    boundsFile?.record,
    rules,
    options.onCorruption ?? 'cut',
    new ToolProgress(options, totalBytes),
  )
  for (const [position, file] of files.entries()) {
    await planner.planFile(file, files[position + 1]?.queue !== file.queue)
  }

  const plan = planner.plan()
  const isOutdated = boundsFile !== undefined && (plan.files.length > 0 || boundsFile.missing !== undefined)
  return {
    ...plan,
    quarantined: isOutdated ? [...skipped, { path: boundsFile.path, sizeBytes: logBoundsBytes }] : skipped,
  }
}

class RepairPlanner {
  readonly #deps: LogToolContext
  readonly #logBounds: LogBounds | undefined
  readonly #rules: readonly RepairRule[]
  readonly #onCorruption: 'cut' | 'skip'
  readonly #progress: ToolProgress
  readonly #itemList = new ItemList()
  readonly #spans: Record<LogQueue, RegionSpans> = { append: new RegionSpans(), rewrite: new RegionSpans() }
  readonly #files: FileRepair[] = []
  readonly #unresolved: LogHole[] = []
  #readableFileCount = 0
  /** Format version of the last readable header. */
  #version: FormatVersion = 1
  #firstUnreadableFile: LogFile | undefined

  constructor(
    deps: LogToolContext,
    logBounds: LogBounds | undefined,
    rules: readonly RepairRule[],
    onCorruption: 'cut' | 'skip',
    progress: ToolProgress,
  ) {
    this.#deps = deps
    this.#logBounds = logBounds
    this.#rules = rules
    this.#onCorruption = onCorruption
    this.#progress = progress
  }

  async planFile(file: LogFile, isLast: boolean): Promise<void> {
    const actions: RepairAction[] = []
    const scan = await LogFileScan.open(this.#deps, file)
    try {
      if (scan.stop?.kind === 'header') this.#planHeaderRepair(scan, isLast, actions)
      else {
        this.#readableFileCount++
        this.#version = scan.header.version
        await this.#planBatchRepairs(scan, isLast, actions)
      }
      if (actions.length > 0) this.#files.push({ file, version: this.#version, actions })
      this.#progress.fileDone('read', file.sizeBytes)
    } finally {
      await scan.close()
    }
  }

  plan(): Omit<RepairPlan, 'quarantined'> {
    if (this.#readableFileCount === 0 && this.#firstUnreadableFile !== undefined) {
      throw new RaftLogCorruptionError(this.#firstUnreadableFile.path, 0, 'no log file has a readable header')
    }
    return { files: this.#files, unresolved: this.#unresolved }
  }

  #planHeaderRepair(scan: LogFileScan, isLast: boolean, actions: RepairAction[]): void {
    const stop = scan.stop!
    if (stop.kind !== 'header') return
    const { errorKind, detail } = stop.error
    if (errorKind === 'version') throw new RaftLogCorruptionError(scan.file.path, 0, detail)
    // A new file whose header is not durable yet. Recovery writes the header again.
    if (isLast && errorKind === 'short') return
    this.#firstUnreadableFile ??= scan.file
    actions.push({ kind: 'empty', offset: 0, lengthBytes: scan.sizeBytes, detail: `${errorKind}: ${detail}` })
  }

  async #planBatchRepairs(scan: LogFileScan, isLast: boolean, actions: RepairAction[]): Promise<void> {
    for (;;) {
      const batch = await scan.next(this.#itemList)
      const items = this.#itemList.take()
      if (batch !== undefined) {
        const entryData = scan.decodeEntries(batch)
        const { offset } = batch
        if ('errorKind' in entryData) {
          actions.push({ kind: 'drop-batch', offset, lengthBytes: batch.header.totalBytes, detail: entryData.detail })
        } else {
          for (const [position, item] of items.entries())
            this.#planItemRepair(scan.file, offset, position, item, actions)
        }
        this.#progress.update('read', scan.offset)
        continue
      }

      const stop = scan.stop!
      if (stop.kind !== 'batch') return
      const detail = `${stop.error.errorKind}: ${stop.error.detail}`
      const tail = await examineTail(this.#deps, scan, stop.offset)
      if (tail.kind === 'batches' && this.#onCorruption === 'skip') {
        actions.push({ kind: 'skip', offset: stop.offset, lengthBytes: tail.resumesAt - stop.offset, detail })
        scan.resumeAt(tail.resumesAt)
        continue
      }

      const { queue, seq } = scan.file
      const mayBeUnused = isLast && !reachesBeyond(this.#logBounds, queue, { seq, endOffset: stop.offset })
      if (mayBeUnused && (tail.kind === 'zeros' || tail.kind === 'recycled')) return
      actions.push({ kind: 'cut', offset: stop.offset, lengthBytes: scan.sizeBytes - stop.offset, detail })
      return
    }
  }

  #planItemRepair(file: LogFile, offset: number, position: number, item: LogItem, actions: RepairAction[]): void {
    const { queue, path } = file
    const spans = this.#spans[queue]
    const { regionId } = item
    const appendPosition = item.type === 'entries' ? spans.classifyAppend(item) : undefined
    const ruleAction = findRuleAction(this.#rules, queue, item, appendPosition)

    if (ruleAction === 'drop-incoming') {
      actions.push({ kind: 'drop-item', offset, item: position, regionId, detail: describeItem(item, appendPosition) })
      return
    }

    const isHole = appendPosition === 'hole' && queue === 'append'
    if (ruleAction === 'drop-existing' && spans.getSpan(regionId) !== undefined) {
      actions.push({
        kind: 'drop-existing',
        offset,
        item: position,
        regionId,
        detail: describeItem(item, appendPosition),
      })
      spans.dropEntries(regionId)
    } else if (isHole && ruleAction === undefined && item.type === 'entries') {
      const lastGoodIndex = spans.getSpan(regionId)!.last
      this.#unresolved.push({ regionId, lastGoodIndex, nextIndex: item.firstIndex, path, offset })
    }
    spans.apply(item)
  }
}

function describeItem(item: LogItem, appendPosition: string | undefined): string {
  switch (item.type) {
    case 'entries':
      return `region ${item.regionId}, entries ${item.firstIndex} to ${item.firstIndex + item.count - 1}, ${appendPosition}`
    case 'compact':
      return `region ${item.regionId}, compact to ${item.index}`
    default:
      return `region ${item.regionId}, ${item.type}`
  }
}
