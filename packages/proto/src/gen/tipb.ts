// Generated from proto/tipb.proto by `npm run generate -w packages/proto`. Do not edit.
import { decodeWith, encodeWith } from '../message-codec.ts'
import type { MessageDefinition } from '../message-definition.ts'
import { emptyBytes, type WireReader } from '../wire-reader.ts'
import type { WireWriter } from '../wire-writer.ts'

export interface DAGRequest {
  startTsFallback: bigint
  executors: Executor[]
  timeZoneOffset: number
  flags: number
  outputOffsets: number[]
  maxWarningCount: bigint | undefined
  encodeType: number
  sqlMode: bigint | undefined
  timeZoneName: string
  collectExecutionSummaries: boolean
  maxAllowedPacket: bigint | undefined
  chunkMemoryLayout: ChunkMemoryLayout | undefined
  isRpnExpr: boolean
  forceEncodeType: boolean
}

export const DAGRequest: MessageDefinition<DAGRequest> = {
  typeName: 'tipb.DAGRequest',
  create: (init) => ({
    startTsFallback: init?.startTsFallback ?? 0n,
    executors: init?.executors ?? [],
    timeZoneOffset: init?.timeZoneOffset ?? 0,
    flags: init?.flags ?? 0,
    outputOffsets: init?.outputOffsets ?? [],
    maxWarningCount: init?.maxWarningCount,
    encodeType: init?.encodeType ?? 0,
    sqlMode: init?.sqlMode,
    timeZoneName: init?.timeZoneName ?? '',
    collectExecutionSummaries: init?.collectExecutionSummaries ?? false,
    maxAllowedPacket: init?.maxAllowedPacket,
    chunkMemoryLayout: init?.chunkMemoryLayout,
    isRpnExpr: init?.isRpnExpr ?? false,
    forceEncodeType: init?.forceEncodeType ?? false,
  }),
  encode: (message) => encodeWith(writeDAGRequest, message),
  decode: (bytes, budget) => decodeWith('tipb.DAGRequest', readDAGRequest, bytes, budget),
  readFrom: readDAGRequest,
  writeTo: writeDAGRequest,
}

const DAGRequestFields: readonly number[] = [1, 2, 3, 4, 5, 7, 8, 9, 11, 12, 13, 14, 15, 18]

function readDAGRequest(reader: WireReader, end: number, into?: DAGRequest): DAGRequest {
  const message: DAGRequest = into ?? { startTsFallback: 0n, executors: [], timeZoneOffset: 0, flags: 0, outputOffsets: [], maxWarningCount: undefined, encodeType: 0, sqlMode: undefined, timeZoneName: '', collectExecutionSummaries: false, maxAllowedPacket: undefined, chunkMemoryLayout: undefined, isRpnExpr: false, forceEncodeType: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.startTsFallback = reader.uint64()
        break
      case 18:
        message.executors.push(readExecutor(reader, reader.end()))
        break
      case 24:
        message.timeZoneOffset = reader.int64Number()
        break
      case 32:
        message.flags = reader.uint64Number()
        break
      case 40:
        message.outputOffsets.push(reader.uint32())
        break
      case 42:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.outputOffsets.push(reader.uint32())
          reader.close(packedEnd)
        }
        break
      case 56:
        message.maxWarningCount = reader.uint64()
        break
      case 64:
        message.encodeType = reader.int32()
        break
      case 72:
        message.sqlMode = reader.uint64()
        break
      case 90:
        message.timeZoneName = reader.string()
        break
      case 96:
        message.collectExecutionSummaries = reader.bool()
        break
      case 104:
        message.maxAllowedPacket = reader.uint64()
        break
      case 114:
        message.chunkMemoryLayout = readChunkMemoryLayout(reader, reader.end(), message.chunkMemoryLayout)
        break
      case 120:
        message.isRpnExpr = reader.bool()
        break
      case 144:
        message.forceEncodeType = reader.bool()
        break
      default:
        reader.skip(tag, DAGRequestFields)
    }
  }
  reader.close(end)
  return message
}

function writeDAGRequest(writer: WireWriter, message: DAGRequest): void {
  if (message.forceEncodeType) {
    writer.bool(message.forceEncodeType)
    writer.tag(144)
  }
  if (message.isRpnExpr) {
    writer.bool(message.isRpnExpr)
    writer.tag1(120)
  }
  if (message.chunkMemoryLayout !== undefined) {
    const mark14 = writer.size
    writeChunkMemoryLayout(writer, message.chunkMemoryLayout)
    writer.length(mark14)
    writer.tag1(114)
  }
  if (message.maxAllowedPacket !== undefined) {
    writer.uint64(message.maxAllowedPacket)
    writer.tag1(104)
  }
  if (message.collectExecutionSummaries) {
    writer.bool(message.collectExecutionSummaries)
    writer.tag1(96)
  }
  if (message.timeZoneName !== '') {
    writer.string(message.timeZoneName)
    writer.tag1(90)
  }
  if (message.sqlMode !== undefined) {
    writer.uint64(message.sqlMode)
    writer.tag1(72)
  }
  if (message.encodeType !== 0) {
    writer.int32(message.encodeType)
    writer.tag1(64)
  }
  if (message.maxWarningCount !== undefined) {
    writer.uint64(message.maxWarningCount)
    writer.tag1(56)
  }
  if (message.outputOffsets.length !== 0) {
    const mark = writer.size
    for (let at = message.outputOffsets.length - 1; at >= 0; at--) writer.uint32(message.outputOffsets[at]!)
    writer.length(mark)
    writer.tag1(42)
  }
  if (message.flags !== 0) {
    writer.uint64Number(message.flags)
    writer.tag1(32)
  }
  if (message.timeZoneOffset !== 0) {
    writer.int64Number(message.timeZoneOffset)
    writer.tag1(24)
  }
  for (let at = message.executors.length - 1; at >= 0; at--) {
    const value = message.executors[at]!
    const mark2 = writer.size
    writeExecutor(writer, value)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.startTsFallback !== 0n) {
    writer.uint64(message.startTsFallback)
    writer.tag1(8)
  }
}

export interface ChunkMemoryLayout {
  endian: number
}

export const ChunkMemoryLayout: MessageDefinition<ChunkMemoryLayout> = {
  typeName: 'tipb.ChunkMemoryLayout',
  create: (init) => ({
    endian: init?.endian ?? 0,
  }),
  encode: (message) => encodeWith(writeChunkMemoryLayout, message),
  decode: (bytes, budget) => decodeWith('tipb.ChunkMemoryLayout', readChunkMemoryLayout, bytes, budget),
  readFrom: readChunkMemoryLayout,
  writeTo: writeChunkMemoryLayout,
}

const ChunkMemoryLayoutFields: readonly number[] = [1]

function readChunkMemoryLayout(reader: WireReader, end: number, into?: ChunkMemoryLayout): ChunkMemoryLayout {
  const message: ChunkMemoryLayout = into ?? { endian: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.endian = reader.int32()
        break
      default:
        reader.skip(tag, ChunkMemoryLayoutFields)
    }
  }
  reader.close(end)
  return message
}

function writeChunkMemoryLayout(writer: WireWriter, message: ChunkMemoryLayout): void {
  if (message.endian !== 0) {
    writer.int32(message.endian)
    writer.tag1(8)
  }
}

export interface Executor {
  tp: number
  tblScan: TableScan | undefined
  idxScan: IndexScan | undefined
  selection: Selection | undefined
  aggregation: Aggregation | undefined
  topN: TopN | undefined
  limit: Limit | undefined
  projection: Projection | undefined
}

export const Executor: MessageDefinition<Executor> = {
  typeName: 'tipb.Executor',
  create: (init) => ({
    tp: init?.tp ?? 0,
    tblScan: init?.tblScan,
    idxScan: init?.idxScan,
    selection: init?.selection,
    aggregation: init?.aggregation,
    topN: init?.topN,
    limit: init?.limit,
    projection: init?.projection,
  }),
  encode: (message) => encodeWith(writeExecutor, message),
  decode: (bytes, budget) => decodeWith('tipb.Executor', readExecutor, bytes, budget),
  readFrom: readExecutor,
  writeTo: writeExecutor,
}

const ExecutorFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 13]

function readExecutor(reader: WireReader, end: number, into?: Executor): Executor {
  const message: Executor = into ?? { tp: 0, tblScan: undefined, idxScan: undefined, selection: undefined, aggregation: undefined, topN: undefined, limit: undefined, projection: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.tp = reader.int32()
        break
      case 18:
        message.tblScan = readTableScan(reader, reader.end(), message.tblScan)
        break
      case 26:
        message.idxScan = readIndexScan(reader, reader.end(), message.idxScan)
        break
      case 34:
        message.selection = readSelection(reader, reader.end(), message.selection)
        break
      case 42:
        message.aggregation = readAggregation(reader, reader.end(), message.aggregation)
        break
      case 50:
        message.topN = readTopN(reader, reader.end(), message.topN)
        break
      case 58:
        message.limit = readLimit(reader, reader.end(), message.limit)
        break
      case 106:
        message.projection = readProjection(reader, reader.end(), message.projection)
        break
      default:
        reader.skip(tag, ExecutorFields)
    }
  }
  reader.close(end)
  return message
}

function writeExecutor(writer: WireWriter, message: Executor): void {
  if (message.projection !== undefined) {
    const mark13 = writer.size
    writeProjection(writer, message.projection)
    writer.length(mark13)
    writer.tag1(106)
  }
  if (message.limit !== undefined) {
    const mark7 = writer.size
    writeLimit(writer, message.limit)
    writer.length(mark7)
    writer.tag1(58)
  }
  if (message.topN !== undefined) {
    const mark6 = writer.size
    writeTopN(writer, message.topN)
    writer.length(mark6)
    writer.tag1(50)
  }
  if (message.aggregation !== undefined) {
    const mark5 = writer.size
    writeAggregation(writer, message.aggregation)
    writer.length(mark5)
    writer.tag1(42)
  }
  if (message.selection !== undefined) {
    const mark4 = writer.size
    writeSelection(writer, message.selection)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.idxScan !== undefined) {
    const mark3 = writer.size
    writeIndexScan(writer, message.idxScan)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.tblScan !== undefined) {
    const mark2 = writer.size
    writeTableScan(writer, message.tblScan)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.tp !== 0) {
    writer.int32(message.tp)
    writer.tag1(8)
  }
}

export interface TableScan {
  tableId: bigint
  columns: ColumnInfo[]
  desc: boolean
  primaryColumnIds: number[]
}

export const TableScan: MessageDefinition<TableScan> = {
  typeName: 'tipb.TableScan',
  create: (init) => ({
    tableId: init?.tableId ?? 0n,
    columns: init?.columns ?? [],
    desc: init?.desc ?? false,
    primaryColumnIds: init?.primaryColumnIds ?? [],
  }),
  encode: (message) => encodeWith(writeTableScan, message),
  decode: (bytes, budget) => decodeWith('tipb.TableScan', readTableScan, bytes, budget),
  readFrom: readTableScan,
  writeTo: writeTableScan,
}

const TableScanFields: readonly number[] = [1, 2, 3, 4]

function readTableScan(reader: WireReader, end: number, into?: TableScan): TableScan {
  const message: TableScan = into ?? { tableId: 0n, columns: [], desc: false, primaryColumnIds: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.tableId = reader.int64()
        break
      case 18:
        message.columns.push(readColumnInfo(reader, reader.end()))
        break
      case 24:
        message.desc = reader.bool()
        break
      case 32:
        message.primaryColumnIds.push(reader.int64Number())
        break
      case 34:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.primaryColumnIds.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      default:
        reader.skip(tag, TableScanFields)
    }
  }
  reader.close(end)
  return message
}

function writeTableScan(writer: WireWriter, message: TableScan): void {
  if (message.primaryColumnIds.length !== 0) {
    const mark = writer.size
    for (let at = message.primaryColumnIds.length - 1; at >= 0; at--) writer.int64Number(message.primaryColumnIds[at]!)
    writer.length(mark)
    writer.tag1(34)
  }
  if (message.desc) {
    writer.bool(message.desc)
    writer.tag1(24)
  }
  for (let at = message.columns.length - 1; at >= 0; at--) {
    const value = message.columns[at]!
    const mark2 = writer.size
    writeColumnInfo(writer, value)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.tableId !== 0n) {
    writer.int64(message.tableId)
    writer.tag1(8)
  }
}

export interface IndexScan {
  columns: ColumnInfo[]
  desc: boolean
  primaryColumnIds: number[]
}

export const IndexScan: MessageDefinition<IndexScan> = {
  typeName: 'tipb.IndexScan',
  create: (init) => ({
    columns: init?.columns ?? [],
    desc: init?.desc ?? false,
    primaryColumnIds: init?.primaryColumnIds ?? [],
  }),
  encode: (message) => encodeWith(writeIndexScan, message),
  decode: (bytes, budget) => decodeWith('tipb.IndexScan', readIndexScan, bytes, budget),
  readFrom: readIndexScan,
  writeTo: writeIndexScan,
}

const IndexScanFields: readonly number[] = [3, 4, 6]

function readIndexScan(reader: WireReader, end: number, into?: IndexScan): IndexScan {
  const message: IndexScan = into ?? { columns: [], desc: false, primaryColumnIds: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 26:
        message.columns.push(readColumnInfo(reader, reader.end()))
        break
      case 32:
        message.desc = reader.bool()
        break
      case 48:
        message.primaryColumnIds.push(reader.int64Number())
        break
      case 50:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.primaryColumnIds.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      default:
        reader.skip(tag, IndexScanFields)
    }
  }
  reader.close(end)
  return message
}

function writeIndexScan(writer: WireWriter, message: IndexScan): void {
  if (message.primaryColumnIds.length !== 0) {
    const mark = writer.size
    for (let at = message.primaryColumnIds.length - 1; at >= 0; at--) writer.int64Number(message.primaryColumnIds[at]!)
    writer.length(mark)
    writer.tag1(50)
  }
  if (message.desc) {
    writer.bool(message.desc)
    writer.tag1(32)
  }
  for (let at = message.columns.length - 1; at >= 0; at--) {
    const value = message.columns[at]!
    const mark3 = writer.size
    writeColumnInfo(writer, value)
    writer.length(mark3)
    writer.tag1(26)
  }
}

export interface ColumnInfo {
  columnId: number
  tp: number
  collation: number
  columnLen: number
  decimal: number
  flag: number
  elems: Uint8Array[]
  defaultVal: Uint8Array
  pkHandle: boolean
}

export const ColumnInfo: MessageDefinition<ColumnInfo> = {
  typeName: 'tipb.ColumnInfo',
  create: (init) => ({
    columnId: init?.columnId ?? 0,
    tp: init?.tp ?? 0,
    collation: init?.collation ?? 0,
    columnLen: init?.columnLen ?? 0,
    decimal: init?.decimal ?? 0,
    flag: init?.flag ?? 0,
    elems: init?.elems ?? [],
    defaultVal: init?.defaultVal ?? emptyBytes,
    pkHandle: init?.pkHandle ?? false,
  }),
  encode: (message) => encodeWith(writeColumnInfo, message),
  decode: (bytes, budget) => decodeWith('tipb.ColumnInfo', readColumnInfo, bytes, budget),
  readFrom: readColumnInfo,
  writeTo: writeColumnInfo,
}

const ColumnInfoFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 21]

function readColumnInfo(reader: WireReader, end: number, into?: ColumnInfo): ColumnInfo {
  const message: ColumnInfo = into ?? { columnId: 0, tp: 0, collation: 0, columnLen: 0, decimal: 0, flag: 0, elems: [], defaultVal: emptyBytes, pkHandle: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.columnId = reader.int64Number()
        break
      case 16:
        message.tp = reader.int32()
        break
      case 24:
        message.collation = reader.int32()
        break
      case 32:
        message.columnLen = reader.int32()
        break
      case 40:
        message.decimal = reader.int32()
        break
      case 48:
        message.flag = reader.int32()
        break
      case 58:
        message.elems.push(reader.bytes())
        break
      case 66:
        message.defaultVal = reader.bytes()
        break
      case 168:
        message.pkHandle = reader.bool()
        break
      default:
        reader.skip(tag, ColumnInfoFields)
    }
  }
  reader.close(end)
  return message
}

