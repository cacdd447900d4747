import { concatBytes, type KeyRange } from '@stratakv/core'
import { Request } from '@stratakv/proto/coprocessor'
import { Aggregation, ColumnInfo, DAGRequest, Executor, Expr, FieldType, TableScan } from '@stratakv/proto/tipb'
import { DatumWriter } from '../../src/codec/datum-writer.ts'
import type { Pair } from './recording.ts'

const bigint = FieldType.create({ tp: 8 })
export const varchar = (collation = 46) => FieldType.create({ tp: 15, collate: -collation })

/** The sortable form of an integer in keys and constants. */
function sortable(value: number | bigint): Uint8Array {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)) ^ (1n << 63n))
  return new Uint8Array(bytes)
}

export const rowKey = (tableId: number, handle: number | bigint) =>
  concatBytes(Buffer.from('t'), sortable(tableId), Buffer.from('_r'), sortable(handle))

const tableRange = (tableId: number): KeyRange => ({
  start: rowKey(tableId, -(2n ** 63n)),
  end: concatBytes(rowKey(tableId, 2n ** 63n - 1n), Uint8Array.of(0)),
})

/** A row of format 1, whose columns have the IDs 1, 2 and so on. */
export function row(
  tableId: number,
  handle: number,
  ...values: (number | bigint | string | Uint8Array | null)[]
): Pair {
  const writer = new DatumWriter()
  for (const [index, value] of values.entries()) {
    writer.int(index + 1)
    if (value === null) writer.null()
    else if (typeof value === 'string' || value instanceof Uint8Array) writer.string(Buffer.from(value))
    else writer.int(value)
  }
  return { key: rowKey(tableId, handle), value: writer.take() }
}

export const column = (offset: number, fieldType = bigint) => Expr.create({ tp: 201, val: sortable(offset), fieldType })
export const int = (value: number) => Expr.create({ tp: 1, val: sortable(value), fieldType: bigint })
export const text = (value: string) => Expr.create({ tp: 5, val: Buffer.from(value), fieldType: varchar() })
export const call = (sig: number, args: Expr[], collate = 0) =>
  Expr.create({ tp: 10_000, sig, children: args.map(Expr.encode), fieldType: { ...bigint, collate } })
export const aggregate = (tp: number, arg: Expr, fieldType = bigint) =>
  Expr.create({ tp, children: [Expr.encode(arg)], fieldType })

export const where = (...conditions: Expr[]) => Executor.create({ tp: 2, selection: { conditions } })
export const limit = (count: number) => Executor.create({ tp: 5, limit: { limit: BigInt(count) } })
export const hashAgg = (spec: Partial<Aggregation>) => Executor.create({ tp: 3, aggregation: Aggregation.create(spec) })

export interface Query extends Partial<DAGRequest> {
  readonly tableId?: number
  /** Default: a BIGINT and a VARCHAR. */
  readonly columns?: Partial<ColumnInfo>[]
  readonly desc?: boolean
}

export function select({ tableId = 100, desc = false, executors = [], ...query }: Query = {}): Request {
  const { columns = [{ tp: 8 }, { tp: 15, collation: -46 }], outputOffsets = [0], ...settings } = query
  const infos = columns.map((info, index) => ColumnInfo.create({ columnId: index + 1, ...info }))
  const scan = Executor.create({ tblScan: TableScan.create({ tableId: BigInt(tableId), columns: infos, desc }) })
  const data = DAGRequest.encode(DAGRequest.create({ ...settings, executors: [scan, ...executors], outputOffsets }))
  return Request.create({ tp: 103, data, ranges: [tableRange(tableId)] })
}
