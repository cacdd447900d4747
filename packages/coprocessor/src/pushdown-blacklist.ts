import { compareBytes, concatBytes, type KeyRange } from '@stratakv/core'
import type { TableScan } from '@stratakv/proto/tipb'
import type { EmbeddedClientApi } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { mysqlType } from './codec/field-type.ts'
import { aggregateFunctions } from './executor/aggregate-functions.ts'
import { scalarFunctions } from './expression/functions.ts'
import { pushdownSignatures } from './pushdown-signatures.ts'

/**
 * The functions that TiDB must evaluate itself. TiDB blacklists by name, so a function stays here until all of its
 * signatures are implemented. Every TiDB server reads `mysql.expr_pushdown_blacklist` through the coprocessor before it
 * accepts connections, and the store adds these names to that result.
 */
export const blacklistedNames: readonly string[] = [
  ...Object.entries(pushdownSignatures)
    .filter(([, signatures]) => !signatures.every((signature) => scalarFunctions.has(signature)))
    // TiDB takes the name `div` for integer division.
    .map(([name]) => (name === 'div' ? '/' : name)),
  ...[...aggregateFunctions.values()].filter(({ integersOnly }) => integersOnly).map(({ name }) => name),
]

/**
 * If any type of store may evaluate a condition, TiDB's planner moves it into the table's reader, and back into a
 * Selection once it has chosen TiKV. An index merge that reads a virtual column can drop that Selection
 * (pingcap/tidb#58476). A function that is blacklisted for all types never enters the reader, at the price of some plans.
 */
export const blacklistStoreType = 'tikv,tiflash,tidb'

/** `name` and `store_type` are CHAR(100). */
const blacklistColumnLength = 100

/**
 * True for a scan of just two columns like `name` and `store_type`, from the first row of the table on. Scans for UPDATE
 * and DELETE also have the row ID, and so never see rows that are not stored.
 */
export function looksLikeBlacklistLoad({ tableId, columns, desc }: TableScan, ranges: readonly KeyRange[]): boolean {
  const hasColumns = columns.every(
    ({ columnId, tp, columnLen }, at) =>
      columnId === at + 1 && tp === mysqlType.string && columnLen === blacklistColumnLength,
  )
  if (columns.length !== 2 || !hasColumns || desc || ranges.length !== 1) return false
  const firstRow = Buffer.from('t........_r\0\0\0\0\0\0\0\0')
  firstRow.writeBigUInt64BE(BigInt.asUintN(64, tableId) ^ (1n << 63n), 1)
  return compareBytes(ranges[0]!.start, firstRow) <= 0 && compareBytes(ranges[0]!.end, firstRow) > 0
}

/** The prefix of the fields of a hash in TiDB's metadata (`structure/type.go`). */
function hashPrefix(name: string, type = 'h'): Uint8Array {
  return concatBytes(Buffer.from('m'), encodeBytes(Buffer.from(name)), Buffer.from(`\0\0\0\0\0\0\0${type}`))
}

/** The fields of TiDB's DBInfo and TableInfo that are needed here. */
function parseInfo(value: Uint8Array | undefined): { id?: number; db_name?: { L?: string }; name?: { L?: string } } {
  try {
    return Object(JSON.parse(Buffer.from(value ?? []).toString()))
  } catch {
    return {}
  }
}

/** Looks the table up in TiDB's schema, so that a user's table with the same columns is not mistaken for it. */
export async function isBlacklistTable(client: Pick<EmbeddedClientApi, 'snapshot'>, tableId: bigint): Promise<boolean> {
  const snapshot = await client.snapshot()
  for await (const { value } of snapshot.scan({ start: hashPrefix('DBs'), end: hashPrefix('DBs', 'i') })) {
    const database = parseInfo(value)
    if (database.db_name?.L !== 'mysql') continue
    const key = concatBytes(hashPrefix(`DB:${database.id}`), encodeBytes(Buffer.from(`Table:${tableId}`)))
    return parseInfo(await snapshot.get(key)).name?.L === 'expr_pushdown_blacklist'
  }
  return false
}
