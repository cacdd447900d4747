import { assert, isPromise, type MaybePromise, RaftLogCorruptionError } from '@stratakv/core'
import type { BlockReader } from './block-reader.ts'
import type { BlockLocation } from './entry-rows.ts'
import type { FileTable } from './log-file.ts'
import type { MemTable } from './memtable.ts'

/** Consecutive entries in the same block. */
interface BlockRun {
  readonly location: BlockLocation
  /** Two numbers for each entry: its offset and its length in the block. */
  readonly spans: number[]
}

export class EntryReader {
  readonly #files: FileTable
  readonly #blocks: BlockReader

  constructor(files: FileTable, blocks: BlockReader) {
    this.#files = files
    this.#blocks = blocks
  }

  /**
   * Reads the payloads of up to `count` entries starting at `position` in the memtable: as many as fit in `maxBytes`,
   * but at least one. Locations are resolved synchronously, so concurrent writes and purges do not affect the result.
   */
  read(region: MemTable, row: number, count: number, maxBytes: number): MaybePromise<Uint8Array[]> {
    const runs = groupByBlock(region, row, count, maxBytes)
    const entries: Uint8Array[] = []
    for (let at = 0; at < runs.length; at++) {
      const run = runs[at]!
      const block = this.#blocks.read(run.location)
      if (isPromise(block)) return this.#readRest(runs, at, block, entries)
      this.#sliceEntries(run, block, entries)
    }
    return entries
  }

  async #readRest(
    runs: readonly BlockRun[],
    from: number,
    first: Promise<Uint8Array>,
    entries: Uint8Array[],
  ): Promise<Uint8Array[]> {
    // Pin the remaining files so that a purge cannot remove them before they are read.
    const files = runs.slice(from).map(({ location }) => this.#files.at(location.slot))
    for (const file of files) file.acquire()
    try {
      let pending: MaybePromise<Uint8Array> = first
      for (let at = from; at < runs.length; at++) {
        if (at > from) pending = this.#blocks.read(runs[at]!.location)
        this.#sliceEntries(runs[at]!, await pending, entries)
      }
      return entries
    } finally {
      for (const file of files) file.release()
    }
  }

  #sliceEntries({ location, spans }: BlockRun, block: Uint8Array, entries: Uint8Array[]): void {
    for (let at = 0; at < spans.length; at += 2) {
      const begin = spans[at]!
      const end = begin + spans[at + 1]!
      if (end > block.length) {
        throw new RaftLogCorruptionError(
          this.#pathOf(location),
          location.offset,
          `entry ends at offset ${end}, past the block size of ${block.length}`,
        )
      }
      entries.push(block.subarray(begin, end))
    }
  }

  #pathOf(location: BlockLocation): string {
    return this.#files.at(location.slot).path
  }
}

function groupByBlock(region: MemTable, row: number, count: number, maxBytes: number): BlockRun[] {
  const { rows } = region
  assert(row >= 0 && row + count <= rows.count, 'entry positions must be in range')
  const runs: BlockRun[] = []
  let takenBytes = 0
  for (let at = row; at < row + count; at++) {
    const entryBytes = rows.entryBytes(at)
    takenBytes += entryBytes
    if (at > row && takenBytes > maxBytes) break
    const offset = rows.blockOffset(at)
    const slot = rows.slot(at)
    let run = runs.at(-1)
    if (run === undefined || run.location.slot !== slot || run.location.offset !== offset) {
      run = {
        location: { slot, offset, storedBytes: rows.storedBytes(at), isCompressed: rows.isCompressed(at) },
        spans: [],
      }
      runs.push(run)
    }
    run.spans.push(rows.entryOffset(at), entryBytes)
  }
  return runs
}
