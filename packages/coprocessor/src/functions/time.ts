import type { Int } from '../codec/datum.ts'
import { parseDecimal, roundDecimal } from '../codec/decimal-math.ts'
import { clockMicros, type Duration, durationOf, maxDurationMicros, splitDuration } from '../codec/duration.ts'
import { precisionOf } from '../codec/field-type.ts'
import { asBuffer, bytesOf } from '../codec/text.ts'
import {
  dateAtDayNumber,
  dateOf,
  dayNumber,
  formatTime,
  hasZeroInDate,
  isZeroTime,
  pad,
  type Time,
  zeroTime,
} from '../codec/time.ts'
import type { ScalarType, Values } from '../expression/operand.ts'
import { type Call, type FunctionFamily, strict } from './scalar-function.ts'

const monthNames = 'January February March April May June July August September October November December'.split(' ')
const weekdayNames = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')
const [firstDay, lastDay] = [dayNumber(1, 1, 1), dayNumber(9999, 12, 31)]

const daysOf = ({ year, month, day }: Time) => dayNumber(year, month, day)
const dayOfYear = (time: Time) => daysOf(time) - dayNumber(time.year, 1, 0)
/** 0 is Sunday. */
const weekdayAt = (days: number) => (((days + 6) % 7) + 7) % 7

/** The week of a date in a mode of MySQL's WEEK, and the year that the week belongs to. */
function weekOf(time: Time, mode: number): { readonly year: number; readonly week: number } {
  const firstWeekday = mode & 1
  const hasWeekZero = (mode & 2) === 0
  // Week 1 is either the first whole week, or the first one with four days in the year.
  const maxDaysBefore = ((mode & 4) === 0) === (firstWeekday === 0) ? 0 : 3
  const startOf = (year: number) => {
    const newYear = dayNumber(year, 1, 1)
    const daysBefore = weekdayAt(newYear - firstWeekday)
    return newYear - daysBefore + (daysBefore > maxDaysBefore ? 7 : 0)
  }
  const days = daysOf(time)
  let { year } = time
  if (!hasWeekZero) year += days < startOf(year) ? -1 : Number(days >= startOf(year + 1))
  return { year, week: Math.floor((days - startOf(year)) / 7) + 1 }
}

const hour12 = ({ hour }: Time) => hour % 12 || 12
const meridiem = ({ hour }: Time) => (hour < 12 ? 'AM' : 'PM')
const weekdayName = (time: Time) => weekdayNames[weekdayAt(daysOf(time))]!
const ordinalSuffix = (day: number) =>
  Math.floor(day / 10) === 1 ? 'th' : (['th', 'st', 'nd', 'rd'][day % 10] ?? 'th')
/** MySQL prints the year -1 as an unsigned number. */
const weekYear = (time: Time, mode: number) => pad(weekOf(time, mode).year >>> 0, 4)

/** The specifiers of DATE_FORMAT. */
const specifiers: Readonly<Record<string, (time: Time) => string | number>> = {
  a: (time) => weekdayName(time).slice(0, 3),
  b: ({ month }) => monthNames[month - 1]!.slice(0, 3),
  c: ({ month }) => month,
  D: ({ day }) => `${day}${ordinalSuffix(day)}`,
  d: ({ day }) => pad(day),
  e: ({ day }) => day,
  f: ({ micros }) => pad(micros, 6),
  H: ({ hour }) => pad(hour),
  h: (time) => pad(hour12(time)),
  I: (time) => pad(hour12(time)),
  i: ({ minute }) => pad(minute),
  j: (time) => pad(dayOfYear(time), 3),
  k: ({ hour }) => hour,
  l: hour12,
  M: ({ month }) => monthNames[month - 1]!,
  m: ({ month }) => pad(month),
  p: meridiem,
  r: (time) => `${pad(hour12(time))}:${pad(time.minute)}:${pad(time.second)} ${meridiem(time)}`,
  S: ({ second }) => pad(second),
  s: ({ second }) => pad(second),
  T: ({ hour, minute, second }) => `${pad(hour)}:${pad(minute)}:${pad(second)}`,
  U: (time) => pad(weekOf(time, 0).week),
  u: (time) => pad(weekOf(time, 1).week),
  V: (time) => pad(weekOf(time, 2).week),
  v: (time) => pad(weekOf(time, 3).week),
  W: weekdayName,
  w: (time) => weekdayAt(daysOf(time)),
  X: (time) => weekYear(time, 2),
  x: (time) => weekYear(time, 3),
  Y: ({ year }) => pad(year, 4),
  y: ({ year }) => pad(year % 100),
}

/** @throws StatementError for a date with a zero month or day, in a strict statement */
function isComplete(time: Time, { evaluation }: Call): boolean {
  // Only the dates in a JSON value can have a month above 12.
  if (!hasZeroInDate(time) && time.month <= 12) return true
  evaluation.invalidTime(formatTime(time))
  return false
}

