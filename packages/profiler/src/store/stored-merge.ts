import type { MergeQuery, ProfileEntry, Profiles } from '../profile.ts'
import { decodeProfile, encodeChunks } from '../stacks/profile-codec.ts'
import { ProfileMerger } from '../stacks/profile-merge.ts'
import { coveringProfiles, snapshotProfiles } from '../stacks/profile-selection.ts'

/**
 * Merges stored profiles one at a time, yielding to the event loop while each is read and decompressed.
 *
 * @returns the merger and `count`, the number of readable profiles. If `count` is 0, the merger has no result.
 */
export async function mergeStoredProfiles(
  profiles: Pick<Profiles, 'read'>,
  entries: readonly ProfileEntry[],
): Promise<{ readonly merger: ProfileMerger; readonly count: number }> {
  const merger = new ProfileMerger()
  let count = 0
  for (const entry of entries) {
    const data = entry.state === 'finished' ? await profiles.read(entry) : undefined
    if (data === undefined) continue
    merger.add(await decodeProfile(data))
    count++
  }
  return { merger, count }
}

/**
 * Duration of an hourly aggregate. An aggregate that overlaps the requested range can start up to this long before the
 * range.
 */
const hourMs = 3_600_000

/** Implements {@link Profiles.covering}. */
export async function coveringEntries(
  profiles: Pick<Profiles, 'list'>,
  { from, to, kind, thread }: MergeQuery,
): Promise<readonly ProfileEntry[]> {
  const entries = await profiles.list({ from: Math.max(0, from - hourMs), to, kind, ...(thread && { thread }) })
  const range = { fromMs: from, toMs: to }
  if (kind === 'heap') return snapshotProfiles(entries, range)
  const processes = new Set(entries.map(({ process }) => process))
  const entriesOf = (process: number | undefined) => entries.filter((entry) => entry.process === process)
  return [...processes].flatMap((process) => coveringProfiles(entriesOf(process), range))
}

/** Implements {@link Profiles.merged}. */
export async function mergeTimeRange(
  profiles: Pick<Profiles, 'list' | 'read'>,
  query: MergeQuery,
): Promise<Uint8Array | undefined> {
  const { merger, count } = await mergeStoredProfiles(profiles, await coveringEntries(profiles, query))
  // Heap snapshots are averaged rather than summed.
  return count === 0 ? undefined : encodeChunks(merger.chunks(query.kind === 'cpu' ? 1 : count))
}