function writeColumnInfo(writer: WireWriter, message: ColumnInfo): void {
  if (message.pkHandle) {
    writer.bool(message.pkHandle)
    writer.tag(168)
  }
  if (message.defaultVal.length !== 0) {
    writer.bytes(message.defaultVal)
    writer.tag1(66)
  }
  for (let at = message.elems.length - 1; at >= 0; at--) {
    const value = message.elems[at]!
    writer.bytes(value)
    writer.tag1(58)
  }
  if (message.flag !== 0) {
    writer.int32(message.flag)
    writer.tag1(48)
  }
  if (message.decimal !== 0) {
    writer.int32(message.decimal)
    writer.tag1(40)
  }
  if (message.columnLen !== 0) {
    writer.int32(message.columnLen)
    writer.tag1(32)
  }
  if (message.collation !== 0) {
    writer.int32(message.collation)
    writer.tag1(24)
  }
  if (message.tp !== 0) {
    writer.int32(message.tp)
    writer.tag1(16)
  }
  if (message.columnId !== 0) {
    writer.int64Number(message.columnId)
    writer.tag1(8)
  }
}

export interface Selection {
  conditions: Expr[]
}

export const Selection: MessageDefinition<Selection> = {
  typeName: 'tipb.Selection',
  create: (init) => ({
    conditions: init?.conditions ?? [],
  }),
  encode: (message) => encodeWith(writeSelection, message),
  decode: (bytes, budget) => decodeWith('tipb.Selection', readSelection, bytes, budget),
  readFrom: readSelection,
  writeTo: writeSelection,
}

const SelectionFields: readonly number[] = [1]

function readSelection(reader: WireReader, end: number, into?: Selection): Selection {
  const message: Selection = into ?? { conditions: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.conditions.push(readExpr(reader, reader.end()))
        break
      default:
        reader.skip(tag, SelectionFields)
    }
  }
  reader.close(end)
  return message
}

