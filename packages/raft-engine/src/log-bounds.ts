import { type Checksum, type FileSystem, NoSpaceError } from '@stratakv/core'
import { type LogQueue, logFileName } from './format/file-name.ts'
import { removeDurably } from './recycled-files.ts'

/** A position in a queue: a file, and an offset in it. */
export interface QueuePosition {
  readonly seq: number
  readonly endOffset: number
}

/**
 * How far each queue was synced when the log was last opened, rotated, purged or closed. This remains a
 * lower bound, even if an engine that does not know the record continues the log. Only a repair invalidates it.
 *
 * `firstSeq` is the queue's oldest file that has not been purged.
 */
export type LogBounds = Readonly<Record<LogQueue, QueuePosition & { readonly firstSeq: number }>>

interface Deps {
  readonly fileSystem: FileSystem
  readonly checksum: Checksum
}

const bodyBytes = 48
export const logBoundsBytes = bodyBytes + 4

export function logBoundsPath(directory: string): string {
  return `${directory}/BOUNDS`
}

/** Returns `undefined` if there is no record, or if a power failure has torn it. */
export async function readLogBounds({ fileSystem, checksum }: Deps, directory: string): Promise<LogBounds | undefined> {
  const path = logBoundsPath(directory)
  if ((await fileSystem.stat(path))?.sizeBytes !== logBoundsBytes) return undefined
  const bytes = new Uint8Array(logBoundsBytes)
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
    firstSeq: Number(view.getBigUint64(at + 16)),
  })
  return { append: position(0), rewrite: position(24) }
}

/** A full disk must not keep the log from opening or closing, so the record is then removed instead. */
export async function writeLogBounds(
  { fileSystem, checksum }: Deps,
  directory: string,
  { append, rewrite }: LogBounds,
): Promise<void> {
  const bytes = new Uint8Array(logBoundsBytes)
  const view = new DataView(bytes.buffer)
  const values = [append, rewrite].flatMap(({ seq, endOffset, firstSeq }) => [seq, endOffset, firstSeq])
  for (const [at, value] of values.entries()) view.setBigUint64(8 * at, BigInt(value))
  view.setUint32(bodyBytes, checksum.crc32(bytes.subarray(0, bodyBytes)), true)

  try {
    const file = await fileSystem.open(logBoundsPath(directory), 'create')
    try {
      await file.writeAt([bytes], 0, 'all')
    } finally {
      await file.close()
    }
    await fileSystem.syncDirectory(directory)
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error
    await removeLogBounds(fileSystem, directory)
  }
}

/** True if the queue is recorded as synced beyond `position`. */
export function reachesBeyond(
  record: LogBounds | undefined,
  queue: LogQueue,
  { seq, endOffset }: QueuePosition,
): boolean {
  const end = record?.[queue]
  return end !== undefined && (end.seq > seq || (end.seq === seq && end.endOffset > endOffset))
}

export function removeLogBounds(fileSystem: FileSystem, directory: string): Promise<void> {
  return removeDurably(fileSystem, { path: logBoundsPath(directory), directory })
}

/** Describes what a log lacks. `found` is the extent of its files, with zeros for a queue that has none. */
export function describeMissingData(record: LogBounds, found: LogBounds): string | undefined {
  const queues = ['append', 'rewrite'] as const
  const short = queues.find((queue) => reachesBeyond(record, queue, found[queue]))
  if (short !== undefined)
    return `the end of the log is missing: the file BOUNDS records it at byte ${record[short].endOffset} of ${logFileName(short, record[short].seq)}`

  // An unrecorded rotation or rewrite may be the work of another engine, which may also have purged the log.
  if (found.append.seq > record.append.seq || reachesBeyond(found, 'rewrite', record.rewrite)) return undefined
  const late = queues.find((queue) => record[queue].firstSeq < found[queue].firstSeq)
  return (
    late && `the start of the log is missing: the file BOUNDS records it in ${logFileName(late, record[late].firstSeq)}`
  )
}
