import { systemClock } from '@stratakv/core'
import { DAGRequest, Executor, Expr, FieldType, InUnionMetadata, SelectResponse } from '@stratakv/proto/tipb'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decimalToReal, divideDecimals, formatDecimal, parseDecimal } from '../src/codec/decimal-math.ts'
import type { EvaluationDeps } from '../src/expression/evaluation.ts'
import { exprType } from '../src/expression/expr-type.ts'
import { formatReal } from '../src/expression/to-string.ts'
import { type SignatureName, signatures } from '../src/functions/signatures.ts'
import { resultValues } from './support/datums.ts'
import { readRecordings, runOnPairs } from './support/recording.ts'
import { aggregate, column, hashAgg, int, limit, type Query, row, select, text, where } from './support/requests.ts'

// `recorded-requests.test.ts` has the results that TiDB agrees with. These are the cases that it cannot record.

const typeOf = (tp: number, fields: Partial<FieldType> = {}) =>
  FieldType.create({ tp, flen: -1, decimal: -1, ...fields })
const [bigint, double, decimal, json] = [typeOf(8), typeOf(5), typeOf(246), typeOf(245)]
const [datetime, time] = [typeOf(12, { decimal: 0 }), typeOf(11, { decimal: 0 })]
const string = typeOf(253, { collate: -46, charset: 'utf8mb4' })
const flags = { query: 2 + 32 + 64 + 128, strictDelete: 16, deleteIgnore: 2 + 16 + 128 + 256 }
const used = new Set<number>()

function call(name: SignatureName, fieldType: FieldType, ...args: Expr[]): Expr {
  used.add(signatures[name])
  return Expr.create({ tp: 10_000, sig: signatures[name], fieldType, children: args.map(Expr.encode) })
}

const project = (...exprs: Expr[]) => Executor.create({ tp: 11, projection: { exprs } })
/** The type of its argument chooses the conversion. */
const asText = (expr: Expr) => call('CastIntAsString', string, expr)
const asTime = (value: string) => call('CastStringAsTime', datetime, text(value))
const asJson = (value: string) => call('CastStringAsJson', { ...json, flag: 1 << 18 }, text(value))
const asDecimal = (value: string, type = decimal) => call('CastStringAsDecimal', type, text(value))

/** The value as text followed by the numbers of the warnings, or the number of the error. */
async function evaluate(expr: Expr, query: Query = {}, deps: Partial<EvaluationDeps> = {}): Promise<string> {
  const request = select({ flags: flags.query, executors: [project(asText(expr))], ...query })
  const { data } = await runOnPairs(request, [row(100, 1, 1)], {}, deps)
  const { error, warnings } = SelectResponse.decode(data)
  if (error !== undefined) return `error ${error.code}`
  const value = Buffer.from(resultValues(data)[0]!.replace(/^'|'$/g, ''), 'latin1').toString()
  return [value, ...warnings.map(({ code }) => code)].join(' ')
}

