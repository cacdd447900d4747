import { isSameOutcome, type Outcome, withoutTrailingZeros } from './outcome.ts'
import { type Expression, isChoice, type Kind } from './random-expression.ts'

// The functions whose results differ between a store and TiDB itself. docs/guides/tidb.md lists them for users.

/** A call, with the values of its arguments in one row. The kinds are those that TiDB has derived. */
export interface CallInRow {
  readonly call: Expression
  readonly kind: Kind
  readonly args: readonly { readonly kind: Kind; readonly isBinary: boolean; readonly value: string | null }[]
}

/** A call that has different results in the store and in TiDB, although its arguments have the same values. */
export interface CallDifference extends CallInRow {
  readonly isWrite: boolean
  /** A value, or `error` and its number. In a write, a value is only `NULL` or `not NULL`. */
  readonly ours: string | null
  readonly theirs: string | null
}

/** An argument of a call, and the kind that the call wants in its place. */
interface Argument {
  readonly kind: Kind
  readonly isBinary: boolean
  readonly wanted: string
  readonly value: string
}

/** SQL's NULL is the text `NULL`. */
interface Call extends Omit<CallDifference, 'args' | 'ours' | 'theirs'> {
  readonly template: string
  readonly args: readonly Argument[]
  readonly ours: string
  readonly theirs: string
}

export const reasons = {
  library: 'as in TiKV: the last digits of a mathematical function depend on the library',
  zeroInDate: 'as in TiKV: functions of the calendar are NULL for a date with a zero month or day',
  zeroDate: 'as in TiKV: a conversion can return the zero date, because TiDB does not send the SQL mode',
  unusualTime: 'as in TiKV: fewer unusual strings and numbers are taken for a date or a time',
  jsonText: 'as in TiKV: JSON text has 1.0 for a whole double, and other exponents and escapes',
  quotient: 'as in TiKV: a quotient keeps its hidden digits as a DOUBLE',
  negativeTie: 'as in TiKV: a negative TIME is rounded away from zero',
  invalidText: 'as in TiKV: a function of characters fails on bytes that are not UTF-8',
  largeJsonInteger: 'as in TiKV: a JSON integer above the signed range wraps around, and is not clamped',
  timeType: 'as in TiKV: a time has its own precision in the store, and that of its expression outside',
  invalidClock: 'as in TiKV: HOUR to MICROSECOND of an invalid TIME fail in a strict write',
  timeOverflow: 'as in TiKV: a time that is rounded up to the year 10000 is NULL',
  zeroByte: 'as in TiKV: a zero byte after a number is reported like any other text',
  bitAsText: 'as in TiKV: CONV reads the bytes of a BIT value as text',
  emptyCondition: 'as in TiKV: an empty string as a condition is false, also in a strict write',
  unsignedBits: 'as in TiKV: BIT_AND, BIT_OR and BIT_XOR clamp an unsigned DECIMAL to the signed range',
  asUnistore: 'as on unistore in some rows, and as without pushdown in the others: the oracles contradict each other',
  commonFailure: 'not comparable: a call fails for a row on both sides, and the plan decides whether it is reached',
  repeatedHour: 'not comparable: in the hour that occurs twice, an index orders TIMESTAMP values unlike TiDB',
  afterNull: 'as in TiKV: an argument is converted, and can fail, although an earlier one is NULL',
  nullArgument: 'not comparable: TiDB reports a problem with one argument although another is NULL',
  longDecimal: "not comparable: a DECIMAL has more digits than its type, and TiDB's operators treat those differently",
  tidbBug: 'as in TiKV and MySQL: TiDB v6.1.0 has a bug in this function',
} as const

/** What a sum and its division add to a value. If that is too long, TiDB moves the averages to other groups. */
const digitsOfAverage = { value: '0.0000' }

