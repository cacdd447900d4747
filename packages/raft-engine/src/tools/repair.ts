import type { FileLock, FileSystem, LogIndex } from '@stratakv/core'
import { checkArgument, is, parentDirectory, releaseAll } from '@stratakv/core/internal'
import { copyFileRange, unusedBackupPath } from '../file-backup.ts'
import { encodeFileHeader } from '../format/file-header.ts'
import { RaftEngineError } from '../raft-engine-error.ts'
import { BatchRewriter } from './batch-rewriter.ts'
import { ItemList, type LogItem } from './item-list.ts'
import { unwrapEntries } from './log-digest.ts'
import { LogFileScan, type ScannedBatch } from './log-file-scan.ts'
import { LogFileWriter } from './log-file-writer.ts'
import { type FileRepair, type RepairAction, type RepairPlan, repairPlanCheck } from './repair-plan.ts'
import {
  createToolContext,
  type LogToolContext,
  type LogToolDeps,
  type LogToolOptions,
  logToolDepsCheck,
} from './tool-deps.ts'
import { raftLogChangedError } from './tool-errors.ts'
import { ToolProgress } from './tool-progress.ts'

/** Compacting a log to this index drops all its entries. */
const maxLogIndex: LogIndex = Number.MAX_SAFE_INTEGER

/** What {@link applyRepair} has changed. */
export interface RepairReport {
  /** The files that were changed or renamed, and where each original file is now. */
  readonly changed: readonly { readonly path: string; readonly backup: string }[]
}

const optionsCheck = is.having({ signal: is.optional(is.abortSignal), onProgress: is.optional(is.function) })

/**
 * Applies a repair plan while holding the engine's lock on the log's directories.
 *
 * First, a new version of every changed file is written next to the old one and synced. Then, in recovery order, each
 * old file is hard-linked to a `.bak` name and atomically replaced by the new file. So every log file exists at all
 * times, in either its old or its new version.
 *
 * On failure, all old files are restored. After a crash some files may be new and some old; planning again finds the
 * remaining work.
 *
 * @throws RAFT_ENGINE_REPAIR_UNRESOLVED, RAFT_ENGINE_LOG_CHANGED, FileLockedError, FileIoError, NoSpaceError
 */
export async function applyRepair(
  deps: LogToolDeps,
  plan: RepairPlan,
  options: Pick<LogToolOptions, 'onProgress' | 'signal'> = {},
): Promise<RepairReport> {
  checkArgument('deps', deps, logToolDepsCheck)
  checkArgument('plan', plan, repairPlanCheck)
  checkArgument('options', options, optionsCheck)
  const [hole] = plan.unresolved
  if (hole !== undefined) {
    const text = `region ${hole.regionId} has no entries between ${hole.lastGoodIndex} and ${hole.nextIndex}`
    throw new RaftEngineError(
      'RAFT_ENGINE_REPAIR_UNRESOLVED',
      `${plan.unresolved.length} holes need a repair rule; first hole: ${text}`,
    )
  }

  const context = createToolContext(deps)
  const { fs } = context
  const affectedFiles = [...plan.files.map(({ file }) => file), ...plan.quarantined]
  const directories = [...new Set(affectedFiles.map(({ path }) => parentDirectory(path)))]
  const locks: FileLock[] = []
  try {
    for (const directory of directories) locks.push(await fs.lock(`${directory}/LOCK`))
    for (const file of affectedFiles) {
      const stat = await fs.stat(file.path)
      if (stat?.sizeBytes !== file.sizeBytes) throw raftLogChangedError(file.path)
    }

    try {
      await writeRepaired(context, plan, options)
      for (const directory of directories) await fs.syncDirectory(directory)
      return { changed: await swapFiles(fs, plan) }
    } catch (error) {
      await removeTempFiles(fs, plan.files)
      throw error
    }
  } finally {
    await releaseAll(locks)
  }
}

/** Temporary path of the repaired file. A leftover from a crash is overwritten. */
function tempPath(path: string): string {
  return `${path}.repair`
}

async function writeRepaired(
  deps: LogToolContext,
  { files }: RepairPlan,
  options: Pick<LogToolOptions, 'onProgress' | 'signal'>,
): Promise<void> {
  const progress = new ToolProgress(
    options,
    files.reduce((sum, { file }) => sum + file.sizeBytes, 0),
  )
  const rewriter = new BatchRewriter(deps)
  for (const repair of files) {
    await writeTempFile(deps, rewriter, repair, progress)
    progress.fileDone('write', repair.file.sizeBytes)
  }
}

