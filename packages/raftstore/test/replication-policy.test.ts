import { KiB, MiB } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type ReplicationLimits, ReplicationPolicy } from '../src/health/replication-policy.ts'
import { acknowledgesInTime, isSnapshotUseful } from '../src/replica/leader-decisions.ts'

const intervalMs = 250
const idle = { bytesPerSecond: 0, delayMs: 0, regionBytes: [] as number[], isBehind: false }
const saturated = { bytesPerSecond: MiB(2), delayMs: 1500, regionBytes: [MiB(3)], isBehind: true }

const deviation = (actual: number, expected: number) => Math.abs(actual / expected - 1)

/** `run` lets the policy observe a store that is idle except for `changes`, and returns the last limits. */
function start() {
  const policy = new ReplicationPolicy({ minWindowBytes: KiB(256) })
  let now = 0
  const run = (ms: number, changes: Partial<typeof idle> = {}) => {
    const { bytesPerSecond, delayMs, ...backlog } = { ...idle, ...changes }
    let limits: ReplicationLimits | undefined
    for (const end = now + ms; now < end;) {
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
    const busyRegions = [MiB(1), MiB(1)]
    const quietRegions = new Array(100).fill(50)
    const limits = start().run(5000, { ...saturated, regionBytes: [...busyRegions, ...quietRegions] })!

    const shareBytesPerSecond = saturated.bytesPerSecond / busyRegions.length
    expect(deviation(limits.bytesPerSecond, shareBytesPerSecond)).toBeLessThan(0.05)
    // A window takes half a second to write.
    expect(deviation(limits.windowBytes, shareBytesPerSecond / 2)).toBeLessThan(0.05)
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

    const slowProbeMs = (1000 * MiB(1)) / saturated.bytesPerSecond
    policy.onProbe(MiB(1), slowProbeMs)
    const limits = run(60_000, { isBehind: true })!
    expect(deviation(limits.spareBytesPerSecond, saturated.bytesPerSecond)).toBeLessThan(0.05)

    policy.onProbe(MiB(1), slowProbeMs / 100)
    expect(run(5000, { isBehind: true })).toBeUndefined()
  })

  it('eventually asks for a snapshot if the disk is only a little faster than the region', () => {
    const { policy, run } = start()
    run(5000, saturated)
    run(10_000, { isBehind: true })
    const diskBytesPerSecond = MiB(9)
    const [slowerRegion, fasterRegion] = [MiB(5), MiB(10)]
    policy.onProbe(diskBytesPerSecond, 1000)

    // The disk must be twice as fast as the region is written. That margin is dropped after 270 s.
    expect(isSnapshotUseful(run(60_000, { isBehind: true })!, slowerRegion)).toBe(false)
    const later = run(240_000, { isBehind: true })!
    expect(isSnapshotUseful(later, slowerRegion)).toBe(true)
    expect(isSnapshotUseful(later, fasterRegion)).toBe(false)
  })

  it('neither throttles a quiet region nor withholds its snapshot, even without any throughput', () => {
    const limits = start().run(5000, { ...saturated, bytesPerSecond: 0 })!
    expect(acknowledgesInTime(limits, KiB(1))).toBe(true)
    expect(isSnapshotUseful(limits, 0)).toBe(true)
  })

  it('probes later each time that a probe has promised too much', () => {
    const { policy, run } = start()
    // In each round the disk saturates, although the previous probe has found it fast.
    const secondsUntilProbe = Array.from({ length: 5 }, () => {
      run(5000, saturated)
      let seconds = 0
      for (; policy.probeBytes === 0; seconds++) run(1000, { isBehind: true })
      policy.onProbe(MiB(1), 5)
      return seconds
    })
    expect(secondsUntilProbe, 'triples up to a limit').toEqual([10, 30, 90, 270, 270])
  })
})
