import { concatBytes, emptyBytes } from '@stratakv/core'
import type { ColumnInfo } from '@stratakv/proto/tipb'
import { malformed } from '../errors.ts'
import { countBytes } from '../step-budget.ts'
import { Cell, flag, littleEndianWord } from './datum.ts'
import { collationId, isUnsigned, mysqlType, valueTypeOf } from './field-type.ts'
import { Pair } from './pair.ts'

// The formats are those of TiDB's `tablecodec` and `util/rowcodec`. A key is `t`, the table ID, and then either `_r`
// and the handle of a row, or `_i`, the index ID and the indexed values. IDs and integer handles have 8 bytes.
export const handleOffset = 11
export const indexValuesOffset = 19
/** The letters of `_r` and `_i`. */
const keyTag = { row: 0x72, index: 0x69 } as const
/** The first byte of each optional part of an index value. */
const indexValueTag = { version: 0x7d, partitionId: 0x7e, commonHandle: 0x7f } as const
const rowFormat2 = 0x80
/** Pseudo columns for the ID of a partition. */
const partitionIdColumns = [-2, -3]

/** The current row of an executor. */
export interface Columns {
  readonly columnCount: number
  /** Returns a function that locates the column with this offset in the current row. */
  reader(offset: number): () => Cell
}

/** The key-value pair that a scan has reached, as a row. A column is decoded only when it is asked for. */
interface Row extends Columns {
  load(pair: Pair): void
}

/** The flag that row format 2 leaves out. */
function cellFlagOf(column: ColumnInfo): number {
  switch (valueTypeOf(column)) {
    case 'string':
    case 'null':
      return flag.bytes
    case 'real':
      return flag.float
    case 'decimal':
      return flag.decimal
    case 'json':
      return flag.json
    case 'duration':
      return flag.littleInt
    case 'int':
      if (column.tp === mysqlType.year) return flag.littleInt
      return isUnsigned(column) || column.tp === mysqlType.bit ? flag.littleUint : flag.littleInt
    default:
      return flag.littleUint
  }
}

/**
 * Finds a column in a row of format 2 in `bytes[at, end)`. After a header of 6 bytes come the sorted IDs of the columns with a
 * value, those of the NULL columns, the end offsets of the values, and the values.
 */
function findInFormat2(cell: Cell, bytes: Uint8Array, at: number, end: number, id: number, cellFlag: number): boolean {
  const isLarge = (bytes[at + 1]! & 1) !== 0
  const valueCount = bytes[at + 2]! | (bytes[at + 3]! << 8)
  const count = valueCount + (bytes[at + 4]! | (bytes[at + 5]! << 8))
  const ids = at + 6
  const ends = ids + (isLarge ? 4 * count : count)
  const data = ends + (isLarge ? 4 : 2) * valueCount
  if (data > end) throw malformed('a row is truncated')
  const index = search(bytes, ids, isLarge, 0, valueCount, id)
  if (index >= 0) {
    const start = index === 0 ? 0 : endOffset(bytes, ends, isLarge, index - 1)
    cell.set(cellFlag, bytes, data + start, data + endOffset(bytes, ends, isLarge, index))
    // Other rows may follow in `bytes`.
    if (cell.end > end) throw malformed('a value is truncated')
    return true
  }
  cell.set(flag.null, emptyBytes)
  return search(bytes, ids, isLarge, valueCount, count, id) >= 0
}

function endOffset(bytes: Uint8Array, ends: number, isLarge: boolean, index: number): number {
  if (isLarge) return littleEndianWord(bytes, ends + 4 * index) >>> 0
  return bytes[ends + 2 * index]! | (bytes[ends + 2 * index + 1]! << 8)
}

function search(bytes: Uint8Array, ids: number, isLarge: boolean, from: number, to: number, id: number): number {
  for (let low = from, high = to; low < high;) {
    const middle = (low + high) >> 1
    const found = isLarge ? littleEndianWord(bytes, ids + 4 * middle) >>> 0 : bytes[ids + middle]!
    if (found === id) return middle
    if (found < id) low = middle + 1
    else high = middle
  }
  return -1
}

/** The offsets of the datums in `bytes[start, end)`. */
export function datumOffsets(cell: Cell, bytes: Uint8Array, start: number, end = bytes.length): number[] {
  const offsets: number[] = []
  for (let at = start; at < end; at = cell.parse(bytes, at).end) offsets.push(at)
  return offsets
}

