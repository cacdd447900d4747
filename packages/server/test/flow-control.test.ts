import { noTelemetry, ServerIsBusyError } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, type ScriptedFlowSignals, scriptedFlowSignals } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-scheduler'
import { type ComposedNode, ConfigValueError, completeConfig, composeNode, type Logger } from '@stratakv/server'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createFlowControlHandler } from '../src/flow-http.ts'
import { bytes } from './support/test-node.ts'

const stallThresholds = { level0Files: { slow: 8, stop: 12 } }
let clock: SimulatedClock
let signals: ScriptedFlowSignals
let lines: string[]
let node: ComposedNode
let close: () => Promise<void>

beforeEach(async () => {
  clock = simulatedClock()
  const random = seededRandom(1)
  signals = scriptedFlowSignals({ trees: [['default', 'lock', 'write', 'raft']], stallThresholds })
  lines = []
  const log = (message: string) => void lines.push(message)
  const logger: Logger = { debug: log, info: log, warn: log, error: log }
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const engine = Object.assign(createMemoryEngine(), { flowSignals: signals })
  // A record cache would hide that a write happens.
  node = await composeNode({ engine, placementDriver, clock, random, logger }, completeConfig({}))
  close = async () => {
    const closed = node.close()
    await clock.settle(closed, 60_000)
    await placementDriver.close()
  }
})
afterEach(() => close())

async function report(): Promise<Record<string, unknown> & { steps: Record<string, unknown>[] }> {
  const request = { method: 'GET', path: '/flow-control', query: new URLSearchParams(), body: '' }
  const response = await createFlowControlHandler(node.flowControl?.controller)(request)
  return JSON.parse(String(response!.body))
}

async function put(value: number): Promise<void> {
  const { region } = node.regions.map((each) => ({ region: each }))[0]!
  const context = { kv: { regionId: region.id } }
  await clock.settle(node.storage.raw.put({ context, key: bytes('k'), value: new Uint8Array(value) }), 60_000)
}

describe('flow control of a node', () => {
  it('throttles writes when compaction falls behind, and reports why', async () => {
    await put(100)
    expect(await report()).toMatchObject({ policy: 'adaptive', bytes_per_second: null, steps: [] })

    signals.setBacklog('default', { level0Files: 11 })
    await clock.advance(200)
    expect(await report()).toMatchObject({
      bytes_per_second: expect.any(Number),
      backlogs: [{ level0_files: 11, column_families: ['default', 'lock', 'write', 'raft'] }],
      steps: [{ action: 'begin', cause: expect.stringContaining('11 files at level 0'), column_family: 'default' }],
    })
    expect(lines.at(-1)).toMatch(/throttling writes/)
    await put(2_000_000)
    await expect(put(1)).rejects.toThrow(ServerIsBusyError)

    signals.setBacklog('default', { level0Files: 0 })
    await clock.advance(25_000)
    expect(lines.at(-1)).toMatch(/write throttling ended/)
    await put(100)
  })

  it('applies new thresholds and a new policy while throttling', async () => {
    await put(100)
    signals.setBacklog('default', { level0Files: 11 })
    await clock.advance(200)
    expect(node.flowControl!.controller.limits.bytesPerSecond).toBeLessThan(Number.POSITIVE_INFINITY)
    await node.liveConfig.change({ 'storage.flow-control.policy': 'tikv-6.1' })
    expect(await report()).toMatchObject({ policy: 'tikv-6.1', bytes_per_second: null })
    expect(lines.filter((line) => line.includes('l0-files-threshold lowered from 20 to 6'))).toHaveLength(1)
    await node.liveConfig.change({ 'storage.flow-control.enable': false })
    expect(await report()).toMatchObject({ policy: null, bytes_per_second: null })
    expect((await report()).steps.at(-1)).toMatchObject({ action: 'end', cause: 'the policy is now tikv-6.1' })
    await clock.advance(11_000)
    expect(lines.at(-1)).toMatch(/write throttling ended/)
  })

  it('rejects contradictory thresholds, at startup and online', async () => {
    const soft = 'storage.flow-control.soft-pending-compaction-bytes-limit'
    expect(() => completeConfig({ [soft]: 2 ** 41 })).toThrow(ConfigValueError)
    expect(() => completeConfig({ [soft]: 2 ** 41 })).toThrow(
      `configuration key ${soft}: expected at most the value of`,
    )
    expect(() => completeConfig({ 'storage.flow-control.l0-files-threshold': 0 })).toThrow(/from 1 to/)
    expect(() => completeConfig({ 'storage.flow-control.memtables-threshold': -1 })).toThrow(/from 1 to/)
    await expect(node.liveConfig.change({ [soft]: '2TiB' })).rejects.toThrow(soft)
  })
})
