import { parentDirectory } from '@stratakv/core/internal'
import { describeMissingData, type LogBounds, logBoundsPath, readLogBounds } from '../log-bounds.ts'
import type { LogFile } from './log-listing.ts'
import type { LogToolContext } from './tool-deps.ts'

/** A log's bounds file, compared with its files. */
export interface BoundsFile {
  readonly path: string
  readonly record: LogBounds
  /** Describes the recorded data that the files lack. */
  readonly missing: string | undefined
}

export async function findBoundsFile(
  { fs, checksum }: LogToolContext,
  paths: readonly string[],
  files: readonly LogFile[],
): Promise<BoundsFile | undefined> {
  for (const given of paths) {
    const isFile = (await fs.stat(given))?.kind === 'file'
    const directory = isFile ? parentDirectory(given) : given
    const record = await readLogBounds({ fileSystem: fs, checksum }, directory)
    if (record === undefined) continue

    const extent = (queue: LogFile['queue']) => {
      const own = files.filter((file) => file.queue === queue)
      return { firstSeq: own[0]?.seq ?? 0, seq: own.at(-1)?.seq ?? 0, endOffset: own.at(-1)?.sizeBytes ?? 0 }
    }
    // Single files are not expected to be the whole log.
    const missing = isFile
      ? undefined
      : describeMissingData(record, { append: extent('append'), rewrite: extent('rewrite') })
    return { path: logBoundsPath(directory), record, missing }
  }
  return undefined
}
