import { MiB, seededRandom } from '@stratakv/core'
import { type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { beforeEach, describe, expect, it } from 'vitest'
import { observationIntervalMs } from '../src/flow-policy.ts'
import { AdaptivePolicy, FlowController, type FlowLimits, type FlowPolicy, noLimits } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'

const farDeadline = 3_600_000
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

/** Makes the policy decide on these limits, and waits until the controller has asked it. */
async function limitTo(bytesPerSecond: number, { discardRatio = 0 } = {}): Promise<void> {
  limits = { bytesPerSecond, discardRatio }
  await clock.advance(observationIntervalMs)
}

const totalChargedBytes = () => observed.reduce((sum, { chargedBytes }) => sum + chargedBytes, 0)

describe('flow controller', () => {
  it('admits writes at the rate set by the policy', async () => {
    await limitTo(10_000)
    let passed = 0
    for (let write = 0; write < 9; write++) {
      void Promise.resolve(controller.charge(1_000, farDeadline, 'normal')).then(() => passed++)
    }
    // Each write takes 100 ms of the rate, so they start at 0, 100, 200 and 300 ms.
    await clock.advance(350)
    expect(passed).toBe(4)
    await clock.advance(1_000)
    expect(passed).toBe(9)
  })

  it('rejects a write that would wait more than a second, and reports the expected wait', async () => {
    await limitTo(10_000)
    expect(await controller.charge(2 * 10_000, farDeadline, 'normal'), 'a write of two seconds').toBe('charged')
    expect(await controller.charge(1, farDeadline, 'normal')).toEqual({ retryAfterMs: 2_000 })
  })

  it('caps the retry delay after a large write', async () => {
    const maxRetryAfterMs = 5_000
    await limitTo(16_384)
    expect(await controller.charge(8_000_000, farDeadline, 'normal'), 'a write of eight minutes').toBe('charged')
    expect(await controller.charge(1, farDeadline, 'normal')).toEqual({ retryAfterMs: maxRetryAfterMs })
    expect(controller.admit(normal)).toEqual({ retryAfterMs: maxRetryAfterMs })
  })

  it('admits a high-priority write while it rejects others', async () => {
    await limitTo(16_384)
    await controller.charge(8_000_000, farDeadline, 'normal')
    expect(controller.admit(normal)).not.toBe('admitted')
    expect(controller.admit({ isHighPriority: true })).toBe('admitted')
  })

  it('ends a wait after a second when the engine got slower meanwhile', async () => {
    await limitTo(10_000)
    await controller.charge(9_000, farDeadline, 'normal')
    // The write expects to wait for 900 ms, but then the rate falls to a tenth.
    const waiting = controller.charge(1_000, farDeadline, 'normal')
    await limitTo(1_000)
    await clock.advance(1_000 - observationIntervalMs)
    expect(await waiting).toMatchObject({ retryAfterMs: expect.any(Number) })

    await clock.advance(observationIntervalMs)
    expect(totalChargedBytes(), 'only the first write is charged').toBe(9_000)
  })

  it('admits commits immediately and charges them to later writes', async () => {
    await limitTo(10_000)
    await controller.charge(5_000, farDeadline, 'normal')
    expect(controller.charge(2_000, farDeadline, 'release')).toBe('charged')
    // The next write waits for both: 7,000 bytes take 700 ms.
    let isCharged = false
    void Promise.resolve(controller.charge(1, farDeadline, 'normal')).then(() => (isCharged = true))
    await clock.advance(600)
    expect(isCharged).toBe(false)
    await clock.advance(120)
    expect(isCharged).toBe(true)
  })

  it('slows down a bounded number of callers without rejecting any, however long they keep it busy', async () => {
    await limitTo(10_000)
    // Eight writes of 100 ms each keep every wait below the limit of a second.
    const outcomes: unknown[] = []
    const callers = Array.from({ length: 8 }, async () => {
      for (let count = 0; count < 10; count++)
        outcomes.push(controller.admit(normal), await controller.charge(1_000, farDeadline, 'normal'))
    })
    await clock.advance(9_000)
    await Promise.all(callers)
    expect(new Set(outcomes)).toEqual(new Set(['admitted', 'charged']))
  })

  it('refunds a failed write', async () => {
    await limitTo(1_000)
    // Without the refunds, the second write would already have to wait.
    for (let write = 0; write < 1_000; write++) {
      expect(controller.charge(500, farDeadline, 'normal')).toBe('charged')
      controller.refund(500)
    }
  })

  it('reports client bytes and unmet demand to the policy', async () => {
    await limitTo(10_000)
    observed = []
    await controller.charge(3_000, farDeadline, 'normal')
    await clock.advance(100)
    const waiting = controller.charge(1_000, farDeadline, 'normal')
    await clock.advance(1_000)
    await waiting

    expect(observed[0], 'after the first write').toEqual({ chargedBytes: 3_000, wasLimitReached: false })
    expect(observed[1], 'while the second waits').toEqual({ chargedBytes: 0, wasLimitReached: true })
    expect(totalChargedBytes()).toBe(3_000 + 1_000)
  })

  it.each([
    ['disabled', () => Object.assign(controller, { policy: undefined })],
    ['closed', () => controller.close()],
  ])('releases all writes when it is %s', async (_name, stop) => {
    await limitTo(1_000, { discardRatio: 1 })
    await controller.charge(900, farDeadline, 'normal')
    const waiting = controller.charge(1_000, farDeadline, 'normal')

    stop()
    expect(await waiting).toBe('charged')
    expect(controller.admit(normal)).toBe('admitted')

    controller.close()
    controller.close()
    clock.assertIdle()
  })

  it('keeps the last thousand actions with their causes', async () => {
    const causes: string[] = []
    controller.policy = {
      name: 'one action per observation',
      observe() {
        const cause = `observation ${causes.length}`
        causes.push(cause)
        return { limits: noLimits, actions: [{ action: 'begin', cause, cf: 'default' }] }
      },
    }
    await clock.advance(1_010 * observationIntervalMs)

    expect(causes).toHaveLength(1_010)
    expect(controller.actions.map(({ cause }) => cause)).toEqual(causes.slice(-1_000))
  })

  it('records and reports the actions of a policy that keeps level 0 below the write stall', async () => {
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
    expect(tree.backlogs()[0]!.level0Files).toBeLessThan(tree.stallThresholds.level0Files!.stop)
  })
})
