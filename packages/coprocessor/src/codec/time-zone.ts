import { unsupported } from '../errors.ts'
import { atUnixMs, isZeroTime, type Time, toUnixMs } from './time.ts'

const dayMs = 86_400_000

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

  /** The zero time stays zero. */
  fromUtc(time: Time): Time {
    if (this.#fixedOffsetMs === 0 || isZeroTime(time)) return time
    const unixMs = toUnixMs(time)
    return atUnixMs(time, unixMs + this.#offsetMs(unixMs))
  }

  /** Of a time that occurs twice, it returns the earlier one. */
  toUtc(time: Time): Time {
    if (this.#fixedOffsetMs === 0 || isZeroTime(time)) return time
    const localMs = toUnixMs(time)
    const offsetBefore = this.#offsetMs(localMs - dayMs)
    const isBefore = this.#offsetMs(localMs - offsetBefore) === offsetBefore
    return atUnixMs(time, localMs - (isBefore ? offsetBefore : this.#offsetMs(localMs + dayMs)))
  }

  #offsetMs(unixMs: number): number {
    if (this.#fixedOffsetMs !== undefined) return this.#fixedOffsetMs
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
