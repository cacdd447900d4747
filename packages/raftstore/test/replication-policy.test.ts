import { KiB, MiB } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type ReplicationLimits, ReplicationPolicy } from '../src/health/replication-policy.ts'
import { acknowledgesInTime, isSnapshotUseful } from '../src/replica/leader-decisions.ts'

const intervalMs = 250
const idle = { bytesPerSecond: 0, delayMs: 0, regionBytes: [] as number[], isBehind: false }
const saturated = { bytesPerSecond: MiB(2), delayMs: 1500, regionBytes: [MiB(3)], isBehind: true }

function start() {
  const policy = new ReplicationPolicy({ minWindowBytes: KiB(256) })
  let now = 0
  const run = (ms: number, changes: Partial<typeof idle> = {}) => {
    const { bytesPerSecond, delayMs, ...backlog } = { ...idle, ...changes }
    let limits: ReplicationLimits | undefined
    for (const end = now + ms; now < end; ) {
      now += intervalMs
      limits = policy.observe({
        now,
        appliedBytes: (bytesPerSecond * intervalMs) / 1000,
        delayMs,
        backlog: () => backlog,
      })
    }
    return limits
  }
  return { policy, run }
}

describe('the replication policy', () => {
  it('sets no limits after a pause of the process, or for a high latency without a backlog', () => {
    expect(start().run(intervalMs, saturated)).toBeUndefined()
    expect(start().run(60_000, { delayMs: 2000, regionBytes: [KiB(10)] })).toBeUndefined()
  })

  it('shares the throughput between the busy regions, however many quiet ones there are', () => {
    const limits = start().run(5000, { ...saturated, regionBytes: [MiB(1), MiB(1), ...new Array(100).fill(50)] })!
    expect(limits.bytesPerSecond / MiB(1)).toBeCloseTo(1, 1)
    expect(limits.windowBytes / KiB(512)).toBeCloseTo(1, 1)
    expect(limits.spareBytesPerSecond).toBe(0)
  })

  it('lifts the limits when the store has caught up', () => {
    const { run } = start()
    run(5000, saturated)
    expect(run(5000)).toBeUndefined()
  })

  it('keeps the limits of an idle store that is behind, until a probe finds its disk fast', () => {
    const { policy, run } = start()
    run(5000, saturated)
    run(60_000, { isBehind: true })
    policy.onProbe(MiB(1), 500)
    expect(run(60_000, { isBehind: true })!.spareBytesPerSecond / MiB(2)).toBeCloseTo(1, 1)
    policy.onProbe(MiB(1), 5)
    expect(run(5000, { isBehind: true })).toBeUndefined()
  })

  it('eventually asks for a snapshot if the disk is only a little faster than the region', () => {
    const { policy, run } = start()
    run(5000, saturated)
    run(10_000, { isBehind: true })
    policy.onProbe(MiB(9), 1000)
    expect(isSnapshotUseful(run(60_000, { isBehind: true })!, MiB(5))).toBe(false)
    const later = run(240_000, { isBehind: true })!
    expect([isSnapshotUseful(later, MiB(5)), isSnapshotUseful(later, MiB(10))]).toEqual([true, false])
  })

  it('neither throttles a quiet region nor withholds its snapshot, even without any throughput', () => {
    const limits = start().run(5000, { ...saturated, bytesPerSecond: 0 })!
    expect([acknowledgesInTime(limits, KiB(1)), isSnapshotUseful(limits, 0)]).toEqual([true, true])
  })

  it('probes later each time that a probe has promised too much', () => {
    const { policy, run } = start()
    const waits = Array.from({ length: 5 }, () => {
      run(5000, saturated)
      let seconds = 0
      for (; policy.probeBytes === 0; seconds++) run(1000, { isBehind: true })
      policy.onProbe(MiB(1), 5)
      return seconds
    })
    expect(waits).toEqual([10, 30, 90, 270, 270])
  })
})
