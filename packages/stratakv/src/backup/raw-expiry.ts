import type { RawClient } from '@stratakv/client'
import { equalBytes, physicalMs, type Timestamp } from '@stratakv/core'
import type { Pair } from './pair-sum.ts'

export interface ExpiryClient {
  readonly raw: Pick<RawClient, 'getKeyTtl' | 'batchGet'>
  timestamp(): Promise<Timestamp>
}

/** Calls for the time to live that run at the same time. */
const maxCallsInFlight = 64
/** Number of rounds for a key that is written again and again. After that its last value is taken with the last time to live. */
const maxRounds = 4

/**
 * Adds the time at which each value expires. The protocol tells it only by key, so this takes a call for each.
 *
 * Value and time to live come in two answers, and a write between them could mix the old value with the new time. So the values are read once
 * more, and the pairs that have changed are read anew. Pairs that have expired or were deleted are left out.
 */
export async function withExpiry({ raw, timestamp }: ExpiryClient, pairs: readonly Pair[]): Promise<Pair[]> {
  const found: (Pair | undefined)[] = [...pairs]
  let open = [...pairs.keys()]
  for (let round = 1; open.length > 0; round++) {
    const nowSeconds = unixSeconds(await timestamp())
    await eachOf(open, async (index) => {
      const { key, value } = found[index]!
      const ttlSeconds = await raw.getKeyTtl(key)
      if (ttlSeconds === undefined) found[index] = undefined
      else found[index] = ttlSeconds === 0 ? { key, value } : { key, value, expiresAt: nowSeconds + ttlSeconds }
    })
    open = open.filter((index) => found[index] !== undefined)
    const values = await raw.batchGet(open.map((index) => found[index]!.key))
    const changed: number[] = []
    for (const [position, index] of open.entries()) {
      const value = values[position]
      const before = found[index]!
      if (value !== undefined && equalBytes(value, before.value)) continue
      found[index] = value && { ...before, value }
      if (value !== undefined) changed.push(index)
    }
    if (round === maxRounds) break
    open = changed
  }
  return found.filter((pair) => pair !== undefined)
}

export function unixSeconds(timestamp: Timestamp): number {
  return Math.floor(physicalMs(timestamp) / 1000)
}

async function eachOf(indexes: readonly number[], work: (index: number) => Promise<void>): Promise<void> {
  let next = 0
  const worker = async () => {
    while (next < indexes.length) await work(indexes[next++]!)
  }
  await Promise.all(Array.from({ length: Math.min(maxCallsInFlight, indexes.length) }, worker))
}
