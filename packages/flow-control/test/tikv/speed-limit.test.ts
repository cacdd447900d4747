import { KiB, MiB } from '@stratakv/core'
import { tikvPolicy } from '@stratakv/flow-control'
import { describe, expect, it } from 'vitest'
import { defaultFlowThresholds } from '../../src/thresholds.ts'
import { actionNames, ObservedEngine } from '../support/observed-engine.ts'

const unlimited = Number.POSITIVE_INFINITY
/** Each flush or compaction that leaves more files at level 0 than the threshold, by default 20, lowers the limit. */
const slowdownFactor = 0.8

/** Clients have written this much per second, and the backlog was low. */
function busyEngine({ bytesPerSecond = MiB(10), policy = tikvPolicy() } = {}): ObservedEngine {
  const engine = new ObservedEngine(policy)
  engine.wait(1000, bytesPerSecond)
  engine.flush(0)
  return engine
}

describe('the speed limit of tikv-6.1', () => {
  it('is off at first', () => {
    const engine = new ObservedEngine(tikvPolicy())
    expect(engine.wait(100, 1000)).toEqual({ limits: { bytesPerSecond: unlimited, discardRatio: 0 }, actions: [] })
  })

  it('follows the average of waiting memtables', () => {
    const engine = new ObservedEngine(tikvPolicy({ l0FilesThreshold: 1000 }))
    engine.wait(1000, 2000_000)
    // Left over from before the start.
    expect(actionNames(engine.flush(8))).toEqual([])
    expect(actionNames(engine.flush(1))).toEqual([])
    // The average of 8, 1 and 6 is at the threshold of 5, but not above it.
    expect(actionNames(engine.flush(6))).toEqual([])
    expect(engine.flush(6)).toEqual({
      limits: { bytesPerSecond: 2000_000, discardRatio: 0 },
      actions: [
        {
          action: 'memtable_init',
          cause: 'immutable memtables: 6 now, 6 before, 5.25 on average, threshold 5',
          cf: 'default',
        },
      ],
    })
    const { limits, actions } = engine.flush(1)
    expect(limits.bytesPerSecond).toBe(unlimited)
    expect(actions).toEqual([
      { action: 'release', cause: 'immutable memtables: 1 now, 6 before, 4.4 on average, threshold 5', cf: 'default' },
    ])
  })

  it('follows the files at level 0', () => {
    const engine = new ObservedEngine(tikvPolicy())
    engine.wait(1000, MiB(10))
    // Left over from before the start.
    expect(actionNames(engine.setBacklog({ level0Files: 30 }))).toEqual([])
    expect(actionNames(engine.setBacklog({ level0Files: 10 }))).toEqual([])
    expect(engine.setBacklog({ level0Files: 30 })).toEqual({
      limits: { bytesPerSecond: MiB(10), discardRatio: 0 },
      actions: [{ action: 'init', cause: '30 files at level 0, more than 20', cf: 'default' }],
    })
    const lower = engine.setBacklog({ level0Files: 21 })
    expect(lower.limits.bytesPerSecond).toBe(MiB(10) * slowdownFactor)
    expect(actionNames(lower)).toEqual(['down'])
    expect(engine.setBacklog({ level0Files: 20 })).toEqual({
      limits: { bytesPerSecond: unlimited, discardRatio: 0 },
      actions: [{ action: 'release', cause: '20 files at level 0, not more than 20', cf: 'default' }],
    })
    // The next limit begins a quarter above the last one.
    expect(engine.setBacklog({ level0Files: 21 }).limits.bytesPerSecond).toBe(MiB(10))
  })

  it('moves by 1 MiB/s with the memtables while files at level 0 limit, and goes back', () => {
    const engine = busyEngine({ policy: tikvPolicy({ memtablesThreshold: 2 }) })
    expect(engine.setBacklog({ level0Files: 100 }).limits.bytesPerSecond).toBe(MiB(10))
    // Each flush is one of level 0 too, and takes a fifth away after the step.
    const first = engine.flush(9)
    expect(first.actions.map(({ cause }) => cause)).toEqual([
      'immutable memtables: 9 now, 0 before, 3 on average, threshold 2',
      '101 files at level 0, more than 20',
    ])
    const afterFirst = (MiB(10) - MiB(1)) * slowdownFactor
    expect(first.limits.bytesPerSecond).toBe(afterFirst)

    // As many memtables as before: no step.
    const afterSecond = afterFirst * slowdownFactor
    expect(engine.flush(9).limits.bytesPerSecond).toBeCloseTo(afterSecond)

    const back = engine.flush(1)
    expect(actionNames(back)).toEqual(['up', 'down'])
    expect(back.limits.bytesPerSecond).toBeCloseTo((afterSecond + MiB(1)) * slowdownFactor)
  })

  it('stays off without a measured flow of writes', () => {
    const engine = busyEngine({ bytesPerSecond: 0 })
    expect(engine.setBacklog({ level0Files: 30 })).toEqual({
      limits: { bytesPerSecond: unlimited, discardRatio: 0 },
      actions: [],
    })
  })

  it('never goes below 16 KiB/s', () => {
    const engine = busyEngine({ bytesPerSecond: KiB(20) })
    const speeds = [30, 31, 32, 33].map((level0Files) => engine.setBacklog({ level0Files }).limits.bytesPerSecond)
    expect(speeds).toEqual([KiB(20), KiB(16), KiB(16), KiB(16)])
  })

  it('comes back after a limit that was nearly the highest', () => {
    const engine = busyEngine({ bytesPerSecond: MiB(190) })
    expect(actionNames(engine.setBacklog({ level0Files: 30 }))).toEqual(['init'])
    expect(actionNames(engine.setBacklog({ level0Files: 1 }))).toEqual(['release'])
    // A quarter above the last limit would exceed the highest one.
    const highestLimit = MiB(200)
    expect(engine.setBacklog({ level0Files: 30 }).limits.bytesPerSecond).toBe(highestLimit)
  })

  it('switches to another tree only if that has many more files', () => {
    const engine = new ObservedEngine(tikvPolicy(), 'default', 'write')
    engine.wait(1000, MiB(10))
    for (const cf of ['default', 'write'] as const) engine.flush(0, cf)
    engine.setBacklog({ level0Files: 25 })
    const marginFiles = 4
    expect(actionNames(engine.setBacklog({ level0Files: 25 + marginFiles }, 'write'))).toEqual([])
    const { actions } = engine.setBacklog({ level0Files: 25 + marginFiles + 1 }, 'write')
    expect(actions).toEqual([
      {
        action: 'change_throttle_cf',
        cause: '30 files at level 0, more than the recent maximum of 25 in CF default',
        cf: 'write',
      },
      { action: 'down', cause: '30 files at level 0, more than 20', cf: 'write' },
    ])

    // Only the tree that has taken over can release the limit.
    expect(actionNames(engine.setBacklog({ level0Files: 1 }))).toEqual([])
    expect(actionNames(engine.setBacklog({ level0Files: 1 }, 'write'))).toEqual(['release'])
  })

  it('does not start after a restart with a backlog, until the backlog grows', () => {
    const engine = new ObservedEngine(tikvPolicy())
    engine.setBacklog({ level0Files: 40, immutableMemtables: 8 })
    engine.wait(1000, MiB(1))
    for (const level0Files of [39, 40, 41]) expect(actionNames(engine.setBacklog({ level0Files }))).toEqual([])
    expect(actionNames(engine.setBacklog({ level0Files: 46 }))).toEqual(['init'])
  })

  it('obeys thresholds that are replaced while it is on', () => {
    const policy = tikvPolicy()
    const engine = busyEngine({ policy })
    expect(actionNames(engine.setBacklog({ level0Files: 30 }))).toEqual(['init'])
    policy.thresholds = { ...defaultFlowThresholds, l0FilesThreshold: 50 }
    expect(engine.setBacklog({ level0Files: 31 }).actions).toEqual([
      { action: 'release', cause: '31 files at level 0, not more than 50', cf: 'default' },
    ])
    policy.thresholds = { ...defaultFlowThresholds, l0FilesThreshold: 10 }
    expect(actionNames(engine.setBacklog({ level0Files: 30 }))).toEqual(['init'])
    expect(() => Object.assign(policy, { thresholds: { ...defaultFlowThresholds, l0FilesThreshold: 0 } })).toThrow(
      'l0-files-threshold',
    )
    // The invalid thresholds have left the previous ones in force.
    expect(actionNames(engine.setBacklog({ level0Files: 11 }))).toEqual(['down'])
  })

  it('ends when the engine is idle and the backlog is below the thresholds', () => {
    const policy = tikvPolicy()
    const engine = busyEngine({ policy })
    engine.setBacklog({ level0Files: 30 })
    expect(actionNames(engine.wait(60_000))).toEqual([])
    policy.thresholds = { ...defaultFlowThresholds, l0FilesThreshold: 30 }
    expect(engine.wait(100)).toEqual({
      limits: { bytesPerSecond: unlimited, discardRatio: 0 },
      actions: [
        {
          action: 'release',
          cause: 'no backlog is above its threshold, and the engine has not flushed or compacted for 10 s',
          cf: 'default',
        },
      ],
    })
  })
})
