import { FileExistsError, FileIoError, type FileLock, RaftLogCorruptionError } from '@stratakv/core'
import { checkArgument, is, parentDirectory, releaseAll } from '@stratakv/core/internal'
import { batchSignature } from '../format/batch-writer.ts'
import { encodeFileHeader, type FormatVersion, formatVersionCheck } from '../format/file-header.ts'
import { logFileName } from '../format/file-name.ts'
import { batchId, findGroupMarker, findIncompleteGroupBatches } from './atomic-groups.ts'
import { BatchRewriter } from './batch-rewriter.ts'
import { examineTail } from './file-tail.ts'
import { decodeGroupMarkerItem, ItemList } from './item-list.ts'
import { LogDigest, unwrapEntries } from './log-digest.ts'
import { LogFileScan } from './log-file-scan.ts'
import { LogFileWriter } from './log-file-writer.ts'
import { type LogFile, listLog } from './log-listing.ts'
import {
  createToolContext,
  type LogToolContext,
  type LogToolDeps,
  type LogToolOptions,
  logToolDepsCheck,
} from './tool-deps.ts'
import { raftLogConversionError } from './tool-errors.ts'
import { ToolProgress } from './tool-progress.ts'

export interface ConvertOptions extends LogToolOptions {
  /**
   * Directory for the converted log. It must not exist yet. The files are written to `<target>.part`, which is renamed
   * when the conversion is complete.
   */
  readonly target: string
  /** Format version of the new files. Choose 1 for TiKV up to 6.1. */
  readonly version: FormatVersion
}

/** What {@link convertLog} has written. */
export interface ConvertReport {
  readonly fileCount: number
  readonly batchCount: number
  readonly bytes: number
  /**
   * Number of batches that were not copied because they belong to incomplete atomic groups, which recovery would
   * ignore. Always 0 when converting to version 2, which copies such batches.
   */
  readonly skippedCount: number
}

const convertOptionsCheck = is.object<ConvertOptions>({
  target: is.string,
  version: formatVersionCheck,
  paths: is.arrayOf(is.string),
  onProgress: is.optional(is.function),
  signal: is.optional(is.abortSignal),
})

/**
 * Copies a log to another directory in the given format version, then reads the source and the copy and compares all
 * items. No engine may have the log open. The source is not modified. Files in a spill directory are copied too;
 * reserved (preallocated) files and bytes after the last batch are not.
 *
 * Version 1 readers, such as TiKV 6.1, do not support atomic groups and would treat their markers as a region's
 * key-value pairs. So version 1 is written without the markers and without incomplete groups.
 *
 * @throws FileLockedError while an engine has the source open, FileExistsError if the target exists,
 * RaftLogCorruptionError if the source must be repaired first, RAFT_ENGINE_CONVERSION, RAFT_ENGINE_LOG_NOT_FOUND,
 * FileNotFoundError, FileIoError, NoSpaceError
 */
export async function convertLog(deps: LogToolDeps, options: ConvertOptions): Promise<ConvertReport> {
  checkArgument('deps', deps, logToolDepsCheck)
  checkArgument('options', options, convertOptionsCheck)
  const context = createToolContext(deps)
  const locks: FileLock[] = []
  try {
    const { files } = await listLog(context.fs, options.paths)
    for (const directory of new Set(files.map(({ path }) => parentDirectory(path)))) {
      try {
        // An engine creates the lock file, so a directory without one is not in use.
        if ((await context.fs.stat(`${directory}/LOCK`)) !== undefined)
          locks.push(await context.fs.lock(`${directory}/LOCK`))
      } catch (error) {
        // A backup on a read-only mount cannot be locked.
        if (!(error instanceof FileIoError && error.errno === 'EROFS')) throw error
      }
    }
    return await convertLocked(context, options)
  } finally {
    await releaseAll(locks)
  }
}

async function convertLocked(context: LogToolContext, options: ConvertOptions): Promise<ConvertReport> {
  const { fs } = context
  const { target, version } = options
  if ((await fs.stat(target)) !== undefined) throw new FileExistsError(target)

  const { files, totalBytes } = await listLog(fs, options.paths)
  const converter = new LogConverter(
    context,
    version,
    await findIncompleteGroupBatches(context, version === 1 ? files : []),
  )

  const tempDirectory = `${target}.part`
  await fs.removeDirectory(tempDirectory)
  await fs.createDirectory(tempDirectory)

  const copyProgress = new ToolProgress(options, totalBytes)
  let [bytes, batchCount, skippedCount] = [0, 0, 0]
  for (const [position, file] of files.entries()) {
    const isLast = files[position + 1]?.queue !== file.queue
    const copy = await converter.copy(
      file,
      `${tempDirectory}/${logFileName(file.queue, file.seq)}`,
      isLast,
      copyProgress,
    )
    bytes += copy.bytes
    batchCount += copy.batchCount
    skippedCount += copy.skippedCount
  }
  await fs.syncDirectory(tempDirectory)

  const verifyProgress = new ToolProgress(options, totalBytes)
  for (const file of files) {
    const path = `${tempDirectory}/${logFileName(file.queue, file.seq)}`
    await converter.verify(file, { ...file, path }, verifyProgress)
  }

  await fs.rename(tempDirectory, target)
  await fs.syncDirectory(parentDirectory(target))
  return { fileCount: files.length, batchCount, bytes, skippedCount }
}

