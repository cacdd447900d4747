import { MiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { AdaptivePolicy, adaptiveThresholds, WriteThrottle, WriteThrottledError } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'
import { type LoadRunOptions, meanBytes, runLoad } from './support/load-run.ts'
import { treeBacklog } from './support/observed-engine.ts'

function compare(
  diskMiB: number,
  load: Omit<LoadRunOptions, 'policy' | 'onSecond'>,
  diskMiBAt?: (second: number) => number,
) {
  const [off, throttled] = [false, true].map((isThrottled) => {
    const tree = new SimulatedLsmTree({ memtableBytes: MiB(4), bytesPerSecond: MiB(diskMiB) })
    const policy = isThrottled ? new AdaptivePolicy(adaptiveThresholds(20, tree.stallThresholds)) : undefined
    const onSecond = (second: number) => {
      tree.bytesPerSecond = MiB(diskMiBAt?.(second) ?? diskMiB)
    }
    return runLoad(tree, { ...load, policy, onSecond }).seconds
  })
  return { off: off!, throttled: throttled! }
}

describe('adaptive policy without replication', () => {
  it.each([
    { diskMiB: 200, offeredMiB: 140, seconds: 30 },
    { diskMiB: 60, offeredMiB: 20, seconds: 120 },
    { diskMiB: 10, offeredMiB: 30, seconds: 600 },
  ])('keeps 90% of the throughput when a burst hits an empty database: %o', ({ diskMiB, offeredMiB, seconds }) => {
    const { off, throttled } = compare(diskMiB, { seconds, offeredBytes: () => MiB(offeredMiB) })
    expect(meanBytes(throttled)).toBeGreaterThan(0.9 * meanBytes(off))
    expect(off.some(({ writtenBytes }) => writtenBytes === 0)).toBe(true)
    expect(throttled.every(({ writtenBytes }) => writtenBytes > 0)).toBe(true)
  })

  it('returns to the full rate soon after the disk has been slow', () => {
    const diskMiBAt = (second: number) => (second >= 10 && second < 40 ? 5 : 200)
    const { off, throttled } = compare(200, { seconds: 110, offeredBytes: () => MiB(100) }, diskMiBAt)
    expect(meanBytes(throttled.slice(55))).toBeGreaterThan(0.9 * meanBytes(off.slice(55)))
  })

  it('does not throttle clients below the sustainable rate', () => {
    const { throttled } = compare(200, { seconds: 120, offeredBytes: () => MiB(3) })
    expect(throttled.every(({ bytesPerSecond }) => bytesPerSecond === Number.POSITIVE_INFINITY)).toBe(true)
  })
})

describe('WriteThrottle', () => {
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
    await waiting
    await throttle.wait(MiB(100))
    clock.assertIdle()
  })

  it('rejects a size that is not a number of bytes', async () => {
    const { throttle } = await throttleAtFullLevel0()
    for (const size of [undefined, -1, Number.NaN, Number.POSITIVE_INFINITY, '1'])
      await expect(throttle.wait(size as number)).rejects.toMatchObject({ argument: 'writeBytes' })
    throttle.close()
  })
})
