import { flowControlFactorsCompliance } from '@stratakv/core/compliance'
import { type ScriptedFlowControlFactorsOptions, scriptedFlowControlFactors } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'

const scripts: Record<string, ScriptedFlowControlFactorsOptions> = {
  'a tree for each column family': {},
  'one tree': {
    trees: [['default', 'lock', 'write', 'raft']],
    stallThresholds: { level0Files: { slow: 8, stop: 12 } },
  },
}

for (const [name, script] of Object.entries(scripts)) {
  describe(`scripted flow control factors, ${name}`, () => {
    flowControlFactorsCompliance(
      { describe, it, expect },
      {
        create() {
          const signals = scriptedFlowControlFactors(script)
          return {
            signals,
            async deleteRange() {
              signals.rangeDeletionCount++
              await undefined
              signals.rangeDeletionCount--
            },
            load: {
              write: () =>
                signals.setBacklog('write', { immutableMemtables: 1, level0Files: 9, pendingCompactionBytes: 1000 }),
              idle: () =>
                signals.setBacklog('write', { immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }),
            },
            close: () => signals.close(),
          }
        },
      },
    )
  })
}

it('changes only the given fields', () => {
  const signals = scriptedFlowControlFactors({ trees: [['raft'], ['default', 'lock', 'write']] })
  signals.setBacklog('lock', { level0Files: 7 })
  signals.setBacklog('write', { immutableMemtables: 2 })
  expect(signals.backlogs()).toMatchObject([
    { columnFamilies: ['raft'], immutableMemtables: 0, level0Files: 0 },
    { columnFamilies: ['default', 'lock', 'write'], immutableMemtables: 2, level0Files: 7, pendingCompactionBytes: 0 },
  ])
})

it('rejects trees that omit a column family', () => {
  expect(() => scriptedFlowControlFactors({ trees: [['default', 'write', 'raft']] })).toThrow('exactly one tree')
})
