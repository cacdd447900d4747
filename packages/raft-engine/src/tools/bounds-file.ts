import { parentDirectory } from '@stratakv/core/internal'
import {
  type CloseRecord,
  closeRecordPath,
  describeMissingEnd,
  readCloseRecord,
  wasClosedAfter,
} from '../close-record.ts'
import type { LogFile } from './log-listing.ts'
import type { LogToolContext } from './tool-deps.ts'

/** A log's close record, compared with its files. */
export interface LastClose {
  readonly path: string
  readonly record: CloseRecord
  /** The queues that are shorter than recorded. */
  readonly missingEnds: readonly { readonly path: string; readonly offset: number; readonly detail: string }[]
}

export async function findLastClose(
  { fs, checksum }: LogToolContext,
  paths: readonly string[],
  files: readonly LogFile[],
): Promise<LastClose | undefined> {
  for (const given of paths) {
    const isFile = (await fs.stat(given))?.kind === 'file'
    const directory = isFile ? parentDirectory(given) : given
    const record = await readCloseRecord({ fileSystem: fs, checksum }, directory)
    if (record === undefined) continue

    // Single files are not expected to reach the end of the log.
    const missingEnds = (isFile ? [] : (['rewrite', 'append'] as const)).flatMap((queue) => {
      const { path = directory, seq = 0, sizeBytes = 0 } = files.findLast((file) => file.queue === queue) ?? {}
      if (!wasClosedAfter(record, queue, { seq, endOffset: sizeBytes })) return []
      return [{ path, offset: sizeBytes, detail: describeMissingEnd(record, queue) }]
    })
    return { path: closeRecordPath(directory), record, missingEnds }
  }
  return undefined
}
