/** The metadata needed to select among stored profiles. */
export interface SelectableProfile {
  readonly thread: string
  /** Start time in Unix milliseconds. */
  readonly unixMs: number
  /** 0 for a snapshot, and one hour for an hourly aggregate. */
  readonly durationMs: number
  readonly state: 'finished' | 'failed' | 'skipped'
}

/** A time range in Unix milliseconds, end exclusive. */
export interface ProfileRange {
  readonly fromMs: number
  readonly toMs: number
}

const hourMs = 3_600_000

/** Maximum number of one process's intervals that a query merges. Longer ranges are downsampled. */
export const maxIntervals = 180

/**
 * Selects the stored profiles that cover a time range without overlap. An hourly aggregate is selected instead of that
 * hour's individual profiles if the range contains the whole hour, or if the individual profiles have been deleted.
 *
 * @param entries `cpu` entries of one process; those without data are ignored
 */
export function coveringProfiles<Entry extends SelectableProfile>(
  entries: readonly Entry[],
  range: ProfileRange,
): Entry[] {
  const { fromMs, toMs } = range
  const finished = entries.filter(({ state }) => state === 'finished')
  const overlapping = finished.filter(({ unixMs, durationMs }) => unixMs < toMs && unixMs + durationMs > fromMs)
  const isHourlyAggregate = ({ durationMs }: Entry) => durationMs === hourMs
  const aggregates = overlapping.filter((hour) => {
    if (!isHourlyAggregate(hour)) return false
    const isContained = hour.unixMs >= fromMs && hour.unixMs + hourMs <= toMs
    return isContained || !overlapping.some((entry) => !isHourlyAggregate(entry) && isWithin(entry, hour))
  })
  const individual = overlapping.filter(
    (entry) => !isHourlyAggregate(entry) && !aggregates.some((hour) => isWithin(entry, hour)),
  )
  return downsample([...aggregates, ...individual])
}

/**
 * Selects the snapshot profiles, such as `heap`, in a time range. If there are none, selects the last snapshot before
 * the range.
 *
 * @param entries as for {@link coveringProfiles}, but of a snapshot kind
 */
export function snapshotProfiles<Entry extends SelectableProfile>(
  entries: readonly Entry[],
  range: ProfileRange,
): Entry[] {
  const { fromMs, toMs } = range
  const earlier = entries.filter(({ state, unixMs }) => state === 'finished' && unixMs < toMs)
  const within = earlier.filter(({ unixMs }) => unixMs >= fromMs)
  if (within.length > 0) return downsample(within)
  const last = Math.max(...earlier.map(({ unixMs }) => unixMs))
  return earlier.filter(({ unixMs }) => unixMs === last)
}

function isWithin(entry: SelectableProfile, hour: SelectableProfile): boolean {
  return entry.thread === hour.thread && entry.unixMs >= hour.unixMs && entry.unixMs < hour.unixMs + hourMs
}

/**
 * Keeps every n-th interval, with n chosen so that at most `maxIntervals` remain. All threads keep the same intervals.
 */
function downsample<Entry extends SelectableProfile>(entries: readonly Entry[]): Entry[] {
  const times = [...new Set(entries.map(({ unixMs }) => unixMs))].sort((left, right) => left - right)
  const step = Math.ceil(times.length / maxIntervals)
  const kept = new Set(times.filter((_, index) => index % step === 0))
  return entries.filter(({ unixMs }) => kept.has(unixMs))
}
