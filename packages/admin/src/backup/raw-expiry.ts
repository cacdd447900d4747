import type { RawClient } from '@stratakv/client'
import { equalBytes } from '@stratakv/core'
import type { Pair } from './pair-checksum.ts'

export interface ExpiryClient {
  readonly raw: Pick<RawClient, 'getKeyTtl' | 'batchGet'>
  unixSeconds(): Promise<number>
}

/** Maximum number of concurrent TTL requests. */
const maxConcurrentRequests = 64
/**
 * Maximum number of read attempts for a key that keeps changing. After the last attempt, the latest value is paired
 * with the latest TTL.
 */
const maxAttempts = 4

/**
 * Adds the expiry time to each pair. The protocol only returns TTLs per key, so this costs one request per pair.
 *
 * The value and the TTL come from separate requests, and a write between them could pair the old value with the new
 * TTL. The values are therefore read again after the TTLs, and if a value has changed, its TTL is fetched again.
 * Expired or deleted pairs are omitted.
 */
export async function withExpiry({ raw, unixSeconds }: ExpiryClient, pairs: readonly Pair[]): Promise<Pair[]> {
  const results: (Pair | undefined)[] = [...pairs]
  let pending = [...pairs.keys()]
  for (let attempt = 1; pending.length > 0; attempt++) {
    const nowSeconds = await unixSeconds()
    await forEachConcurrently(pending, async (index) => {
      const { key, value } = results[index]!
      const ttlSeconds = await raw.getKeyTtl(key, { fillCache: false })
      if (ttlSeconds === undefined) results[index] = undefined
      else results[index] = ttlSeconds === 0 ? { key, value } : { key, value, expiresAt: nowSeconds + ttlSeconds }
    })

    pending = pending.filter((index) => results[index] !== undefined)
    const values = await raw.batchGet(
      pending.map((index) => results[index]!.key),
      { fillCache: false },
    )
    const changed: number[] = []
    for (const [position, index] of pending.entries()) {
      const value = values[position]
      const previous = results[index]!
      if (value !== undefined && equalBytes(value, previous.value)) continue
      results[index] = value && { ...previous, value }
      if (value !== undefined) changed.push(index)
    }

    if (attempt === maxAttempts) break
    pending = changed
  }
  return results.filter((pair) => pair !== undefined)
}

async function forEachConcurrently(indexes: readonly number[], work: (index: number) => Promise<void>): Promise<void> {
  let next = 0
  const worker = async () => {
    while (next < indexes.length) await work(indexes[next++]!)
  }
  await Promise.all(Array.from({ length: Math.min(maxConcurrentRequests, indexes.length) }, worker))
}
