import { toHex } from '@stratakv/core/internal'
import type { RegionGroup } from './region-requests.ts'

/** One request of a batch call. `indexes` are the positions, in the caller's list, of the keys to send to `region`. */
export interface RawChunk {
  readonly region: RegionGroup['region']
  readonly indexes: readonly number[]
}

/**
 * Splits groups into requests. A request is full once it has `maxCount` entries or reaches `maxBytes`. The entry that
 * reaches `maxBytes` is still included, so that entries of any size can be sent. `bytesOf` returns the size of the
 * entry at a position.
 */
export function splitIntoChunks(
  groups: readonly RegionGroup[],
  limits: { readonly maxCount: number; readonly maxBytes: number },
  bytesOf: (index: number) => number,
): RawChunk[] {
  const chunks: RawChunk[] = []
  for (const { region, indexes } of groups) {
    let chunk: number[] = []
    let bytes = 0
    for (const index of indexes) {
      if (chunk.length === limits.maxCount || bytes >= limits.maxBytes) {
        chunks.push({ region, indexes: chunk })
        chunk = []
        bytes = 0
      }
      chunk.push(index)
      bytes += bytesOf(index)
    }
    if (chunk.length > 0) chunks.push({ region, indexes: chunk })
  }
  return chunks
}

/** The position of each distinct key's last occurrence. Equal keys must have equal `hashes`. */
export function lastPositions(keys: readonly Uint8Array[], hashes: readonly number[]): number[] {
  if (new Set(hashes).size === keys.length) return keys.map((_, index) => index)
  return [...new Map(keys.map((key, index) => [toHex(key), index])).values()]
}

/**
 * Runs `work` for all items, at most `concurrency` at a time. No new item starts after a failure. The first failure is
 * thrown once all running work has settled, so that nothing is left in flight.
 */
export async function forEachConcurrently<T>(
  items: readonly T[],
  concurrency: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  let next = 0
  let failure: { readonly error: unknown } | undefined
  const worker = async () => {
    while (failure === undefined && next < items.length) {
      const item = items[next++]!
      try {
        await work(item)
      } catch (error) {
        failure ??= { error }
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker))
  if (failure !== undefined) throw failure.error
}