describe('a problem with a value', () => {
  it.each([
    ['a division by zero', call('ModIntSignedSigned', bigint, int(1), int(0)), 'NULL 1365', 'error 1365'],
    ['text after a number', call('CastStringAsInt', bigint, text('12x')), '12 1292', 'error 1292'],
    ['the zero date', asTime('0000-00-00'), 'NULL 1292', 'error 1292'],
    ['the year 10000', asTime('9999-12-31 23:59:59.5'), 'NULL 1292', 'error 1292'],
    ['an empty JSON string', call('CastJsonAsReal', double, asJson('""')), '0 1292', 'error 1292'],
    ['a day that does not exist', asTime('2021-02-29'), 'NULL 1292', 'error 1292'],
    ['a zero month', asTime('2021-00-01'), '2021-00-01 00:00:00', 'error 1292'],
    ['a long string', call('CastStringAsString', { ...string, flen: 2 }, text('é😀x')), 'é😀 1406', 'error 1406'],
    ['too many hours', call('CastStringAsDuration', time, text('839:00')), '838:59:59 1292', 'error 1292'],
  ])('such as %s fails only a strict write', async (_, expr, lenient, strict) => {
    expect(await evaluate(expr)).toBe(lenient)
    expect(await evaluate(expr, { flags: flags.deleteIgnore })).toBe(lenient)
    expect(await evaluate(expr, { flags: flags.strictDelete })).toBe(strict)
  })

  it('is reported according to the SQL mode, if the request has one', async () => {
    const [strict, noZeroDate, allowInvalidDates] = [1n << 21n, 1n << 24n, 1n << 25n]
    const remainder = call('ModIntSignedSigned', bigint, int(1), int(0))
    expect(await evaluate(remainder, { flags: flags.strictDelete, sqlMode: strict })).toBe('NULL')
    expect(await evaluate(asTime('0000-00-00'), { sqlMode: 0n })).toBe('0000-00-00 00:00:00')
    expect(await evaluate(asTime('0000-00-00'), { sqlMode: noZeroDate })).toBe('NULL 1292')
    expect(await evaluate(asTime('2021-02-31'), { sqlMode: allowInvalidDates })).toBe('2021-02-31 00:00:00')
  })

  it('is reported although an earlier argument is NULL', async () => {
    const real = (value: string) => call('CastStringAsReal', double, text(value))
    const [missing, overflow] = [call('Sqrt', double, real('-1')), call('Cot', double, real('0'))]
    expect(await evaluate(call('PlusReal', double, missing, overflow))).toBe('error 1690')
    expect(await evaluate(call('Replace', string, asText(missing), text('a'), asText(overflow)))).toBe('error 1690')
  })

  it('is clamped by a cast in a query, but fails arithmetic', async () => {
    const narrow = asDecimal('9.99', { ...decimal, flen: 2, decimal: 1 })
    expect(await evaluate(narrow)).toBe('9.9 1690')
    expect(await evaluate(narrow, { flags: flags.strictDelete })).toBe('error 1690')
    const largest = call('CastStringAsInt', bigint, text('9223372036854775807'))
    expect(await evaluate(call('PlusInt', bigint, largest, int(1)))).toBe('error 1690')
    expect(await evaluate(call('MinusInt', { ...bigint, flag: 32 }, int(0), int(1)))).toBe('error 1690')
    expect(await evaluate(call('IfInt', bigint, int(0), call('PlusInt', bigint, largest, int(1)), int(5)))).toBe('5')
  })
})

it.each([
  ['CEIL of an integer', call('CeilIntToDec', decimal, int(-3)), '-3'],
  ['FLOOR of an integer', call('FloorIntToDec', decimal, int(3)), '3'],
  ['the truth of an integer', call('IntIsTrueWithNull', bigint, int(-3)), '1'],
  ['PI', call('PI', double), '3.141592653589793'],
  [
    'a UNION',
    { ...call('CastIntAsInt', { ...bigint, flag: 32 }, int(-1)), val: InUnionMetadata.encode({ inUnion: true }) },
    '0',
  ],
  ['a tie', call('CastRealAsInt', { ...bigint, flag: 32 }, call('CastStringAsReal', double, text('2.5'))), '2'],
  ['a zone', asTime('2021-03-14T01:30:00.5-05:00'), '2021-03-14 06:30:01'],
  [
    'GBK',
    call(
      'FromBinary',
      { ...string, charset: 'gbk' },
      call('ToBinary', string, { ...text('中a'), fieldType: { ...string, charset: 'gbk' } }),
    ),
    '中a',
  ],
  ['bytes that are not ASCII', call('FromBinary', { ...string, charset: 'ascii' }, text('é')), 'error 3854'],
  [
    'JSON numbers',
    asJson('[1, 1.0, 19.99, -0.0, 1e16, 1e21, 1e-7, 18446744073709551615, {"__proto__": "\\"1"}]'),
    '[1, 1, 19.99, -0, 10000000000000000, 1e+21, 1e-7, 18446744073709551615, {"__proto__": "\\"1"}]',
  ],
  ['JSON_UNQUOTE of a name', call('JsonUnquoteSig', string, text('"José"')), 'José'],
  ['invalid JSON', asJson('[1,]'), 'error 3140'],
  ['a zero day', call('Date', typeOf(10), asTime('2021-05-00')), '2021-05-00'],
])('evaluates %s', async (_, expr, expected) => {
  expect(await evaluate(expr)).toBe(expected)
})

const asDuration = (value: string) => call('CastStringAsDuration', { ...time, decimal: 1 }, text(value))
const notUtf8 = { ...text(''), val: Uint8Array.of(0x61, 0xe4, 0xb8) }

