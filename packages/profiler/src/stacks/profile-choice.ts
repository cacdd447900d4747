import { checkArgument, is } from '@stratakv/core'

/** What a choice among stored profiles needs to know of each. */
export interface ChoosableProfile {
  readonly thread: string
  /** When it begins, Unix milliseconds. */
  readonly unixMs: number
  /** 0 for a profile of one moment. An hour for one that was merged from all profiles of the hour. */
  readonly durationMs: number
  readonly state: 'finished' | 'failed' | 'skipped'
}

/** A stretch of time in Unix milliseconds, without its end. */
export interface ProfileRange {
  readonly fromMs: number
  readonly toMs: number
}

const hourMs = 3_600_000

/** Profiles of one process that are added up at most. Of a longer time, single intervals are left out. */
export const maxIntervals = 180

const choosableProfileCheck = is.having<ChoosableProfile>({
  thread: is.string,
  unixMs: is.anyNumber,
  durationMs: is.anyNumber,
  state: is.oneOf('finished', 'failed', 'skipped'),
})
const entriesCheck = is.arrayOf(choosableProfileCheck)
const profileRangeCheck = is.object<ProfileRange>({ fromMs: is.anyNumber, toMs: is.anyNumber })

/**
 * Chooses the stored profiles that cover a stretch of time, each moment once. An hour's sum stands for its profiles when the whole hour is
 * wanted, or when they are no longer there. Pure.
 *
 * @param entries of one process and of kind `cpu`. Those without data are left out
 */
export function coveringProfiles<Entry extends ChoosableProfile>(
  entries: readonly Entry[],
  range: ProfileRange,
): Entry[] {
  checkArgument('entries', entries, entriesCheck)
  checkArgument('range', range, profileRangeCheck)
  const { fromMs, toMs } = range
  const found = entries.filter(({ state }) => state === 'finished')
  const overlapping = found.filter(({ unixMs, durationMs }) => unixMs < toMs && unixMs + durationMs > fromMs)
  const isHour = ({ durationMs }: Entry) => durationMs === hourMs
  const hours = overlapping.filter((hour) => {
    if (!isHour(hour)) return false
    const isWhole = hour.unixMs >= fromMs && hour.unixMs + hourMs <= toMs
    return isWhole || !overlapping.some((entry) => !isHour(entry) && isWithin(entry, hour))
  })
  const single = overlapping.filter((entry) => !isHour(entry) && !hours.some((hour) => isWithin(entry, hour)))
  return thinned([...hours, ...single])
}

/**
 * Chooses the profiles of single moments, such as those of kind `heap`, in a stretch of time. When the time has none, it is the last one
 * before.
 *
 * @param entries as for {@link coveringProfiles}, of another kind
 */
export function momentProfiles<Entry extends ChoosableProfile>(
  entries: readonly Entry[],
  range: ProfileRange,
): Entry[] {
  checkArgument('entries', entries, entriesCheck)
  checkArgument('range', range, profileRangeCheck)
  const { fromMs, toMs } = range
  const earlier = entries.filter(({ state, unixMs }) => state === 'finished' && unixMs < toMs)
  const within = earlier.filter(({ unixMs }) => unixMs >= fromMs)
  if (within.length > 0) return thinned(within)
  const last = Math.max(...earlier.map(({ unixMs }) => unixMs))
  return earlier.filter(({ unixMs }) => unixMs === last)
}

function isWithin(entry: ChoosableProfile, hour: ChoosableProfile): boolean {
  return entry.thread === hour.thread && entry.unixMs >= hour.unixMs && entry.unixMs < hour.unixMs + hourMs
}

/** Leaves intervals out at equal distances, so that no more than `maxIntervals` are left. All threads keep the same ones. */
function thinned<Entry extends ChoosableProfile>(entries: readonly Entry[]): Entry[] {
  const times = [...new Set(entries.map(({ unixMs }) => unixMs))].sort((left, right) => left - right)
  const step = Math.ceil(times.length / maxIntervals)
  const kept = new Set(times.filter((_, index) => index % step === 0))
  return entries.filter(({ unixMs }) => kept.has(unixMs))
}
