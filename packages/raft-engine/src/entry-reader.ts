import { isPromise, type MaybePromise, RaftLogCorruptionError } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { BlockReader } from './block-reader.ts'
import type { BlockLocation } from './entry-locations.ts'
import type { FileTable } from './log-file.ts'
import type { MemTable } from './memtable.ts'

/** Consecutive entries in the same block. */
interface BlockEntries {
  readonly location: BlockLocation
  /** Two numbers for each entry: its offset and its length in the block. */
  readonly spans: number[]
}

export class EntryReader {
  readonly #files: FileTable
  readonly #blocks: BlockReader
  readonly #zeroCopy: boolean

  constructor(files: FileTable, blocks: BlockReader, { zeroCopy }: { readonly zeroCopy: boolean }) {
    this.#zeroCopy = zeroCopy
    this.#files = files
    this.#blocks = blocks
  }

  /**
   * Reads the payloads of up to `count` entries starting at `position` in the memtable: as many as fit in `maxBytes`,
   * but at least one. Locations are resolved synchronously, so concurrent writes and purges do not affect the result.
   */
  read(memtable: MemTable, position: number, count: number, maxBytes: number): MaybePromise<Uint8Array[]> {
    const groups = groupByBlock(memtable, position, count, maxBytes)
    const entries: Uint8Array[] = []
    for (let at = 0; at < groups.length; at++) {
      const group = groups[at]!
      const block = this.#blocks.read(group.location)
      if (isPromise(block)) return this.#readRemaining(groups, at, block, entries)
      this.#sliceEntries(group, block, entries)
    }
    return entries
  }

  async #readRemaining(
    groups: readonly BlockEntries[],
    from: number,
    firstBlock: Promise<Uint8Array>,
    entries: Uint8Array[],
  ): Promise<Uint8Array[]> {
    // Pin the remaining files so that a purge cannot remove them before they are read.
    const files = groups.slice(from).map(({ location }) => this.#files.at(location.slot))
    for (const file of files) file.acquire()
    try {
      let pending: MaybePromise<Uint8Array> = firstBlock
      for (let at = from; at < groups.length; at++) {
        if (at > from) pending = this.#blocks.read(groups[at]!.location)
        this.#sliceEntries(groups[at]!, await pending, entries)
      }
      return entries
    } finally {
      for (const file of files) file.release()
    }
  }

  #sliceEntries({ location, spans }: BlockEntries, block: Uint8Array, entries: Uint8Array[]): void {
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
      const entry = block.subarray(begin, end)
      entries.push(this.#zeroCopy ? entry : new Uint8Array(entry))
    }
  }

  #pathOf(location: BlockLocation): string {
    return this.#files.at(location.slot).path
  }
}

function groupByBlock(memtable: MemTable, position: number, count: number, maxBytes: number): BlockEntries[] {
  const { locations } = memtable
  assert(position >= 0 && position + count <= locations.count, 'entry positions must be in range')
  const groups: BlockEntries[] = []
  let totalBytes = 0
  for (let at = position; at < position + count; at++) {
    const entryBytes = locations.entryBytes(at)
    totalBytes += entryBytes
    if (at > position && totalBytes > maxBytes) break
    const offset = locations.blockOffset(at)
    const slot = locations.slot(at)
    let group = groups.at(-1)
    if (group === undefined || group.location.slot !== slot || group.location.offset !== offset) {
      group = {
        location: { slot, offset, storedBytes: locations.storedBytes(at), isCompressed: locations.isCompressed(at) },
        spans: [],
      }
      groups.push(group)
    }
    group.spans.push(locations.entryOffset(at), entryBytes)
  }
  return groups
}
