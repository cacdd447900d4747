import { concatBytes } from '@stratakv/core'
import { SelectResponse } from '@stratakv/proto/tipb'
import { Cell, flag } from '../../src/codec/datum.ts'

/** Describes datums by value, because an integer or a string has two encodings, and a decimal one for each precision. */
export function describeDatums(bytes: Uint8Array): string[] {
  const values: string[] = []
  for (const cell = new Cell(); cell.end < bytes.length;) values.push(describe(cell.parse(bytes, cell.end)))
  return values
}

function describe(cell: Cell): string {
  switch (cell.flag) {
    case flag.null:
      return 'NULL'
    case flag.bytes:
    case flag.comparableBytes:
      return `'${Buffer.from(cell.string()).toString('latin1')}'`
    case flag.float:
      return `${cell.real()}f`
    case flag.json:
      return `json ${Buffer.from(cell.json()).toString('hex')}`
    case flag.decimal: {
      let { unscaled, scale } = cell.decimal()
      for (; scale > 0 && unscaled % 10n === 0n; scale--) unscaled /= 10n
      return `${unscaled}e-${scale}`
    }
    default:
      return String(cell.int())
  }
}

/** The values of all rows in the payload of a response. */
export function resultValues(data: Uint8Array): string[] {
  const { error, chunks } = SelectResponse.decode(data)
  if (error !== undefined) throw new Error(`${error.code}: ${error.msg}`)
  return describeDatums(concatBytes(...chunks.map(({ rowsData }) => rowsData)))
}
