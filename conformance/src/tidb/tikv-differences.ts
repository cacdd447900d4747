import { quote } from './column-types.ts'
import { type Expression, isChoice, type Kind, withArguments } from './random-expression.ts'

// The calls whose results differ between a store and TiDB itself. docs/reference/tidb.md lists them for users.
//
// No rule sees the result of the store. It predicts that result, either as a value or as another expression for TiDB to
// evaluate, and a difference is explained only if the store has returned exactly that.

interface ArgumentInRow {
  readonly kind: Kind
  readonly isBinary: boolean
  /** A DECIMAL has all of its digits, also those that its type hides. */
  readonly value: string | null
  /** The value as a DOUBLE, if the call wants that or an integer. */
  readonly real?: string | null
}

/** A call, with the values of its arguments in one row. The kinds are those that TiDB has derived. */
export interface CallInRow {
  readonly call: Expression
  readonly kind: Kind
  readonly args: readonly ArgumentInRow[]
}

/** A call that has different results in the store and in TiDB, although its arguments have the same values. */
export interface CallDifference extends CallInRow {
  readonly isWrite: boolean
  /** A value, or `error` and its number. In a write, a value is only `NULL` or `not NULL`. */
  readonly ours: string | null
  readonly theirs: string | null
}

/** An expression whose result in TiDB is the one that the store must have for a call. */
export interface Equivalent {
  readonly reason: string
  readonly sql: string
  /** An assignment of a session variable. */
  readonly setting?: string
}

interface Argument extends ArgumentInRow {
  readonly sql: string
  /** The kind that the call wants in this place. */
  readonly wanted: string
  readonly value: string
}

/** What a rule knows. SQL's NULL is the text `NULL`. */
interface Call extends Omit<CallDifference, 'args' | 'ours' | 'theirs'> {
  readonly template: string
  readonly args: readonly Argument[]
  readonly theirs: string
}

export const reasons = {
  library: 'as in TiKV: the last digits of a mathematical function depend on the library',
  quotient: 'as in TiKV: a DECIMAL keeps its hidden digits as a DOUBLE',
  invalidClock: 'as in TiKV: HOUR to MICROSECOND of an invalid TIME fail in a strict write',
  timeOverflow: 'as in TiKV: a time that is rounded up to the year 10000 is NULL',
  afterNull: 'as in TiKV: an argument is converted, and can fail, although another one is NULL',
  invalidText: 'as in TiKV: a JSON key must be valid UTF-8',
  rowByRow: 'as in TiDB without vectorized expressions',
  longDecimal: 'a DECIMAL that is too long is cut after it is computed, but TiDB cuts its operands or fails',
  tidbBug: 'TiDB v6.1.0 has a bug in this function',
} as const

/** The kinds that a template wants for its arguments. */
export function wantedKinds(template: string): string[] {
  return template.match(/(?<=\{)(any|same|int|decimal|real|string|time|duration|json)(?=\})/g) ?? []
}

const isNull = ({ value }: Argument) => value === 'NULL'
const numberOf = ({ kind, real, value }: Argument) => Number(kind === 'decimal' ? value : (real ?? value))

const mathFunctions: Readonly<Record<string, (x: number, y?: number) => number>> = {
  LN: Math.log,
  LOG: (base, x) => Math.log(x!) / Math.log(base),
  LOG2: Math.log2,
  LOG10: Math.log10,
  EXP: Math.exp,
  POW: (x, y) => x ** y!,
  SIN: Math.sin,
  COS: Math.cos,
  COT: (x) => 1 / Math.tan(x),
  ASIN: Math.asin,
  ACOS: Math.acos,
  ATAN: (y, x) => (x === undefined ? Math.atan(y) : Math.atan2(y, x)),
  DEGREES: (x) => x * (180 / Math.PI),
  RADIANS: (x) => x * (Math.PI / 180),
}

