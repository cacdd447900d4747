import { MiB, seededRandom } from '@stratakv/core'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { beforeEach, describe, expect, it } from 'vitest'
import { AdaptivePolicy, FlowController, type FlowLimits, type FlowPolicy, noLimits } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'

const far = 3_600_000
const normal = { isHighPriority: false }
let clock: SimulatedClock
let limits: FlowLimits
let observed: { chargedBytes: number; wasLimitReached: boolean }[]
let controller: FlowController

beforeEach(() => {
  clock = simulatedClock()
  limits = noLimits
  observed = []
  const policy: FlowPolicy = {
    name: 'scripted',
    observe({ chargedBytes, wasLimitReached }) {
      observed.push({ chargedBytes, wasLimitReached })
      return { limits, actions: [] }
    },
  }
  controller = new FlowController({ signals: idleSignals(), clock, random: seededRandom(1) }, policy)
})

async function limitTo(bytesPerSecond: number, discardRatio = 0): Promise<void> {
  limits = { bytesPerSecond, discardRatio }
  await clock.advance(100)
}

describe('flow controller', () => {
  it('admits writes at the rate set by the policy', async () => {
    await limitTo(10_000)
    let passed = 0
    for (let write = 0; write < 9; write++) {
      void Promise.resolve(controller.charge(1_000, far, 'normal')).then(() => passed++)
    }
    await clock.advance(350)
    expect(passed).toBe(4)
    await clock.advance(1_000)
    expect(passed).toBe(9)
  })

  it('rejects a write that would wait more than a second, and reports the expected wait', async () => {
    await limitTo(10_000)
    expect(await controller.charge(20_000, far, 'normal')).toBe('charged')
    expect(await controller.charge(1, far, 'normal')).toEqual({ retryAfterMs: 2_000 })
  })

  it('caps the retry delay after a large write', async () => {
    await limitTo(16_384)
    expect(await controller.charge(8_000_000, far, 'normal')).toBe('charged')
    expect(await controller.charge(1, far, 'normal')).toEqual({ retryAfterMs: 5_000 })
    expect(controller.admit(normal)).toEqual({ retryAfterMs: 5_000 })
  })

  it('admits a high-priority write while it rejects others', async () => {
    await limitTo(16_384)
    await controller.charge(8_000_000, far, 'normal')
    expect(controller.admit(normal)).not.toBe('admitted')
    expect(controller.admit({ isHighPriority: true })).toBe('admitted')
  })

  it('ends a wait after a second when the engine got slower meanwhile', async () => {
    await limitTo(10_000)
    await controller.charge(9_000, far, 'normal')
    const waiting = controller.charge(1_000, far, 'normal')
    await limitTo(1_000)
    await clock.advance(900)
    expect(await waiting).toMatchObject({ retryAfterMs: expect.any(Number) })
    await clock.advance(100)
    expect(observed.reduce((sum, { chargedBytes }) => sum + chargedBytes, 0)).toBe(9_000)
  })

  it('admits commits immediately and charges them to later writes', async () => {
    await limitTo(10_000)
    await controller.charge(5_000, far, 'normal')
    expect(controller.charge(2_000, far, 'release')).toBe('charged')
    let isCharged = false
    void Promise.resolve(controller.charge(1, far, 'normal')).then(() => (isCharged = true))
    await clock.advance(600)
    expect(isCharged).toBe(false)
    await clock.advance(120)
    expect(isCharged).toBe(true)
  })

  it('slows down a bounded number of callers without rejecting any, however long they keep it busy', async () => {
    await limitTo(10_000)
    const outcomes: unknown[] = []
    const callers = Array.from({ length: 8 }, async () => {
      for (let count = 0; count < 10; count++)
        outcomes.push(controller.admit(normal), await controller.charge(1_000, far, 'normal'))
    })
    await clock.advance(9_000)
    await Promise.all(callers)
    expect(new Set(outcomes)).toEqual(new Set(['admitted', 'charged']))
  })

  it('refunds a failed write', async () => {
    await limitTo(1_000)
    for (let write = 0; write < 1_000; write++) {
      expect(controller.charge(500, far, 'normal')).toBe('charged')
      controller.refund(500)
    }
  })

  it('reports client bytes and unmet demand to the policy', async () => {
    await limitTo(10_000)
    observed = []
    await controller.charge(3_000, far, 'normal')
    await clock.advance(100)
    const waiting = controller.charge(1_000, far, 'normal')
    await clock.advance(1_000)
    await waiting
    expect(observed[0]).toEqual({ chargedBytes: 3_000, wasLimitReached: false })
    expect(observed[1]).toEqual({ chargedBytes: 0, wasLimitReached: true })
    expect(observed.reduce((sum, { chargedBytes }) => sum + chargedBytes, 0)).toBe(4_000)
  })

  it('releases all writes when it is disabled or closed', async () => {
    await limitTo(1_000, 1)
    await controller.charge(900, far, 'normal')
    const waiting = controller.charge(1_000, far, 'normal')
    controller.policy = undefined
    expect(await waiting).toBe('charged')
    expect(controller.admit(normal)).toBe('admitted')
    controller.close()
    controller.close()
    clock.assertIdle()
  })

  it('keeps the last thousand actions with their causes', async () => {
    const tree = new SimulatedLsmTree({ memtableBytes: MiB(4), bytesPerSecond: MiB(10) })
    const policy = new AdaptivePolicy({ throttleStartFiles: 6, maxLevel0Files: 10 }, { isReplicated: true })
    const actions: string[] = []
    const deps = {
      signals: tree,
      clock,
      random: seededRandom(1),
      onAction: ({ action }: { action: string }) => actions.push(action),
    }
    const watched = new FlowController(deps, policy)
    for (let tick = 0; tick < 6_000; tick++) {
      if (watched.charge(40_960, 0, 'normal') === 'charged') tree.write(40_960)
      tree.advance(10)
      await clock.advance(10)
    }
    watched.close()
    expect(watched.actions.map(({ action }) => action)).toEqual(actions)
    expect(watched.actions[0]).toMatchObject({ action: 'begin', cf: 'default', unixMs: expect.any(Number) })
    expect(tree.backlogs()[0]!.level0Files).toBeLessThan(12)
  })
})
