import { ClosedError } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { type ProfilerOptions, startProfiler } from '@stratakv/profiler'
import { decodeProfile, type Profile } from '@stratakv/profiler/stacks'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { beginRecording } from '../src/cpu/cpu-sampler.ts'
import { framesOf, timesOf } from '../src/stacks/profile-merge.ts'

const minute = 60_000
const unixMs = Date.UTC(2026, 11, 23, 3, 12, 30)

/** Takes about a hundred milliseconds of CPU time. */
function burnInTest(): number {
  let sum = 0
  for (let round = 0; round < 60; round++) {
    sum += Array.from({ length: 10_000 }, (_, index) => (index * round) % 7919).sort((left, right) => left - right)[9]!
  }
  return sum
}

async function start(options: Partial<ProfilerOptions> = {}) {
  const onErrorChange = (reason: string | undefined) => expect(reason).toBeUndefined()
  const clock = simulatedClock({ unixMs })
  const fileSystem = createMemoryDisk({ random: seededRandom(1) })
  const profiler = await startProfiler(
    { fileSystem, clock, random: seededRandom(1), describeActivity: () => 'queue 7\n', onErrorChange },
    { directory: '/profiles', frequencyHz: 500, ...options },
  )
  return { clock, profiler }
}

/** Nanoseconds of `cpu` whose stacks have a function of this name. */
function cpuOf(profile: Profile, name: string): number {
  const frames = framesOf(profile)
  const has = (id: number | bigint) => frames.get(Number(id))!.some((frame) => frame.name === name)
  return profile.sample
    .filter(({ locationId }) => locationId.some(has))
    .reduce((sum, { value }) => sum + Number(value.at(-1)), 0)
}

describe('startProfiler', () => {
  it('keeps the profiles of two profilers with one directory apart', async () => {
    const deps = { fileSystem: createMemoryDisk({ random: seededRandom(1) }), clock: simulatedClock({ unixMs }) }
    const first = await startProfiler(deps, { directory: '/profiles' })
    const second = await startProfiler(deps, { directory: '/profiles' })
    await deps.clock.advance(10_000)
    await second.close()
    await first.close()
    expect((await first.profiles.list({ kind: 'cpu' })).map(({ process }) => process)).toEqual([undefined, 1])
  })

  it('stores a clock-aligned profile per minute, including the partial first and last minutes', async () => {
    const { clock, profiler } = await start()
    burnInTest()
    await clock.advance(30_000)
    await clock.advance(minute)
    await clock.advance(10_000)
    await profiler.close()
    const entries = await profiler.profiles.list({ kind: 'cpu' })
    const began = Date.UTC(2026, 11, 23, 3, 12)
    expect(entries.map((entry) => [entry.unixMs - began, entry.durationMs, entry.thread, entry.state])).toEqual([
      [2 * minute, 10_000, 'main', 'finished'],
      [minute, minute, 'main', 'finished'],
      [0, 30_000, 'main', 'finished'],
    ])
    const first = await decodeProfile((await profiler.profiles.read(entries[2]!))!)
    expect(timesOf(first)).toEqual({ unixMs: began, durationMs: 30_000 })
    expect(cpuOf(first, 'burnInTest')).toBeGreaterThan(0)
    expect(first.period).toBe(2_000_000)
    const last = await decodeProfile((await profiler.profiles.read(entries[0]!))!)
    expect(cpuOf(last, 'burnInTest')).toBe(0)
  })

  it('stores heap and activity once a minute', async () => {
    const { clock, profiler } = await start()
    await clock.advance(30_000 + minute)
    await profiler.close()
    const activity = await profiler.profiles.list({ kind: 'activity' })
    expect(activity).toHaveLength(2)
    expect(new TextDecoder().decode(await profiler.profiles.read(activity[0]!))).toMatch(
      /used_heap_size \d+[\s\S]*queue 7/,
    )
    const heap = await profiler.profiles.list({ kind: 'heap' })
    expect(heap).toHaveLength(2)
    const { sampleType, stringTable } = await decodeProfile((await profiler.profiles.read(heap[0]!))!)
    expect(sampleType.map(({ type }) => stringTable.strings[Number(type)])).toEqual(['inuse_objects', 'inuse_space'])
  })

  it('captures a profile on demand, even when continuous profiling is disabled', async () => {
    for (const isEnabled of [true, false]) {
      const { clock, profiler } = await start({ isEnabled })
      const capturing = profiler.capture('cpu', 2500)
      // Its sampler is opened first, which takes real time.
      const text = new TextDecoder().decode(await profiler.capture('activity', 0))
      expect(text).toContain('queue 7')
      await expect
        .poll(() => clock.pendingTimers().some(({ firesAt, armedAt }) => firesAt - armedAt === 1000))
        .toBe(true)
      burnInTest()
      await clock.advance(2500)
      const profile = await decodeProfile(await capturing)
      expect(timesOf(profile)).toEqual({ unixMs, durationMs: 2500 })
      expect(cpuOf(profile, 'burnInTest')).toBeGreaterThan(0)
      await profiler.close()
      expect(await profiler.profiles.list({ kind: 'cpu' })).toHaveLength(isEnabled ? 1 : 0)
    }
  })

  it('rejects more than 10 concurrent captures, because V8 would then record none', async () => {
    const { profiler } = await start()
    const captures = Array.from({ length: 10 }, () => profiler.capture('cpu', minute))
    const ended = Promise.allSettled(captures)
    await expect(profiler.capture('cpu', minute)).rejects.toHaveProperty('code', 'PROFILER_BUSY')
    await profiler.close()
    expect((await ended).map(({ status }) => status)).toEqual(Array(10).fill('rejected'))
  })

  it('omits the samples that V8 injects when other recordings start', async () => {
    const { clock, profiler } = await start({ isEnabled: false })
    const first = profiler.capture('cpu', 900)
    await expect.poll(() => clock.pendingTimers().length).toBe(1)
    const others = [profiler.capture('cpu', 900), profiler.capture('cpu', 900)]
    await expect.poll(() => clock.pendingTimers().length).toBe(3)
    await clock.advance(900)
    expect(cpuOf(await decodeProfile(await first), beginRecording.name)).toBe(0)
    await Promise.all(others)
    await profiler.close()
  })

  it('aborts a capture when its caller cancels or the profiler closes', async () => {
    const { clock, profiler } = await start()
    const gone = new AbortController()
    const first = profiler.capture('cpu', minute, gone.signal)
    gone.abort(new Error('the client has gone'))
    await expect(first).rejects.toThrow('the client has gone')
    const second = profiler.capture('cpu', minute)
    second.catch(() => {})
    await profiler.close()
    await expect(second).rejects.toThrow(ClosedError)
    await expect(profiler.capture('heap', 0)).rejects.toThrow(ClosedError)
    clock.assertIdle()
  })

  it('can be disabled and enabled at runtime', async () => {
    const { clock, profiler } = await start()
    await clock.advance(10_000)
    await profiler.adjust({ isEnabled: false })
    await clock.advance(5 * minute)
    await profiler.adjust({ isEnabled: true, intervalMs: 2 * minute })
    await clock.advance(2 * minute)
    await profiler.close()
    expect((await profiler.profiles.list({ kind: 'cpu' })).map(({ durationMs }) => durationMs)).toEqual([
      100_000, 20_000, 10_000,
    ])
    clock.assertIdle()
  })
})