function writeSelection(writer: WireWriter, message: Selection): void {
  for (let at = message.conditions.length - 1; at >= 0; at--) {
    const value = message.conditions[at]!
    const mark1 = writer.size
    writeExpr(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Projection {
  exprs: Expr[]
}

export const Projection: MessageDefinition<Projection> = {
  typeName: 'tipb.Projection',
  create: (init) => ({
    exprs: init?.exprs ?? [],
  }),
  encode: (message) => encodeWith(writeProjection, message),
  decode: (bytes, budget) => decodeWith('tipb.Projection', readProjection, bytes, budget),
  readFrom: readProjection,
  writeTo: writeProjection,
}

const ProjectionFields: readonly number[] = [1]

function readProjection(reader: WireReader, end: number, into?: Projection): Projection {
  const message: Projection = into ?? { exprs: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.exprs.push(readExpr(reader, reader.end()))
        break
      default:
        reader.skip(tag, ProjectionFields)
    }
  }
  reader.close(end)
  return message
}

function writeProjection(writer: WireWriter, message: Projection): void {
  for (let at = message.exprs.length - 1; at >= 0; at--) {
    const value = message.exprs[at]!
    const mark1 = writer.size
    writeExpr(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Aggregation {
  groupBy: Expr[]
  aggFunc: Expr[]
}

export const Aggregation: MessageDefinition<Aggregation> = {
  typeName: 'tipb.Aggregation',
  create: (init) => ({
    groupBy: init?.groupBy ?? [],
    aggFunc: init?.aggFunc ?? [],
  }),
  encode: (message) => encodeWith(writeAggregation, message),
  decode: (bytes, budget) => decodeWith('tipb.Aggregation', readAggregation, bytes, budget),
  readFrom: readAggregation,
  writeTo: writeAggregation,
}

const AggregationFields: readonly number[] = [1, 2]

function readAggregation(reader: WireReader, end: number, into?: Aggregation): Aggregation {
  const message: Aggregation = into ?? { groupBy: [], aggFunc: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.groupBy.push(readExpr(reader, reader.end()))
        break
      case 18:
        message.aggFunc.push(readExpr(reader, reader.end()))
        break
      default:
        reader.skip(tag, AggregationFields)
    }
  }
  reader.close(end)
  return message
}

function writeAggregation(writer: WireWriter, message: Aggregation): void {
  for (let at = message.aggFunc.length - 1; at >= 0; at--) {
    const value = message.aggFunc[at]!
    const mark2 = writer.size
    writeExpr(writer, value)
    writer.length(mark2)
    writer.tag1(18)
  }
  for (let at = message.groupBy.length - 1; at >= 0; at--) {
    const value = message.groupBy[at]!
    const mark1 = writer.size
    writeExpr(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface TopN {
  orderBy: ByItem[]
  limit: bigint
}

export const TopN: MessageDefinition<TopN> = {
  typeName: 'tipb.TopN',
  create: (init) => ({
    orderBy: init?.orderBy ?? [],
    limit: init?.limit ?? 0n,
  }),
  encode: (message) => encodeWith(writeTopN, message),
  decode: (bytes, budget) => decodeWith('tipb.TopN', readTopN, bytes, budget),
  readFrom: readTopN,
  writeTo: writeTopN,
}

const TopNFields: readonly number[] = [1, 2]

function readTopN(reader: WireReader, end: number, into?: TopN): TopN {
  const message: TopN = into ?? { orderBy: [], limit: 0n }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.orderBy.push(readByItem(reader, reader.end()))
        break
      case 16:
        message.limit = reader.uint64()
        break
      default:
        reader.skip(tag, TopNFields)
    }
  }
  reader.close(end)
  return message
}

function writeTopN(writer: WireWriter, message: TopN): void {
  if (message.limit !== 0n) {
    writer.uint64(message.limit)
    writer.tag1(16)
  }
  for (let at = message.orderBy.length - 1; at >= 0; at--) {
    const value = message.orderBy[at]!
    const mark1 = writer.size
    writeByItem(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface ByItem {
  expr: Expr | undefined
  desc: boolean
}

export const ByItem: MessageDefinition<ByItem> = {
  typeName: 'tipb.ByItem',
  create: (init) => ({
    expr: init?.expr,
    desc: init?.desc ?? false,
  }),
  encode: (message) => encodeWith(writeByItem, message),
  decode: (bytes, budget) => decodeWith('tipb.ByItem', readByItem, bytes, budget),
  readFrom: readByItem,
  writeTo: writeByItem,
}

const ByItemFields: readonly number[] = [1, 2]

function readByItem(reader: WireReader, end: number, into?: ByItem): ByItem {
  const message: ByItem = into ?? { expr: undefined, desc: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.expr = readExpr(reader, reader.end(), message.expr)
        break
      case 16:
        message.desc = reader.bool()
        break
      default:
        reader.skip(tag, ByItemFields)
    }
  }
  reader.close(end)
  return message
}

function writeByItem(writer: WireWriter, message: ByItem): void {
  if (message.desc) {
    writer.bool(message.desc)
    writer.tag1(16)
  }
  if (message.expr !== undefined) {
    const mark1 = writer.size
    writeExpr(writer, message.expr)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Limit {
  limit: bigint
}

export const Limit: MessageDefinition<Limit> = {
  typeName: 'tipb.Limit',
  create: (init) => ({
    limit: init?.limit ?? 0n,
  }),
  encode: (message) => encodeWith(writeLimit, message),
  decode: (bytes, budget) => decodeWith('tipb.Limit', readLimit, bytes, budget),
  readFrom: readLimit,
  writeTo: writeLimit,
}

const LimitFields: readonly number[] = [1]

function readLimit(reader: WireReader, end: number, into?: Limit): Limit {
  const message: Limit = into ?? { limit: 0n }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.limit = reader.uint64()
        break
      default:
        reader.skip(tag, LimitFields)
    }
  }
  reader.close(end)
  return message
}

function writeLimit(writer: WireWriter, message: Limit): void {
  if (message.limit !== 0n) {
    writer.uint64(message.limit)
    writer.tag1(8)
  }
}

export interface Expr {
  tp: number
  val: Uint8Array
  children: Uint8Array[]
  sig: number
  fieldType: FieldType | undefined
  hasDistinct: boolean
}

export const Expr: MessageDefinition<Expr> = {
  typeName: 'tipb.Expr',
  create: (init) => ({
    tp: init?.tp ?? 0,
    val: init?.val ?? emptyBytes,
    children: init?.children ?? [],
    sig: init?.sig ?? 0,
    fieldType: init?.fieldType,
    hasDistinct: init?.hasDistinct ?? false,
  }),
  encode: (message) => encodeWith(writeExpr, message),
  decode: (bytes, budget) => decodeWith('tipb.Expr', readExpr, bytes, budget),
  readFrom: readExpr,
  writeTo: writeExpr,
}

const ExprFields: readonly number[] = [1, 2, 3, 4, 5, 7]

function readExpr(reader: WireReader, end: number, into?: Expr): Expr {
  const message: Expr = into ?? { tp: 0, val: emptyBytes, children: [], sig: 0, fieldType: undefined, hasDistinct: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.tp = reader.int32()
        break
      case 18:
        message.val = reader.bytes()
        break
      case 26:
        message.children.push(reader.bytes())
        break
      case 32:
        message.sig = reader.int32()
        break
      case 42:
        message.fieldType = readFieldType(reader, reader.end(), message.fieldType)
        break
      case 56:
        message.hasDistinct = reader.bool()
        break
      default:
        reader.skip(tag, ExprFields)
    }
  }
  reader.close(end)
  return message
}

function writeExpr(writer: WireWriter, message: Expr): void {
  if (message.hasDistinct) {
    writer.bool(message.hasDistinct)
    writer.tag1(56)
  }
  if (message.fieldType !== undefined) {
    const mark5 = writer.size
    writeFieldType(writer, message.fieldType)
    writer.length(mark5)
    writer.tag1(42)
  }
  if (message.sig !== 0) {
    writer.int32(message.sig)
    writer.tag1(32)
  }
  for (let at = message.children.length - 1; at >= 0; at--) {
    const value = message.children[at]!
    writer.bytes(value)
    writer.tag1(26)
  }
  if (message.val.length !== 0) {
    writer.bytes(message.val)
    writer.tag1(18)
  }
  if (message.tp !== 0) {
    writer.int32(message.tp)
    writer.tag1(8)
  }
}

export interface FieldType {
  tp: number
  flag: number
  flen: number
  decimal: number
  collate: number
  charset: string
  elems: Uint8Array[]
}

export const FieldType: MessageDefinition<FieldType> = {
  typeName: 'tipb.FieldType',
  create: (init) => ({
    tp: init?.tp ?? 0,
    flag: init?.flag ?? 0,
    flen: init?.flen ?? 0,
    decimal: init?.decimal ?? 0,
    collate: init?.collate ?? 0,
    charset: init?.charset ?? '',
    elems: init?.elems ?? [],
  }),
  encode: (message) => encodeWith(writeFieldType, message),
  decode: (bytes, budget) => decodeWith('tipb.FieldType', readFieldType, bytes, budget),
  readFrom: readFieldType,
  writeTo: writeFieldType,
}

const FieldTypeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7]

function readFieldType(reader: WireReader, end: number, into?: FieldType): FieldType {
  const message: FieldType = into ?? { tp: 0, flag: 0, flen: 0, decimal: 0, collate: 0, charset: '', elems: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.tp = reader.int32()
        break
      case 16:
        message.flag = reader.uint32()
        break
      case 24:
        message.flen = reader.int32()
        break
      case 32:
        message.decimal = reader.int32()
        break
      case 40:
        message.collate = reader.int32()
        break
      case 50:
        message.charset = reader.string()
        break
      case 58:
        message.elems.push(reader.bytes())
        break
      default:
        reader.skip(tag, FieldTypeFields)
    }
  }
  reader.close(end)
  return message
}

function writeFieldType(writer: WireWriter, message: FieldType): void {
  for (let at = message.elems.length - 1; at >= 0; at--) {
    const value = message.elems[at]!
    writer.bytes(value)
    writer.tag1(58)
  }
  if (message.charset !== '') {
    writer.string(message.charset)
    writer.tag1(50)
  }
  if (message.collate !== 0) {
    writer.int32(message.collate)
    writer.tag1(40)
  }
  if (message.decimal !== 0) {
    writer.int32(message.decimal)
    writer.tag1(32)
  }
  if (message.flen !== 0) {
    writer.int32(message.flen)
    writer.tag1(24)
  }
  if (message.flag !== 0) {
    writer.uint32(message.flag)
    writer.tag1(16)
  }
  if (message.tp !== 0) {
    writer.int32(message.tp)
    writer.tag1(8)
  }
}

export interface InUnionMetadata {
  inUnion: boolean
}

export const InUnionMetadata: MessageDefinition<InUnionMetadata> = {
  typeName: 'tipb.InUnionMetadata',
  create: (init) => ({
    inUnion: init?.inUnion ?? false,
  }),
  encode: (message) => encodeWith(writeInUnionMetadata, message),
  decode: (bytes, budget) => decodeWith('tipb.InUnionMetadata', readInUnionMetadata, bytes, budget),
  readFrom: readInUnionMetadata,
  writeTo: writeInUnionMetadata,
}

const InUnionMetadataFields: readonly number[] = [1]

function readInUnionMetadata(reader: WireReader, end: number, into?: InUnionMetadata): InUnionMetadata {
  const message: InUnionMetadata = into ?? { inUnion: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.inUnion = reader.bool()
        break
      default:
        reader.skip(tag, InUnionMetadataFields)
    }
  }
  reader.close(end)
  return message
}

function writeInUnionMetadata(writer: WireWriter, message: InUnionMetadata): void {
  if (message.inUnion) {
    writer.bool(message.inUnion)
    writer.tag1(8)
  }
}

export interface SelectResponse {
  error: SqlError | undefined
  chunks: Chunk[]
  warnings: SqlError[]
  warningCount: number
  executionSummaries: ExecutorExecutionSummary[]
  encodeType: number
}

export const SelectResponse: MessageDefinition<SelectResponse> = {
  typeName: 'tipb.SelectResponse',
  create: (init) => ({
    error: init?.error,
    chunks: init?.chunks ?? [],
    warnings: init?.warnings ?? [],
    warningCount: init?.warningCount ?? 0,
    executionSummaries: init?.executionSummaries ?? [],
    encodeType: init?.encodeType ?? 0,
  }),
  encode: (message) => encodeWith(writeSelectResponse, message),
  decode: (bytes, budget) => decodeWith('tipb.SelectResponse', readSelectResponse, bytes, budget),
  readFrom: readSelectResponse,
  writeTo: writeSelectResponse,
}

const SelectResponseFields: readonly number[] = [1, 3, 4, 6, 8, 9]

function readSelectResponse(reader: WireReader, end: number, into?: SelectResponse): SelectResponse {
  const message: SelectResponse = into ?? { error: undefined, chunks: [], warnings: [], warningCount: 0, executionSummaries: [], encodeType: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.error = readSqlError(reader, reader.end(), message.error)
        break
      case 26:
        message.chunks.push(readChunk(reader, reader.end()))
        break
      case 34:
        message.warnings.push(readSqlError(reader, reader.end()))
        break
      case 48:
        message.warningCount = reader.int64Number()
        break
      case 66:
        message.executionSummaries.push(readExecutorExecutionSummary(reader, reader.end()))
        break
      case 72:
        message.encodeType = reader.int32()
        break
      default:
        reader.skip(tag, SelectResponseFields)
    }
  }
  reader.close(end)
  return message
}

function writeSelectResponse(writer: WireWriter, message: SelectResponse): void {
  if (message.encodeType !== 0) {
    writer.int32(message.encodeType)
    writer.tag1(72)
  }
  for (let at = message.executionSummaries.length - 1; at >= 0; at--) {
    const value = message.executionSummaries[at]!
    const mark8 = writer.size
    writeExecutorExecutionSummary(writer, value)
    writer.length(mark8)
    writer.tag1(66)
  }
  if (message.warningCount !== 0) {
    writer.int64Number(message.warningCount)
    writer.tag1(48)
  }
  for (let at = message.warnings.length - 1; at >= 0; at--) {
    const value = message.warnings[at]!
    const mark4 = writer.size
    writeSqlError(writer, value)
    writer.length(mark4)
    writer.tag1(34)
  }
  for (let at = message.chunks.length - 1; at >= 0; at--) {
    const value = message.chunks[at]!
    const mark3 = writer.size
    writeChunk(writer, value)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.error !== undefined) {
    const mark1 = writer.size
    writeSqlError(writer, message.error)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface SqlError {
  code: number
  msg: string
}

export const SqlError: MessageDefinition<SqlError> = {
  typeName: 'tipb.SqlError',
  create: (init) => ({
    code: init?.code ?? 0,
    msg: init?.msg ?? '',
  }),
  encode: (message) => encodeWith(writeSqlError, message),
  decode: (bytes, budget) => decodeWith('tipb.SqlError', readSqlError, bytes, budget),
  readFrom: readSqlError,
  writeTo: writeSqlError,
}

const SqlErrorFields: readonly number[] = [1, 2]

function readSqlError(reader: WireReader, end: number, into?: SqlError): SqlError {
  const message: SqlError = into ?? { code: 0, msg: '' }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.code = reader.int32()
        break
      case 18:
        message.msg = reader.string()
        break
      default:
        reader.skip(tag, SqlErrorFields)
    }
  }
  reader.close(end)
  return message
}

function writeSqlError(writer: WireWriter, message: SqlError): void {
  if (message.msg !== '') {
    writer.string(message.msg)
    writer.tag1(18)
  }
  if (message.code !== 0) {
    writer.int32(message.code)
    writer.tag1(8)
  }
}

export interface Chunk {
  rowsData: Uint8Array
}

export const Chunk: MessageDefinition<Chunk> = {
  typeName: 'tipb.Chunk',
  create: (init) => ({
    rowsData: init?.rowsData ?? emptyBytes,
  }),
  encode: (message) => encodeWith(writeChunk, message),
  decode: (bytes, budget) => decodeWith('tipb.Chunk', readChunk, bytes, budget),
  readFrom: readChunk,
  writeTo: writeChunk,
}

const ChunkFields: readonly number[] = [3]

function readChunk(reader: WireReader, end: number, into?: Chunk): Chunk {
  const message: Chunk = into ?? { rowsData: emptyBytes }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 26:
        message.rowsData = reader.bytes()
        break
      default:
        reader.skip(tag, ChunkFields)
    }
  }
  reader.close(end)
  return message
}

