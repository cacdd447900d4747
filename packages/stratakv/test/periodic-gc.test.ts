// @module-tag slow
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { collectWhileBusy, v8Gc } from '../src/periodic-gc.ts'

it('requests collections only while the event loop is busy', async () => {
  const clock = simulatedClock()
  const requestedAt: number[] = []
  let [activeMs, utilization] = [0, 0]
  collectWhileBusy(clock, { activeMs: () => activeMs, requestCollection: async () => requestedAt.push(utilization) })
  for (utilization of [0.2, 0.01, 0.9, 0]) {
    activeMs += utilization * 70_000
    await clock.advance(70_000)
  }
  expect(requestedAt).toEqual([0.2, 0.9])
})

it('V8 runs the requested collection, without a warning', { timeout: 60_000 }, async () => {
  const emitWarning = vi.spyOn(process, 'emitWarning')
  onTestFinished(() => emitWarning.mockRestore())
  const garbage = new WeakRef({})
  await v8Gc.requestCollection()
  expect(garbage.deref()).toBeUndefined()
  expect(emitWarning).not.toHaveBeenCalled()
})
