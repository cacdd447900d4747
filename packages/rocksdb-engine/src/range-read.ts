import type { RocksdbRange, RocksdbSession, RocksdbStream } from './rocksdb-binding.ts'

export type Entry = readonly [key: Uint8Array, value: Uint8Array | null]

/**
 * Reads up to `maxCount` entries of `range` with a new RocksDB iterator. Each read takes three thread pool round trips
 * (open, read and close; the close is not awaited), so a few large reads are more efficient than many small ones.
 */
export class RangeRead {
  readonly entries: Promise<Entry[]>
  readonly #stream: RocksdbStream

  constructor(session: RocksdbSession, range: RocksdbRange, maxCount: number) {
    // `capacity` is the number of entries that the binding fetches per native call. Setting it to the limit makes one
    // call enough.
    this.#stream = session.iterator({ ...range, limit: maxCount }, { capacity: maxCount })
    this.entries = new Promise((resolve, reject) => {
      const entries: Entry[] = []
      this.#stream.on('data', ({ key, value }) => {
        entries.push([key, value])
        // Without this, the stream would read from RocksDB once more, only to find the end.
        if (entries.length === maxCount) this.#stream.destroy()
      })
      this.#stream.on('error', reject)
      this.#stream.on('end', () => resolve(entries))
      this.#stream.on('close', () => resolve(entries))
    })
  }

  /** Ends the read early. `entries` then resolves to the entries so far. */
  cancel(): void {
    this.#stream.destroy()
  }
}