describe('text as a date', () => {
  it.each([
    ['2024-05-06 10:20:30 UTC', '2024-05-06 10:20:30 1292'],
    ['2024-05-06 10:20:30 +0200', '2024-05-06 08:20:30'],
    ['2024-05-06 10:20:30.000 +00:00', '2024-05-06 10:20:30 1292'],
    ['2024-05-06 10:20:30,923', '2024-05-06 10:20:30 1292'],
    ['2024-05-06 10:20:30 -0700 MST', '2024-05-06 10:20:30 1292'],
    ['2024-05-06T10:20:30Z', '2024-05-06 10:20:30'],
    ['2024/5/6', '2024-05-06 00:00:00'],
    ['2024.05.06', '2024-05-06 00:00:00'],
    ['2024_05_06_10.20.30', '2024-05-06 10:20:30'],
    ['2024-05-06 10-20-30', '2024-05-06 10:20:30'],
    ['20240506102030+02', '2024-05-06 08:20:30'],
    ['1-2-5', '2001-02-05 00:00:00'],
  ])('%s has the value that it has in TiDB, also in a strict write', async (value, expected) => {
    expect(await evaluate(asTime(value))).toBe(expected)
    expect(await evaluate(asTime(value), { flags: flags.strictDelete })).toBe(expected)
  })

  it.each(['2024-05-06 UTC', '2024-05-06 10:20Z', '2024-05', 'May 6, 2024', '06.05.2024', ''])(
    '"%s" is NULL',
    async (value) => {
      expect(await evaluate(asTime(value))).toBe('NULL 1292')
    },
  )
})

describe('as TiDB, and unlike TiKV', () => {
  const bits = { ...text('12'), fieldType: typeOf(16, { flen: 16, flag: 32 }) }

  it.each([
    ['WEEKOFYEAR of a zero day', call('WeekOfYear', bigint, asTime('2021-05-00')), '0'],
    ['WEEK of a zero day', call('WeekWithoutMode', bigint, asTime('2021-05-00')), '0'],
    ['MONTHNAME of a zero day', call('MonthName', string, asTime('2021-05-00')), 'May'],
    ['a time with a named zone as a TIME', asDuration('2024-05-06 10:20:30 UTC'), '10:20:30.0 1292'],
    ['the smallest integers as a TIME', asDuration('-9223372036854775807'), '-838:59:59.0 1292'],
    ['a JSON array as a TIME', call('CastJsonAsDuration', time, asJson('[1]')), '00:00:00 1292'],
    ['a large JSON integer', call('CastJsonAsInt', bigint, asJson('18446744073709551615')), '9223372036854775807 1690'],
    ['the escapes of JSON', asJson(String.raw`"\b\\b\u2028"`), String.raw`"\u0008\\b\u2028"`],
    ['a negative tie', call('CastDurationAsDuration', time, asDuration('-00:00:00.5')), '00:00:00'],
    ['0 as a DATETIME(1)', call('CastIntAsTime', { ...datetime, decimal: 1 }, int(0)), '0000-00-00 00:00:00'],
    ['a zero byte after a number', call('CastStringAsReal', double, text('12\0')), '12'],
    ['CONV of a BIT value', call('Conv', string, asText(bits), int(10), int(16)), '3132'],
    ['CHAR_LENGTH of invalid bytes', call('CharLengthUTF8', bigint, notUtf8), '3'],
    ['REVERSE of invalid bytes', call('ReverseUTF8', string, notUtf8), '\ufffd\ufffda'],
    ['RIGHT of invalid bytes', call('RightUTF8', string, notUtf8, int(1)), '\ufffd'],
    ['SUBSTRING of invalid bytes', call('Substring2ArgsUTF8', string, notUtf8, int(2)), '\ufffd\ufffd'],
    ['invalid bytes in JSON', call('CastStringAsJson', json, notUtf8), String.raw`"a\ufffd\ufffd"`],
  ])('evaluates %s', async (_, expr, expected) => {
    expect(await evaluate(expr)).toBe(expected)
  })

  it('fails a strict write for the overflow of an integer, not for the text after it', async () => {
    const integer = call('CastStringAsInt', bigint, text('99999999999999999999x'))
    expect(await evaluate(integer, { flags: flags.strictDelete })).toBe('error 1690')
  })

  it('fails a strict write for an empty string as a condition', async () => {
    const request = select({ flags: flags.strictDelete, executors: [where(column(1, string))] })
    const { data } = await runOnPairs(request, [row(100, 1, 1, '')])
    expect(SelectResponse.decode(data).error?.code).toBe(1292)
  })

  it('clamps an unsigned DECIMAL to the unsigned range in BIT_OR', async () => {
    const aggFunc = [aggregate(exprType.bitOr, asDecimal('1e30', { ...decimal, flag: 32 }))]
    const { data } = await runOnPairs(select({ flags: flags.query, executors: [hashAgg({ aggFunc })] }), [
      row(100, 1, 1),
    ])
    expect(resultValues(data)).toEqual(['18446744073709551615'])
  })
})

