import { emptyBytes } from '@stratakv/core'
import type { FieldType } from '@stratakv/proto/tipb'
import { Cell, type Int } from '../codec/datum.ts'
import { type Decimal, groupDigits, maxDigits } from '../codec/decimal.ts'
import { mysqlType } from '../codec/field-type.ts'
import { jsonTime } from '../codec/json.ts'
import type { Time } from '../codec/time.ts'
import { outOfRange, unsupported } from '../errors.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { columnOperand, type Getter, getterAs, mapValue, type Operand } from '../expression/operand.ts'

// TiDB's columnar format (`util/chunk/codec.go`), which is its layout in memory on a little-endian machine. Each column has
// its numbers of rows and of NULLs, a bitmap if there are any, the offsets if the values have no fixed size, and the values.

const decimalBytes = 40
const dateTag = 0b1110

interface ColumnFormat {
  /** Missing if the values differ in size. */
  readonly size?: number
  readonly get: Getter<Uint8Array>
}

/** Returns a function that converts whole rows of datums, with at least one column, to one chunk. */
export function chunkEncoder(fields: readonly FieldType[], evaluation: Evaluation): (datums: Uint8Array) => Uint8Array {
  const cell = new Cell()
  const formats = fields.map((field) => formatOf(columnOperand(field, () => cell, evaluation)))
  return (datums) => {
    const columns = formats.map((): (Uint8Array | null)[] => [])
    for (let at = 0, index = 0; at < datums.length; at = cell.end, index = (index + 1) % formats.length) {
      cell.parse(datums, at)
      const value = formats[index]!.get()
      // A short datum can stand for a long name of an ENUM.
      columns[index]!.push(value)
    }
    return Buffer.concat(columns.flatMap((values, index) => encodeColumn(values, formats[index]!.size)))
  }
}

function encodeColumn(values: readonly (Uint8Array | null)[], size: number | undefined): Uint8Array[] {
  const nullCount = values.filter((value) => value === null).length
  const header = Buffer.alloc(8)
  header.writeUInt32LE(values.length)
  header.writeUInt32LE(nullCount, 4)
  const bitmap = new Uint8Array(Math.ceil(values.length / 8))
  const offsets = Buffer.alloc(8 * (values.length + 1))
  let end = 0
  for (const [row, value] of values.entries()) {
    if (value !== null) bitmap[row >> 3]! |= 1 << (row & 7)
    end += value?.length ?? 0
    offsets.writeUInt32LE(end, 8 * (row + 1))
  }
  const placeholder = new Uint8Array(size ?? 0)
  const data = values.map((value) => value ?? placeholder)
  return [header, nullCount > 0 ? bitmap : emptyBytes, size === undefined ? offsets : emptyBytes, ...data]
}

function formatOf(column: Operand): ColumnFormat {
  const { field, type } = column
  switch (type) {
    case 'null':
    case 'string':
      return { get: getterAs(column, 'string') }
    case 'int':
      if (field.tp === mysqlType.bit) return { get: getterAs(column, 'string') }
      return { size: 8, get: mapValue(getterAs(column, type), encodeInt) }
    case 'real': {
      const size = field.tp === mysqlType.float ? 4 : 8
      return { size, get: mapValue(getterAs(column, type), (value) => encodeReal(value, size)) }
    }
    case 'decimal':
      return { size: decimalBytes, get: mapValue(getterAs(column, type), (value) => encodeDecimal(value, field)) }
    case 'time':
      return { size: 8, get: mapValue(getterAs(column, type), encodeTime) }
    case 'duration':
      return { size: 8, get: mapValue(getterAs(column, type), ({ micros }) => encodeInt(BigInt(micros) * 1000n)) }
    case 'json':
      return {
        get: mapValue(getterAs(column, type), (json) => Buffer.concat([Uint8Array.of(json.type), json.payload])),
      }
    case 'enum': {
      const getName = getterAs(column, 'string')
      return { get: mapValue(getterAs(column, type), (index) => Buffer.concat([encodeInt(index), getName()!])) }
    }
    case 'set':
      // TiDB does not push these down.
      throw unsupported('a SET in the result of an aggregation')
  }
}

function encodeInt(value: Int): Uint8Array {
  const bytes = Buffer.allocUnsafe(8)
  bytes.writeBigUInt64LE(BigInt.asUintN(64, BigInt(value)))
  return bytes
}

function encodeReal(value: number, size: 4 | 8): Uint8Array {
  const bytes = Buffer.allocUnsafe(size)
  if (size === 4) bytes.writeFloatLE(value)
  else bytes.writeDoubleLE(value)
  return bytes
}

/** As in JSON, but the lowest four bits hold the type and the precision. */
function encodeTime(time: Time): Uint8Array {
  const { payload } = jsonTime(time)
  payload[0]! |= time.type === mysqlType.date ? dateTag : 2 * time.precision + Number(time.type === mysqlType.timestamp)
  return payload
}

/** The numbers of integer digits, of decimal places and of places to show, the sign, and nine groups of nine digits. */
function encodeDecimal({ unscaled, scale }: Decimal, field: FieldType): Uint8Array {
  const digits = `${unscaled < 0n ? -unscaled : unscaled}`.padStart(scale + 1, '0')
  const integerDigits = digits.length - scale
  const aligned = digits.padStart(Math.ceil(integerDigits / groupDigits) * groupDigits + scale, '0')
  if (aligned.length > maxDigits) throw outOfRange('DECIMAL', digits)
  const bytes = Buffer.alloc(decimalBytes)
  bytes.set([integerDigits, scale, field.decimal < 0 ? scale : Math.min(scale, field.decimal), Number(unscaled < 0n)])
  for (let at = 0, offset = 4; at < aligned.length; at += groupDigits, offset += 4)
    bytes.writeInt32LE(Number(aligned.slice(at, at + groupDigits).padEnd(groupDigits, '0')), offset)
  return bytes
}
