import { decodeProfile, encodeProfile } from '@stratakv/profiler/stacks'
import { expect, it } from 'vitest'
import type { ProfileEntry } from '../../src/profile.ts'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { timesOf } from '../../src/stacks/profile-merge.ts'
import { mergeTimeRange } from '../../src/store/stored-merge.ts'

const minute = 60_000
const sampleType = { type: 'value', unit: 'count' }

/** A store with a profile for each value, a minute apart. `undefined`: the data is missing. */
async function profilesOf(kind: 'cpu' | 'heap', values: readonly (number | undefined)[]) {
  const durationMs = kind === 'cpu' ? minute : 0
  const files = await Promise.all(
    values.map(async (value, at) => {
      if (value === undefined) return undefined
      const builder = new ProfileBuilder([sampleType])
      builder.add(builder.stack(0, builder.frame({ name: 'main', file: 'a.js', line: 1 })), [value])
      return encodeProfile(builder.build({ unixMs: at * minute, durationMs }, { sampleType, amount: 1 }))
    }),
  )
  const entries = files.map(
    (_, at): ProfileEntry => ({
      kind,
      thread: 'main',
      unixMs: at * minute,
      durationMs,
      state: 'finished',
      byteCount: 1,
    }),
  )
  return {
    list: async ({ to = 0 } = {}) => entries.filter(({ unixMs }) => unixMs < to),
    read: async ({ unixMs }: Pick<ProfileEntry, 'unixMs'>) => files[unixMs / minute],
  }
}

it('sums CPU time and skips missing profiles', async () => {
  const profiles = await profilesOf('cpu', [100, 1, undefined, 2, 100])
  const merged = await mergeTimeRange(profiles, { from: minute, to: 4 * minute, kind: 'cpu' })
  const profile = await decodeProfile(merged!)
  expect(profile.sample.map(({ value }) => value)).toEqual([[3]])
  expect(timesOf(profile)).toEqual({ unixMs: minute, durationMs: 2 * minute })
})

it('averages heap snapshots', async () => {
  const profiles = await profilesOf('heap', [100, 10, 20, 60])
  const merged = await mergeTimeRange(profiles, { from: minute, to: 4 * minute, kind: 'heap' })
  expect((await decodeProfile(merged!)).sample.map(({ value }) => value)).toEqual([[30]])
})

it('returns nothing for a time range without profiles', async () => {
  const profiles = await profilesOf('cpu', [undefined])
  expect(await mergeTimeRange(profiles, { from: 0, to: minute, kind: 'cpu' })).toBeUndefined()
  expect(await mergeTimeRange(profiles, { from: 5 * minute, to: 6 * minute, kind: 'cpu' })).toBeUndefined()
})