// docs/reference/tidb.md has this table for users.
describe('unlike TiDB', () => {
  const asReal = (value: string) => call('CastStringAsReal', double, text(value))
  const third = call('DivideDecimal', { ...decimal, decimal: 4 }, asDecimal('1'), asDecimal('3'))

  it.each([
    ['one character after a date', asTime('2024-05-06x'), 'NULL 1292'],
    ['one character after the seconds', asTime('2024-05-06 10:20:30,'), '2024-05-06 10:20:30 1292'],
    ['a fraction that looks like a date', asTime('-0.240506'), 'NULL 1292'],
    ['a JSON key that is not UTF-8', call('JsonObjectSig', json, notUtf8, asJson('1')), 'error 1105'],
    ['DEGREES of a huge number', call('Degrees', double, asReal('1e308')), 'error 1690'],
    ['JSON_LENGTH of a missing path', call('JsonLengthSig', bigint, asJson('1'), text('$.a')), 'NULL'],
    ['a quotient as JSON', call('CastDecimalAsJson', json, third), '0.333333333'],
    [
      'a TIME from IF',
      call('IfDuration', { ...time, decimal: 3 }, int(1), asDuration('1'), asDuration('2')),
      '00:00:01.0',
    ],
    ['a time in a skipped hour', asTime('2021-03-14 01:59:59.5'), '2021-03-14 02:00:00'],
  ])('evaluates %s', async (_, expr, expected) => {
    expect(await evaluate(expr, { timeZoneName: 'America/New_York' })).toBe(expected)
  })

  it('rounds a TIME that becomes a DATETIME', async () => {
    expect(await evaluate(call('CastDurationAsTime', datetime, asDuration('00:00:00.5')))).toMatch(/ 00:00:01$/)
  })

  it('fails a strict write for HOUR of an invalid TIME', async () => {
    expect(await evaluate(call('Hour', bigint, asDuration('x')), { flags: flags.strictDelete })).toBe('error 1292')
  })
})

describe('a long key does not block the store', () => {
  const ids = Array.from({ length: 32 }, (_, id) => 10 + id)

  async function run(executor: Executor, textOf: (id: number) => string) {
    let pauseCount = 0
    const pairs = ids.map((id) => row(100, id, id, textOf(id)))
    const { data } = await runOnPairs(select({ executors: [executor] }), pairs, { pause: () => void pauseCount++ })
    return { values: resultValues(data), pauseCount }
  }

  it('in TopN, which pauses between its comparisons', async () => {
    const topN = { orderBy: [{ expr: column(1, string), desc: true }], limit: 16n }
    const { values, pauseCount } = await run(Executor.create({ tp: 4, topN }), (id) => `${id}`.padStart(20_000))
    expect(values).toEqual(ids.slice(16).reverse().map(String))
    expect(pauseCount).toBeGreaterThan(4 * ids.length)
  })

  it('in MAX, where it is compared with many short ones', async () => {
    const max = hashAgg({ aggFunc: [aggregate(exprType.max, column(1, string), string)] })
    const { pauseCount } = await run(max, (id) => (id === ids[0] ? 'z'.padEnd(20_000) : 'a'))
    expect(pauseCount).toBeGreaterThanOrEqual(ids.length - 1)
  })
})

describe('a function of the current time', () => {
  const clock = Object.assign(Object.create(systemClock()), {
    now: () => 0,
    unixMs: () => Date.UTC(2021, 2, 14, 23, 30, 5, 678),
  })

  it.each([
    [call('SysDateWithoutFsp', datetime), /^2021-03-15 00:30:05$/],
    [call('SysDateWithFsp', datetime, int(2)), /^2021-03-15 00:30:05.67$/],
    [call('CastDurationAsTime', datetime, call('CastIntAsDuration', time, int(-100))), /^2021-03-14 23:59:00$/],
    [call('UUID', string), /^[\da-f]{8}-851d-11eb-[89ab][\da-f]{3}-[\da-f]{12}$/],
  ])("uses the session's zone, and keeps the result out of TiDB's cache (%#)", async (expr, expected) => {
    expect(await evaluate(expr, { timeZoneName: 'Europe/Berlin' }, { clock })).toMatch(expected)
    expect((await runOnPairs(select({ executors: [project(expr)] }), [row(100, 1, 1)])).isVolatile).toBe(true)
  })
})

