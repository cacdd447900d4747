import { keyspaceRange } from '@stratakv/api-v2'
import { type KeyRange, MiB } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import type { PdHttpClient } from './pd-http.ts'

/** The ID of a keyspace, or TiDB's keys. */
export type KeyspaceOwner = number | 'tidb'

const tidbRanges: readonly KeyRange[] = [0x6d, 0x74].map((byte) => ({
  start: Uint8Array.of(byte),
  end: Uint8Array.of(byte + 1),
}))

/**
 * The approximate size of one replica of the owner's regions, in bytes, including the versions that GC has not removed.
 * @throws PdHttpUnreachableError, PdHttpStatusError
 */
export async function fetchKeyspaceSize(pd: PdHttpClient, owner: KeyspaceOwner): Promise<number> {
  const ranges = owner === 'tidb' ? tidbRanges : [keyspaceRange('raw', owner), keyspaceRange('txn', owner)]
  const parameter = (key: Uint8Array) => toHex(encodeBytes(key)).replace(/../g, '%$&')
  let sizeMiB = 0
  for (const { start, end } of ranges) {
    const path = `/stats/region?start_key=${parameter(start)}&end_key=${parameter(end)}`
    const stats = await pd.get<{ storage_size: number; empty_count: number }>(path)
    // PD gives an empty region the size of 1 MiB.
    sizeMiB += Math.max(0, stats.storage_size - stats.empty_count)
  }
  return MiB(sizeMiB)
}
