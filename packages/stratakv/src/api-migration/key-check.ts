import { v1KeyKindOf } from '@stratakv/api-v2'
import type { RawClient } from '@stratakv/client'
import { type ColumnFamily, toHex } from '@stratakv/core'
import { txnRecordKindOf } from '@stratakv/server'

/** A stored key that keeps the cluster from moving to API V2. */
export interface KeyInTheWay {
  /** Upper-case hex. */
  readonly key: string
  readonly columnFamily: ColumnFamily
  /** For people. */
  readonly reason: string
}

export interface KeyCheck {
  /** Raw keys that would move. */
  readonly rawKeyCount: number
  /** Stored versions and locks of TiDB, which stay as they are. */
  readonly tidbKeyCount: number
  readonly inTheWay: readonly KeyInTheWay[]
  /** Number of all keys in the way, also of those that are not listed. */
  readonly inTheWayCount: number
}

const maxListedCount = 20
const pageSize = 4096

const notTidb = 'it belongs to a transaction that is not of TiDB, or to a raw client that uses this column family'

/** Reads all keys of a cluster with API V1, and changes nothing. */
export async function checkKeys(
  raw: RawClient,
  onProgress: (keyCount: number) => void,
  signal?: AbortSignal,
): Promise<KeyCheck> {
  let rawKeyCount = 0
  let tidbKeyCount = 0
  let inTheWayCount = 0
  const inTheWay: KeyInTheWay[] = []
  const refuse = (key: Uint8Array, columnFamily: ColumnFamily, reason: string) => {
    inTheWayCount++
    if (inTheWay.length < maxListedCount) inTheWay.push({ key: toHex(key), columnFamily, reason })
  }
  for (const columnFamily of ['default', 'write', 'lock'] as const) {
    const keyOnly = columnFamily === 'default'
    for await (const { key, value } of raw.scan({}, { keyOnly, columnFamily, pageSize, signal })) {
      const kind = keyOnly ? v1KeyKindOf(key) : txnRecordKindOf(columnFamily, { key, value })
      if (kind === 'raw') rawKeyCount++
      else if (kind === 'tidb') tidbKeyCount++
      else if (kind === 'reserved') refuse(key, columnFamily, 'API V2 keeps its own keys there')
      else if (kind === 'obstacle') refuse(key, columnFamily, notTidb)
      onProgress(rawKeyCount + tidbKeyCount + inTheWayCount)
    }
  }
  return { rawKeyCount, tidbKeyCount, inTheWay, inTheWayCount }
}
