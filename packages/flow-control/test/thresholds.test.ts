import { GiB } from '@stratakv/core'
import { FlowThresholdError } from '@stratakv/flow-control'
import { thresholdsBelowWriteStall } from '@stratakv/flow-control/internal'
import { describe, expect, it } from 'vitest'
import { defaultFlowThresholds, flowThresholds } from '../src/thresholds.ts'

describe('flow thresholds', () => {
  it('are those of TiKV by default', () => {
    expect(flowThresholds()).toEqual({
      memtablesThreshold: 5,
      l0FilesThreshold: 20,
      softPendingCompactionBytesLimit: GiB(192),
      hardPendingCompactionBytesLimit: GiB(1024),
    })
  })

  it.each([
    [{ memtablesThreshold: 0 }, 'memtables-threshold', 'an integer of at least 1'],
    [{ l0FilesThreshold: -1 }, 'l0-files-threshold', 'an integer of at least 1'],
    [{ softPendingCompactionBytesLimit: 0 }, 'soft-pending-compaction-bytes-limit', 'an integer of at least 1'],
    [{ hardPendingCompactionBytesLimit: Number.NaN }, 'hard-pending-compaction-bytes-limit', 'an integer'],
    [
      { softPendingCompactionBytesLimit: 11, hardPendingCompactionBytesLimit: 10 },
      'soft-pending-compaction-bytes-limit',
      'at most storage.flow-control.hard-pending-compaction-bytes-limit (10)',
    ],
  ])('reject %j', (given, name, expected) => {
    const assertion = expect(() => flowThresholds(given))
    assertion.toThrow(FlowThresholdError)
    const key = `storage.flow-control.${name}`
    const value = Object.values(given)[0]
    assertion.toThrow(expect.objectContaining({ key, value, expected: expect.stringContaining(expected) }))
    assertion.toThrow(`${key} must be ${expected}`)
  })

  it('are unchanged if the engine has no write stalls', () => {
    expect(thresholdsBelowWriteStall({}, {})).toEqual({ thresholds: defaultFlowThresholds, notes: [] })
    const later = { level0Files: { slow: 40, stop: 50 } }
    expect(thresholdsBelowWriteStall({}, later)).toEqual({ thresholds: defaultFlowThresholds, notes: [] })
  })

  it("are lowered below LevelDB's stall threshold, with a note", () => {
    expect(thresholdsBelowWriteStall({}, { level0Files: { slow: 8, stop: 12 } })).toEqual({
      thresholds: { ...defaultFlowThresholds, l0FilesThreshold: (3 / 4) * 8 },
      notes: [
        'storage.flow-control.l0-files-threshold lowered from 20 to 6, because the engine slows down writes at 8',
      ],
    })
  })

  it("are lowered below RocksDB's thresholds: the soft limit by its slowdown trigger, the hard limit by its stop trigger", () => {
    const { thresholds, notes } = thresholdsBelowWriteStall(
      {},
      { immutableMemtables: { slow: 1, stop: 2 }, pendingCompactionBytes: { slow: GiB(64), stop: GiB(256) } },
    )
    expect(thresholds).toEqual({
      ...defaultFlowThresholds,
      memtablesThreshold: 1,
      softPendingCompactionBytesLimit: (3 / 4) * GiB(64),
      hardPendingCompactionBytesLimit: (3 / 4) * GiB(256),
    })
    expect(notes).toHaveLength(3)
    expect(notes[2]).toBe(
      'storage.flow-control.hard-pending-compaction-bytes-limit lowered from 1 TiB to 192 GiB, because the engine stops writes at 256 GiB',
    )
  })
})