/** Changes a handle between its signed form in keys, which has the sign bit flipped, and its plain bits. */
function flipSign(cell: Cell, target: Uint8Array): Cell {
  for (let at = 0; at < 8; at++) target[at] = cell.bytes[cell.start + at]!
  target[0]! ^= 0x80
  return cell.set(cell.flag === flag.int ? flag.uint : flag.int, target)
}

export class TableRow implements Row {
  readonly columnCount: number
  readonly #columns: readonly ColumnInfo[]
  /** The columns of a clustered primary key. Empty if the handle is an integer. */
  readonly #primaryIds: readonly number[]
  readonly #cell = new Cell()
  readonly #handle = new Uint8Array(8)
  #pair = new Pair()
  /** For row format 1, the offsets of the values by column ID. */
  #offsets: Map<number, number> | undefined

  constructor(columns: readonly ColumnInfo[], primaryIds: readonly number[]) {
    this.columnCount = columns.length
    this.#columns = columns
    this.#primaryIds = primaryIds
  }

  load(pair: Pair): void {
    if (pair.keyEnd - pair.keyStart <= handleOffset || pair.bytes[pair.keyStart + handleOffset - 1] !== keyTag.row)
      throw malformed('a key is not that of a row')
    this.#pair = pair
    this.#offsets = undefined
  }

  reader(offset: number): () => Cell {
    const cell = this.#cell
    const column = this.#columns[offset]!
    const { columnId: id, defaultVal } = column
    if (partitionIdColumns.includes(id)) return () => this.#intInKey(1)
    if (column.pkHandle && this.#primaryIds.length === 0) {
      const signed = () => this.#intInKey(handleOffset)
      return isUnsigned(column) ? () => flipSign(signed(), this.#handle) : signed
    }
    const cellFlag = cellFlagOf(column)
    countBytes(this.#primaryIds.length)
    const keyPosition = this.#primaryIds.indexOf(id)
    return () => {
      const { bytes, valueStart, valueEnd } = this.#pair
      const isFormat2 = valueStart < valueEnd && bytes[valueStart] === rowFormat2
      if (isFormat2 ? findInFormat2(cell, bytes, valueStart, valueEnd, id, cellFlag) : this.#findInFormat1(id))
        return cell
      if (keyPosition < 0) return defaultVal.length > 0 ? cell.parse(defaultVal, 0) : cell.set(flag.null, emptyBytes)
      const { key } = this.#pair
      cell.parse(key, handleOffset)
      for (let skipped = 0; skipped < keyPosition; skipped++) cell.parse(key, cell.end)
      return cell
    }
  }

  #intInKey(offset: number): Cell {
    const { bytes, keyStart, keyEnd } = this.#pair
    if (keyStart + offset + 8 > keyEnd) throw malformed('a value is truncated')
    return this.#cell.set(flag.int, bytes, keyStart + offset, keyStart + offset + 8)
  }

  /** Format 1 is a list of datums, with column IDs and values in turn. A row without values is a single NULL. */
  #findInFormat1(id: number): boolean {
    const cell = this.#cell
    const { value } = this.#pair
    if (this.#offsets === undefined) {
      this.#offsets = new Map()
      for (let at = 0; at < value.length && value.length > 1; at = cell.parse(value, cell.end).end) {
        countBytes(1)
        this.#offsets.set(Number(cell.parse(value, at).int()), cell.end)
      }
    }
    const offset = this.#offsets.get(id)
    if (offset !== undefined) cell.parse(value, offset)
    return offset !== undefined
  }
}

/** The collations `*_bin` of ASCII, Latin-1 and UTF-8, whose sort key is the string without its trailing spaces. */
const paddingCollations = [-collationId.asciiBin, -collationId.latin1Bin, -collationId.utf8Bin, -collationId.utf8mb4Bin]
const binaryCollation = -collationId.binary

/** The columns are those of the index, then those of the handle, and then possibly a partition ID. */
export class IndexRow implements Row {
  readonly columnCount: number
  readonly #columns: readonly ColumnInfo[]
  readonly #hasIntHandle: boolean
  readonly #cell = new Cell()
  readonly #handle = new Uint8Array(8)
  #key: Uint8Array = emptyBytes
  #value: Uint8Array = emptyBytes
  #layout: IndexLayout | undefined

  constructor(columns: readonly ColumnInfo[], primaryIds: readonly number[]) {
    this.columnCount = columns.length
    this.#columns = columns
    this.#hasIntHandle = primaryIds.length === 0
  }

