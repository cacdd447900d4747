import { type Matcher, RE2JS, RE2JSException } from 're2js'
import { DatumWriter } from '../codec/datum-writer.ts'
import { collationId } from '../codec/field-type.ts'
import { characterCount, checkUtf8, skipCharacters, textOf } from '../codec/text.ts'
import { mysqlError, StatementError } from '../errors.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { type Getter, getterAs, mapValue } from '../expression/operand.ts'
import { requireWorker } from '../step-budget.ts'
import { allValues, type Call, define, type FunctionFamily, onceIfConstant } from './scalar-function.ts'

// RE2 is what TiDB uses too. One search takes time in proportion to the text times the size of the pattern.

const caseInsensitiveCollations: readonly number[] = [
  collationId.gbkChineseCi,
  collationId.utf8GeneralCi,
  collationId.utf8mb4GeneralCi,
  collationId.utf8UnicodeCi,
  collationId.utf8mb4UnicodeCi,
]
const matchFlags: Readonly<Record<string, number>> = { i: RE2JS.CASE_INSENSITIVE, m: RE2JS.MULTILINE, s: RE2JS.DOTALL }

function regexpError(reason: string): StatementError {
  return new StatementError(mysqlError.regexp, `Got error '${reason.slice(0, 200)}' from regexp`)
}

function compilePattern(source: string, matchType: string, { field }: Call): RE2JS {
  if (source === '') throw regexpError('Empty pattern is invalid')
  let flags = caseInsensitiveCollations.includes(-field.collate) ? RE2JS.CASE_INSENSITIVE : 0
  for (const letter of matchType) {
    if (letter !== 'c' && matchFlags[letter] === undefined) throw regexpError('Invalid match type')
    flags = letter === 'c' ? flags & ~RE2JS.CASE_INSENSITIVE : flags | matchFlags[letter]!
  }
  // Even a short pattern can take long: repetitions are copied, and ignoring case visits every character of a range.
  requireWorker()
  try {
    return RE2JS.compile(source, flags)
  } catch (error) {
    throw error instanceof RE2JSException ? regexpError(error.message) : error
  }
}

function patternGetter(call: Call, matchTypeIndex: number): Getter<RE2JS> {
  const inputs = [call.args[1]!, ...call.args.slice(matchTypeIndex)]
  const getters = inputs.map((input) => getterAs(input, 'string'))
  return onceIfConstant(inputs, () => {
    const [source, matchType = ''] = allValues(getters)?.map((bytes) => textOf(checkUtf8(bytes))) ?? []
    return source === undefined ? null : compilePattern(source, matchType, call)
  })
}

/** The text of a call from its start position on. */
class Search {
  /** The part before the position. */
  readonly skipped: Uint8Array
  readonly text: Uint8Array
  readonly matcher: Matcher

  constructor(pattern: RE2JS, bytes: Uint8Array, position: number) {
    requireWorker()
    const start = skipCharacters(checkUtf8(bytes), 0, position - 1)
    if (position < 1 || (position > 1 && start === bytes.length))
      throw regexpError('Index out of bounds in regular expression search.')
    this.skipped = bytes.subarray(0, start)
    // In a string, the library finds literals with `indexOf`, which is quadratic.
    this.text = new Uint8Array(bytes.buffer, bytes.byteOffset + start, bytes.length - start)
    this.matcher = pattern.matcher(this.text)
  }

  /** Moves the matcher to each match, and calls `isLast` with its number, from 1. Returns whether that has returned true. */
  visitMatches(isLast: (count: number) => boolean): boolean {
    const { matcher } = this
    for (let count = 0, previousEnd = -1; matcher.find(); previousEnd = matcher.end()) {
      // As in Go and Rust, an empty match right after another one does not count.
      if (matcher.end() > previousEnd && isLast(++count)) return true
    }
    return false
  }

  moveTo(occurrence: number): boolean {
    return this.visitMatches((count) => count >= occurrence)
  }
}

/**
 * Compiles the arguments that all functions share: the text, the pattern, optional integers from `firstNumber` on, of
 * which the first is the position, and the match type.
 */
function searchGetter(call: Call, firstNumber: number, numberCount: number) {
  const getText = getterAs(call.args[0]!, 'string')
  const getPattern = patternGetter(call, firstNumber + numberCount)
  const getters = call.args.slice(firstNumber, firstNumber + numberCount).map((arg) => getterAs(arg, 'int'))
  return () => {
    const bytes = getText()
    const pattern = bytes && getPattern()
    const numbers = pattern && allValues(getters)
    if (numbers === null) return null
    const [position = 1, ...options] = numbers.map(Number)
    return { search: new Search(pattern!, bytes!, position), position, options }
  }
}

/** The replacement is literal, as in TiDB. TiKV 6.5 expands `$1`, but later versions do not. */
function replace(
  search: Search,
  replacement: Uint8Array,
  occurrence: number,
  evaluation: Evaluation,
): Uint8Array | null {
  const { matcher, text } = search
  const result = new DatumWriter()
  result.raw(search.skipped)
  let copiedTo = 0
  search.visitMatches((count) => {
    if (count < occurrence) return false
    result.raw(text, copiedTo, matcher.start())
    result.raw(replacement)
    copiedTo = matcher.end()
    return occurrence !== 0
  })
  result.raw(text, copiedTo)
  return evaluation.mayAllocate('regexp_replace', result.length) ? result.view() : null
}

export const regexpFunctions = {
  RegexpLikeSig: define([2, 3], 'int', (call) =>
    mapValue(searchGetter(call, 2, 0), ({ search }) => Number(search.moveTo(1))),
  ),
  RegexpSubstrSig: define([2, 5], 'string', (call) =>
    mapValue(searchGetter(call, 2, 2), ({ search, options: [occurrence = 1] }) =>
      search.moveTo(occurrence) ? search.text.subarray(search.matcher.start(), search.matcher.end()) : null,
    ),
  ),
  RegexpInStrSig: define([2, 6], 'int', (call) =>
    mapValue(searchGetter(call, 2, 3), ({ search, position, options: [occurrence = 1, returnsEnd = 0] }) => {
      if (returnsEnd !== 0 && returnsEnd !== 1) throw regexpError('return_option must be 1 or 0')
      if (!search.moveTo(occurrence)) return 0
      const before = search.text.subarray(0, returnsEnd ? search.matcher.end() : search.matcher.start())
      return position + characterCount(before)
    }),
  ),
  RegexpReplaceSig: define([3, 6], 'string', (call) => {
    const getReplacement = getterAs(call.args[2]!, 'string')
    return mapValue(searchGetter(call, 3, 2), ({ search, options: [occurrence = 0] }) => {
      const replacement = getReplacement()
      return replacement && replace(search, checkUtf8(replacement), occurrence, call.evaluation)
    })
  }),
} satisfies FunctionFamily
