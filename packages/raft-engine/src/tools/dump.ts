import type { LogIndex, RegionId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { AtomicGroupPosition } from '../atomic-group.ts'
import type { BatchCompression } from '../format/batch-header.ts'
import type { FormatVersion } from '../format/file-header.ts'
import type { LogQueue } from '../format/file-name.ts'
import { reachesBeyond } from '../log-bounds.ts'
import { findBoundsFile } from './bounds-file.ts'
import { examineTail } from './file-tail.ts'
import { decodeGroupMarkerItem, ItemList, type LogItem, slicePayloads } from './item-list.ts'
import { LogFileScan, type ScannedBatch } from './log-file-scan.ts'
import { type LogFile, listLog } from './log-listing.ts'
import {
  createToolContext,
  type LogToolContext,
  type LogToolDeps,
  type LogToolOptions,
  logToolDepsCheck,
} from './tool-deps.ts'
import { ToolProgress } from './tool-progress.ts'

/** Where an item of the log is stored. */
export interface DumpLocation {
  readonly path: string
  /** File offset of the batch, or of the corruption. */
  readonly offset: number
}

/** One item of a log, in recovery order. Its byte arrays are copies that the caller owns. */
export type DumpRecord =
  | (DumpLocation & {
      readonly type: 'file'
      readonly queue: LogQueue
      readonly seq: number
      readonly version: FormatVersion
      readonly sizeBytes: number
    })
  | (DumpLocation & {
      readonly type: 'entries'
      readonly regionId: RegionId
      readonly firstIndex: LogIndex
      readonly count: number
      /** Total size of the payloads. */
      readonly bytes: number
      readonly compression: BatchCompression
      /** Present only with the `payloads` option, and only if the payloads are intact. */
      readonly payloads?: readonly Uint8Array[]
    })
  | (DumpLocation & { readonly type: 'clean'; readonly regionId: RegionId })
  | (DumpLocation & { readonly type: 'compact'; readonly regionId: RegionId; readonly index: LogIndex })
  | (DumpLocation & {
      readonly type: 'put'
      readonly regionId: RegionId
      readonly key: Uint8Array
      readonly value: Uint8Array
    })
  | (DumpLocation & { readonly type: 'delete'; readonly regionId: RegionId; readonly key: Uint8Array })
  /**
   * The batch belongs to an atomic group, which recovery applies completely or not at all. `groupId` is not a region
   * id. `part` is the batch's position in the group.
   */
  | (DumpLocation & { readonly type: 'atomic-group'; readonly groupId: number; readonly part: AtomicGroupPosition })
  /** A corrupt header, batch or entries block. After a corrupt header or batch, the rest of the file is skipped. */
  | (DumpLocation & { readonly type: 'corruption'; readonly errorKind: string; readonly detail: string })

export interface DumpOptions extends LogToolOptions {
  /** Return only items of these regions. Default: all. */
  readonly regions?: readonly RegionId[]
  /** Also return the payloads of entries, and check their checksums. */
  readonly payloads?: boolean
}

const dumpOptionsCheck = is.object<DumpOptions>({
  regions: is.optional(is.arrayOf(is.nonNegative)),
  payloads: is.optional(is.boolean),
  paths: is.arrayOf(is.string),
  onProgress: is.optional(is.function),
  signal: is.optional(is.abortSignal),
})

/**
 * Yields the contents of a log in recovery order: first the rewrite files, then the append files. Read-only. Later
 * items override earlier ones.
 *
 * @throws RAFT_ENGINE_LOG_NOT_FOUND, FileNotFoundError, FileIoError
 */
export async function* dumpLog(deps: LogToolDeps, options: DumpOptions): AsyncGenerator<DumpRecord> {
  checkArgument('deps', deps, logToolDepsCheck)
  checkArgument('options', options, dumpOptionsCheck)
  const context = createToolContext(deps)
  const { files, totalBytes } = await listLog(context.fs, options.paths)
  const progress = new ToolProgress(options, totalBytes)
  const regions = options.regions === undefined ? undefined : new Set(options.regions)
  const bounds = (await findBoundsFile(context, options.paths, files))?.record
  for (const [position, file] of files.entries()) {
    const { queue, seq } = file
    const isLast = files[position + 1]?.queue !== queue
    const mayEndAt = (endOffset: number) => isLast && !reachesBeyond(bounds, queue, { seq, endOffset })
    yield* dumpFile(context, file, { regions, payloads: options.payloads ?? false, mayEndAt }, progress)
    progress.fileDone('read', file.sizeBytes)
  }
}

interface FileDumpOptions {
  readonly regions: ReadonlySet<RegionId> | undefined
  readonly payloads: boolean
  /** False if data after this offset is known to have been synced. */
  readonly mayEndAt: (offset: number) => boolean
}

async function* dumpFile(
  deps: LogToolContext,
  file: LogFile,
  { regions, payloads, mayEndAt }: FileDumpOptions,
  progress: ToolProgress,
): AsyncGenerator<DumpRecord> {
  const { path, queue, seq } = file
  const scan = await LogFileScan.open(deps, file)
  try {
    if (scan.stop === undefined) {
      yield { type: 'file', path, offset: 0, queue, seq, version: scan.header.version, sizeBytes: scan.sizeBytes }
    }

    const list = new ItemList()
    for (;;) {
      const batch = await scan.next(list)
      if (batch === undefined) break
      const items = list.take().filter(({ regionId }) => regions === undefined || regions.has(regionId))
      const entryData = payloads && items.some(({ type }) => type === 'entries') ? scan.decodeEntries(batch) : undefined
      if (entryData !== undefined && 'errorKind' in entryData) {
        yield {
          type: 'corruption',
          path,
          offset: batch.offset,
          errorKind: entryData.errorKind,
          detail: entryData.detail,
        }
      }

      for (const item of items)
        yield toDumpRecord(item, path, batch, entryData instanceof Uint8Array ? entryData : undefined)
      progress.update('read', scan.offset)
    }

    const stop = scan.stop!
    if (stop.kind === 'end') return
    if (stop.kind !== 'header' && mayEndAt(stop.offset)) {
      // The last file of a log that was not closed can be longer than its contents.
      const { kind } = await examineTail(deps, scan, stop.offset)
      if (kind === 'zeros' || kind === 'recycled') return
    }
    yield { type: 'corruption', path, offset: stop.offset, errorKind: stop.error.errorKind, detail: stop.error.detail }
  } finally {
    await scan.close()
  }
}

function toDumpRecord(item: LogItem, path: string, batch: ScannedBatch, entryData: Uint8Array | undefined): DumpRecord {
  const location = { path, offset: batch.offset }
  const part = decodeGroupMarkerItem(item)
  if (part !== undefined) return { ...location, type: 'atomic-group', groupId: item.regionId, part }

  switch (item.type) {
    case 'entries': {
      const { regionId, firstIndex, count, begin, ends } = item
      const { compression } = batch.header
      return {
        ...location,
        type: 'entries',
        regionId,
        firstIndex,
        count,
        bytes: ends.at(-1)! - begin,
        compression,
        ...(entryData === undefined
          ? {}
          : { payloads: slicePayloads(item, entryData).map((payload) => new Uint8Array(payload)) }),
      }
    }
    case 'put':
      return {
        ...location,
        type: 'put',
        regionId: item.regionId,
        key: new Uint8Array(item.key),
        value: new Uint8Array(item.value),
      }
    case 'delete':
      return { ...location, type: 'delete', regionId: item.regionId, key: new Uint8Array(item.key) }
    case 'compact':
      return { ...location, type: 'compact', regionId: item.regionId, index: item.index }
    default:
      return { ...location, type: 'clean', regionId: item.regionId }
  }
}
