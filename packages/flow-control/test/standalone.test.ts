import { MiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { AdaptivePolicy, adaptiveThresholds, WriteThrottle, WriteThrottledError } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'
import { type LoadRunOptions, meanBytes, minBytes, runLoad } from './support/load-run.ts'
import { treeBacklog } from './support/observed-engine.ts'

/** Runs the same load on an empty tree without and with the policy, and returns the seconds of both runs. */
function compare(
  diskMiB: number,
  load: Omit<LoadRunOptions, 'policy' | 'onSecond'>,
  diskMiBAt?: (second: number) => number,
) {
  const [unthrottled, throttled] = [false, true].map((isThrottled) => {
    const tree = new SimulatedLsmTree({ memtableBytes: MiB(4), bytesPerSecond: MiB(diskMiB) })
    const policy = isThrottled ? new AdaptivePolicy(adaptiveThresholds(20, tree.stallThresholds)) : undefined
    const onSecond = (second: number) => {
      tree.bytesPerSecond = MiB(diskMiBAt?.(second) ?? diskMiB)
    }
    return runLoad(tree, { ...load, policy, onSecond }).seconds
  })
  return { unthrottled: unthrottled!, throttled: throttled! }
}

describe('adaptive policy without replication', () => {
  it.each([
    { diskMiB: 200, offeredMiB: 140, seconds: 30 },
    { diskMiB: 60, offeredMiB: 20, seconds: 120 },
    { diskMiB: 10, offeredMiB: 30, seconds: 600 },
  ])('keeps 90% of the throughput when a burst hits an empty database: %o', ({ diskMiB, offeredMiB, seconds }) => {
    const { unthrottled, throttled } = compare(diskMiB, { seconds, offeredBytes: () => MiB(offeredMiB) })
    expect(meanBytes(throttled)).toBeGreaterThan(0.9 * meanBytes(unthrottled))
    expect(minBytes(unthrottled), 'worst second without the policy').toBe(0)
    expect(minBytes(throttled), 'worst second with the policy').toBeGreaterThan(0)
  })

  it('returns to the full rate soon after the disk has been slow', () => {
    const [slowsAt, recoversAt] = [10, 40]
    const diskMiBAt = (second: number) => (second >= slowsAt && second < recoversAt ? 5 : 200)
    const { unthrottled, throttled } = compare(200, { seconds: 110, offeredBytes: () => MiB(100) }, diskMiBAt)

    const soonAfter = recoversAt + 15
    expect(meanBytes(throttled.slice(soonAfter))).toBeGreaterThan(0.9 * meanBytes(unthrottled.slice(soonAfter)))
  })

  it('does not throttle clients below the sustainable rate', () => {
    const { throttled } = compare(200, { seconds: 120, offeredBytes: () => MiB(3) })
    expect(throttled.every(({ bytesPerSecond }) => bytesPerSecond === Number.POSITIVE_INFINITY)).toBe(true)
  })
})

describe('WriteThrottle', () => {
  /** A throttle that already limits the rate, and lets a write wait for at most five seconds. */
  async function throttleAtFullLevel0() {
    const clock = simulatedClock()
    const backlogs = () => [treeBacklog({ level0Files: 12 })]
    const signals = { ...idleSignals(), stallThresholds: { level0Files: { slow: 8, stop: 12 } }, backlogs }
    const actions: string[] = []
    const throttle = new WriteThrottle(signals, {
      clock,
      maxWaitMs: 5000,
      onAction: ({ action }) => actions.push(action),
    })
    await throttle.wait(1)
    await clock.advance(100)
    expect(actions).toEqual(['begin'])
    return { clock, throttle }
  }

  it('delays writes in arrival order, and rejects those that would wait too long', async () => {
    const { clock, throttle } = await throttleAtFullLevel0()
    const started: number[] = []
    const twoSeconds = 2 * throttle.bytesPerSecond
    // These start at 0, 2 and 4 s, so a fourth write would wait for 6 s.
    for (const index of [0, 1, 2]) void throttle.wait(twoSeconds).then(() => started.push(index))
    await expect(throttle.wait(1)).rejects.toThrow(WriteThrottledError)
    await clock.advance(1900)
    expect(started).toEqual([0])
    await clock.advance(2200)
    expect(started).toEqual([0, 1, 2])
    throttle.close()
  })

  it('releases waiting writes and its timer when it is closed', async () => {
    const { clock, throttle } = await throttleAtFullLevel0()
    await throttle.wait(throttle.bytesPerSecond)
    const waiting = throttle.wait(1)
    throttle[Symbol.dispose]()
    await expect(waiting).resolves.toBeUndefined()
    await expect(throttle.wait(MiB(100))).resolves.toBeUndefined()
    clock.assertIdle()
  })

  it('rejects a size that is not a number of bytes', async () => {
    const { throttle } = await throttleAtFullLevel0()
    for (const size of [undefined, -1, Number.NaN, Number.POSITIVE_INFINITY, '1'])
      await expect(throttle.wait(size as number)).rejects.toMatchObject({ argument: 'writeBytes' })
    throttle.close()
  })
})