function writeChunk(writer: WireWriter, message: Chunk): void {
  if (message.rowsData.length !== 0) {
    writer.bytes(message.rowsData)
    writer.tag1(26)
  }
}

export interface ExecutorExecutionSummary {
  timeProcessedNs: number | undefined
  numProducedRows: number | undefined
  numIterations: number | undefined
}

export const ExecutorExecutionSummary: MessageDefinition<ExecutorExecutionSummary> = {
  typeName: 'tipb.ExecutorExecutionSummary',
  create: (init) => ({
    timeProcessedNs: init?.timeProcessedNs,
    numProducedRows: init?.numProducedRows,
    numIterations: init?.numIterations,
  }),
  encode: (message) => encodeWith(writeExecutorExecutionSummary, message),
  decode: (bytes, budget) => decodeWith('tipb.ExecutorExecutionSummary', readExecutorExecutionSummary, bytes, budget),
  readFrom: readExecutorExecutionSummary,
  writeTo: writeExecutorExecutionSummary,
}

const ExecutorExecutionSummaryFields: readonly number[] = [1, 2, 3]

function readExecutorExecutionSummary(reader: WireReader, end: number, into?: ExecutorExecutionSummary): ExecutorExecutionSummary {
  const message: ExecutorExecutionSummary = into ?? { timeProcessedNs: undefined, numProducedRows: undefined, numIterations: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.timeProcessedNs = reader.uint64Number()
        break
      case 16:
        message.numProducedRows = reader.uint64Number()
        break
      case 24:
        message.numIterations = reader.uint64Number()
        break
      default:
        reader.skip(tag, ExecutorExecutionSummaryFields)
    }
  }
  reader.close(end)
  return message
}

function writeExecutorExecutionSummary(writer: WireWriter, message: ExecutorExecutionSummary): void {
  if (message.numIterations !== undefined) {
    writer.uint64Number(message.numIterations)
    writer.tag1(24)
  }
  if (message.numProducedRows !== undefined) {
    writer.uint64Number(message.numProducedRows)
    writer.tag1(16)
  }
  if (message.timeProcessedNs !== undefined) {
    writer.uint64Number(message.timeProcessedNs)
    writer.tag1(8)
  }
}

export interface AnalyzeReq {
  tp: number
  startTsFallback: bigint
  idxReq: AnalyzeIndexReq | undefined
  colReq: AnalyzeColumnsReq | undefined
}

