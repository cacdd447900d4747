import { type Checksum, type File, type FileSystem, NoSpaceError, RaftLogCorruptionError } from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import { type BatchScan, scanBatches } from './batch-scan.ts'
import { type DamagedTail, examineDamage } from './damaged-tail.ts'
import { copyFileRange, unusedBackupPath } from './file-backup.ts'
import { decodeFileHeader, encodeFileHeader, type FileHeader, maxFileHeaderBytes } from './format/file-header.ts'
import type { LogQueue } from './format/file-name.ts'
import type { LogTruncation } from './listener.ts'
import { describeMissingData, type LogBounds, reachesBeyond, removeLogBounds } from './log-bounds.ts'
import type { LogDirectoryContents, LogFileInfo } from './log-directory.ts'
import type { FileTable, LogFile } from './log-file.ts'
import type { SanitizedOptions } from './options.ts'
import type { LogReplayer } from './replay.ts'

// The memtables are never saved. Opening a log rebuilds them from the files:
//
// 1. Scan the batches of each file. Their footers describe the items, so the entries need not be decoded.
// 2. Replay the batches in order (`LogReplayer`), each queue into its own memtables, the rewrite queue first. Deletions
//    and overwrites in the append queue also apply to the rewritten data. An incomplete atomic group is ignored.
// 3. At a file's first invalid batch, fail unless the recovery mode tolerates it. Otherwise back up the rest of the
//    file, report it and truncate it.
// 4. Sync the last file of each queue, so that a power failure cannot take back what has been recovered.
// 5. Merge the two sets of memtables. The append queue wins, because the rewrite queue has only copies of older data.
//
// A file is synced before its successor is created, so a crash can tear only the last file of a queue. Only there are
// the checksums of the entries verified too. Damage there is a torn tail, unless the bounds file or a later sync
// marker shows that it was synced.

export interface RecoveryDeps {
  readonly fileSystem: FileSystem
  readonly checksum: Checksum
  readonly files: FileTable
  readonly replayer: LogReplayer
  readonly logBounds: LogBounds | undefined
  readonly report: (truncation: LogTruncation) => void
}

/** A file that has been read ahead and is waiting to be replayed. */
interface OpenedFile {
  readonly handle: File
  readonly header: FileHeader
  /** Undefined if the file had no valid header and was reinitialized. */
  readonly scan: BatchScan | undefined
}

/**
 * Recovers one queue, oldest file first, repairing corruption if the recovery mode allows it. While one file is
 * replayed, the next few are prefetched.
 */
export async function recoverQueue(
  queue: LogQueue,
  fileInfos: readonly LogFileInfo[],
  deps: RecoveryDeps,
  options: SanitizedOptions,
): Promise<LogFile[]> {
  const recovered: LogFile[] = []
  const prefetched: Promise<OpenedFile>[] = []
  let nextIndex = 0
  const readAhead = (): void => {
    while (nextIndex < fileInfos.length && prefetched.length < options.recoveryThreads) {
      const opened = openFile(fileInfos[nextIndex]!, nextIndex === fileInfos.length - 1, deps, options)
      // The error surfaces when this file is replayed. Suppress the unhandled rejection in case another file fails
      // first.
      opened.catch(() => {})
      prefetched.push(opened)
      nextIndex++
    }
  }

  try {
    for (const [index, fileInfo] of fileInfos.entries()) {
      readAhead()
      const opened = await prefetched.shift()!
      readAhead()
      recovered.push(await recoverFile(queue, fileInfo, opened, index === fileInfos.length - 1, deps, options))
    }
    return recovered
  } catch (error) {
    const unreplayed = await Promise.all(prefetched.map((opened) => opened.catch(() => undefined)))
    await releaseAll([...recovered, ...unreplayed].map((file) => file?.handle))
    throw error
  }
}

/** Fails if files or bytes within the recorded bounds are missing, unless the recovery mode tolerates that. */
export async function checkBounds(
  listing: LogDirectoryContents,
  { fileSystem, logBounds, report }: RecoveryDeps,
  { directory, recoveryMode }: SanitizedOptions,
): Promise<void> {
  if (logBounds === undefined) return
  const extent = async (files: readonly LogFileInfo[]) => {
    const last = files.at(-1)
    const endOffset = last === undefined ? 0 : (await fileSystem.stat(last.path))!.sizeBytes
    return { firstSeq: files[0]?.seq ?? 0, seq: last?.seq ?? 0, endOffset }
  }
  const detail = describeMissingData(logBounds, {
    append: await extent(listing.append),
    rewrite: await extent(listing.rewrite),
  })
  if (detail === undefined) return

  if (recoveryMode !== 'tolerate-any-corruption') throw lostDataError(directory, undefined, detail)
  report({ kind: 'corruption', path: directory, offset: 0, lengthBytes: 0, detail, backupPath: undefined })
  await removeLogBounds(fileSystem, directory)
}

