import { describe, expect, it } from 'vitest'
import {
  coveringProfiles,
  maxIntervals,
  type SelectableProfile,
  snapshotProfiles,
} from '../../src/stacks/profile-selection.ts'

const minute = 60_000
const hour = 60 * minute
const now = 1000 * hour

function entry(unixMs: number, more: Partial<SelectableProfile> = {}): SelectableProfile {
  return { thread: 'main', unixMs, durationMs: minute, state: 'finished', ...more }
}

const minutes = (from: number, count: number) => Array.from({ length: count }, (_, at) => entry(from + at * minute))

describe('the profiles selected for a time range', () => {
  const merged = (from: number) => entry(from, { durationMs: hour })
  const begins = (entries: readonly SelectableProfile[]) =>
    entries.map(({ unixMs, durationMs }) => [(unixMs - now) / minute, durationMs / minute])

  it('cover it without overlap: aggregates for whole hours, minutes for the rest', () => {
    const entries = [merged(now), ...minutes(now, 60), merged(now + hour), ...minutes(now + hour, 60)]
    expect(begins(coveringProfiles(entries, { fromMs: now, toMs: now + hour + 2 * minute }))).toEqual([
      [0, 60],
      [60, 1],
      [61, 1],
    ])
    expect(begins(coveringProfiles(entries, { fromMs: now + 1, toMs: now + 2 }))).toEqual([[0, 1]])
  })

  it('are the hourly aggregate when its minutes were deleted', () => {
    expect(begins(coveringProfiles([merged(now)], { fromMs: now + minute, toMs: now + 2 * minute }))).toEqual([[0, 60]])
    const flush = entry(now + minute, { thread: 'flush' })
    expect(coveringProfiles([merged(now), flush], { fromMs: now + minute, toMs: now + 2 * minute })).toHaveLength(2)
  })

  it('exclude entries without data, and are downsampled for a long range', () => {
    const failed = entry(now, { state: 'failed' })
    expect(coveringProfiles([failed], { fromMs: now, toMs: now + minute })).toEqual([])
    const many = minutes(now + 1, 400).flatMap((each) => [each, { ...each, thread: 'flush' }])
    const left = coveringProfiles(many, { fromMs: now, toMs: now + 400 * minute })
    expect(left.length / 2).toBeLessThanOrEqual(maxIntervals)
    expect(left.filter(({ thread }) => thread === 'flush')).toHaveLength(left.length / 2)
  })

  it('are the preceding snapshot when the range has no heap snapshot', () => {
    const snapshots = [now, now + minute, now + 2 * minute].map((at) => entry(at, { durationMs: 0 }))
    expect(begins(snapshotProfiles(snapshots, { fromMs: now + minute + 5, toMs: now + minute + 9 }))).toEqual([[1, 0]])
    expect(begins(snapshotProfiles(snapshots, { fromMs: now, toMs: now + 2 * minute }))).toEqual([
      [0, 0],
      [1, 0],
    ])
    expect(snapshotProfiles([], { fromMs: now, toMs: now + 1 })).toEqual([])
  })
})