async function removeTempFiles(fs: FileSystem, files: readonly FileRepair[]): Promise<void> {
  for (const { file } of files) {
    const temp = tempPath(file.path)
    if ((await fs.stat(temp)) !== undefined) await fs.remove(temp)
  }
}

async function writeTempFile(
  deps: LogToolContext,
  rewriter: BatchRewriter,
  { file, version, actions }: FileRepair,
  progress: ToolProgress,
): Promise<void> {
  const output = await LogFileWriter.create(deps.fs, tempPath(file.path))
  try {
    await output.write(encodeFileHeader(version))
    if (actions[0]?.kind !== 'empty') {
      const scan = await LogFileScan.open(deps, file)
      try {
        await writeBatches(scan, rewriter, actions, output, progress)
      } finally {
        await scan.close()
      }
    }
    await output.finish()
  } catch (error) {
    await output.abort()
    throw error
  }
}

async function writeBatches(
  scan: LogFileScan,
  rewriter: BatchRewriter,
  actions: readonly RepairAction[],
  output: LogFileWriter,
  progress: ToolProgress,
): Promise<void> {
  const list = new ItemList()
  let nextActionIndex = 0
  for (;;) {
    const batch = await scan.next(list)
    const items = list.take()

    const firstActionIndex = nextActionIndex
    const offset = batch === undefined ? scan.offset : batch.offset
    while (nextActionIndex < actions.length && actions[nextActionIndex]!.offset === offset) nextActionIndex++
    const currentActions = actions.slice(firstActionIndex, nextActionIndex)

    if (batch === undefined) {
      const [action] = currentActions
      if (action?.kind !== 'skip') break
      scan.resumeAt(action.offset + action.lengthBytes)
      continue
    }

    const bytes = currentActions.length === 0 ? batch.bytes : repairBatch(scan, rewriter, batch, items, currentActions)
    if (bytes !== undefined) await output.write(bytes)
    progress.update('write', scan.offset)
  }
  if (nextActionIndex < actions.length) throw raftLogChangedError(scan.file.path)
}

function repairBatch(
  scan: LogFileScan,
  rewriter: BatchRewriter,
  batch: ScannedBatch,
  items: readonly LogItem[],
  actions: readonly RepairAction[],
): Uint8Array | undefined {
  if (actions[0]!.kind === 'drop-batch') return undefined
  const kept = items.flatMap((item, position): LogItem[] => {
    const itemActions = actions.filter((action) => 'item' in action && action.item === position)
    if (itemActions.some(({ kind }) => kind === 'drop-item')) return []
    const compactAll: LogItem = { type: 'compact', regionId: item.regionId, index: maxLogIndex }
    return itemActions.length === 0 ? [item] : [compactAll, item]
  })
  const entryData = unwrapEntries(scan.decodeEntries(batch), scan.file.path, batch.offset)
  return rewriter.assemble(kept, entryData, batch.header.compression, scan.header.version, scan.file.seq)
}

/** Replaces the old files with the new ones, and renames the quarantined files. Rolls back on failure. */
async function swapFiles(fs: FileSystem, { files, quarantined }: RepairPlan): Promise<RepairReport['changed']> {
  const changed: { path: string; backup: string }[] = []
  try {
    for (const { file } of files) {
      const { path } = file
      const backup = await unusedBackupPath(fs, path)
      await (fs.supports.link ? fs.link(path, backup) : copyFileRange(fs, path, backup, 0, file.sizeBytes))
      await fs.syncDirectory(parentDirectory(path))
      await fs.rename(tempPath(path), path)
      changed.push({ path, backup })
      await fs.syncDirectory(parentDirectory(path))
    }

    for (const { path } of quarantined) {
      const backup = await unusedBackupPath(fs, path)
      await fs.rename(path, backup)
      changed.push({ path, backup })
      await fs.syncDirectory(parentDirectory(path))
    }
    return changed
  } catch (error) {
    for (const { path, backup } of changed.toReversed()) {
      await fs.rename(backup, path)
      await fs.syncDirectory(parentDirectory(path))
    }
    throw error
  }
}
