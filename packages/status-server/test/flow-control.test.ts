import { type Logger, ServerIsBusyError } from '@stratakv/core'
import { createMemoryEngine, type ScriptedFlowControlFactors, scriptedFlowControlFactors } from '@stratakv/memory'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { simulatedParts } from '../../server/test/support/simulated-node.ts'
import { bytes } from '../../server/test/support/test-node.ts'
import { flowReport } from '../src/flow-http.ts'

const stallThresholds = { level0Files: { slow: 8, stop: 12 } }
let clock: SimulatedClock
let signals: ScriptedFlowControlFactors
let lines: string[]
let node: StorageNode

beforeEach(async () => {
  clock = simulatedClock()
  const random = seededRandom(1)
  signals = scriptedFlowControlFactors({ trees: [['default', 'lock', 'write', 'raft']], stallThresholds })
  lines = []
  const log = (message: string) => void lines.push(message)
  const logger: Logger = { debug: log, info: log, warn: log, error: log }
  const engine = Object.assign(createMemoryEngine(), { flowControlFactors: signals })
  const parts = { ...simulatedParts(clock, random), engine: () => engine }
  node = await StorageNode.open({ parts, logger, defaultApiVersion: 1, config: { 'storage.engine': 'memory' } })
})
afterEach(() => clock.settle(node.close(), 60_000))

const report = () => flowReport(node.store.flowController)

async function put(value: number): Promise<void> {
  const context = { kv: { regionId: node.store.regions[0]!.id } }
  await clock.settle(
    internalsOf(node.store).storage.raw.put({ context, key: bytes('k'), value: new Uint8Array(value) }),
    60_000,
  )
}

describe('flow control of a node', () => {
  it('throttles writes when compaction falls behind, and reports why', async () => {
    await put(100)
    expect(report()).toMatchObject({ policy: 'adaptive', bytes_per_second: null, steps: [] })

    signals.setBacklog('default', { level0Files: 11 })
    await clock.advance(200)
    expect(report()).toMatchObject({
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
    expect(node.store.flowController!.limits.bytesPerSecond).toBeLessThan(Number.POSITIVE_INFINITY)
    await node.changeConfig({ 'storage.flow-control.policy': 'tikv-6.1' })
    expect(report()).toMatchObject({ policy: 'tikv-6.1', bytes_per_second: null })
    expect(lines.filter((line) => line.includes('l0-files-threshold lowered from 20 to 6'))).toHaveLength(1)
    await node.changeConfig({ 'storage.flow-control.enable': false })
    expect(report()).toMatchObject({ policy: null, bytes_per_second: null })
    expect(report().steps.at(-1)).toMatchObject({ action: 'end', cause: 'the policy is now tikv-6.1' })
    await clock.advance(11_000)
    expect(lines.at(-1)).toMatch(/write throttling ended/)
  })
})