async function openFile(
  { path }: LogFileInfo,
  isLast: boolean,
  { fileSystem, checksum, report }: RecoveryDeps,
  options: SanitizedOptions,
): Promise<OpenedFile> {
  const mode = options.recoveryMode
  const handle = await fileSystem.open(path, isLast || mode === 'tolerate-any-corruption' ? 'write' : 'read')
  try {
    const sizeBytes = await handle.sizeBytes()
    const headerBytes = new Uint8Array(Math.min(sizeBytes, maxFileHeaderBytes))
    const header = decodeFileHeader(headerBytes.subarray(0, await handle.readAt(headerBytes, 0)))
    if ('errorKind' in header) {
      // A crash during file creation leaves at most a header, so such a file can be reinitialized. A longer file
      // contains data: it is corrupt, encrypted or from a newer engine, and must not be truncated. (TiKV 6.1 also
      // rejects such a file; later versions of the Rust raft-engine truncate it.)
      const mayBeNew = sizeBytes <= maxFileHeaderBytes && header.errorKind !== 'version'
      if (!mayBeNew || mode === 'absolute-consistency' || (!isLast && mode !== 'tolerate-any-corruption')) {
        throw new RaftLogCorruptionError(path, 0, header.detail)
      }

      const kind = isLast ? 'torn-tail' : 'corruption'
      report({ kind, path, offset: 0, lengthBytes: sizeBytes, detail: header.detail, backupPath: undefined })
      return { handle, header: await reinitializeFile(handle, options), scan: undefined }
    }

    const scan = await scanBatches(handle, header, {
      minReadBytes: options.recoveryReadBlockSize,
      // Only the last file can contain torn writes, because every other file was synced before its successor was
      // created. Any write since the last sync can be torn, not only the final write.
      blockChecksum: isLast ? checksum : undefined,
    })
    return { handle, header, scan }
  } catch (error) {
    await handle.close()
    throw error
  }
}

async function reinitializeFile(handle: File, { formatVersion }: SanitizedOptions): Promise<FileHeader> {
  const bytes = encodeFileHeader(formatVersion)
  await handle.truncate(0)
  await handle.writeAt([bytes], 0)
  await handle.sync('all')
  return decodeFileHeader(bytes) as FileHeader
}

async function recoverFile(
  queue: LogQueue,
  { seq, directory, path }: LogFileInfo,
  { handle, header, scan }: OpenedFile,
  isLast: boolean,
  deps: RecoveryDeps,
  options: SanitizedOptions,
): Promise<LogFile> {
  const { files, replayer } = deps
  const file = files.add({ queue, seq, directory, path, handle, header, endOffset: header.lengthBytes })
  try {
    let corruption = scan?.error
    for (const batch of scan?.batches ?? []) {
      const detail = batch.isBlockCorrupt ? 'checksum mismatch in an entries block' : replayer.replayBatch(file, batch)
      if (detail !== undefined) {
        corruption = { offset: file.endOffset, detail }
        break
      }
      file.endOffset = batch.offset + batch.header.totalBytes
    }

    if (corruption !== undefined) await truncateFile(file, corruption.detail, isLast, deps, options)
    // After a process crash, the last writes may exist only in the page cache. Sync them, because callers treat all
    // recovered data as durable.
    if (isLast || corruption !== undefined) await handle.sync('all')
    // The same holds for the file's name, which the bounds are about to record.
    if (isLast) await deps.fileSystem.syncDirectory(directory)
    return file
  } catch (error) {
    await handle.close()
    throw error
  }
}

/** Drops what follows the file's last valid batch. @throws RaftLogCorruptionError unless the recovery mode allows it */
async function truncateFile(
  file: LogFile,
  detail: string,
  isLast: boolean,
  deps: RecoveryDeps,
  options: SanitizedOptions,
): Promise<void> {
  const { fileSystem, checksum, logBounds, report } = deps
  const { path, handle, endOffset: offset } = file
  if (options.recoveryMode === 'absolute-consistency') throw new RaftLogCorruptionError(path, offset, detail)
  const mayBeTorn = isLast && !reachesBeyond(logBounds, file.queue, file)
  const tail: DamagedTail = mayBeTorn
    ? await examineDamage(handle, offset, file.signature, checksum)
    : { wasSynced: true }
  const sizeBytes = await handle.sizeBytes()
  const cut = { path, offset, lengthBytes: sizeBytes - offset, detail }

  if (tail.wasSynced) {
    if (options.recoveryMode !== 'tolerate-any-corruption') throw lostDataError(path, offset, detail)
    const backupPath = await unusedBackupPath(fileSystem, path)
    await copyFileRange(fileSystem, path, backupPath, 0, sizeBytes)
    await fileSystem.syncDirectory(file.directory)
    report({ kind: 'corruption', ...cut, backupPath })
    await removeLogBounds(fileSystem, options.directory)
  } else if (tail.dataEnd === offset) report({ kind: 'unused', ...cut, backupPath: undefined })
  else report({ kind: 'torn-tail', ...cut, backupPath: await backUpTornTail(fileSystem, file, tail.dataEnd) })

  await handle.truncate(offset)
}

async function backUpTornTail(fileSystem: FileSystem, file: LogFile, dataEnd: number): Promise<string | undefined> {
  const backupPath = `${file.directory}/${file.queue}.torn`
  try {
    await copyFileRange(fileSystem, file.path, backupPath, file.endOffset, dataEnd)
    await fileSystem.syncDirectory(file.directory)
    return backupPath
  } catch (error) {
    // A full disk must not prevent recovery from a crash.
    if (error instanceof NoSpaceError) return undefined
    throw error
  }
}

function lostDataError(path: string, offset: number | undefined, detail: string): RaftLogCorruptionError {
  return new RaftLogCorruptionError(
    path,
    offset,
    `${detail}. This data was synced, so a crash is not the cause. If the log belongs to one of several Raft replicas, ` +
      'replace that replica: it has lost votes or acknowledged entries. Otherwise restore a copy, or accept the loss with a repair',
  )
}
