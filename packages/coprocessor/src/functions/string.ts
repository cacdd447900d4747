import { emptyBytes, MiB } from '@stratakv/core'
import { type Int, reinterpret } from '../codec/datum.ts'
import { DatumWriter } from '../codec/datum-writer.ts'
import { asBuffer, bytesOf, characterCount, skipCharacters, toValidUtf8 } from '../codec/text.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { getterAs, mapValue, type Operand } from '../expression/operand.ts'
import {
  allValues,
  atLeast,
  type Call,
  define,
  type FunctionFamily,
  type ScalarFunction,
  strict,
} from './scalar-function.ts'

const space = 0x20
/** The size of a MEDIUMBLOB. */
const maxSpaces = MiB(16)

/** TiDB and TiKV take every position and length for signed. */
const signed = (value: Int) => Number(reinterpret(value, false))

/** How a function counts: the bytes of a binary string, or the characters of text. */
interface Units {
  count(bytes: Uint8Array): number
  /** The offset after `count` units from the offset `start`. */
  skip(bytes: Uint8Array, start: number, count: number): number
}

const byteUnits: Units = { count: ({ length }) => length, skip: (_, start, count) => start + count }
const characterUnits: Units = {
  count: characterCount,
  skip: skipCharacters,
}

/** @param position from 1, or from -1 at the end */
function substring(units: Units, bytes: Uint8Array, position: number, length: number): Uint8Array {
  if (position === 0 || length <= 0) return emptyBytes
  const count = units.count(bytes)
  const skipped = position < 0 ? count + position : position - 1
  if (skipped < 0 || skipped >= count) return emptyBytes
  const start = units.skip(bytes, 0, skipped)
  return bytes.subarray(start, units.skip(bytes, start, length))
}

const substringFrom = (units: Units) =>
  strict(['string', 'int'], 'string', (bytes, position) => substring(units, bytes, signed(position), bytes.length))
const substringOfLength = (units: Units) =>
  strict(['string', 'int', 'int'], 'string', (bytes, position, length) =>
    substring(units, bytes, signed(position), signed(length)),
  )
const right = (units: Units) =>
  strict(['string', 'int'], 'string', (bytes, count) =>
    signed(count) <= 0
      ? emptyBytes
      : bytes.subarray(units.skip(bytes, 0, Math.max(0, units.count(bytes) - Number(count)))),
  )

function join(name: string, parts: readonly Uint8Array[], evaluation: Evaluation): Uint8Array | null {
  const size = parts.reduce((sum, { length }) => sum + length, 0)
  return evaluation.mayAllocate(name, size) ? Buffer.concat(parts, size) : null
}

/**
 * Returns a function that finds the next occurrence of `pattern` from an offset on, or -1 (Knuth, Morris and Pratt).
 * The `indexOf` of strings and of buffers takes quadratic time for some long patterns.
 */
function searcher(bytes: Uint8Array, pattern: Uint8Array): (start: number) => number {
  // For each prefix of the pattern, the length of its longest proper suffix that is also a prefix.
  const borders = new Int32Array(pattern.length)
  const extend = (matchLength: number, byte: number) => {
    let length = matchLength
    while (length > 0 && pattern[length] !== byte) length = borders[length - 1]!
    return pattern[length] === byte ? length + 1 : 0
  }
  for (let at = 1; at < pattern.length; at++) borders[at] = extend(borders[at - 1]!, pattern[at]!)
  return (start) => {
    for (let at = start, length = 0; at < bytes.length; at++) {
      length = extend(length, bytes[at]!)
      if (length === pattern.length) return at + 1 - length
    }
    return -1
  }
}

function replace(bytes: Uint8Array, from: Uint8Array, to: Uint8Array, { evaluation }: Call): Uint8Array | null {
  if (from.length === 0 || from.length > bytes.length) return bytes
  const find = searcher(bytes, from)
  let count = 0
  for (let at = find(0); at >= 0; at = find(at + from.length)) count++
  if (count === 0) return bytes
  const size = bytes.length + count * (to.length - from.length)
  if (!evaluation.mayAllocate('replace', size)) return null
  const writer = new DatumWriter(size)
  let start = 0
  for (let at = find(0); at >= 0; at = find(start)) {
    writer.raw(bytes, start, at)
    writer.raw(to)
    start = at + from.length
  }
  writer.raw(bytes, start)
  return writer.view()
}