describe('a newer TiDB', () => {
  const extract = (path: string) => call('JsonExtractSig', json, asJson('[[7], 8, 9]'), text(path))

  it.each([
    [call('JsonTypeSig', string, call('CastTimeAsJson', json, asTime('2021-03-14'))), 'STRING', 'DATETIME'],
    [call('CastJsonAsTime', datetime, asJson('20210314')), '2021-03-14 00:00:00', 'NULL 1292'],
    [
      call('CastStringAsJson', json, { ...text('a'), fieldType: typeOf(15, { collate: -63 }) }),
      '"a"',
      '"base64:type15:YQ=="',
    ],
    [call('WeekOfYear', bigint, asTime('2021-05-00')), '0', 'NULL 1292'],
    [extract('$[0][*]'), '7', '[7]'],
    [extract('$[last-1 to last]'), 'error 3143', '[8, 9]'],
  ])('has other results for some functions (%#)', async (expr, older, newer) => {
    expect([await evaluate(expr), await evaluate(expr, {}, { dialect: '6.5' })]).toEqual([older, newer])
  })

  it.each([
    [call('JsonContainsSig', bigint, asJson('{"a": [1, [2]], "b": 3}'), asJson('{"a": [2, 1]}')), '1'],
    [call('JsonContainsSig', bigint, asJson('{"a": [1]}'), asJson('2'), text('$.a')), '0'],
    [call('RegexpLikeSig', bigint, text('Abc'), text('^a')), '0'],
    [call('RegexpLikeSig', { ...bigint, collate: -45 }, text('Abc'), text('^a')), '1'],
    [call('RegexpLikeSig', bigint, text('Abc'), text('^a'), text('ci')), '1'],
    [call('RegexpLikeSig', bigint, text('a'), text('(')), 'error 1139'],
    [call('RegexpLikeSig', bigint, text(`${'a'.repeat(5000)}b`), text('^(a+)+$')), '0'],
    [call('RegexpSubstrSig', string, text('😀1 22 333'), text('\\d+'), int(3), int(2)), '333'],
    [call('RegexpInStrSig', bigint, text('😀a😀a'), text('a'), int(1), int(2), int(1)), '5'],
    [call('RegexpInStrSig', bigint, text('a'), text('a'), int(2)), 'error 1139'],
    [call('RegexpReplaceSig', string, text('ab cd'), text('(\\w)(\\w)'), text('$2$$')), '$2$$ $2$$'],
    [call('RegexpReplaceSig', string, text('baac'), text('a*'), text('-')), '-b-c-'],
    [call('RegexpReplaceSig', string, text('a a a'), text('a'), text('b'), int(2), int(2)), 'a a b'],
  ])('pushes down more functions (%#)', async (expr, expected) => {
    expect(await evaluate(expr, {}, { dialect: '6.5' })).toBe(expected)
  })
})

describe('a large result', () => {
  const spaces = (count: number) => call('Space', string, int(count))

  it('is NULL beyond max_allowed_packet', async () => {
    const grown = call('Replace', string, spaces(10_000), text(' '), spaces(10_000))
    expect(await evaluate(grown)).toBe('NULL 1301')
    expect(await evaluate(call('Concat', string, spaces(6), spaces(6)), { maxAllowedPacket: 10n })).toBe('NULL 1301')
  })

  it('is computed for two million replacements', async () => {
    expect(await evaluate(call('Length', bigint, call('Replace', string, spaces(2e6), text(' '), text('ab'))))).toBe(
      '4000000',
    )
  })

  it('is computed for a long pattern that almost matches everywhere', async () => {
    const pattern = call('Concat', string, spaces(100_000), text('x'), spaces(100_000))
    const subject = call('Concat', string, spaces(1e6), pattern)
    expect(await evaluate(call('Length', bigint, call('Replace', string, subject, pattern, text(''))))).toBe('1000000')
  })

  it.each([
    ['7', '1'],
    ['7.0', '1'],
    ['"7"', '0'],
  ])('is computed for a long JSON array that is searched for its elements and %s', async (last, expected) => {
    const numbers = [...Array(5000).keys()]
    const contains = call('JsonContainsSig', bigint, asJson(`[${numbers}]`), asJson(`[${numbers}, ${last}]`))
    expect(await evaluate(contains, {}, { dialect: '6.5' })).toBe(expected)
  })

  it('is computed for a large regular expression that matches a long text early', async () => {
    expect(await evaluate(call('RegexpLikeSig', bigint, spaces(1e6), text('^[ a-z]{1,200}')))).toBe('1')
  })
})

