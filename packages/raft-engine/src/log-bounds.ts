import { type Checksum, type FileSystem, NoSpaceError } from '@stratakv/core'
import { type LogQueue, logFileName } from './format/file-name.ts'

/** A position in a queue: a file, and an offset in it. */
export interface QueuePosition {
  readonly seq: number
  readonly endOffset: number
}

/**
 * Where each queue ended at the last clean close. A queue only grows, so the record remains a lower bound of the synced
 * data when the log is opened again, even by an engine that does not know the record. Only a repair invalidates it.
 */
export type CloseRecord = Readonly<Record<LogQueue, QueuePosition>>

interface Deps {
  readonly fileSystem: FileSystem
  readonly checksum: Checksum
}

const bodyBytes = 32
export const closeRecordBytes = bodyBytes + 4

export function closeRecordPath(directory: string): string {
  return `${directory}/CLOSED`
}

/** Returns `undefined` if there is no record, or if a power failure has torn it. */
export async function readCloseRecord(
  { fileSystem, checksum }: Deps,
  directory: string,
): Promise<CloseRecord | undefined> {
  const path = closeRecordPath(directory)
  if ((await fileSystem.stat(path))?.sizeBytes !== closeRecordBytes) return undefined
  const bytes = new Uint8Array(closeRecordBytes)
  const file = await fileSystem.open(path, 'read')
  try {
    await file.readAt(bytes, 0)
  } finally {
    await file.close()
  }

  const view = new DataView(bytes.buffer)
  if (view.getUint32(bodyBytes, true) !== checksum.crc32(bytes.subarray(0, bodyBytes))) return undefined
  const position = (at: number) => ({
    seq: Number(view.getBigUint64(at)),
    endOffset: Number(view.getBigUint64(at + 8)),
  })
  return { append: position(0), rewrite: position(16) }
}

/** Both queues must be durable. On a full disk nothing is recorded, and the log then opens as it does after a crash. */
export async function writeCloseRecord(
  { fileSystem, checksum }: Deps,
  directory: string,
  { append, rewrite }: CloseRecord,
): Promise<void> {
  const bytes = new Uint8Array(closeRecordBytes)
  const view = new DataView(bytes.buffer)
  for (const [at, value] of [append.seq, append.endOffset, rewrite.seq, rewrite.endOffset].entries())
    view.setBigUint64(8 * at, BigInt(value))
  view.setUint32(bodyBytes, checksum.crc32(bytes.subarray(0, bodyBytes)), true)

  try {
    const file = await fileSystem.open(closeRecordPath(directory), 'create')
    try {
      await file.writeAt([bytes], 0, 'all')
    } finally {
      await file.close()
    }
    await fileSystem.syncDirectory(directory)
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error
  }
}

/** True if the queue reached beyond `position` when it was closed. */
export function wasClosedAfter(
  record: CloseRecord | undefined,
  queue: LogQueue,
  { seq, endOffset }: QueuePosition,
): boolean {
  const closed = record?.[queue]
  return closed !== undefined && (closed.seq > seq || (closed.seq === seq && closed.endOffset > endOffset))
}

export function describeMissingEnd(record: CloseRecord, queue: LogQueue): string {
  const { seq, endOffset } = record[queue]
  return `the end of the log is missing: the file CLOSED records it at byte ${endOffset} of ${logFileName(queue, seq)}`
}
