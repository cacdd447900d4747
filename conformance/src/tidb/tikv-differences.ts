import type { CallDifference } from './first-difference.ts'
import { isSameOutcome, type Outcome } from './outcome.ts'
import type { Expression, Kind } from './random-expression.ts'

// The functions whose results differ between a store and TiDB itself. docs/guides/tidb.md lists them for users.

/** An argument of a call, and the kind that the call wants in its place. */
interface Argument {
  readonly kind: Kind
  readonly wanted: string
  readonly value: string
}

interface Call extends CallDifference {
  readonly template: string
  readonly args: readonly Argument[]
}

const reasons = {
  library: 'as in TiKV: the last digits of a mathematical function depend on the library',
  zeroInDate: 'as in TiKV: functions of the calendar are NULL for a date with a zero month or day',
  zeroDate: 'as in TiKV: a conversion can return the zero date, because TiDB does not send the SQL mode',
  unusualTime: 'as in TiKV: fewer unusual strings and numbers are taken for a date or a time',
  jsonText: 'as in TiKV: JSON text has 1.0 for a whole double, and other exponents and escapes',
  quotient: 'as in TiKV: a quotient keeps its hidden digits as a DOUBLE',
  negativeTie: 'as in TiKV: a negative TIME is rounded away from zero',
  invalidText: 'as in TiKV: a function of characters fails on bytes that are not UTF-8',
  largeJsonInteger: 'as in TiKV: a JSON integer above the signed range wraps around, and is not clamped',
  timeType: 'as in TiKV: a time has the precision of its expression once it has left the store',
  tidbBug: 'as in TiKV and MySQL: TiDB v6.1.0 has a bug in this function',
} as const

const hasZeroInDate = (text: string | null) => /^"?\d{4}-(00-\d\d|\d\d-00)/.test(text ?? '')
const isUsualTime = (text: string) => /^"?\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d(\.\d+)?)?"?$/.test(text)
const isUsualDuration = (text: string) => /^"?-?\d{1,3}:\d\d:\d\d(\.\d+)?"?$/.test(text)
const instantOf = (text: string | null) => `${text}`.replace(/\.0*$|(?<=\.\d*?)0+$/, '').replace(/ 00:00:00$/, '')

/** The arguments that the call converts to `kind`, explicitly or not. */
function convertedTo(kind: 'time' | 'duration', { template, args }: Call): Argument[] {
  const isCast = (kind === 'time' ? /AS DATE/ : /AS TIME\(/).test(template)
  // A comparison converts all of its arguments to the type of one of them.
  const isCompared = /\{same\}|\{compare\}/.test(template) && args.some((arg) => arg.kind === kind)
  if (isCast && template.startsWith('CAST(CAST')) return args.map((arg) => ({ ...arg, kind: 'string' }))
  if (isCast && template.includes('+ 0')) return args.map((arg) => ({ ...arg, kind: 'decimal' }))
  // IF and its relatives return a string if their branches have different types.
  const isUsual = kind === 'time' ? isUsualTime : isUsualDuration
  const actual = args.map(
    (arg): Argument =>
      arg.kind !== kind || arg.value === 'NULL' || isUsual(arg.value) ? arg : { ...arg, kind: 'string' },
  )
  return actual.filter((arg) => arg.kind !== kind && (isCast || isCompared || arg.wanted === kind))
}

const rules: readonly (readonly [reason: string, applies: (call: Call) => boolean])[] = [
  [
    reasons.library,
    ({ template, ours, theirs }) =>
      /^(LN|LOG|EXP|POW|A?SIN|A?COS|COT|ATAN|DEGREES|RADIANS)/.test(template) &&
      Math.abs(Number(ours ?? 'NULL') - Number(theirs ?? 'NULL')) <= 1e-13 * Math.max(1, Math.abs(Number(ours))),
  ],
  [
    reasons.zeroInDate,
    ({ template, args, ours }) =>
      /^(DATE|WEEK|MONTHNAME)/.test(template) &&
      ours === null &&
      // A YEAR becomes a date without a month.
      args.some(({ value }) => hasZeroInDate(value) || /^\d{4}$|^[0.]+$/.test(value)),
  ],
  [
    reasons.zeroDate,
    (call) => convertedTo('time', call).some(({ value }) => /^[0 :.-]+$/.test(value) || hasZeroInDate(call.ours)),
  ],
  [
    reasons.unusualTime,
    (call) => convertedTo('time', call).some(({ kind, value }) => kind !== 'int' && !isUsualTime(value)),
  ],
  [
    reasons.unusualTime,
    (call) =>
      convertedTo('duration', call).some(
        ({ kind, value }) => ['string', 'json'].includes(kind) && !isUsualDuration(value),
      ),
  ],
  [
    reasons.timeType,
    ({ call, ours, theirs }) => ['time', 'duration'].includes(call.kind) && instantOf(ours) === instantOf(theirs),
  ],
  [
    reasons.negativeTie,
    ({ template, args }) =>
      /^CAST/.test(template) && args[0]!.kind === 'duration' && /^-.*\.\d*50*$/.test(args[0]!.value),
  ],
  [
    reasons.jsonText,
    ({ template, args }) =>
      // These take the document as it is, and not as text.
      !/^JSON_(?!UNQUOTE)/.test(template) && args.some(({ kind, value }) => kind === 'json' && /\d|\\u/.test(value)),
  ],
  [
    reasons.largeJsonInteger,
    ({ args }) => args.some(({ kind, value }) => kind === 'json' && /^\d{19,20}$/.test(value)),
  ],
  [reasons.quotient, ({ call }) => call.args.some(hasQuotient)],
  [
    reasons.invalidText,
    ({ template, ours, theirs }) =>
      /^(CHAR_LENGTH|MID|REVERSE|RIGHT|SUBSTRING)/.test(template) && ours === 'error 1105' && theirs === 'rows',
  ],
  // It ignores the path if the document is a scalar.
  [
    reasons.tidbBug,
    ({ template, args, ours }) => template.startsWith('JSON_LENGTH') && ours === null && !/^[[{]/.test(args[0]!.value),
  ],
  // It formats small seconds with an exponent, and then fails to parse them.
  [
    reasons.tidbBug,
    ({ template, ours, theirs }) => template.startsWith('MAKETIME') && ours === 'rows' && theirs === 'error 1292',
  ],
  // It returns infinity.
  [reasons.tidbBug, ({ template, ours }) => template.startsWith('DEGREES') && ours === 'error 1690'],
  // It takes a negative factor of an unsigned number for unsigned, and so misses or invents an overflow.
  [reasons.tidbBug, ({ template, ours }) => template === '{int} * {int}' && ours === 'error 1690'],
]

function hasQuotient({ template, kind, args }: Expression): boolean {
  return kind === 'decimal' && (template.includes('/') || args.some(hasQuotient))
}

/** Returns why a call has another result in the store than in TiDB, or `undefined` if that may be a fault of StrataKV. */
export function explainCall(difference: CallDifference): string | undefined {
  const { template, args } = difference.call
  const wanted = [...template.matchAll(/\{(any|same|int|decimal|real|string|time|duration|json)\}/g)].map(
    ([, kind]) => kind!,
  )
  const described = args.map(({ kind }, index) => ({
    kind,
    wanted: wanted[index]!,
    value: difference.values[index] ?? 'NULL',
  }))
  return rules.find(([, applies]) => applies({ ...difference, template, args: described }))?.[0]
}

/** The same for a query of tikv/copr-test, of which only the text is known. */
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
