import { noTelemetry } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { defaultConfig, LiveConfig, silentLogger } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { openNodeProfiler } from '../src/node-profiler.ts'

function open(config: LiveConfig) {
  const clock = simulatedClock({ unixMs: Date.UTC(2026, 11, 23, 3, 12) })
  const random = seededRandom(1)
  const fs = createMemoryDisk({ random })
  const logger = { ...silentLogger(), warn: (message: string) => expect(message).toBe('') }
  const deps = { fs, clock, random, telemetry: noTelemetry(), logger, config, describeActivity: () => 'regions 1\n' }
  return { clock, fs, profiler: openNodeProfiler(deps, '/data/profiles') }
}

it('starts automatically after the node, and applies config changes', async () => {
  const config = new LiveConfig(defaultConfig())
  const { clock, fs, profiler } = open(config)
  await clock.advance(2999)
  expect(await fs.stat('/data/profiles')).toBeUndefined()
  await clock.advance(1)
  const { profiles } = await profiler.get()
  await clock.advance(57_000)
  await config.change({ 'continuous-profiling.enable': false })
  await clock.advance(600_000)
  await profiler.close()
  expect(profiles.list({ kind: 'cpu' })).toMatchObject([{ durationMs: 57_000, state: 'finished', thread: 'main' }])
  expect(await fs.stat('/data/profiles/recent/2026-12-23T03/data')).toBeDefined()
  clock.assertIdle()
})

it('stays idle while disabled, until it is enabled', async () => {
  const config = new LiveConfig({ ...defaultConfig(), 'continuous-profiling.enable': false })
  const { clock, fs, profiler } = open(config)
  await clock.advance(60_000)
  expect(await fs.stat('/data/profiles')).toBeUndefined()
  await config.change({ 'continuous-profiling.enable': true })
  await profiler.get()
  await profiler.close()
  expect(await fs.stat('/data/profiles')).toBeDefined()
  await expect(profiler.get()).rejects.toThrow('profiler is closed')
  clock.assertIdle()
})
