import type { ProfileEntry } from '../profile.ts'
import { encodeChunks } from '../stacks/profile-codec.ts'
import type { ProfileStore } from './profile-store.ts'
import { mergeStoredProfiles } from './stored-merge.ts'

export const hourMs = 3_600_000

/** Grace period after the end of an hour, during which workers may still deliver profiles for it. */
const gracePeriodMs = 5 * 60_000

/** A thread and an hour whose profiles can be merged. */
export interface ThreadHour {
  readonly thread: string
  /** Unix milliseconds. */
  readonly beginMs: number
}

/**
 * Returns the oldest elapsed hour that has `cpu` profiles and is not merged yet.
 *
 * @param now Unix milliseconds
 * @param last the most recently merged hour. Earlier hours are ignored: if their aggregate is missing, it was deleted
 * to save space.
 */
export function oldestMergeableHour(
  entries: readonly ProfileEntry[],
  now: number,
  last?: ThreadHour,
): ThreadHour | undefined {
  const hourOf = ({ thread, unixMs }: ProfileEntry) => ({ thread, beginMs: Math.floor(unixMs / hourMs) * hourMs })
  const isAfter = (left: ThreadHour, right: ThreadHour) =>
    left.beginMs > right.beginMs || (left.beginMs === right.beginMs && left.thread > right.thread)
  const keyOf = ({ thread, beginMs }: ThreadHour) => `${beginMs} ${thread}`
  const profiles = entries.filter(({ kind }) => kind === 'cpu')
  const merged = new Set(
    profiles.filter(({ durationMs }) => durationMs === hourMs).map((entry) => keyOf(hourOf(entry))),
  )
  return profiles
    .filter(({ durationMs, state }) => durationMs < hourMs && state === 'finished')
    .map(hourOf)
    .filter((hour) => hour.beginMs + hourMs + gracePeriodMs <= now && !merged.has(keyOf(hour)))
    .filter((hour) => last === undefined || isAfter(hour, last))
    .reduce<ThreadHour | undefined>(
      (first, hour) => (first === undefined || isAfter(first, hour) ? hour : first),
      undefined,
    )
}

/**
 * Merges the `cpu` profiles of one thread and hour into an aggregate with a longer retention. Handles one hour per
 * call, because many hours can be pending after a long downtime.
 *
 * @param now Unix milliseconds
 * @param last the previous result of this function
 * @returns the merged hour, or the `last` argument if there was nothing to merge
 */
export async function mergeOldestHour(
  store: ProfileStore,
  now: number,
  last?: ThreadHour,
): Promise<ThreadHour | undefined> {
  const entries = store.list({ kind: 'cpu', ...(last && { from: last.beginMs }) })
  const hour = oldestMergeableHour(entries, now, last)
  if (hour === undefined) return last

  const { thread, beginMs } = hour
  const { merger, count } = await mergeStoredProfiles(
    store,
    store.list({ kind: 'cpu', thread, from: beginMs, to: beginMs + hourMs }),
  )

  const entry = { kind: 'cpu', thread, unixMs: beginMs, durationMs: hourMs } as const
  // Store an entry even if no profile was readable. Otherwise the same hour would be retried forever.
  if (count === 0) {
    await store.put(
      { ...entry, state: 'failed', reason: 'none of the profiles of this hour could be read' },
      new Uint8Array(),
      'merged',
    )
  } else {
    await store.put({ ...entry, state: 'finished' }, await encodeChunks(merger.chunks()), 'merged')
  }
  return hour
}