class LogConverter {
  readonly #deps: LogToolContext
  readonly #version: FormatVersion
  /** Ids of the batches to skip; see `batchId`. */
  readonly #skipped: ReadonlySet<string>
  readonly #rewriter: BatchRewriter
  readonly #itemList = new ItemList()

  constructor(deps: LogToolContext, version: FormatVersion, skipped: ReadonlySet<string>) {
    this.#deps = deps
    this.#version = version
    this.#skipped = skipped
    this.#rewriter = new BatchRewriter(deps)
  }

  async copy(file: LogFile, path: string, isLast: boolean, progress: ToolProgress) {
    const scan = await LogFileScan.open(this.#deps, file)
    try {
      const output = await LogFileWriter.create(this.#deps.fs, path)
      try {
        const counts = await this.#copyBatches(scan, output, progress)
        await this.#assertIntact(scan, isLast)
        await output.finish()
        progress.fileDone('write', file.sizeBytes)
        return { ...counts, bytes: output.lengthBytes }
      } catch (error) {
        await output.abort()
        throw error
      }
    } finally {
      await scan.close()
    }
  }

  async verify(source: LogFile, copy: LogFile, progress: ToolProgress): Promise<void> {
    const [expected, actual] = [await this.#digest(source, progress), await this.#digest(copy)]
    if (expected !== actual) throw raftLogConversionError(copy.path, `digest is ${actual}, expected ${expected}`)
    progress.fileDone('verify', source.sizeBytes)
  }

  async #copyBatches(scan: LogFileScan, output: LogFileWriter, progress: ToolProgress) {
    const { file } = scan
    const signature = batchSignature(this.#version, file.seq)
    let [batchCount, skippedCount] = [0, 0]
    await output.write(encodeFileHeader(this.#version))

    for (;;) {
      const batch = await scan.next(this.#itemList)
      const items = this.#itemList.take()
      if (batch === undefined) return { batchCount, skippedCount }

      const entryData = unwrapEntries(scan.decodeEntries(batch), file.path, batch.offset)
      let copy: Uint8Array | undefined
      if (this.#skipped.has(batchId(file, batch.offset))) {
        skippedCount++
      } else if (this.#version === 1 && findGroupMarker(items) !== undefined) {
        const itemsWithoutMarker = items.filter((item) => decodeGroupMarkerItem(item) === undefined)
        copy = this.#rewriter.assemble(itemsWithoutMarker, entryData, batch.header.compression, this.#version, file.seq)
      } else {
        copy = this.#rewriter.withSignature(batch, scan.signature, signature)
      }

      if (copy !== undefined) {
        batchCount++
        await output.write(copy)
      }
      progress.update('write', scan.offset)
    }
  }

  /**
   * Throws if the source is corrupt. A torn write, or stale data in a recycled file, is allowed after the last batch of
   * a queue.
   */
  async #assertIntact(scan: LogFileScan, isLast: boolean): Promise<void> {
    const stop = scan.stop!
    if (stop.kind === 'end') return
    const isNew = stop.kind === 'header' && stop.error.errorKind === 'short'
    if (isLast && isNew) return
    const { path } = scan.file
    const isTornTail =
      isLast && stop.kind === 'batch' && (await examineTail(this.#deps, scan, stop.offset)).kind !== 'batches'
    if (!isTornTail) throw new RaftLogCorruptionError(path, stop.offset, `${stop.error.detail}; repair the log first`)
  }

  async #digest(file: LogFile, progress?: ToolProgress): Promise<string> {
    const isSource = progress !== undefined
    const digest = new LogDigest(this.#deps.checksum)
    const scan = await LogFileScan.open(this.#deps, file)
    try {
      for (;;) {
        const batch = await scan.next(this.#itemList)
        const items = this.#itemList.take()
        if (batch === undefined) break
        progress?.update('verify', scan.offset)
        if (isSource && this.#skipped.has(batchId(file, batch.offset))) continue
        digest.addBatch(items, unwrapEntries(scan.decodeEntries(batch), file.path, batch.offset))
      }
      if (!isSource && scan.stop!.kind !== 'end') throw raftLogConversionError(file.path, 'the copy is unreadable')
      return digest.value
    } finally {
      await scan.close()
    }
  }
}