/** The store uses JavaScript's library too, so TiDB must confirm all but the last digits, unless it is known to be wrong. */
function mathResult({ call, template, args, theirs }: Call): number | string | undefined {
  const name = template.split('(')[0]!
  const inputs = args.map(numberOf)
  if (name === 'POW') inputs.push(Number(/(-?\d+)\)+$/.exec(call.sql)?.[1]))
  const result = mathFunctions[name]?.(inputs[0]!, inputs[1])
  if (result === undefined || Number.isNaN(result)) return undefined

  const isSubnormal = /^(LN|LOG|COT)/.test(name) && inputs.some((x) => x !== 0 && Math.abs(x) < 2.3e-308)
  const overflowsInTidb = /^(DEGREES|RADIANS)/.test(name) && Math.abs(inputs[0]!) > 9e305
  if (isSubnormal || overflowsInTidb) return Number.isFinite(result) ? result : 'error 1690'

  // Go loses more digits where these functions are steep.
  const isSteep = /^A(SIN|COS)/.test(name) ? Math.abs(inputs[0]!) > 0.999 : name === 'COT' && Math.abs(result) > 100
  const tolerance = (isSteep ? 1e-9 : 1e-13) * Math.max(1, Math.abs(result))
  return Math.abs(result - Number(theirs)) <= tolerance ? result : undefined
}

const inGroups = (digits: number) => 9 * Math.ceil(digits / 9)

/** The result as `unscaled / 10^scale`. A quotient ends after whole groups of digits, as in MySQL. */
function calculate(operator: string, operands: readonly string[]): { unscaled: bigint; scale: number } {
  const [left, right] = operands.map((text) => BigInt(text.replace('.', ''))) as [bigint, bigint]
  const [leftScale, rightScale] = operands.map((text) => text.split('.')[1]?.length ?? 0) as [number, number]
  const shifted = (value: bigint, places: number) => value * 10n ** BigInt(places)
  if (operator === '*') return { unscaled: left * right, scale: leftScale + rightScale }
  if (operator === '/') {
    const scale = Math.max(inGroups(leftScale) + inGroups(rightScale), inGroups(leftScale + rightScale + 4))
    return { unscaled: shifted(left, scale + rightScale - leftScale) / right, scale }
  }
  const scale = Math.max(leftScale, rightScale)
  return {
    unscaled: shifted(left, scale - leftScale) + shifted(operator === '+' ? right : -right, scale - rightScale),
    scale,
  }
}

/** The exact result of arithmetic, cut to the digits that fit in nine groups of nine. Only for long operands. */
function longDecimalResult({ template, kind, args, isWrite }: Call): string | undefined {
  const operator = /^\{\w+\} ([-+*/]) /.exec(template)?.[1]
  const texts = args.map(({ kind, value }) =>
    kind === 'time' || kind === 'duration' ? value.replace(/\b[- :]/g, '') : value,
  )
  if (kind !== 'decimal' || operator === undefined || !texts.every((text) => /^-?[\d.]+$/.test(text))) return undefined
  if (operator === '/' && Number(texts[1]) === 0) return undefined

  const { unscaled, scale } = calculate(operator, texts)
  const operandDigits = texts
    .flatMap((text) => text.match(/\d+/g)!)
    .reduce((sum, { length }) => sum + inGroups(length), 0)
  if (operandDigits <= 72 && scale <= 30) return undefined

  const digits = `${unscaled}`.replace('-', '').padStart(scale + 1, '0')
  const point = digits.length - scale
  if (point > 81) return 'error 1690'
  if (isWrite) return 'not NULL'

  const fraction = digits.slice(point, point + Math.min(81 - inGroups(point), operator === '*' ? 36 : scale))
  const text = digits.slice(0, point) + (fraction && `.${fraction}`)
  return unscaled < 0n && /[1-9]/.test(text) ? `-${text}` : text
}

