import type { LogIndex, RegionId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { LogQueue } from '../format/file-name.ts'
import { reachesBeyond } from '../log-bounds.ts'
import { type BoundsFile, findBoundsFile } from './bounds-file.ts'
import { examineTail } from './file-tail.ts'
import { ItemList } from './item-list.ts'
import { LogFileScan, type ScannedBatch, type ScanStop } from './log-file-scan.ts'
import { type LogFile, listLog } from './log-listing.ts'
import { RegionSpans } from './region-spans.ts'
import {
  createToolContext,
  type LogToolContext,
  type LogToolDeps,
  type LogToolOptions,
  logToolDepsCheck,
  logToolOptionsCheck,
} from './tool-deps.ts'
import { ToolProgress } from './tool-progress.ts'

/**
 * - `header`: the file header is corrupt.
 * - `batch`: a batch in the middle of the log is corrupt.
 * - `tail`: there are bytes after the last batch of a queue, or the queue is shorter than its recorded bounds.
 * - `entries`: the entries of a batch are corrupt.
 * - `skipped`: a file is not part of the log, because it precedes a sequence gap or its sequence number is duplicated.
 * - `hole`: a region's log has a gap in its entry indexes.
 */
export type LogFindingCode = 'header' | 'batch' | 'tail' | 'entries' | 'skipped' | 'hole'

/** One problem or observation in a log. */
export interface LogFinding {
  /**
   * - `error`: data is lost, or recovery rejects the log.
   * - `warning`: recovery will ignore or truncate the affected bytes, and data may be lost.
   * - `info`: normal leftovers of a crash, preallocation or recycling.
   */
  readonly severity: 'error' | 'warning' | 'info'
  readonly code: LogFindingCode
  readonly path: string
  /** Offset in the file. For a finding about a batch, this is the start of the batch. */
  readonly offset: number
  /** Human-readable description. */
  readonly detail: string
}

/** Missing entries of a region. */
export interface LogHole {
  readonly regionId: RegionId
  /** Index of the last entry before the hole. */
  readonly lastGoodIndex: LogIndex
  /** Index of the first entry after the hole. */
  readonly nextIndex: LogIndex
  readonly path: string
  readonly offset: number
}

/** What {@link checkLog} has found. */
export interface LogCheckReport {
  readonly fileCount: number
  readonly totalBytes: number
  readonly batchCount: number
  readonly entryCount: number
  /** Number of regions that exist after the whole append queue has been read. */
  readonly regionCount: number
  /** In file order. */
  readonly findings: readonly LogFinding[]
  /** The first hole of each region, sorted by region. */
  readonly holes: readonly LogHole[]
}

export const logHoleCheck = is.having<LogHole>({
  regionId: is.unsigned,
  lastGoodIndex: is.anyNumber,
  nextIndex: is.anyNumber,
  path: is.string,
  offset: is.unsigned,
})

/**
 * Scans a whole log and reports checksum mismatches, unexpected bytes after the last batch of a file, and missing
 * entries. Read-only; takes no lock.
 *
 * Needs memory for the largest batch of a file, and about 100 bytes per region.
 *
 * @throws RAFT_ENGINE_LOG_NOT_FOUND, FileNotFoundError, FileIoError
 * @example
 * ```ts
 * import { systemClock } from '@stratakv/core'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { openRaftEngine } from '@stratakv/raft-engine'
 * import { checkLog } from '@stratakv/raft-engine/tools'
 *
 * const fileSystem = createNodeFileSystem()
 * const clock = systemClock()
 * const log = await openRaftEngine({ fileSystem, clock }, { directory: 'log' })
 * await log.append(1, [Uint8Array.of(7)])
 * await log.close()
 *
 * const { entryCount, findings } = await checkLog({ fileSystem }, { paths: ['log'] })
 * console.log(entryCount, findings) // 1 []
 * ```
 */
export async function checkLog(deps: LogToolDeps, options: LogToolOptions): Promise<LogCheckReport> {
  checkArgument('deps', deps, logToolDepsCheck)
  checkArgument('options', options, logToolOptionsCheck)
  const context = createToolContext(deps)
  const directory = await listLog(context.fs, options.paths)
  const boundsFile = await findBoundsFile(context, options.paths, directory.files)
  const checker = new LogChecker(context, boundsFile, new ToolProgress(options, directory.totalBytes))
  for (const file of directory.skipped) checker.reportSkipped(file)
  for (const [position, file] of directory.files.entries()) {
    await checker.checkFile(file, directory.files[position + 1]?.queue !== file.queue)
  }
  return checker.report(directory.files.length, directory.totalBytes)
}

class LogChecker {
  readonly #deps: LogToolContext
  readonly #boundsFile: BoundsFile | undefined
  readonly #progress: ToolProgress
  readonly #itemList = new ItemList()
  readonly #findings: LogFinding[] = []
  readonly #holes = new Map<RegionId, LogHole>()
  readonly #spans: Record<LogQueue, RegionSpans> = { append: new RegionSpans(), rewrite: new RegionSpans() }
  #batchCount = 0
  #entryCount = 0

  constructor(deps: LogToolContext, boundsFile: BoundsFile | undefined, progress: ToolProgress) {
    this.#boundsFile = boundsFile
    this.#deps = deps
    this.#progress = progress
  }

  reportSkipped({ path, queue, seq }: LogFile): void {
    this.#addFinding(
      'warning',
      'skipped',
      path,
      0,
      `${queue} file ${seq} is not part of the log: a later file is missing, or two files have the same sequence number`,
    )
  }

  async checkFile(file: LogFile, isLast: boolean): Promise<void> {
    const scan = await LogFileScan.open(this.#deps, file)
    try {
      for (;;) {
        const batch = await scan.next(this.#itemList)
        if (batch === undefined) {
          const resumesAt = await this.#reportScanStop(scan, isLast)
          if (resumesAt === undefined) break
          scan.resumeAt(resumesAt)
          continue
        }
        this.#checkBatch(scan, batch, isLast)
        this.#progress.update('read', scan.offset)
      }
      this.#progress.fileDone('read', file.sizeBytes)
    } finally {
      await scan.close()
    }
  }

  report(fileCount: number, totalBytes: number): LogCheckReport {
    const bounds = this.#boundsFile
    if (bounds?.missing !== undefined) this.#addFinding('error', 'tail', bounds.path, 0, bounds.missing)
    return {
      fileCount,
      totalBytes,
      batchCount: this.#batchCount,
      entryCount: this.#entryCount,
      regionCount: this.#spans.append.regionCount,
      findings: this.#findings,
      holes: [...this.#holes.values()].toSorted((left, right) => left.regionId - right.regionId),
    }
  }

  /** True if damage at `offset`, which no valid batch follows, cannot be a write that a crash has torn. */
  #wasSynced({ file: { queue, seq } }: LogFileScan, offset: number, isLast: boolean): boolean {
    return !isLast || reachesBeyond(this.#boundsFile?.record, queue, { seq, endOffset: offset })
  }

  #checkBatch(scan: LogFileScan, batch: ScannedBatch, isLast: boolean): void {
    const { path, queue } = scan.file
    this.#batchCount++
    const entryData = scan.decodeEntries(batch)
    if ('errorKind' in entryData) {
      const isLoss = scan.offset < scan.sizeBytes || this.#wasSynced(scan, batch.offset, isLast)
      const severity = isLoss ? 'error' : 'warning'
      this.#addFinding(severity, 'entries', path, batch.offset, entryData.detail)
    }

    const spans = this.#spans[queue]
    for (const item of this.#itemList.take()) {
      if (item.type === 'entries') {
        this.#entryCount += item.count
        const end = item.ends.at(-1)!
        if (!('errorKind' in entryData) && end > entryData.length) {
          this.#addFinding(
            'error',
            'entries',
            path,
            batch.offset,
            `entry ends at offset ${end}, past the block size of ${entryData.length}`,
          )
        }
        // In the rewrite queue a hole is normal: it means that the entries before it were compacted.
        if (queue === 'append' && spans.classifyAppend(item) === 'hole') {
          this.#reportHole(item.regionId, spans.getSpan(item.regionId)!.last, item.firstIndex, path, batch.offset)
        }
      }
      spans.apply(item)
    }
  }

  #reportHole(regionId: RegionId, lastGoodIndex: LogIndex, nextIndex: LogIndex, path: string, offset: number): void {
    this.#addFinding(
      'error',
      'hole',
      path,
      offset,
      `region ${regionId} has no entries between ${lastGoodIndex} and ${nextIndex}`,
    )
    if (!this.#holes.has(regionId)) this.#holes.set(regionId, { regionId, lastGoodIndex, nextIndex, path, offset })
  }

  /**
   * Records a finding for the reason that the scan stopped. Returns the offset at which to resume if valid batches
   * follow.
   */
  async #reportScanStop(scan: LogFileScan, isLast: boolean): Promise<number | undefined> {
    const stop: ScanStop = scan.stop!
    const { path } = scan.file
    if (stop.kind === 'end') return undefined
    if (stop.kind === 'header') {
      // A new file whose header is not durable yet. It cannot have any batches.
      const isNew = isLast && stop.error.errorKind === 'short'
      this.#addFinding(isNew ? 'info' : 'error', 'header', path, 0, `${stop.error.errorKind}: ${stop.error.detail}`)
      return undefined
    }

    const { offset, error } = stop
    const remainingBytes = scan.sizeBytes - offset
    const description = `${error.errorKind}: ${error.detail}`
    const tail = await examineTail(this.#deps, scan, offset)
    if (tail.kind === 'batches') {
      this.#addFinding(
        'error',
        'batch',
        path,
        offset,
        `${description}; the next valid batch is at offset ${tail.resumesAt}`,
      )
      return tail.resumesAt
    }

    if (this.#wasSynced(scan, offset, isLast)) {
      this.#addFinding(
        'error',
        'batch',
        path,
        offset,
        `${description}; the last ${remainingBytes} bytes are corrupt, and ${isLast ? 'had been synced' : 'more files follow'}`,
      )
    } else if (tail.kind === 'unreadable') {
      this.#addFinding(
        'warning',
        'tail',
        path,
        offset,
        `${description}; the last ${remainingBytes} bytes are not valid batches: recovery truncates them`,
      )
    } else {
      const explanation = tail.kind === 'zeros' ? 'were never written' : 'are stale data in a recycled file'
      this.#addFinding('info', 'tail', path, offset, `the last ${remainingBytes} bytes ${explanation}`)
    }
    return undefined
  }

  #addFinding(
    severity: LogFinding['severity'],
    code: LogFindingCode,
    path: string,
    offset: number,
    detail: string,
  ): void {
    this.#findings.push({ severity, code, path, offset, detail })
  }
}
