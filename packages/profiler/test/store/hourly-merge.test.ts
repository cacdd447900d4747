import { MiB } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { decodeProfile, encodeProfile } from '@stratakv/profiler/stacks'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { ProfileEntry } from '../../src/profile.ts'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { timesOf } from '../../src/stacks/profile-merge.ts'
import { hourMs, mergeOldestHour, oldestMergeableHour } from '../../src/store/hourly-merge.ts'
import { ProfileStore } from '../../src/store/profile-store.ts'

const start = Date.UTC(2026, 11, 23, 3)
const minute = 60_000
const cpu: ProfileEntry = {
  kind: 'cpu',
  thread: 'main',
  unixMs: start,
  durationMs: minute,
  state: 'finished',
  byteCount: 1,
}

describe('oldestMergeableHour', () => {
  const flush: ProfileEntry = { ...cpu, thread: 'flush' }
  const later: ProfileEntry = { ...cpu, unixMs: start + hourMs + minute }

  it('waits briefly for worker profiles, and returns one thread at a time', () => {
    expect(oldestMergeableHour([cpu, flush, later], start + hourMs)).toBeUndefined()
    const first = oldestMergeableHour([later, cpu, flush], start + hourMs + 5 * minute)
    expect(first).toEqual({ thread: 'flush', beginMs: start })
    const second = oldestMergeableHour([later, cpu, flush], start + 3 * hourMs, first)
    expect(second).toEqual({ thread: 'main', beginMs: start })
    expect(oldestMergeableHour([later, cpu, flush], start + 3 * hourMs, second)).toEqual({
      thread: 'main',
      beginMs: start + hourMs,
    })
  })

  it('skips merged hours and hours without a finished profile', () => {
    const merged: ProfileEntry = { ...cpu, durationMs: hourMs }
    expect(oldestMergeableHour([merged, cpu], start + 3 * hourMs)).toBeUndefined()
    expect(oldestMergeableHour([{ ...cpu, state: 'skipped' }], start + 3 * hourMs)).toBeUndefined()
  })
})

describe('mergeOldestHour', () => {
  it('merges the profiles of an hour, and records a failure when none is readable', async () => {
    const fileSystem = createMemoryDisk({ random: seededRandom(1) })
    const clock = simulatedClock({ unixMs: start + 4 * hourMs })
    const limits = {
      recentRetentionMs: 72 * hourMs,
      mergedRetentionMs: 720 * hourMs,
      maxBytes: MiB(10),
      minFreeBytes: 0,
    }
    const onErrorChange = (reason: string | undefined) => expect(reason).toBeUndefined()
    const store = await ProfileStore.open({ fileSystem, clock, onErrorChange }, { directory: '/profiles', ...limits })
    const sampleType = { type: 'cpu', unit: 'nanoseconds' }
    for (const [at, value] of [1, 2, 4].entries()) {
      const builder = new ProfileBuilder([sampleType])
      builder.add(builder.stack(0, builder.frame({ name: 'main', file: 'a.js', line: 1 })), [value])
      const times = { unixMs: start + at * minute, durationMs: minute }
      const profile = builder.build(times, { sampleType, amount: 1 })
      await store.put({ ...cpu, ...times }, await encodeProfile(profile))
    }
    await store.put({ ...cpu, unixMs: start + hourMs }, Uint8Array.of(1))
    await fileSystem.remove('/profiles/recent/2026-12-23T04/data')
    const first = await mergeOldestHour(store, clock.unixMs())
    const whole = await decodeProfile((await store.read({ ...cpu, durationMs: hourMs }))!)
    expect(whole.sample.map(({ value }) => value)).toEqual([[7]])
    expect(timesOf(whole)).toEqual({ unixMs: start, durationMs: 3 * minute })
    const second = await mergeOldestHour(store, clock.unixMs(), first)
    const next = store.list({ from: start + hourMs })
    expect(next.find(({ durationMs }) => durationMs === hourMs)).toMatchObject({ state: 'failed' })
    expect(await mergeOldestHour(store, clock.unixMs(), second)).toBe(second)
  })
})
