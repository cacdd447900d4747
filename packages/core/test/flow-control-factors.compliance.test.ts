import type { FlowControlFactors } from '@stratakv/core'
import { flowControlFactorsCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'

// Tests the suite itself with a simple two-tree engine that compacts one file per idle period.
flowControlFactorsCompliance(
  { describe, it, expect },
  {
    create() {
      const state = { files: 0, deletions: 0, closed: false }
      const signals: FlowControlFactors = {
        stallThresholds: { level0Files: { slow: 8, stop: 12 }, pendingCompactionBytes: { slow: 100, stop: 100 } },
        backlogs() {
          if (state.closed) return []
          const nothing = { immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
          const pendingCompactionBytes = state.files < 4 ? 0 : state.files * 1000
          return [
            { ...nothing, columnFamilies: ['raft', 'lock'] },
            { ...nothing, columnFamilies: ['default', 'write'], level0Files: state.files, pendingCompactionBytes },
          ]
        },
        get rangeDeletionCount() {
          return state.deletions
        },
      }
      const deleteRange = async (fails: boolean): Promise<void> => {
        if (state.closed) throw new Error('closed')
        state.deletions++
        await undefined
        state.deletions--
        if (fails) throw new Error('the disk is full')
      }
      return {
        signals,
        deleteRange: () => deleteRange(false),
        deleteRangeWithFault: () => deleteRange(true),
        load: {
          write: () => {
            state.files++
          },
          idle: () => {
            state.files--
          },
        },
        close: () => {
          state.closed = true
        },
      }
    },
  },
)
