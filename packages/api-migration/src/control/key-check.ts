import type { RawClient } from '@stratakv/client'
import { type ColumnFamily, checkArgument, is, toHex } from '@stratakv/core'
import { txnRecordKindOf } from '../blockers.ts'
import { v1KeyKindOf } from '../v1-key.ts'

/** A stored key that blocks the migration to API V2. */
export interface BlockingKey {
  /** Upper-case hex. */
  readonly key: string
  readonly columnFamily: ColumnFamily
  /** Human-readable explanation. */
  readonly reason: string
}

/** The result of {@link checkKeys}. */
export interface KeyCheckResult {
  /** Number of raw keys that would be migrated. */
  readonly rawKeyCount: number
  /** Number of TiDB MVCC versions and locks. The migration leaves them unchanged. */
  readonly tidbKeyCount: number
  readonly blockingKeys: readonly BlockingKey[]
  /** Total number of blocking keys, including those that are not listed. */
  readonly blockingKeyCount: number
}

const maxListedCount = 20
const pageSize = 4096

const nonTidbReason = 'it was written by a non-TiDB transaction, or by a raw client that uses this column family'

/** Scans all keys of an API V1 cluster for migration blockers. Read-only. */
export async function checkKeys(
  raw: RawClient,
  onProgress: (keyCount: number) => void,
  signal?: AbortSignal,
): Promise<KeyCheckResult> {
  checkArgument('raw', raw, is.implementing('RawClient', 'scan'))
  checkArgument('onProgress', onProgress, is.function)
  checkArgument('signal', signal, is.optional(is.abortSignal))
  let rawKeyCount = 0
  let tidbKeyCount = 0
  let blockingKeyCount = 0
  const blockingKeys: BlockingKey[] = []
  const addBlockingKey = (key: Uint8Array, columnFamily: ColumnFamily, reason: string) => {
    blockingKeyCount++
    if (blockingKeys.length < maxListedCount) blockingKeys.push({ key: toHex(key), columnFamily, reason })
  }
  for (const columnFamily of ['default', 'write', 'lock'] as const) {
    const keyOnly = columnFamily === 'default'
    for await (const { key, value } of raw.scan(
      {},
      { keyOnly, columnFamily, pageSize, signal, protectTxnData: false },
    )) {
      const kind = keyOnly ? v1KeyKindOf(key) : txnRecordKindOf(columnFamily, { key, value })
      if (kind === 'raw') rawKeyCount++
      else if (kind === 'tidb') tidbKeyCount++
      else if (kind === 'reserved') addBlockingKey(key, columnFamily, 'it is in a range reserved by API V2')
      else if (kind === 'blocker') addBlockingKey(key, columnFamily, nonTidbReason)
      onProgress(rawKeyCount + tidbKeyCount + blockingKeyCount)
    }
  }
  return { rawKeyCount, tidbKeyCount, blockingKeys, blockingKeyCount }
}