function reverseCharacters(bytes: Uint8Array): Uint8Array {
  const result = new Uint8Array(bytes.length)
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = skipCharacters(bytes, start, 1)
    for (let at = start; at < end; at++) result[bytes.length - end + at - start] = bytes[at]!
  }
  return result
}

function trim(side: 'left' | 'right') {
  return strict(['string'], 'string', (bytes) => {
    let [start, end] = [0, bytes.length]
    if (side === 'left') while (bytes[start] === space) start++
    else while (end > 0 && bytes[end - 1] === space) end--
    return bytes.subarray(start, end)
  })
}

/** Defines a function of characters, whose first argument is made valid UTF-8. */
function ofText({ arity, result, compile }: ScalarFunction): ScalarFunction {
  return define(arity, result, (call) => {
    const [text, ...rest] = call.args as [Operand, ...Operand[]]
    const valid: Operand = { ...text, type: 'string', get: mapValue(getterAs(text, 'string'), toValidUtf8) }
    return compile({ ...call, args: [valid, ...rest] })
  })
}

export const stringFunctions = {
  Length: strict(['string'], 'int', ({ length }) => length),
  BitLength: strict(['string'], 'int', ({ length }) => 8 * length),
  CharLength: strict(['string'], 'int', ({ length }) => length),
  CharLengthUTF8: ofText(strict(['string'], 'int', (bytes) => characterUnits.count(bytes))),
  ASCII: strict(['string'], 'int', (bytes) => bytes[0] ?? 0),
  Substring2Args: substringFrom(byteUnits),
  Substring2ArgsUTF8: ofText(substringFrom(characterUnits)),
  Substring3Args: substringOfLength(byteUnits),
  Substring3ArgsUTF8: ofText(substringOfLength(characterUnits)),
  Right: right(byteUnits),
  RightUTF8: ofText(right(characterUnits)),
  LTrim: trim('left'),
  RTrim: trim('right'),
  Replace: strict(['string', 'string', 'string'], 'string', replace),
  Reverse: strict(['string'], 'string', (bytes) => new Uint8Array(bytes).reverse()),
  ReverseUTF8: ofText(strict(['string'], 'string', reverseCharacters)),
  HexIntArg: strict(['int'], 'string', (value) =>
    bytesOf(BigInt.asUintN(64, BigInt(value)).toString(16).toUpperCase()),
  ),
  HexStrArg: strict(['string'], 'string', (bytes, { evaluation }) =>
    evaluation.mayAllocate('hex', 2 * bytes.length) ? bytesOf(asBuffer(bytes).toString('hex').toUpperCase()) : null,
  ),
  Space: strict(['int'], 'string', (count, { evaluation }) => {
    const size = Math.max(0, signed(count))
    return evaluation.mayAllocate('space', size) && size <= maxSpaces ? Buffer.alloc(size, space) : null
  }),
  Concat: define(atLeast(1), 'string', ({ args, evaluation }) => {
    const getters = args.map((arg) => getterAs(arg, 'string'))
    return () => {
      const parts = allValues(getters)
      return parts && join('concat', parts, evaluation)
    }
  }),
  ConcatWS: define(atLeast(2), 'string', ({ args, evaluation }) => {
    const [getSeparator, ...getters] = args.map((arg) => getterAs(arg, 'string'))
    return () => {
      const separator = getSeparator!()
      if (separator === null) return null
      const parts = getters.map((get) => get()).flatMap((part) => (part === null ? [] : [separator, part]))
      return join('concat_ws', parts.slice(1), evaluation)
    }
  }),
  Elt: define(atLeast(2), 'string', ({ args: [index, ...choices] }) => {
    const getIndex = getterAs(index!, 'int')
    const getters = choices.map((choice) => getterAs(choice, 'string'))
    return () => getters[Number(getIndex() ?? 0) - 1]?.() ?? null
  }),
} satisfies FunctionFamily
