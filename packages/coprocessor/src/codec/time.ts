import { unsupported } from '../errors.ts'
import { type Int, toInt } from './datum.ts'

const dayMs = 86_400_000

/**
 * Splits a packed DATE, DATETIME or TIMESTAMP. From its most significant bits, that is `year * 13 + month`, the day
 * (5 bits), the hour (5), the minute (6), the second (6) and the microseconds (24). Packed times sort like the times.
 */
function unpack(packed: Int) {
  const bits = BigInt(packed)
  const date = Number(bits >> 41n)
  const clock = Number((bits >> 24n) & 0x1ffffn)
  const months = date >> 5
  const [year, month, day] = [Math.floor(months / 13), months % 13, date & 31]
  return {
    year,
    month,
    day,
    hour: clock >> 12,
    minute: (clock >> 6) & 63,
    second: clock & 63,
    micros: bits & 0xffffffn,
  }
}

/** A time as MySQL's number `YYYYMMDDhhmmss.ffffff`, or a date as `YYYYMMDD`. */
export function timeToReal(packed: Int, isDate: boolean): number {
  const { year, month, day, hour, minute, second, micros } = unpack(packed)
  const date = year * 10_000 + month * 100 + day
  if (isDate) return date
  return Number(`${date * 1e6 + hour * 10_000 + minute * 100 + second}.${String(micros).padStart(6, '0')}`)
}

/** A TIME in nanoseconds as MySQL's number `hhmmss.ffffff`. */
export function durationToReal(nanos: Int): number {
  const micros = Math.floor(Math.abs(Number(nanos)) / 1000)
  const seconds = Math.floor(micros / 1e6)
  const clock = Math.floor(seconds / 3600) * 10_000 + (Math.floor(seconds / 60) % 60) * 100 + (seconds % 60)
  return Number(`${nanos < 0 ? '-' : ''}${clock}.${String(micros % 1e6).padStart(6, '0')}`)
}

/** Creating a format takes longer than most requests do. */
const formats = new Map<string, Intl.DateTimeFormat>()
const maxCachedFormats = 64

function formatOf(name: string): Intl.DateTimeFormat {
  let format = formats.get(name)
  if (format !== undefined) return format
  try {
    // TiDB sends `System` if it cannot name the zone of its machine. Like TiKV, the store then uses its own.
    // Some systems have a copy of each zone under `posix/`.
    format = new Intl.DateTimeFormat('en-US', {
      timeZone: name === 'System' ? undefined : name.replace(/^posix\//, ''),
      timeZoneName: 'longOffset',
    })
  } catch {
    throw unsupported(`the time zone ${JSON.stringify(name)}`)
  }
  if (formats.size === maxCachedFormats) formats.clear()
  formats.set(name, format)
  return format
}

/** The time zone of a session. TIMESTAMP values are stored in UTC, but compared in this zone. */
export class TimeZone {
  readonly #name: string
  readonly #fixedOffsetMs: number | undefined
  /** Offsets by day since 1970, or `null` for a day on which the offset changes. */
  readonly #offsetsMs = new Map<number, number | null>()

  /** @param name an IANA name, or empty for a zone with a fixed offset */
  constructor(name: string, offsetSeconds: number) {
    this.#name = name
    this.#fixedOffsetMs = name === '' || name === 'UTC' || name === 'Etc/UTC' ? offsetSeconds * 1000 : undefined
  }

  /** Converts a packed time from UTC to this zone. The zero time stays zero. */
  fromUtc(packed: Int): Int {
    if (packed === 0 || this.#fixedOffsetMs === 0) return packed
    const { year, month, day, hour, minute, second, micros } = unpack(packed)
    const time = new Date(((hour * 60 + minute) * 60 + second) * 1000)
    const unixMs = time.setUTCFullYear(year, month - 1, day)
    time.setTime(unixMs + (this.#fixedOffsetMs ?? this.#offsetMs(unixMs)))
    const date = ((time.getUTCFullYear() * 13 + time.getUTCMonth() + 1) << 5) | time.getUTCDate()
    const clock = (time.getUTCHours() << 12) | (time.getUTCMinutes() << 6) | time.getUTCSeconds()
    return toInt((BigInt(date) << 41n) | (BigInt(clock) << 24n) | micros)
  }

  #offsetMs(unixMs: number): number {
    const day = Math.floor(unixMs / dayMs)
    let offset = this.#offsetsMs.get(day)
    if (offset === undefined) {
      offset = this.#lookUp(day * dayMs)
      if (offset !== this.#lookUp((day + 1) * dayMs)) offset = null
      // The range of TIMESTAMP has 25,000 days.
      if (this.#offsetsMs.size < 30_000) this.#offsetsMs.set(day, offset)
    }
    return offset ?? this.#lookUp(unixMs)
  }

  #lookUp(unixMs: number): number {
    const text = formatOf(this.#name).format(unixMs)
    const [, sign, hours = 0, minutes = 0, seconds = 0] = /GMT(?:(.)(\d+):(\d+)(?::(\d+))?)?$/.exec(text)!
    return (sign === '+' ? 1000 : -1000) * ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds))
  }
}