/** Each returns the result of the store, or `undefined` if it does not apply. A number is a DOUBLE. */
const valueRules: readonly (readonly [reason: string, predict: (call: Call) => string | number | undefined])[] = [
  [reasons.library, mathResult],
  [reasons.longDecimal, longDecimalResult],
  [
    reasons.invalidText,
    ({ template, args: [key] }) =>
      template.startsWith('JSON_OBJECT({string}') && key!.value.startsWith('0x') ? 'error 1105' : undefined,
  ],
  [
    // It takes a negative factor of an unsigned number for unsigned, and so misses an overflow.
    reasons.tidbBug,
    ({ template, kind, args, theirs }) =>
      kind === 'int' && template.includes('} * {') && /^\d/.test(theirs) && numberOf(args[0]!) * numberOf(args[1]!) < 0
        ? 'error 1690'
        : undefined,
  ],
]

/** The call with other arguments where `replace` returns one, or `undefined` if it returns none. */
function replacing(
  { call, args }: Call,
  replace: (arg: Argument, index: number) => string | false,
): string | undefined {
  const replacements = args.map(replace)
  if (replacements.every((sql) => sql === false)) return undefined
  return withArguments(
    call,
    replacements.map((sql, index) => sql || args[index]!.sql),
  )
}

function mayConvertToTime({ template, args }: Call): boolean {
  return (
    /\{(time|duration)\}|AS (DATE|TIME)/.test(template) ||
    args.some(({ kind }) => kind === 'time' || kind === 'duration')
  )
}

const harmlessValues: Readonly<Record<Kind, string>> = {
  int: '1',
  decimal: '1.0',
  real: '1e0',
  string: "'1'",
  time: "DATE '2021-01-01'",
  duration: "TIME '00:00:01'",
  json: "CAST('1' AS JSON)",
}

