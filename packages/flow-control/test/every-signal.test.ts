import { type CompactionBacklog, GiB, MiB, type WriteStallThresholds } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { AdaptivePolicy, adaptiveThresholds, WriteThrottle } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'
import { treeBacklog } from './support/observed-engine.ts'

/**
 * Offers `offeredBytes` in each of 6,000 steps of 100 ms. `engine` takes the bytes of a step and returns its backlog.
 * Returns the bytes written in each step, and the reported causes.
 */
function runSteps(
  stalls: WriteStallThresholds,
  offeredBytes: number,
  engine: (writtenBytes: number, step: number) => Partial<CompactionBacklog>,
) {
  const policy = new AdaptivePolicy(adaptiveThresholds(20, stalls))
  const causes: string[] = []
  let chargedBytes = offeredBytes
  const written = Array.from({ length: 6000 }, (_, step) => {
    const backlogs = [{ ...treeBacklog({}), columnFamilies: ['lock'] }, treeBacklog(engine(chargedBytes, step))]
    const wasLimitReached = chargedBytes < offeredBytes
    const decision = policy.observe({
      now: 100 * step,
      backlogs,
      chargedBytes,
      wasLimitReached,
      isDeletingRange: false,
    })
    causes.push(...decision.actions.map(({ cause }) => cause))
    const isStalled = backlogs[1]!.immutableMemtables === stalls.immutableMemtables?.stop
    chargedBytes = isStalled ? 0 : Math.min(offeredBytes, decision.limits.bytesPerSecond / 10)
    return chargedBytes
  })
  return { written, causes }
}

const mean = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length

describe('pending compaction bytes alone', () => {
  const stalls = { pendingCompactionBytes: { slow: GiB(1), stop: GiB(2) } }

  it.each([
    { overload: 2, amplification: 1, compactionSteps: 1 },
    { overload: 10, amplification: 10, compactionSteps: 50 },
    { overload: 100, amplification: 20, compactionSteps: 100 },
  ])('stay below the stall while compaction stays busy: %o', ({ overload, amplification, compactionSteps }) => {
    // Compaction clears 1 MiB per step, in one piece every `compactionSteps` steps.
    const sustainableBytes = MiB(1) / amplification
    let [pending, peak] = [0, 0]
    const { written, causes } = runSteps(stalls, overload * sustainableBytes, (bytes, step) => {
      pending += bytes * amplification
      peak = Math.max(peak, pending)
      if (step % compactionSteps === 0) pending = Math.max(0, pending - MiB(compactionSteps))
      return { pendingCompactionBytes: pending }
    })
    expect(peak).toBeLessThan(stalls.pendingCompactionBytes.slow)
    expect(mean(written.slice(written.length / 2))).toBeGreaterThan(0.95 * sustainableBytes)
    expect(causes[0]).toMatch(/pending compaction bytes$/)
  })

  it('leave clients a useful rate after a start with a backlog that does not shrink', () => {
    const offeredBytes = MiB(5)
    const slow = GiB(64)
    // Throttling starts at half of the slowdown trigger.
    const backlog = { pendingCompactionBytes: slow / 2 + GiB(1) }
    const { written } = runSteps({ pendingCompactionBytes: { slow, stop: GiB(256) } }, offeredBytes, () => backlog)
    expect(Math.min(...written)).toBeGreaterThan(offeredBytes / 5)
  })

  it('leave clients a useful rate after a start with a backlog, and no limit once it is gone', () => {
    const offeredBytes = MiB(5)
    const { written, causes } = runSteps(stalls, offeredBytes, (_, step) => ({
      pendingCompactionBytes: MiB(Math.max(0, 700 - step)),
    }))
    expect(written[60], 'with 640 MiB pending').toBeGreaterThan(offeredBytes / 10)
    expect(written[400], 'with 300 MiB pending').toBe(offeredBytes)
    expect(causes.at(-1)).toMatch(/^write demand is within/)
  })
})

it.each([
  [{ pendingCompactionBytes: GiB(192) }, {}],
  [{ level0Files: 20 }, {}],
  [{ immutableMemtables: 5 }, {}],
  [{ immutableMemtables: 2 }, { immutableMemtables: { slow: 2, stop: 3 } }],
])('a sudden backlog of %o slows writes down with the thresholds %o', (backlog, stalls) => {
  const [offeredBytes, backlogStep] = [MiB(1), 100]
  const { written } = runSteps(stalls, offeredBytes, (_, step) => (step < backlogStep ? {} : backlog))
  expect(written[backlogStep - 1], 'just before the backlog').toBe(offeredBytes)
  expect(written[backlogStep + 10], 'a second after it').toBeLessThan(offeredBytes / 4)
})

it('an engine with two memtables keeps most of its throughput, and stalls only until it is measured', () => {
  const [memtableBytes, stepsPerFlush] = [MiB(40), 40]
  const flushedBytesPerStep = memtableBytes / stepsPerFlush
  const stalls = { immutableMemtables: { slow: 2, stop: 2 } }
  let [activeBytes, waiting, flushedSteps, lastStalledStep] = [0, 0, 0, 0]
  const { written } = runSteps(stalls, 3 * flushedBytesPerStep, (bytes, step) => {
    activeBytes += bytes
    if (waiting === stalls.immutableMemtables.stop) lastStalledStep = step
    if (activeBytes >= memtableBytes) [activeBytes, waiting] = [0, waiting + 1]
    if (waiting > 0 && ++flushedSteps === stepsPerFlush) [flushedSteps, waiting] = [0, waiting - 1]
    return { immutableMemtables: waiting }
  })

  expect(lastStalledStep).toBeLessThan(300)
  expect(mean(written)).toBeGreaterThan(0.9 * flushedBytesPerStep)
})

describe('WriteThrottle rejects signals that it could not act on', () => {
  it.each([
    ['stallThresholds.pendingBytes', { stallThresholds: { pendingBytes: { slow: 1, stop: 2 } } }],
    ['stallThresholds.level0Files.stop', { stallThresholds: { level0Files: { slow: 12, stop: 8 } } }],
    ['backlogs()', { backlogs: async () => [] }],
    ['backlogs()[0].level0Files', { backlogs: () => [{ columnFamilies: ['a'], immutableMemtables: 0, l0Files: 0 }] }],
  ])('%s', (path, invalid) => {
    expect(() => new WriteThrottle({ ...idleSignals(), ...invalid } as never)).toThrow(`signals.${path} `)
  })

  it('for as long as a metric is not a number', async () => {
    const clock = simulatedClock()
    let pendingCompactionBytes = 0
    const backlogs = () => [treeBacklog({ pendingCompactionBytes })]
    using throttle = new WriteThrottle({ ...idleSignals(), backlogs }, { clock })
    pendingCompactionBytes = Number.NaN
    await clock.advance(100)
    await expect(throttle.wait(1)).rejects.toThrow('pendingCompactionBytes')
    pendingCompactionBytes = 0
    await clock.advance(100)
    await expect(throttle.wait(1)).resolves.toBeUndefined()
  })
})