/** For a date with delimiters, or the number `[YY]YYMMDD[hhmmss]` without its leading zeros. */
const hasZeroInDate = (text: string) =>
  /^"?\d{4}-(00-\d\d|\d\d-00)|^\d{0,4}(00\d\d|\d\d00)(\d{6})?(\.|$)|^\d00(\d{6})?(\.|$)/.test(text)
const isUsualTime = (text: string) => /^"?\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d(\.\d+)?)?"?$/.test(text)
const isUsualDuration = (text: string) => /^"?-?\d{1,3}:\d\d:\d\d(\.\d+)?"?$/.test(text)
const isZeroDate = (text: string) => text.startsWith('0000-00-00')
const isComparison = (template: string) => /\{same\}|\{compare\}|\} [<=>]+ \{any/.test(template)
/** What is NULL with a warning in a query is an error in a strict write. */
const isRejected = (result: string) => result === 'NULL' || result === 'error 1292'

function isWithin(tolerance: number, ours: string, theirs: string): boolean {
  return Math.abs(Number(ours) - Number(theirs)) <= tolerance * Math.max(1, Math.abs(Number(ours)))
}

/** True if arithmetic on these numbers can need more than the 65 digits of a DECIMAL, or its nine groups of nine. */
function mayExceedDecimal(args: readonly { readonly value: string | null }[]): boolean {
  const parts = args.flatMap(({ value }) => value?.match(/\d+/g) ?? [])
  const groupCount = parts.reduce((sum, { length }) => sum + Math.ceil(length / 9), 0)
  return parts.join('').length > 65 || groupCount > 9
}

/** The arguments that the call converts to `kind`, explicitly or not. */
function convertedTo(kind: 'time' | 'duration', { template, args }: Call): Argument[] {
  const isCast = (kind === 'time' ? /AS DATE/ : /AS TIME\(/).test(template)
  // A comparison converts all of its arguments to the type of one of them.
  const isCompared = isComparison(template) && args.some((arg) => arg.kind === kind)
  if (isCast && template.startsWith('CAST(CAST')) return args.map((arg) => ({ ...arg, kind: 'string' }))
  if (isCast && template.includes('+ 0')) return args.map((arg) => ({ ...arg, kind: 'decimal' }))
  return args.filter(
    (arg) => arg.kind !== kind && arg.value !== 'NULL' && (isCast || isCompared || arg.wanted === kind),
  )
}

/** To another type, or from bytes to a character set. */
const isConverted = ({ kind, wanted, value }: Argument) =>
  value !== 'NULL' && (kind !== wanted || /^0x|\P{ASCII}/u.test(value))

function hasUnusualTime(call: Call): boolean {
  return (
    convertedTo('time', call).some(({ kind, value }) => !['int', 'duration'].includes(kind) && !isUsualTime(value)) ||
    convertedTo('duration', call).some(
      ({ kind, value }) => ['string', 'json'].includes(kind) && !isUsualDuration(value),
    )
  )
}

/** The JSON arguments that the call takes as text. A date or a time is parsed from the text. */
function jsonAsText({ template, kind, args }: Call): Argument[] {
  if (/^JSON_(?!UNQUOTE)/.test(template)) return []
  const takesText = ['string', 'time', 'duration'].includes(kind) || /^(LENGTH|CAST\(CAST)/.test(template)
  return args.filter((arg) => arg.kind === 'json' && (takesText || ['string', 'time', 'duration'].includes(arg.wanted)))
}

type Rule = readonly [reason: string, applies: (call: Call) => boolean]

/** Cases in which TiKV's source, and so the store, has another rule than TiDB. */
const tikvRules: readonly Rule[] = [
  [
    reasons.library,
    ({ template, ours, theirs }) =>
      /^(LN|LOG|EXP|POW|A?SIN|A?COS|COT|ATAN|DEGREES|RADIANS)/.test(template) && isWithin(1e-13, ours, theirs),
  ],
  [
    reasons.library,
    // Go loses more digits where these functions are steep.
    ({ template, args, ours, theirs }) =>
      ((/^A(SIN|COS)/.test(template) && Math.abs(numberOf(args[0]!)) > 0.999) ||
        (template.startsWith('COT') && Math.abs(Number(ours)) > 100)) &&
      isWithin(1e-9, ours, theirs),
  ],
  [
    reasons.zeroInDate,
    ({ template, args, ours }) =>
      /^(DATE|WEEK|MONTHNAME)/.test(template) &&
      isRejected(ours) &&
      // A YEAR becomes a date without a month.
      args.some(({ value }) => hasZeroInDate(value) || /^\d{4}$|^[0.]+$/.test(value)),
  ],
  [
    reasons.zeroDate,
    (call) =>
      isRejected(call.theirs) &&
      [...convertedTo('time', call), ...convertedTo('duration', call)].some(
        ({ value }) => /^[0 :.-]+$/.test(value) || hasZeroInDate(value),
      ),
  ],
  [
    reasons.zeroDate,
    ({ template, args, theirs }) => template.includes('AS DATE') && hasZeroInDate(args[0]!.value) && isRejected(theirs),
  ],
  [
    reasons.zeroDate,
    (call) =>
      // A number below 1 is the zero date, which TiDB rejects, or to which it adds the fraction.
      convertedTo('time', call).some(({ kind, value }) =>
        call.kind === 'time' && !isComparison(call.template)
          ? isZeroDate(call.ours) && (isRejected(call.theirs) || isZeroDate(call.theirs))
          : (kind === 'decimal' || kind === 'real') && Math.abs(Number(value)) < 1,
      ),
  ],
  [
    reasons.zeroDate,
    // The comparison of a column with constants is not taken apart.
    ({ call, theirs }) =>
      theirs === 'error 1292' && call.args.some(({ template, sql }) => template === '' && sql.includes("'0000-00-00")),
  ],
  [reasons.unusualTime, (call) => hasUnusualTime(call) && (isRejected(call.ours) || isComparison(call.template))],
  [
    reasons.invalidClock,
    (call) =>
      /^(HOUR|MINUTE|SECOND|MICROSECOND)/.test(call.template) &&
      /^error (1292|1690)/.test(call.ours) &&
      call.theirs === 'NULL' &&
      convertedTo('duration', call).length > 0,
  ],
  [
    reasons.timeOverflow,
    ({ template, args, ours }) =>
      template.includes('AS DATETIME') && isRejected(ours) && args[0]!.value.startsWith('9999-12-31 23:59:59.'),
  ],
  [
    reasons.timeType,
    ({ call, args, ours, theirs }) =>
      [call, ...args].some(({ kind }) => kind === 'time' || kind === 'duration') &&
      ours.includes(':') &&
      withoutTrailingZeros(ours) === withoutTrailingZeros(theirs),
  ],
  [
    reasons.timeType,
    ({ call, args }) =>
      args.some(({ kind, value }, index) => {
        const { template } = call.args[index]!
        // TiDB also turns a DATE with a zero month into a DATETIME.
        return ['time', 'duration'].includes(kind) && (isChoice(template) || (template !== '' && hasZeroInDate(value)))
      }),
  ],
  [
    reasons.nullArgument,
    ({ args, ours, theirs }) =>
      ours === 'NULL' && theirs.startsWith('error') && args.some(({ value }) => value === 'NULL'),
  ],
  [
    reasons.afterNull,
    ({ args, ours, theirs }) =>
      ours.startsWith('error') &&
      theirs === 'NULL' &&
      args.some((arg, index) => isConverted(arg) && args.slice(0, index).some(({ value }) => value === 'NULL')),
  ],
  [
    reasons.commonFailure,
    // The text is both too large for an integer and not one.
    ({ args, ours, theirs }) =>
      ours === 'error 1292' && theirs === 'error 1690' && args.some(({ value }) => /^-?\d{19,}\D/.test(value)),
  ],
  [reasons.zeroByte, ({ args, ours }) => ours === 'error 1292' && args.some(({ value }) => /[\d.]\0/.test(value))],
  [
    reasons.bitAsText,
    ({ template, args }) => template.startsWith('CONV') && args[0]!.kind === 'int' && !/^-?\d\d+$/.test(args[0]!.value),
  ],
  [
    reasons.negativeTie,
    ({ template, args }) =>
      args.some(
        ({ kind, wanted, value }) =>
          kind === 'duration' && (template.startsWith('CAST') || wanted !== 'duration') && /^-.*\.\d*50*$/.test(value),
      ),
  ],
  [reasons.jsonText, (call) => jsonAsText(call).some(({ value }) => /\d|\\u/.test(value))],
  [
    reasons.jsonText,
    ({ call, ours, theirs }) => call.sql.includes('AS JSON') && ours === 'DOUBLE' && theirs.endsWith('INTEGER'),
  ],
  [
    reasons.largeJsonInteger,
    ({ args }) => args.some(({ kind, value }) => kind === 'json' && /^\d{19,20}$/.test(value)),
  ],
  [reasons.longDecimal, ({ kind, args }) => kind === 'decimal' && mayExceedDecimal(args)],
  [
    reasons.longDecimal,
    ({ call, args }) =>
      args.some(({ value }, index) => call.args[index]!.sql.includes(' * ') && /\.\d{30}$/.test(value)),
  ],
  [reasons.quotient, ({ call }) => call.args.some(hasQuotient)],
  [
    reasons.invalidText,
    ({ template, ours, theirs }) =>
      /^(CHAR_LENGTH|MID|REVERSE|RIGHT|SUBSTRING)/.test(template) &&
      ours === 'error 1105' &&
      !theirs.startsWith('error'),
  ],
]

/** Cases in which TiDB is wrong by any standard. */
const tidbBugs: readonly Rule[1][] = [
  // It ignores the path if the document is a scalar.
  ({ template, args, ours }) => template.startsWith('JSON_LENGTH') && ours === 'NULL' && !/^[[{]/.test(args[0]!.value),
  // It formats small seconds with an exponent, and -0 with a sign, and then fails to parse them.
  ({ template, args, theirs }) =>
    template.startsWith('MAKETIME') && isRejected(theirs) && Math.abs(numberOf(args[2]!)) < 1e-4,
  // It takes a year of one digit for one after 2000.
  (call) => convertedTo('time', call).some(({ value }) => /^"?\s*\d\D+\d+\D+\d/.test(value)),
  // It skips Unicode spaces around a number, also in a binary string.
  ({ args, ours }) =>
    args.some(
      ({ isBinary, wanted, value }) =>
        isBinary &&
        wanted !== 'string' &&
        /^\s*[\xa0\u3000]|[\xa0\u3000]\s*$/.test(value) &&
        (/\d/.test(value) || isRejected(ours)),
    ),
  // It returns infinity.
  ({ template, ours }) => template.startsWith('DEGREES') && ours === 'error 1690',
  ({ template, args }) => template.startsWith('RADIANS') && Math.abs(Number(args[0]!.value)) > 5e307,
  // It rounds in the session's zone, and fails in the hour that daylight saving time skips.
  ({ args, theirs }) => isRejected(theirs) && args.some(({ value }) => / 02:\d\d:\d\d\.\d*[1-9]/.test(value)),
  // In the second before that hour, it skips the hour.
  ({ template, args }) => template.includes('AS DATETIME') && / 01:59:59\.[5-9]/.test(args[0]!.value),
  // It keeps digits of a TIME that the type of the result hides.
  ({ template, args, ours, theirs }) =>
    template.includes('AS DATETIME') &&
    args[0]!.kind === 'duration' &&
    Math.abs(Date.parse(`${ours}Z`) - Date.parse(`${theirs}Z`)) <= 500,
  // It takes a negative factor of an unsigned number for unsigned, and so misses or invents an overflow.
  ({ template, args, ours }) =>
    template.includes('} * {') && ours === 'error 1690' && args.some(({ value }) => value.startsWith('-')),
  // Its logarithm and cotangent are wrong for subnormal numbers.
  ({ template, args }) =>
    /^(LN|LOG|COT)/.test(template) &&
    args.some(({ value }) => Number(value) !== 0 && Math.abs(Number(value)) < 2.3e-308),
  // The sum of the position and the length overflows.
  ({ template, args, theirs }) => template.startsWith('MID') && theirs === '' && Number(args[1]!.value) > 9e18,
  // The date keeps a time of day, which its type hides.
  ({ template, args, ours, theirs }) =>
    template === 'CAST({any} AS DATE)' &&
    args[0]!.kind === 'duration' &&
    ours === `${theirs.slice(0, 10)} 00:00:00.000000`,
]

function numberOf({ kind, value }: Argument): number {
  return Number.parseFloat(kind === 'duration' ? value.replaceAll(':', '') : value)
}

function hasQuotient({ template, kind, args }: Expression): boolean {
  return kind === 'decimal' && (template.includes('/') || args.some(hasQuotient))
}

/** Returns why a call has another result in the store than in TiDB, or `undefined` if that may be a fault of StrataKV. */
export function explainCall(difference: CallDifference): string | undefined {
  const { template } = difference.call
  const wanted = [...template.matchAll(/\{(any|same|int|decimal|real|string|time|duration|json)\}/g)]
  const args = difference.args.map(({ value, ...type }, index) => ({
    ...type,
    wanted: wanted[index]![1]!,
    value: value ?? 'NULL',
  }))
  const call = { ...difference, template, args, ours: difference.ours ?? 'NULL', theirs: difference.theirs ?? 'NULL' }
  return tidbBugs.some((applies) => applies(call))
    ? reasons.tidbBug
    : tikvRules.find(([, applies]) => applies(call))?.[0]
}

/** Returns why a statement may differ in this row, although the call by itself does not. */
export function explainHiddenDifference(
  { call: { template }, kind, args }: CallInRow,
  isStrict: boolean,
): string | undefined {
  // The MAX with which a call is evaluated drops the extra digits on both sides.
  if (kind === 'decimal' && /[*/]/.test(template) && mayExceedDecimal(args)) return reasons.longDecimal
  // These templates stand for the conversions of an aggregate and of a WHERE clause, which are not quite the same.
  if (template === '{int} | 0' && args[0]!.kind === 'decimal' && Number(args[0]!.value) >= 2 ** 63)
    return reasons.unsignedBits
  if (template === '{decimal} + 0' && mayExceedDecimal([...args, digitsOfAverage])) return reasons.longDecimal
  const isCondition = /IS TRUE|^NOT| AND /.test(template)
  if (
    isStrict &&
    isCondition &&
    args.some(({ kind, value }) => kind === 'string' && /^\s*(\0|$)/.test(value ?? 'NULL'))
  )
    return reasons.emptyCondition
  return undefined
}

/** Like `explainCall`, for a query of tikv/copr-test, of which only the text is known. */
export function explainCoprTestDifference(
  outcomes: { readonly sql: string } & Readonly<Record<'ours' | 'unistore' | 'withoutPushdown', Outcome>>,
): string | undefined {
  const { sql, ours, unistore, withoutPushdown } = outcomes
  if (isSameOutcome(ours, withoutPushdown)) return 'as without pushdown: only unistore differs'
  const condition = /WHERE(.*)/s.exec(sql)?.[1] ?? ''
  if (
    'rows' in ours &&
    'rows' in unistore &&
    /\b(DATE|WEEK|WEEKOFYEAR|MONTHNAME)\( `col_(date|time|year)/.test(condition)
  )
    return reasons.zeroInDate
  return undefined
}
