// @module-tag slow
import { silentLogger } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { type ConfigInput, StorageNode } from '@stratakv/server'
import { profiler } from '@stratakv/status-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { simulatedParts } from '../../../server/test/support/simulated-node.ts'

async function open(config: ConfigInput = {}) {
  const clock = simulatedClock({ unixMs: Date.UTC(2026, 11, 23, 3, 12) })
  const random = seededRandom(1)
  const fs = createMemoryDisk({ random }, { durable: true })
  const engine = createMemoryEngine()
  Object.defineProperty(engine, 'supports', { value: { ...engine.supports, durable: true } })
  const warnings: string[] = []
  const node = await StorageNode.open({
    dataDir: '/data',
    config,
    logger: { ...silentLogger(), warn: (message) => warnings.push(message) },
    parts: { ...simulatedParts(clock, random), fileSystem: () => fs, engine: () => engine },
    modules: [profiler()],
  })
  const close = async () => {
    await clock.settle(node.close(), 60_000)
    expect(warnings.filter((message) => message.includes('profile'))).toEqual([])
  }
  return { clock, fs, node, close, get: node.module(profiler()).get }
}

it('starts automatically after the node, and applies config changes', async () => {
  const { clock, fs, node, close, get } = await open()
  await node.changeConfig({ 'pessimistic-txn.pipelined': false })
  await clock.advance(2999)
  expect(await fs.stat('/data/profiles')).toBeUndefined()
  await clock.advance(1)
  const { profiles } = await get()
  await clock.advance(57_000)
  await node.changeConfig({ 'continuous-profiling.enable': false })
  await clock.advance(600_000)
  await close()
  expect(await profiles.list({ kind: 'cpu' })).toMatchObject([
    { durationMs: 57_000, state: 'finished', thread: 'main' },
  ])
  expect(await fs.stat('/data/profiles/recent/2026-12-23T03/data')).toBeDefined()
  clock.assertIdle()
})

it('stays idle while disabled, until it is enabled', async () => {
  const { clock, fs, node, close, get } = await open({ 'continuous-profiling.enable': false })
  await clock.advance(60_000)
  expect(await fs.stat('/data/profiles')).toBeUndefined()
  await node.changeConfig({ 'continuous-profiling.enable': true })
  await get()
  await close()
  expect(await fs.stat('/data/profiles')).toBeDefined()
  await expect(get()).rejects.toThrow('profiler is closed')
  clock.assertIdle()
})
