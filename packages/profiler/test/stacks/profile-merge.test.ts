import { decodeProfile, encodeProfile, mergeProfiles, type Profile } from '@stratakv/profiler/stacks'
import { describe, expect, it } from 'vitest'
import { type Labels, ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { framesOf, timesOf } from '../../src/stacks/profile-merge.ts'

const cpu = { type: 'cpu', unit: 'nanoseconds' }
const wall = { type: 'wall', unit: 'nanoseconds' }

interface Part {
  /** Names of functions, the outermost first. */
  readonly stack: readonly string[]
  readonly values: readonly number[]
  readonly labels?: Labels
}

function profileOf(
  parts: readonly Part[],
  { unixMs = 1000, durationMs = 10, meanings: sampleTypes = [cpu] } = {},
): Profile {
  const builder = new ProfileBuilder(sampleTypes)
  for (const { stack, values, labels } of parts) {
    const id = stack.reduce((caller, name) => builder.stack(caller, builder.frame({ name, file: 'a.js', line: 3 })), 0)
    builder.add(id, values, labels)
  }
  return builder.build({ unixMs, durationMs }, { sampleType: cpu, amount: 10_101_010 })
}

/** One line per sample, sorted: its stack, its labels and its values. */
function textOf(profile: Profile): string[] {
  const frames = framesOf(profile)
  const { strings } = profile.stringTable
  return profile.sample
    .map(({ locationId, label, value }) => {
      const names = locationId.toReversed().flatMap((id) => frames.get(Number(id))!.map(({ name }) => name))
      const labels = label.map(({ key, str }) => ` ${strings[Number(key)]}=${strings[Number(str)]}`)
      return `${names.join(';')}${labels.join('')} ${value.join(' ')}`
    })
    .sort()
}

describe('mergeProfiles', () => {
  it('adds the values of stacks that are the same, and keeps the others', () => {
    const first = profileOf([
      { stack: ['main', 'read'], values: [1] },
      { stack: ['main'], values: [2] },
    ])
    // The same functions have different IDs here.
    const second = profileOf([
      { stack: ['other'], values: [4] },
      { stack: ['main', 'read'], values: [8] },
    ])
    expect(textOf(mergeProfiles([first, second]))).toEqual(['main 2', 'main;read 9', 'other 4'])
  })

  it('keeps samples with different labels apart', () => {
    const flush = profileOf([{ stack: ['main'], values: [1], labels: { thread: 'flush' } }])
    const main = profileOf([{ stack: ['main'], values: [2] }])
    expect(textOf(mergeProfiles([flush, main, flush]))).toEqual(['main 2', 'main thread=flush 2'])
  })

  it('matches values by sample type and treats missing ones as 0', () => {
    const both = profileOf([{ stack: ['main'], values: [1, 10] }], { meanings: [cpu, wall] })
    const turned = profileOf([{ stack: ['main'], values: [20, 2] }], { meanings: [wall, cpu] })
    const one = profileOf([{ stack: ['main'], values: [4] }])
    expect(textOf(mergeProfiles([both, turned, one]))).toEqual(['main 7 30'])
  })

  it('has the covered duration, excluding gaps and overlaps', () => {
    const times = [
      { unixMs: 5000, durationMs: 100 },
      { unixMs: 1000, durationMs: 100 },
      { unixMs: 1050, durationMs: 100 },
    ]
    const merged = mergeProfiles(times.map((time) => profileOf([{ stack: ['main'], values: [1] }], time)))
    expect(timesOf(merged)).toEqual({ unixMs: 1000, durationMs: 250 })
    expect(merged.period).toBe(10_101_010)
  })

  it('returns the same result for a profile after an encode and decode round trip', async () => {
    const profile = profileOf([{ stack: ['main', 'größe'], values: [7], labels: { thread: 'flush' } }])
    const bytes = await encodeProfile(profile)
    expect([bytes[0], bytes[1]]).toEqual([0x1f, 0x8b])
    const read = await decodeProfile(bytes)
    expect(textOf(mergeProfiles([read]))).toEqual(['main;größe thread=flush 7'])
    expect(timesOf(read)).toEqual({ unixMs: 1000, durationMs: 10 })
    expect(textOf(await decodeProfile(profile.encode()))).toEqual(textOf(profile))
    await expect(decodeProfile(bytes.slice(0, 30))).rejects.toThrow()
  })
})
