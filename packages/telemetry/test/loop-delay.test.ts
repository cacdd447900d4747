import { expect, it } from 'vitest'
import { createLoopDelayMonitor } from '../src/loop-delay.ts'

it('event loop delay is measured, and reset after each reading', async () => {
  const delay = createLoopDelayMonitor()
  let seen: ReturnType<typeof delay.take>
  while (seen === undefined) {
    const until = performance.now() + 100
    while (performance.now() < until);
    await new Promise((resolve) => setImmediate(resolve))
    seen = delay.take()
  }
  expect(seen.maxMs).toBeGreaterThan(50)
  expect(delay.take()).toBeUndefined()
  delay.close()
})
