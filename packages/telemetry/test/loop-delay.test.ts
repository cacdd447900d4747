import { expect, it } from 'vitest'
import { createLoopDelayMonitor } from '../src/loop-delay.ts'

it('event loop delay is measured, and reset after each reading', async () => {
  const delay = createLoopDelayMonitor()
  let seen: ReturnType<typeof delay.take>
  // The monitor measures between two of its own timers, which may both fire outside the first stall.
  for (let stalls = 0; stalls < 20 && (seen?.maxMs ?? 0) <= 50; stalls++) {
    const until = performance.now() + 100
    while (performance.now() < until);
    await new Promise((resolve) => setImmediate(resolve))
    seen = delay.take()
  }
  expect(seen?.maxMs).toBeGreaterThan(50)
  expect(delay.take()).toBeUndefined()
  delay.close()
})