/** A function that is NULL for a date with a zero month or day. */
function ofDate<Result extends ScalarType>(result: Result, apply: (time: Time) => Values[Result]) {
  return strict(['time'], result, (time, call) => (isComplete(time, call) ? apply(time) : null))
}

/** A function that is NULL for the zero date, but accepts a zero month or day. */
function ofPartialDate<Result extends ScalarType>(result: Result, apply: (time: Time) => Values[Result] | null) {
  return strict(['time'], result, (time, { evaluation }) =>
    isZeroTime(time) || time.month > 12 ? evaluation.invalidTime(formatTime(time)) : apply(time),
  )
}

/** TiDB 6.1 puts a date with a zero month or day into week 0. */
function week(time: Time, mode: number, call: Call): number | null {
  if (call.evaluation.deps.dialect === '6.1' && hasZeroInDate(time) && !isZeroTime(time)) return 0
  return isComplete(time, call) ? weekOf(time, mode).week : null
}

function datePart(name: 'year' | 'day') {
  return strict(['time'], 'int', (time, { evaluation }) =>
    evaluation.allows.zeroDate || !isZeroTime(time) ? time[name] : evaluation.invalidTime(formatTime(time)),
  )
}

const clockPart = (name: 'hour' | 'minute' | 'second' | 'micros') =>
  strict(['duration'], 'int', (duration) => splitDuration(duration)[name])

function formatDate(time: Time, format: Uint8Array, call: Call): Uint8Array | null {
  // TiDB does not report this zero date, which it takes for the number 0.
  if (isZeroTime(time) && time.precision === 0) return null
  if (!isComplete(time, call)) return null
  // Latin-1 passes all other bytes through.
  const text = asBuffer(format).toString('latin1')
  return Buffer.from(
    text.replace(/%(.?)/gs, (_, name: string) => `${specifiers[name]?.(time) ?? name}`),
    'latin1',
  )
}

function makeDate(year: Int, day: Int): Time | null {
  if (year < 0 || year > 9999 || day <= 0) return null
  const fullYear = Number(year) + (year < 70 ? 2000 : year < 100 ? 1900 : 0)
  const days = dayNumber(fullYear, 1, 0) + Number(day)
  return days > lastDay ? null : dateAtDayNumber(days)
}

function makeTime(hours: Int, minutes: Int, seconds: number, { field }: Call): Duration | null {
  if (minutes < 0 || minutes > 59 || seconds < 0 || seconds >= 60) return null
  const precision = precisionOf(field)
  const secondMicros = Number(roundDecimal(roundDecimal(parseDecimal(`${seconds}`).value, precision), 6).unscaled)
  const micros = Math.min(clockMicros(Math.abs(Number(hours)), Number(minutes), 0, secondMicros), maxDurationMicros)
  return durationOf(hours < 0 ? -micros : micros, precision)
}

function currentTime(precision: number, { evaluation }: Call): Time {
  const time = evaluation.now()
  return { ...time, micros: time.micros - (time.micros % 10 ** (6 - precision)), precision }
}

export const timeFunctions = {
  Year: datePart('year'),
  Month: strict(['time'], 'int', ({ month }) => month),
  DayOfMonth: datePart('day'),
  Date: ofPartialDate('time', dateOf),
  DayOfWeek: ofDate('int', (time) => 1 + weekdayAt(daysOf(time))),
  DayOfYear: ofDate('int', dayOfYear),
  MonthName: ofPartialDate('string', ({ month }) => (month === 0 ? null : bytesOf(monthNames[month - 1]!))),
  WeekOfYear: strict(['time'], 'int', (time, call) => week(time, 3, call)),
  WeekWithoutMode: strict(['time'], 'int', (time, call) => week(time, 0, call)),
  WeekWithMode: strict(['time', 'int'], 'int', (time, mode, call) => week(time, Number(BigInt(mode) & 7n), call)),
  DateDiff: strict(['time', 'time'], 'int', (left, right, call) =>
    isComplete(left, call) && isComplete(right, call) ? daysOf(left) - daysOf(right) : null,
  ),
  DateFormatSig: strict(['time', 'string'], 'string', formatDate),
  FromDays: strict(['int'], 'time', (days) =>
    days < firstDay || days > lastDay ? dateOf(zeroTime) : dateAtDayNumber(Number(days)),
  ),
  MakeDate: strict(['int', 'int'], 'time', makeDate),
  MakeTime: strict(['int', 'int', 'real'], 'duration', makeTime),
  Hour: clockPart('hour'),
  Minute: clockPart('minute'),
  Second: clockPart('second'),
  MicroSecond: clockPart('micros'),
  TimeToSec: strict(['duration'], 'int', ({ micros }) => Math.trunc(micros / 1e6) + 0),
  SysDateWithoutFsp: strict([], 'time', (call) => currentTime(0, call)),
  SysDateWithFsp: strict(['int'], 'time', (precision, call) =>
    currentTime(Math.min(Math.max(Number(precision), 0), 6), call),
  ),
} satisfies FunctionFamily
