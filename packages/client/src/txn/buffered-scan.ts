import { compareBytes, emptyBytes } from '@stratakv/core'
import type { ByteRange } from '../bytes.ts'
import type { KeyValue } from '../raw-options.ts'
import type { BufferedKey, MemBuffer } from './mem-buffer.ts'
import { defaultScanPageCount, type TxnScanOptions } from './snapshot-scan.ts'

/**
 * Scans the stored pairs merged with the transaction's buffered writes as of the start of the scan. `stored` scans the
 * stored pairs with the given options.
 */
export async function* bufferedScan(
  buffer: MemBuffer,
  range: ByteRange,
  options: TxnScanOptions & { readonly reverse: boolean },
  stored: (options: TxnScanOptions) => AsyncGenerator<KeyValue, void, undefined>,
): AsyncGenerator<KeyValue, void, undefined> {
  const own = buffer.range(range.start, range.end)
  if (own.length === 0) {
    yield* stored(options)
    return
  }
  const { limit, keyOnly = false, pageSize = defaultScanPageCount, signal, reverse } = options
  if (reverse) own.reverse()
  // Buffered deletes hide stored pairs, so the limit is applied after the merge.
  let leftCount = limit ?? Number.POSITIVE_INFINITY
  if (leftCount === 0) return
  const below = stored({ keyOnly, signal, pageSize: Math.min(pageSize, leftCount + own.length) })
  for await (const pair of mergeOver(own, below, { reverse, keyOnly })) {
    yield pair
    if (--leftCount === 0) return
  }
}

async function* mergeOver(
  own: readonly BufferedKey[],
  stored: AsyncGenerator<KeyValue, void, undefined>,
  { reverse, keyOnly }: { readonly reverse: boolean; readonly keyOnly: boolean },
): AsyncGenerator<KeyValue, void, undefined> {
  let next = 0
  for await (const pair of stored) {
    let isCovered = false
    for (; next < own.length; next++) {
      const order = compareBytes(own[next]!.key, pair.key)
      if (reverse ? order < 0 : order > 0) break
      isCovered = order === 0
      const buffered = pairOf(own[next]!, keyOnly)
      if (buffered !== undefined) yield buffered
    }
    if (!isCovered) yield pair
  }
  for (; next < own.length; next++) {
    const buffered = pairOf(own[next]!, keyOnly)
    if (buffered !== undefined) yield buffered
  }
}

/** Returns `undefined` for a deleted key. */
function pairOf({ key, read }: BufferedKey, keyOnly: boolean): KeyValue | undefined {
  if (read === 'deleted') return undefined
  // Return copies, because the commit still needs the buffer's bytes.
  return { key: new Uint8Array(key), value: keyOnly ? emptyBytes : new Uint8Array(read) }
}
