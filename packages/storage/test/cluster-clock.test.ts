import { composeTimestamp, sleep } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ClusterClock } from '../src/cluster-clock.ts'

it('shows the wall clock within 3 seconds of PD, even if PD is slow or unavailable', async () => {
  const world = simulatedClock()
  const state = { errorMs: 0, delayMs: 0, isDown: false }
  const clock = new ClusterClock({
    clock: { now: world.now, after: world.after, unixMs: () => world.unixMs() + state.errorMs },
    placementDriver: {
      async timestamps() {
        if (state.isDown) throw new Error('PD is down')
        const timestamp = composeTimestamp(world.unixMs(), 0)
        if (state.delayMs > 0) await sleep(world, state.delayMs)
        return timestamp
      },
    },
  })
  await clock.start()
  const errorAfter = async (change: Partial<typeof state>) => {
    Object.assign(state, change)
    await world.advance(60_000)
    return clock.unixMs() - world.unixMs()
  }
  expect(await errorAfter({ errorMs: 700 })).toBe(700)
  expect(await errorAfter({ errorMs: 0, delayMs: 20_000 })).toBe(0)
  expect(await errorAfter({ errorMs: 3600_000, delayMs: 0 })).toBe(3000)
  expect(await errorAfter({ errorMs: -3600_000, isDown: true })).toBe(-3000)
  clock.close()
  world.assertIdle()
})
