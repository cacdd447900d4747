import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { unlimitedAdmission } from '@stratakv/core'
import { createMemoryEngine, scriptedFlowControlFactors } from '@stratakv/memory'
import { type Parts, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { inMemory } from './support/composition.ts'
import { overriding } from './support/simulated-node.ts'

it("the part flowControl gets the engine's backlog", async () => {
  const flowControlFactors = scriptedFlowControlFactors()
  let given: unknown
  const parts: Parts = {
    engine: () => overriding(createMemoryEngine(), { flowControlFactors }),
    flowControl({ signals }) {
      given = signals
      return unlimitedAdmission()
    },
  }
  await using _node = await StorageNode.open({ config: inMemory, parts })
  expect(given).toBe(flowControlFactors)
})

it('a scheduler with a misspelled option is rejected', async () => {
  const scheduler = { name: 'mine', kind: 'leader', intervalMS: 5, plan: () => [] } as const
  await expect(StorageNode.open({ config: inMemory, schedulers: [scheduler] })).rejects.toThrow(
    'schedulers[0].intervalMS',
  )
})

it('a node does not load the parts and modules that it does not use', { tags: ['long'] }, async () => {
  const loader = new URL('../../../test/run-typescript.mjs', import.meta.url).href
  const args = [
    '--conditions=stratakv-source',
    '--import',
    loader,
    join(import.meta.dirname, 'child/loaded-packages.ts'),
  ]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  const optional = ['flow-control', 'raft-engine', 'pessimistic-lock', 'change-feed', 'file-io']
  const loaded = stdout
    .trim()
    .split('\n')
    .map((line) => optional.filter((name) => line.includes(name)))
  expect(loaded).toHaveLength(2)
  const [byMinimalNode, byDefaultNode] = loaded
  expect(byMinimalNode).toEqual([])
  expect(byDefaultNode, 'with the memory engine').toEqual(['pessimistic-lock', 'change-feed'])
})
