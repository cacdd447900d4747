import { type ColumnFamily, type EngineReader, emptyBytes, isPromise, type KeyRange, KiB } from '@stratakv/core'

/** A key-value pair as stored in the engine. */
export interface StoredPair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

export interface StoredPage {
  readonly pairs: readonly StoredPair[]
  /** The exclusive end of the page, where the next one starts. */
  readonly end: Uint8Array
}

/**
 * Maximum number of keys per page. Copying a page takes five requests, so small pages are slow, while large pages block
 * the event loop for too long.
 */
const maxPageSize = 1000
const maxPageBytes = KiB(256)

/** Reads one page of key-value pairs from the start of a range. */
export async function readPage(
  snapshot: EngineReader,
  { start, end }: KeyRange,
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
    let isValid = cursor.seekToFirst()
    while (isPromise(isValid) ? await isValid : isValid) {
      const { key, value } = cursor
      pairs.push({ key, value: keysOnly ? emptyBytes : value })
      pageBytes += key.length + value.length
      if (pairs.length >= maxPageSize || pageBytes >= maxPageBytes) {
        const nextKey = new Uint8Array(key.length + 1)
        nextKey.set(key)
        return { pairs, end: nextKey }
      }
      isValid = cursor.next()
    }
    return { pairs, end }
  } finally {
    cursor.close()
  }
}
