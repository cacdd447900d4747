import { isVersionedKey } from '@stratakv/api-v2'
import { checkArgument, type EngineReader, is, type KeyRange, maxTimestamp } from '@stratakv/core'
import { appendTs, decodeLock, decodeWrite, keyOf, MvccCorruptionError, wait, withReader } from '@stratakv/mvcc'
import { readPage, type StoredPair } from './region-scan.ts'
import { v1KeyKindOf } from './v1-key.ts'

const columnFamilyCheck = is.oneOf('lock', 'write')
const storedPairCheck = is.having<StoredPair>({ key: is.bytes, value: is.bytes })

/**
 * Classifies a key-value pair of the `lock` or `write` CF for the migration to API V2:
 * - `tidb`: a TiDB record, which stays readable;
 * - `empty`: a record without data, such as the rollback record of a transaction that was rejected during the
 *   migration;
 * - `blocker`: TxnKV or RawKV data that API V2 clients could not read, which blocks the migration.
 */
export function txnRecordKindOf(cf: 'lock' | 'write', pair: StoredPair): 'tidb' | 'empty' | 'blocker' {
  checkArgument('cf', cf, columnFamilyCheck)
  checkArgument('pair', pair, storedPairCheck)
  const { key, value } = pair
  const versionedKey = cf === 'lock' ? appendTs(key, 1n) : key
  if (!isVersionedKey(versionedKey)) return 'blocker'
  try {
    const { kind } = cf === 'lock' ? decodeLock(value) : decodeWrite(value)
    if (v1KeyKindOf(versionedKey) === 'tidb') return 'tidb'
    return kind === 'put' || kind === 'delete' ? 'blocker' : 'empty'
  } catch (error) {
    if (error instanceof MvccCorruptionError) return 'blocker'
    throw error
  }
}

/**
 * True if a key in the `default` CF holds a transactional value, that is, its user key has a lock or a write record.
 */
export async function isTxnValue(snapshot: EngineReader, key: Uint8Array): Promise<boolean> {
  if (!isVersionedKey(key)) return false
  return withReader(snapshot, undefined, function* (reader) {
    const userKey = keyOf(key)
    return (
      ((yield* wait(reader.loadLock(userKey))) ?? (yield* wait(reader.seekWrite(userKey, maxTimestamp)))) !== undefined
    )
  })
}

/**
 * Scans one page of `range` for keys that the migration would make unreadable. The returned `end` is the exclusive end
 * key of the page. All column families are read from one snapshot, because a commit can turn a lock into a write record
 * at any time.
 */
export async function findBlockers(
  snapshot: EngineReader,
  range: KeyRange,
): Promise<{ readonly keys: readonly Uint8Array[]; readonly end: Uint8Array }> {
  const { start } = range
  let { end } = range
  const keys: Uint8Array[] = []
  for (const cf of ['write', 'lock'] as const) {
    const page = await readPage(snapshot, { start, end }, false, cf)
    for (const pair of page.pairs) if (txnRecordKindOf(cf, pair) === 'blocker') keys.push(pair.key)
    end = page.end
  }
  if (keys.length > 0) return { keys, end }
  const page = await readPage(snapshot, { start, end }, true)
  for (const { key } of page.pairs) {
    const kind = v1KeyKindOf(key)
    if (kind === 'reserved' || (kind === 'tidb' && !(await isTxnValue(snapshot, key)))) keys.push(key)
  }
  return { keys, end: page.end }
}