it('regular expressions match characters, not bytes', async () => {
  const subjects = fc.string({ unit: fc.constantFrom('a', 'é', '中', '😀'), minLength: 1 })
  const patterns = fc.constantFrom('.', 'é中', '[^a]+', '😀.', 'é|😀', 'x*', '.$')
  await fc.assert(
    fc.property(subjects, patterns, async (subject, pattern) => {
      const args = [text(subject), text(pattern)]
      const match = new RegExp(pattern, 'u').exec(subject)
      expect(await evaluate(call('RegexpSubstrSig', string, ...args))).toBe(match?.[0] ?? 'NULL')
      const position = match === null ? 0 : 1 + [...subject.slice(0, match.index)].length
      expect(await evaluate(call('RegexpInStrSig', bigint, ...args))).toBe(`${position}`)
      const replaced = subject.replace(new RegExp(pattern, 'gu'), 'ü')
      expect(await evaluate(call('RegexpReplaceSig', string, ...args, text('ü')))).toBe(replaced)
    }),
  )
})

it('REPLACE finds the same occurrences as replaceAll', async () => {
  const letters = (maxLength: number) =>
    fc.string({ unit: fc.constantFrom('a', 'b'), minLength: 1, maxLength, size: 'max' })
  await fc.assert(
    fc.property(letters(200), letters(7), async (subject, pattern) => {
      const replaced = await evaluate(call('Replace', string, text(subject), text(pattern), text('-')))
      expect(replaced).toBe(subject.replaceAll(pattern, '-'))
    }),
  )
})

it('a Projection feeds the executors after it', async () => {
  const doubled = project(column(1, string), call('MultiplyInt', bigint, column(0), int(2)))
  const executors = [doubled, where(call('GTInt', bigint, column(1), int(2))), limit(2)]
  const pairs = [1, 2, 3, 4].map((id) => row(100, id, id, `r${id}`))
  const { data } = await runOnPairs(select({ executors, outputOffsets: [1, 0] }), pairs)
  expect(resultValues(data)).toEqual(['4', "'r2'", '6', "'r3'"])
})

describe('numbers', () => {
  it('keep their value through text and DECIMAL', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 1e-40, max: 1e60, noNaN: true }), (value) => {
        expect(Number(formatReal(-value))).toBe(-value)
        expect(decimalToReal(parseDecimal(`${value}`).value)).toBe(value)
      }),
    )
  })

  it('are equal in FIELD if their bits are', async () => {
    const largest = call('CastIntAsInt', { ...bigint, flag: 32 }, int(-1))
    expect(await evaluate(call('FieldInt', bigint, largest, int(1), int(-1)))).toBe('2')
  })

  it("are divided to MySQL's number of digits", () => {
    const divide = (left: string, right: string) =>
      formatDecimal(divideDecimals(parseDecimal(left).value, parseDecimal(right).value))
    expect([divide('2', '3'), divide('-1.0', '0.3')]).toEqual(['0.666666666', '-3.333333333333333333'])
  })
})

it('every signature is in this file or in a recorded request with rows', () => {
  const collect = ({ tp, sig, children }: Expr): void => {
    if (tp === 10_000) used.add(sig)
    for (const child of children) collect(Expr.decode(child))
  }
  for (const { request } of readRecordings().filter(({ pairs }) => pairs.length > 0))
    for (const { selection, projection, aggregation } of DAGRequest.decode(request.data).executors)
      (selection?.conditions ?? projection?.exprs ?? aggregation?.aggFunc)?.forEach(collect)
  expect(Object.entries(signatures).flatMap(([name, number]) => (used.has(number) ? [] : [name]))).toEqual([])
})