export const AnalyzeReq: MessageDefinition<AnalyzeReq> = {
  typeName: 'tipb.AnalyzeReq',
  create: (init) => ({
    tp: init?.tp ?? 0,
    startTsFallback: init?.startTsFallback ?? 0n,
    idxReq: init?.idxReq,
    colReq: init?.colReq,
  }),
  encode: (message) => encodeWith(writeAnalyzeReq, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeReq', readAnalyzeReq, bytes, budget),
  readFrom: readAnalyzeReq,
  writeTo: writeAnalyzeReq,
}

const AnalyzeReqFields: readonly number[] = [1, 2, 5, 6]

function readAnalyzeReq(reader: WireReader, end: number, into?: AnalyzeReq): AnalyzeReq {
  const message: AnalyzeReq = into ?? { tp: 0, startTsFallback: 0n, idxReq: undefined, colReq: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.tp = reader.int32()
        break
      case 16:
        message.startTsFallback = reader.uint64()
        break
      case 42:
        message.idxReq = readAnalyzeIndexReq(reader, reader.end(), message.idxReq)
        break
      case 50:
        message.colReq = readAnalyzeColumnsReq(reader, reader.end(), message.colReq)
        break
      default:
        reader.skip(tag, AnalyzeReqFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeReq(writer: WireWriter, message: AnalyzeReq): void {
  if (message.colReq !== undefined) {
    const mark6 = writer.size
    writeAnalyzeColumnsReq(writer, message.colReq)
    writer.length(mark6)
    writer.tag1(50)
  }
  if (message.idxReq !== undefined) {
    const mark5 = writer.size
    writeAnalyzeIndexReq(writer, message.idxReq)
    writer.length(mark5)
    writer.tag1(42)
  }
  if (message.startTsFallback !== 0n) {
    writer.uint64(message.startTsFallback)
    writer.tag1(16)
  }
  if (message.tp !== 0) {
    writer.int32(message.tp)
    writer.tag1(8)
  }
}

export interface AnalyzeIndexReq {
  bucketSize: number
  numColumns: number
  cmsketchDepth: number
  sketchSize: number
}

export const AnalyzeIndexReq: MessageDefinition<AnalyzeIndexReq> = {
  typeName: 'tipb.AnalyzeIndexReq',
  create: (init) => ({
    bucketSize: init?.bucketSize ?? 0,
    numColumns: init?.numColumns ?? 0,
    cmsketchDepth: init?.cmsketchDepth ?? 0,
    sketchSize: init?.sketchSize ?? 0,
  }),
  encode: (message) => encodeWith(writeAnalyzeIndexReq, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeIndexReq', readAnalyzeIndexReq, bytes, budget),
  readFrom: readAnalyzeIndexReq,
  writeTo: writeAnalyzeIndexReq,
}

const AnalyzeIndexReqFields: readonly number[] = [1, 2, 3, 6]

function readAnalyzeIndexReq(reader: WireReader, end: number, into?: AnalyzeIndexReq): AnalyzeIndexReq {
  const message: AnalyzeIndexReq = into ?? { bucketSize: 0, numColumns: 0, cmsketchDepth: 0, sketchSize: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.bucketSize = reader.int64Number()
        break
      case 16:
        message.numColumns = reader.int32()
        break
      case 24:
        message.cmsketchDepth = reader.int32()
        break
      case 48:
        message.sketchSize = reader.int64Number()
        break
      default:
        reader.skip(tag, AnalyzeIndexReqFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeIndexReq(writer: WireWriter, message: AnalyzeIndexReq): void {
  if (message.sketchSize !== 0) {
    writer.int64Number(message.sketchSize)
    writer.tag1(48)
  }
  if (message.cmsketchDepth !== 0) {
    writer.int32(message.cmsketchDepth)
    writer.tag1(24)
  }
  if (message.numColumns !== 0) {
    writer.int32(message.numColumns)
    writer.tag1(16)
  }
  if (message.bucketSize !== 0) {
    writer.int64Number(message.bucketSize)
    writer.tag1(8)
  }
}

export interface AnalyzeColumnsReq {
  sampleSize: number
  sketchSize: number
  columnsInfo: ColumnInfo[]
  primaryColumnIds: number[]
  columnGroups: AnalyzeColumnGroup[]
  sampleRate: number
}

export const AnalyzeColumnsReq: MessageDefinition<AnalyzeColumnsReq> = {
  typeName: 'tipb.AnalyzeColumnsReq',
  create: (init) => ({
    sampleSize: init?.sampleSize ?? 0,
    sketchSize: init?.sketchSize ?? 0,
    columnsInfo: init?.columnsInfo ?? [],
    primaryColumnIds: init?.primaryColumnIds ?? [],
    columnGroups: init?.columnGroups ?? [],
    sampleRate: init?.sampleRate ?? 0,
  }),
  encode: (message) => encodeWith(writeAnalyzeColumnsReq, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeColumnsReq', readAnalyzeColumnsReq, bytes, budget),
  readFrom: readAnalyzeColumnsReq,
  writeTo: writeAnalyzeColumnsReq,
}

const AnalyzeColumnsReqFields: readonly number[] = [2, 3, 4, 7, 10, 11]

function readAnalyzeColumnsReq(reader: WireReader, end: number, into?: AnalyzeColumnsReq): AnalyzeColumnsReq {
  const message: AnalyzeColumnsReq = into ?? { sampleSize: 0, sketchSize: 0, columnsInfo: [], primaryColumnIds: [], columnGroups: [], sampleRate: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 16:
        message.sampleSize = reader.int64Number()
        break
      case 24:
        message.sketchSize = reader.int64Number()
        break
      case 34:
        message.columnsInfo.push(readColumnInfo(reader, reader.end()))
        break
      case 56:
        message.primaryColumnIds.push(reader.int64Number())
        break
      case 58:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.primaryColumnIds.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      case 82:
        message.columnGroups.push(readAnalyzeColumnGroup(reader, reader.end()))
        break
      case 89:
        message.sampleRate = reader.double()
        break
      default:
        reader.skip(tag, AnalyzeColumnsReqFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeColumnsReq(writer: WireWriter, message: AnalyzeColumnsReq): void {
  if (!Object.is(message.sampleRate, 0)) {
    writer.double(message.sampleRate)
    writer.tag1(89)
  }
  for (let at = message.columnGroups.length - 1; at >= 0; at--) {
    const value = message.columnGroups[at]!
    const mark10 = writer.size
    writeAnalyzeColumnGroup(writer, value)
    writer.length(mark10)
    writer.tag1(82)
  }
  if (message.primaryColumnIds.length !== 0) {
    const mark = writer.size
    for (let at = message.primaryColumnIds.length - 1; at >= 0; at--) writer.int64Number(message.primaryColumnIds[at]!)
    writer.length(mark)
    writer.tag1(58)
  }
  for (let at = message.columnsInfo.length - 1; at >= 0; at--) {
    const value = message.columnsInfo[at]!
    const mark4 = writer.size
    writeColumnInfo(writer, value)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.sketchSize !== 0) {
    writer.int64Number(message.sketchSize)
    writer.tag1(24)
  }
  if (message.sampleSize !== 0) {
    writer.int64Number(message.sampleSize)
    writer.tag1(16)
  }
}

export interface AnalyzeColumnGroup {
  columnOffsets: number[]
}

export const AnalyzeColumnGroup: MessageDefinition<AnalyzeColumnGroup> = {
  typeName: 'tipb.AnalyzeColumnGroup',
  create: (init) => ({
    columnOffsets: init?.columnOffsets ?? [],
  }),
  encode: (message) => encodeWith(writeAnalyzeColumnGroup, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeColumnGroup', readAnalyzeColumnGroup, bytes, budget),
  readFrom: readAnalyzeColumnGroup,
  writeTo: writeAnalyzeColumnGroup,
}

const AnalyzeColumnGroupFields: readonly number[] = [1]

function readAnalyzeColumnGroup(reader: WireReader, end: number, into?: AnalyzeColumnGroup): AnalyzeColumnGroup {
  const message: AnalyzeColumnGroup = into ?? { columnOffsets: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.columnOffsets.push(reader.int64Number())
        break
      case 10:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.columnOffsets.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      default:
        reader.skip(tag, AnalyzeColumnGroupFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeColumnGroup(writer: WireWriter, message: AnalyzeColumnGroup): void {
  if (message.columnOffsets.length !== 0) {
    const mark = writer.size
    for (let at = message.columnOffsets.length - 1; at >= 0; at--) writer.int64Number(message.columnOffsets[at]!)
    writer.length(mark)
    writer.tag1(10)
  }
}

export interface AnalyzeColumnsResp {
  rowCollector: RowSampleCollector | undefined
}

export const AnalyzeColumnsResp: MessageDefinition<AnalyzeColumnsResp> = {
  typeName: 'tipb.AnalyzeColumnsResp',
  create: (init) => ({
    rowCollector: init?.rowCollector,
  }),
  encode: (message) => encodeWith(writeAnalyzeColumnsResp, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeColumnsResp', readAnalyzeColumnsResp, bytes, budget),
  readFrom: readAnalyzeColumnsResp,
  writeTo: writeAnalyzeColumnsResp,
}

const AnalyzeColumnsRespFields: readonly number[] = [3]

function readAnalyzeColumnsResp(reader: WireReader, end: number, into?: AnalyzeColumnsResp): AnalyzeColumnsResp {
  const message: AnalyzeColumnsResp = into ?? { rowCollector: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 26:
        message.rowCollector = readRowSampleCollector(reader, reader.end(), message.rowCollector)
        break
      default:
        reader.skip(tag, AnalyzeColumnsRespFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeColumnsResp(writer: WireWriter, message: AnalyzeColumnsResp): void {
  if (message.rowCollector !== undefined) {
    const mark3 = writer.size
    writeRowSampleCollector(writer, message.rowCollector)
    writer.length(mark3)
    writer.tag1(26)
  }
}

export interface RowSampleCollector {
  samples: RowSample[]
  nullCounts: number[]
  count: number
  fmSketch: FMSketch[]
  totalSize: number[]
}

export const RowSampleCollector: MessageDefinition<RowSampleCollector> = {
  typeName: 'tipb.RowSampleCollector',
  create: (init) => ({
    samples: init?.samples ?? [],
    nullCounts: init?.nullCounts ?? [],
    count: init?.count ?? 0,
    fmSketch: init?.fmSketch ?? [],
    totalSize: init?.totalSize ?? [],
  }),
  encode: (message) => encodeWith(writeRowSampleCollector, message),
  decode: (bytes, budget) => decodeWith('tipb.RowSampleCollector', readRowSampleCollector, bytes, budget),
  readFrom: readRowSampleCollector,
  writeTo: writeRowSampleCollector,
}

const RowSampleCollectorFields: readonly number[] = [1, 2, 3, 4, 5]

function readRowSampleCollector(reader: WireReader, end: number, into?: RowSampleCollector): RowSampleCollector {
  const message: RowSampleCollector = into ?? { samples: [], nullCounts: [], count: 0, fmSketch: [], totalSize: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.samples.push(readRowSample(reader, reader.end()))
        break
      case 16:
        message.nullCounts.push(reader.int64Number())
        break
      case 18:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.nullCounts.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      case 24:
        message.count = reader.int64Number()
        break
      case 34:
        message.fmSketch.push(readFMSketch(reader, reader.end()))
        break
      case 40:
        message.totalSize.push(reader.int64Number())
        break
      case 42:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.totalSize.push(reader.int64Number())
          reader.close(packedEnd)
        }
        break
      default:
        reader.skip(tag, RowSampleCollectorFields)
    }
  }
  reader.close(end)
  return message
}

function writeRowSampleCollector(writer: WireWriter, message: RowSampleCollector): void {
  if (message.totalSize.length !== 0) {
    const mark = writer.size
    for (let at = message.totalSize.length - 1; at >= 0; at--) writer.int64Number(message.totalSize[at]!)
    writer.length(mark)
    writer.tag1(42)
  }
  for (let at = message.fmSketch.length - 1; at >= 0; at--) {
    const value = message.fmSketch[at]!
    const mark4 = writer.size
    writeFMSketch(writer, value)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.count !== 0) {
    writer.int64Number(message.count)
    writer.tag1(24)
  }
  if (message.nullCounts.length !== 0) {
    const mark = writer.size
    for (let at = message.nullCounts.length - 1; at >= 0; at--) writer.int64Number(message.nullCounts[at]!)
    writer.length(mark)
    writer.tag1(18)
  }
  for (let at = message.samples.length - 1; at >= 0; at--) {
    const value = message.samples[at]!
    const mark1 = writer.size
    writeRowSample(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface RowSample {
  row: Uint8Array[]
  weight: number
}

export const RowSample: MessageDefinition<RowSample> = {
  typeName: 'tipb.RowSample',
  create: (init) => ({
    row: init?.row ?? [],
    weight: init?.weight ?? 0,
  }),
  encode: (message) => encodeWith(writeRowSample, message),
  decode: (bytes, budget) => decodeWith('tipb.RowSample', readRowSample, bytes, budget),
  readFrom: readRowSample,
  writeTo: writeRowSample,
}

const RowSampleFields: readonly number[] = [1, 2]

function readRowSample(reader: WireReader, end: number, into?: RowSample): RowSample {
  const message: RowSample = into ?? { row: [], weight: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.row.push(reader.bytes())
        break
      case 16:
        message.weight = reader.int64Number()
        break
      default:
        reader.skip(tag, RowSampleFields)
    }
  }
  reader.close(end)
  return message
}

function writeRowSample(writer: WireWriter, message: RowSample): void {
  if (message.weight !== 0) {
    writer.int64Number(message.weight)
    writer.tag1(16)
  }
  for (let at = message.row.length - 1; at >= 0; at--) {
    const value = message.row[at]!
    writer.bytes(value)
    writer.tag1(10)
  }
}

export interface AnalyzeIndexResp {
  hist: Histogram | undefined
  collector: SampleCollector | undefined
}

export const AnalyzeIndexResp: MessageDefinition<AnalyzeIndexResp> = {
  typeName: 'tipb.AnalyzeIndexResp',
  create: (init) => ({
    hist: init?.hist,
    collector: init?.collector,
  }),
  encode: (message) => encodeWith(writeAnalyzeIndexResp, message),
  decode: (bytes, budget) => decodeWith('tipb.AnalyzeIndexResp', readAnalyzeIndexResp, bytes, budget),
  readFrom: readAnalyzeIndexResp,
  writeTo: writeAnalyzeIndexResp,
}

const AnalyzeIndexRespFields: readonly number[] = [1, 3]

function readAnalyzeIndexResp(reader: WireReader, end: number, into?: AnalyzeIndexResp): AnalyzeIndexResp {
  const message: AnalyzeIndexResp = into ?? { hist: undefined, collector: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.hist = readHistogram(reader, reader.end(), message.hist)
        break
      case 26:
        message.collector = readSampleCollector(reader, reader.end(), message.collector)
        break
      default:
        reader.skip(tag, AnalyzeIndexRespFields)
    }
  }
  reader.close(end)
  return message
}

function writeAnalyzeIndexResp(writer: WireWriter, message: AnalyzeIndexResp): void {
  if (message.collector !== undefined) {
    const mark3 = writer.size
    writeSampleCollector(writer, message.collector)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.hist !== undefined) {
    const mark1 = writer.size
    writeHistogram(writer, message.hist)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Histogram {
  ndv: number
  buckets: Bucket[]
}

export const Histogram: MessageDefinition<Histogram> = {
  typeName: 'tipb.Histogram',
  create: (init) => ({
    ndv: init?.ndv ?? 0,
    buckets: init?.buckets ?? [],
  }),
  encode: (message) => encodeWith(writeHistogram, message),
  decode: (bytes, budget) => decodeWith('tipb.Histogram', readHistogram, bytes, budget),
  readFrom: readHistogram,
  writeTo: writeHistogram,
}

const HistogramFields: readonly number[] = [1, 2]

function readHistogram(reader: WireReader, end: number, into?: Histogram): Histogram {
  const message: Histogram = into ?? { ndv: 0, buckets: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.ndv = reader.int64Number()
        break
      case 18:
        message.buckets.push(readBucket(reader, reader.end()))
        break
      default:
        reader.skip(tag, HistogramFields)
    }
  }
  reader.close(end)
  return message
}

function writeHistogram(writer: WireWriter, message: Histogram): void {
  for (let at = message.buckets.length - 1; at >= 0; at--) {
    const value = message.buckets[at]!
    const mark2 = writer.size
    writeBucket(writer, value)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.ndv !== 0) {
    writer.int64Number(message.ndv)
    writer.tag1(8)
  }
}

export interface Bucket {
  count: number
  lowerBound: Uint8Array
  upperBound: Uint8Array
  repeats: number
  ndv: number | undefined
}

export const Bucket: MessageDefinition<Bucket> = {
  typeName: 'tipb.Bucket',
  create: (init) => ({
    count: init?.count ?? 0,
    lowerBound: init?.lowerBound ?? emptyBytes,
    upperBound: init?.upperBound ?? emptyBytes,
    repeats: init?.repeats ?? 0,
    ndv: init?.ndv,
  }),
  encode: (message) => encodeWith(writeBucket, message),
  decode: (bytes, budget) => decodeWith('tipb.Bucket', readBucket, bytes, budget),
  readFrom: readBucket,
  writeTo: writeBucket,
}

const BucketFields: readonly number[] = [1, 2, 3, 4, 5]

function readBucket(reader: WireReader, end: number, into?: Bucket): Bucket {
  const message: Bucket = into ?? { count: 0, lowerBound: emptyBytes, upperBound: emptyBytes, repeats: 0, ndv: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.count = reader.int64Number()
        break
      case 18:
        message.lowerBound = reader.bytes()
        break
      case 26:
        message.upperBound = reader.bytes()
        break
      case 32:
        message.repeats = reader.int64Number()
        break
      case 40:
        message.ndv = reader.int64Number()
        break
      default:
        reader.skip(tag, BucketFields)
    }
  }
  reader.close(end)
  return message
}

function writeBucket(writer: WireWriter, message: Bucket): void {
  if (message.ndv !== undefined) {
    writer.int64Number(message.ndv)
    writer.tag1(40)
  }
  if (message.repeats !== 0) {
    writer.int64Number(message.repeats)
    writer.tag1(32)
  }
  if (message.upperBound.length !== 0) {
    writer.bytes(message.upperBound)
    writer.tag1(26)
  }
  if (message.lowerBound.length !== 0) {
    writer.bytes(message.lowerBound)
    writer.tag1(18)
  }
  if (message.count !== 0) {
    writer.int64Number(message.count)
    writer.tag1(8)
  }
}

export interface SampleCollector {
  fmSketch: FMSketch | undefined
}

export const SampleCollector: MessageDefinition<SampleCollector> = {
  typeName: 'tipb.SampleCollector',
  create: (init) => ({
    fmSketch: init?.fmSketch,
  }),
  encode: (message) => encodeWith(writeSampleCollector, message),
  decode: (bytes, budget) => decodeWith('tipb.SampleCollector', readSampleCollector, bytes, budget),
  readFrom: readSampleCollector,
  writeTo: writeSampleCollector,
}

const SampleCollectorFields: readonly number[] = [4]

function readSampleCollector(reader: WireReader, end: number, into?: SampleCollector): SampleCollector {
  const message: SampleCollector = into ?? { fmSketch: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 34:
        message.fmSketch = readFMSketch(reader, reader.end(), message.fmSketch)
        break
      default:
        reader.skip(tag, SampleCollectorFields)
    }
  }
  reader.close(end)
  return message
}

function writeSampleCollector(writer: WireWriter, message: SampleCollector): void {
  if (message.fmSketch !== undefined) {
    const mark4 = writer.size
    writeFMSketch(writer, message.fmSketch)
    writer.length(mark4)
    writer.tag1(34)
  }
}

export interface FMSketch {
  mask: number
  hashset: number[]
}

export const FMSketch: MessageDefinition<FMSketch> = {
  typeName: 'tipb.FMSketch',
  create: (init) => ({
    mask: init?.mask ?? 0,
    hashset: init?.hashset ?? [],
  }),
  encode: (message) => encodeWith(writeFMSketch, message),
  decode: (bytes, budget) => decodeWith('tipb.FMSketch', readFMSketch, bytes, budget),
  readFrom: readFMSketch,
  writeTo: writeFMSketch,
}

const FMSketchFields: readonly number[] = [1, 2]

function readFMSketch(reader: WireReader, end: number, into?: FMSketch): FMSketch {
  const message: FMSketch = into ?? { mask: 0, hashset: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.mask = reader.uint64Number()
        break
      case 16:
        message.hashset.push(reader.uint64Number())
        break
      case 18:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.hashset.push(reader.uint64Number())
          reader.close(packedEnd)
        }
        break
      default:
        reader.skip(tag, FMSketchFields)
    }
  }
  reader.close(end)
  return message
}

function writeFMSketch(writer: WireWriter, message: FMSketch): void {
  if (message.hashset.length !== 0) {
    const mark = writer.size
    for (let at = message.hashset.length - 1; at >= 0; at--) writer.uint64Number(message.hashset[at]!)
    writer.length(mark)
    writer.tag1(18)
  }
  if (message.mask !== 0) {
    writer.uint64Number(message.mask)
    writer.tag1(8)
  }
}

export interface ChecksumRequest {
  startTsFallback: bigint
  algorithm: number
  rule: ChecksumRewriteRule | undefined
}

export const ChecksumRequest: MessageDefinition<ChecksumRequest> = {
  typeName: 'tipb.ChecksumRequest',
  create: (init) => ({
    startTsFallback: init?.startTsFallback ?? 0n,
    algorithm: init?.algorithm ?? 0,
    rule: init?.rule,
  }),
  encode: (message) => encodeWith(writeChecksumRequest, message),
  decode: (bytes, budget) => decodeWith('tipb.ChecksumRequest', readChecksumRequest, bytes, budget),
  readFrom: readChecksumRequest,
  writeTo: writeChecksumRequest,
}

const ChecksumRequestFields: readonly number[] = [1, 3, 4]

function readChecksumRequest(reader: WireReader, end: number, into?: ChecksumRequest): ChecksumRequest {
  const message: ChecksumRequest = into ?? { startTsFallback: 0n, algorithm: 0, rule: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.startTsFallback = reader.uint64()
        break
      case 24:
        message.algorithm = reader.int32()
        break
      case 34:
        message.rule = readChecksumRewriteRule(reader, reader.end(), message.rule)
        break
      default:
        reader.skip(tag, ChecksumRequestFields)
    }
  }
  reader.close(end)
  return message
}

function writeChecksumRequest(writer: WireWriter, message: ChecksumRequest): void {
  if (message.rule !== undefined) {
    const mark4 = writer.size
    writeChecksumRewriteRule(writer, message.rule)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.algorithm !== 0) {
    writer.int32(message.algorithm)
    writer.tag1(24)
  }
  if (message.startTsFallback !== 0n) {
    writer.uint64(message.startTsFallback)
    writer.tag1(8)
  }
}

export interface ChecksumRewriteRule {
  oldPrefix: Uint8Array
  newPrefix: Uint8Array
}

export const ChecksumRewriteRule: MessageDefinition<ChecksumRewriteRule> = {
  typeName: 'tipb.ChecksumRewriteRule',
  create: (init) => ({
    oldPrefix: init?.oldPrefix ?? emptyBytes,
    newPrefix: init?.newPrefix ?? emptyBytes,
  }),
  encode: (message) => encodeWith(writeChecksumRewriteRule, message),
  decode: (bytes, budget) => decodeWith('tipb.ChecksumRewriteRule', readChecksumRewriteRule, bytes, budget),
  readFrom: readChecksumRewriteRule,
  writeTo: writeChecksumRewriteRule,
}

const ChecksumRewriteRuleFields: readonly number[] = [1, 2]

function readChecksumRewriteRule(reader: WireReader, end: number, into?: ChecksumRewriteRule): ChecksumRewriteRule {
  const message: ChecksumRewriteRule = into ?? { oldPrefix: emptyBytes, newPrefix: emptyBytes }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.oldPrefix = reader.bytes()
        break
      case 18:
        message.newPrefix = reader.bytes()
        break
      default:
        reader.skip(tag, ChecksumRewriteRuleFields)
    }
  }
  reader.close(end)
  return message
}

function writeChecksumRewriteRule(writer: WireWriter, message: ChecksumRewriteRule): void {
  if (message.newPrefix.length !== 0) {
    writer.bytes(message.newPrefix)
    writer.tag1(18)
  }
  if (message.oldPrefix.length !== 0) {
    writer.bytes(message.oldPrefix)
    writer.tag1(10)
  }
}

export interface ChecksumResponse {
  checksum: bigint | undefined
  totalKvs: number
  totalBytes: number
}

export const ChecksumResponse: MessageDefinition<ChecksumResponse> = {
  typeName: 'tipb.ChecksumResponse',
  create: (init) => ({
    checksum: init?.checksum,
    totalKvs: init?.totalKvs ?? 0,
    totalBytes: init?.totalBytes ?? 0,
  }),
  encode: (message) => encodeWith(writeChecksumResponse, message),
  decode: (bytes, budget) => decodeWith('tipb.ChecksumResponse', readChecksumResponse, bytes, budget),
  readFrom: readChecksumResponse,
  writeTo: writeChecksumResponse,
}

const ChecksumResponseFields: readonly number[] = [1, 2, 3]

function readChecksumResponse(reader: WireReader, end: number, into?: ChecksumResponse): ChecksumResponse {
  const message: ChecksumResponse = into ?? { checksum: undefined, totalKvs: 0, totalBytes: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.checksum = reader.uint64()
        break
      case 16:
        message.totalKvs = reader.uint64Number()
        break
      case 24:
        message.totalBytes = reader.uint64Number()
        break
      default:
        reader.skip(tag, ChecksumResponseFields)
    }
  }
  reader.close(end)
  return message
}

function writeChecksumResponse(writer: WireWriter, message: ChecksumResponse): void {
  if (message.totalBytes !== 0) {
    writer.uint64Number(message.totalBytes)
    writer.tag1(24)
  }
  if (message.totalKvs !== 0) {
    writer.uint64Number(message.totalKvs)
    writer.tag1(16)
  }
  if (message.checksum !== undefined) {
    writer.uint64(message.checksum)
    writer.tag1(8)
  }
}
