import { type ColumnFamily, type EngineReader, emptyBytes, isPromise, KiB, type RequestRange } from '@stratakv/core'

/** A stored pair of API V1. */
export interface StoredPair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

export interface StoredPage {
  readonly pairs: readonly StoredPair[]
  /** Where the page ends. The next one begins there. */
  readonly end: Uint8Array
}

/** A page costs five requests, so small pages are slow. Clients wait while the event loop works on one, so large pages are no better. */
const maxPageSize = 1000
const maxPageBytes = KiB(256)

/** Reads the first pairs of a range from one column family. */
export async function readPage(
  snapshot: EngineReader,
  { start, end }: RequestRange,
  keysOnly = false,
  cf: ColumnFamily = 'default',
): Promise<StoredPage> {
  const cursor = snapshot.iterate(cf, {
    lowerBound: start,
    upperBound: end,
    expectedCount: maxPageSize,
    keysOnly,
  })
  const pairs: StoredPair[] = []
  let pageBytes = 0
  try {
    let moved = cursor.seekToFirst()
    while (isPromise(moved) ? await moved : moved) {
      const { key, value } = cursor
      pairs.push({ key, value: keysOnly ? emptyBytes : value })
      pageBytes += key.length + value.length
      if (pairs.length >= maxPageSize || pageBytes >= maxPageBytes) {
        const next = new Uint8Array(key.length + 1)
        next.set(key)
        return { pairs, end: next }
      }
      moved = cursor.next()
    }
    return { pairs, end }
  } finally {
    cursor.close()
  }
}
