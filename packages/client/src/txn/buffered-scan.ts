import { compareBytes, emptyBytes, type KeyRange } from '@stratakv/core'
import { PageIterator } from '../page-iterator.ts'
import type { KeyValue } from '../raw-options.ts'
import type { BufferedEntry, MemBuffer } from './mem-buffer.ts'
import { defaultScanPageSize, type TxnScanOptions } from './snapshot-scan.ts'

/**
 * Scans the stored pairs in pages, merged with the transaction's buffered writes as of the start of the scan. `scanStored` scans
 * the transaction's snapshot with the given options.
 */
export async function* bufferedScan(
  buffer: MemBuffer,
  range: KeyRange,
  options: TxnScanOptions & { readonly reverse: boolean },
  scanStored: (options: TxnScanOptions) => AsyncGenerator<readonly KeyValue[], void, undefined>,
): AsyncGenerator<readonly KeyValue[], void, undefined> {
  const writes = buffer.range(range.start, range.end)
  if (writes.length === 0) {
    yield* scanStored(options)
    return
  }

  const { limit, keyOnly = false, pageSize = defaultScanPageSize, signal, reverse, fillCache } = options
  if (reverse) writes.reverse()
  // Buffered deletes hide stored pairs, so the limit is applied after the merge.
  let remainingCount = limit ?? Number.POSITIVE_INFINITY
  if (remainingCount === 0) return

  const storedPages = scanStored({
    keyOnly,
    signal,
    fillCache,
    pageSize: Math.min(pageSize, remainingCount + writes.length),
  })
  const storedPairs = new PageIterator(storedPages, (pair) => pair)
  for await (const pair of mergeBufferedWrites(writes, storedPairs, { reverse, keyOnly })) {
    yield [pair]
    if (--remainingCount === 0) return
  }
}

async function* mergeBufferedWrites(
  writes: readonly BufferedEntry[],
  storedPairs: AsyncGenerator<KeyValue, void, undefined>,
  { reverse, keyOnly }: { readonly reverse: boolean; readonly keyOnly: boolean },
): AsyncGenerator<KeyValue, void, undefined> {
  let next = 0
  for await (const pair of storedPairs) {
    let isOverwritten = false
    for (; next < writes.length; next++) {
      const order = compareBytes(writes[next]!.key, pair.key)
      if (reverse ? order < 0 : order > 0) break
      isOverwritten = order === 0
      const buffered = toKeyValue(writes[next]!, keyOnly)
      if (buffered !== undefined) yield buffered
    }
    if (!isOverwritten) yield pair
  }
  for (; next < writes.length; next++) {
    const buffered = toKeyValue(writes[next]!, keyOnly)
    if (buffered !== undefined) yield buffered
  }
}

/** Returns `undefined` for a deleted key. */
function toKeyValue({ key, value }: BufferedEntry, keyOnly: boolean): KeyValue | undefined {
  if (value === 'deleted') return undefined
  // Return copies, because the commit still needs the buffer's bytes.
  return { key: new Uint8Array(key), value: keyOnly ? emptyBytes : new Uint8Array(value) }
}