/** Each returns the SQL of an `Equivalent`, or `undefined` if it does not apply. */
const equivalenceRules: readonly (readonly [
  reason: string,
  rewrite: (call: Call) => string | undefined,
  setting?: string,
])[] = [
  [reasons.rowByRow, ({ call }) => call.sql, 'tidb_enable_vectorized_expression = OFF'],
  [
    reasons.quotient,
    (call) =>
      replacing(call, (arg) => arg.kind === 'decimal' && / [*/] /.test(arg.sql) && !isNull(arg) && `(${arg.value})`),
  ],
  [
    reasons.invalidClock,
    ({ template, args, isWrite, theirs }) =>
      isWrite && theirs === 'NULL' && /^(HOUR|MINUTE|SECOND|MICROSECOND)/.test(template)
        ? `TIME_TO_SEC(${args[0]!.sql})`
        : undefined,
  ],
  [
    reasons.afterNull,
    (call) => {
      if (call.theirs !== 'NULL' || isChoice(call.template)) return undefined
      const sql = replacing(
        call,
        (arg) => isNull(arg) && (harmlessValues[arg.wanted as Kind] ?? harmlessValues[arg.kind]),
      )
      // This has the error of the call, or else is NULL.
      return sql && `ELT(2 + ISNULL(${sql}), '')`
    },
  ],
  [
    reasons.timeOverflow,
    ({ call, template, args }) =>
      template.includes('AS DATETIME') && args[0]!.value.startsWith('9999-12-31 23:59:59.')
        ? withArguments(call, [`CONCAT(${args[0]!.sql})`])
        : undefined,
  ],
  [
    // It fails with an error of Go's `strconv` if one character follows a date. A store ignores that character after the
    // seconds, and otherwise rejects the text like any other.
    reasons.tidbBug,
    (call) =>
      replacing(call, ({ kind, value }) => {
        if (!mayConvertToTime(call) || (kind !== 'string' && kind !== 'json')) return false
        const text = value.replace(/^"|"$/g, '').trim()
        const [, complete] = /^((?:\d+\D+){5}\d+)[^\dZ]$/.exec(text) ?? []
        if (complete !== undefined) return quote(complete)
        return call.theirs === 'error 1105' && /^\d.*\D$/s.test(text) && "'invalid'"
      }),
  ],
  [
    // It ignores the path if the document is a scalar.
    reasons.tidbBug,
    ({ call, template }) =>
      template === 'JSON_LENGTH({json}, {path})'
        ? `JSON_LENGTH${call.sql.replace('JSON_LENGTH', 'JSON_EXTRACT')}`
        : undefined,
  ],
  [
    // It formats small seconds with an exponent, and -0 with a sign, and then fails to parse them.
    reasons.tidbBug,
    ({ call, template, args }) => {
      if (!template.startsWith('MAKETIME')) return undefined
      const seconds = numberOf(args[2]!)
      if (!(seconds >= 0 && seconds < 1e-4)) return undefined
      const later = withArguments(call, [args[0]!.sql, args[1]!.sql, `${args[2]!.sql} + 1`])
      return `CAST(REPLACE(CAST(${later} AS TIME(6)), ':01.', ':00.') AS TIME(6))`
    },
  ],
  [
    // It skips Unicode spaces around a number, also in a binary string.
    reasons.tidbBug,
    (call) =>
      replacing(
        call,
        ({ isBinary, kind, wanted, value }) =>
          isBinary &&
          kind === 'string' &&
          wanted !== 'string' &&
          /[\xa0\u3000]/.test(value) &&
          quote(value.replace(/[\xa0\u3000]/g, '\ufffd')),
      ),
  ],
  [
    // It rounds in the zone of the session, and so fails in, or jumps over, an hour in which the clocks change.
    reasons.tidbBug,
    (call) =>
      replacing(
        call,
        ({ kind, value, sql }) =>
          /0[12]:?\d\d:?\d\d\.\d/.test(value) &&
          (kind === 'time' ? `TIMESTAMP '${value}'` : kind === 'string' ? quote(value) : sql),
      ),
    "time_zone = '+00:00'",
  ],
  [
    // The date keeps a time of day, which its type hides.
    reasons.tidbBug,
    ({ template, args: [arg] }) =>
      template === 'CAST({any} AS DATE)' && arg!.kind === 'duration'
        ? `DATE(CAST(${arg!.sql} AS DATETIME(6)))`
        : undefined,
  ],
  [
    // If the text before a point is no date, it takes the fraction for one: `-0.240506` is a day in 2024.
    reasons.tidbBug,
    (call) =>
      replacing(
        call,
        ({ value }) => mayConvertToTime(call) && /^"?(-|\d{8}T).*\.(\d{5}|\d+[+-]\d\d:)/.test(value) && "'invalid'",
      ),
  ],
  [
    // The sum of the position and the length overflows.
    reasons.tidbBug,
    (call) =>
      replacing(
        call,
        (arg, index) =>
          call.template.startsWith('MID') &&
          index === 1 &&
          numberOf(arg) > 9e18 &&
          `LEAST(CAST(${arg.sql} AS SIGNED), 1000000)`,
      ),
  ],
]

function callOf({ call, kind, args, isWrite, theirs }: CallDifference): Call {
  const { template } = call
  const wanted = wantedKinds(template)
  const described = args.map((arg, index) => ({
    ...arg,
    sql: call.args[index]!.sql,
    wanted: wanted[index]!,
    value: arg.value ?? 'NULL',
  }))
  return { call, kind, template, args: described, isWrite, theirs: theirs ?? 'NULL' }
}

/** Returns the reason of a rule that predicts exactly the result of the store, or `undefined` if none does. */
export function explainCall(difference: CallDifference): string | undefined {
  const call = callOf(difference)
  const ours = difference.ours ?? 'NULL'
  return valueRules.find(([, predict]) => {
    const predicted = predict(call)
    return predicted === (typeof predicted === 'number' ? Number(ours) : ours)
  })?.[0]
}

/** Returns the predictions that need TiDB. One explains the difference if its result in the row is that of the store. */
export function equivalentsOf(difference: CallDifference): Equivalent[] {
  const call = callOf(difference)
  return equivalenceRules.flatMap(([reason, rewrite, setting]) => {
    const sql = rewrite(call)
    return sql === undefined ? [] : [{ reason, sql, ...(setting && { setting }) }]
  })
}
