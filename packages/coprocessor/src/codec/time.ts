import { mysqlType } from './field-type.ts'

/** A DATE, DATETIME or TIMESTAMP in the session's zone. MySQL allows 0 as its month and its day. */
export interface Time {
  readonly year: number
  readonly month: number
  readonly day: number
  readonly hour: number
  readonly minute: number
  readonly second: number
  readonly micros: number
  /** A `mysqlType`. It and the precision can differ from those of the expression, such as an IF, that returns the value. */
  readonly type: number
  /** The number of digits in the fraction of a second. */
  readonly precision: number
}

const dayMs = 86_400_000
/** `Date.UTC` takes the years up to 99 for 1900 to 1999. The calendar repeats after 400 years. */
const calendarCycleMs = 146_097 * dayMs
const unixEpochDayNumber = 719_528

/** @param parts the year, month, day, hour, minute, second and microseconds, as far as they are not 0 */
export function timeOf(parts: readonly number[], type: number = mysqlType.datetime, precision = 0): Time {
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, micros = 0] = parts
  return { year, month, day, hour, minute, second, micros, type, precision }
}

export function dateOf({ year, month, day }: Time): Time {
  return timeOf([year, month, day], mysqlType.date)
}

/**
 * Splits the two words of a packed time. From its most significant bits, that is `year * 13 + month`, the day (5 bits), the
 * hour (5), the minute (6), the second (6) and the microseconds (24).
 */
export function unpackTime(high: number, low: number, type: number, precision: number): Time {
  const months = high >>> 14
  const clock = ((high & 0x1ff) << 8) | (low >>> 24)
  return {
    year: Math.floor(months / 13),
    month: months % 13,
    day: (high >>> 9) & 31,
    hour: clock >> 12,
    minute: (clock >> 6) & 63,
    second: clock & 63,
    micros: low & 0xff_ffff,
    type,
    precision,
  }
}

export function packTime({ year, month, day, hour, minute, second, micros }: Time): bigint {
  const date = (year * 13 + month) * 32 + day
  return (BigInt(date) << 41n) | (BigInt((hour << 12) | (minute << 6) | second) << 24n) | BigInt(micros)
}

export function compareTimes(a: Time, b: Time): number {
  const dateOrder = a.year - b.year || a.month - b.month || a.day - b.day
  return dateOrder || a.hour - b.hour || a.minute - b.minute || a.second - b.second || a.micros - b.micros
}

export const zeroTime = timeOf([])

export function isZeroTime(time: Time): boolean {
  return compareTimes(time, zeroTime) === 0
}

export function hasZeroInDate({ month, day }: Time): boolean {
  return month === 0 || day === 0
}

/** The start of the time's second, if it were in UTC. */
export function toUnixMs({ year, month, day, hour, minute, second }: Time): number {
  return Date.UTC(year + 400, month - 1, day, hour, minute, second) - calendarCycleMs
}

/** Returns `time` with the date and the clock that UTC has at `unixMs`. */
export function atUnixMs({ micros, type, precision }: Time, unixMs: number): Time {
  const date = new Date(unixMs)
  const [year, month, day] = [date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate()]
  const [hour, minute, second] = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()]
  return { year, month, day, hour, minute, second, micros, type, precision }
}

/** Days since the start of the year 0, as TO_DAYS counts them. */
export function dayNumber(year: number, month: number, day: number): number {
  return (Date.UTC(year + 400, month - 1, day) - calendarCycleMs) / dayMs + unixEpochDayNumber
}

export function dateAtDayNumber(days: number): Time {
  return dateOf(atUnixMs(zeroTime, (days - unixEpochDayNumber) * dayMs))
}

export function daysInMonth(year: number, month: number): number {
  return dayNumber(year, month + 1, 1) - dayNumber(year, month, 1)
}

/** Rounds half up. The result may be a million. */
export function roundMicros(micros: number, precision: number): number {
  const unit = 10 ** (6 - precision)
  return Math.round(micros / unit) * unit
}

/** Returns `undefined` if that would carry into the day after one with a zero in its date. */
export function roundTime(time: Time, precision: number): Time | undefined {
  if (time.type === mysqlType.date) return time
  const micros = roundMicros(time.micros, precision)
  if (micros < 1e6) return { ...time, micros, precision }
  const next = atUnixMs({ ...time, micros: 0, precision }, toUnixMs(time) + 1000)
  if (!hasZeroInDate(time)) return next
  const isMidnight = next.hour + next.minute + next.second === 0
  return isMidnight ? undefined : { ...next, year: time.year, month: time.month, day: time.day }
}

export function pad(value: number, digits = 2): string {
  return `${value}`.padStart(digits, '0')
}

export function formatFraction(micros: number, precision: number): string {
  return precision === 0 ? '' : `.${pad(micros, 6).slice(0, precision)}`
}

export function formatTime({ year, month, day, hour, minute, second, micros, type, precision }: Time): string {
  const date = `${pad(year, 4)}-${pad(month)}-${pad(day)}`
  if (type === mysqlType.date) return date
  return `${date} ${pad(hour)}:${pad(minute)}:${pad(second)}${formatFraction(micros, precision)}`
}