  load({ key, value }: Pair): void {
    if (key.length <= indexValuesOffset || key[handleOffset - 1] !== keyTag.index)
      throw malformed('a key is not that of an index')
    this.#key = key
    this.#value = value
    this.#layout = undefined
  }

  reader(offset: number): () => Cell {
    const cell = this.#cell
    const column = this.#columns[offset]!
    const layout = () => (this.#layout ??= indexLayout(cell, this.#key, this.#value))
    if (partitionIdColumns.includes(column.columnId)) {
      return () => {
        const at = layout().partitionId
        return at < 0 ? cell.set(flag.int, this.#key, 1, 9) : cell.set(flag.int, this.#value, at, at + 8)
      }
    }

    const stored = () => {
      const { keyOffsets, handleOffsets } = layout()
      if (offset < keyOffsets.length) return cell.parse(this.#key, keyOffsets[offset]!)
      return cell.parse(this.#value, handleOffsets[offset - keyOffsets.length] ?? this.#value.length)
    }

    if (column.pkHandle && this.#hasIntHandle) {
      const wrongFlag = isUnsigned(column) ? flag.int : flag.uint
      return () => {
        const { keyOffsets, intHandle } = layout()
        if (offset < keyOffsets.length || intHandle < 0) stored()
        else cell.set(flag.uint, this.#value, intHandle, intHandle + 8)
        return cell.flag === wrongFlag ? flipSign(cell, this.#handle) : cell
      }
    }

    // The key holds only the sort key of a string. The value has what is needed to restore it.
    if (valueTypeOf(column) !== 'string' || column.collation >= 0 || column.collation === binaryCollation) return stored
    const isPadding = paddingCollations.includes(column.collation)
    const keepsSpaces = column.tp === mysqlType.varchar || column.tp === mysqlType.varString
    return () => {
      const { restored, isClustered } = layout()
      const hasSpaceCount = isClustered && isPadding
      if (restored < 0 || (hasSpaceCount && !keepsSpaces) || stored().flag === flag.null) return stored()

      findInFormat2(
        cell,
        this.#value,
        restored,
        this.#value.length,
        column.columnId,
        hasSpaceCount ? flag.littleInt : flag.bytes,
      )
      if (cell.flag === flag.null) return stored()
      if (!hasSpaceCount) return cell

      const count = Number(cell.int())
      if (count < 0 || count > 0xffff) throw malformed(`an index entry has ${count} trailing spaces`)
      if (count === 0) return stored()
      return cell.set(flag.bytes, concatBytes(stored().string(), new Uint8Array(count).fill(0x20)))
    }
  }
}

/** Offsets in an index entry. Those of absent parts are -1. */
interface IndexLayout {
  /** The datums of the key. Unless the entry is unique, they include the handle. */
  readonly keyOffsets: readonly number[]
  /** The datums of a clustered primary key in the value. */
  handleOffsets: readonly number[]
  intHandle: number
  partitionId: number
  /** A row of format 2 with the original strings. */
  restored: number
  isClustered: boolean
}

/** A value of up to 9 bytes holds at most a handle. A longer one has tagged parts, and a tail whose size it starts with. */
function indexLayout(cell: Cell, key: Uint8Array, value: Uint8Array): IndexLayout {
  const keyOffsets = datumOffsets(cell, key, indexValuesOffset)
  const intHandle = value.length >= 8 ? 0 : -1
  const layout: IndexLayout = {
    keyOffsets,
    handleOffsets: [],
    intHandle,
    partitionId: -1,
    restored: -1,
    isClustered: false,
  }
  if (value.length <= 9) return layout

  const end = value.length - value[0]!
  if (end < 1) throw malformed('an index value is truncated')
  layout.intHandle = value[0]! >= 8 ? end : -1
  layout.isClustered = value[0]! < 2 && value[1] === indexValueTag.version

  let at = layout.isClustered ? 3 : 1
  if (at < end && value[at] === indexValueTag.commonHandle) {
    const handleEnd = at + 3 + ((value[at + 1]! << 8) | value[at + 2]!)
    layout.handleOffsets = datumOffsets(cell, value, at + 3, handleEnd)
    at = handleEnd
  }
  if (at < end && value[at] === indexValueTag.partitionId) {
    layout.partitionId = at + 1
    at += 9
  }
  if (at < end && value[at] === rowFormat2) layout.restored = at
  return layout
}
