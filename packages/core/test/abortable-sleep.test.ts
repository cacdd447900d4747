import { getEventListeners } from 'node:events'
import { expect, it, vi } from 'vitest'
import { abortableSleep } from '../src/abortable-sleep.ts'
import type { Clock } from '../src/clock.ts'

function startSleep(signal: AbortSignal) {
  const cancel = vi.fn()
  const after = vi.fn<Clock['after']>(() => ({ cancel }))
  return { after, cancel, slept: abortableSleep({ now: () => 0, unixMs: () => 0, after }, 100, signal) }
}

it('removes its listener when the time has passed', async () => {
  const { signal } = new AbortController()
  const { after, slept } = startSleep(signal)
  const [, fire] = after.mock.calls[0]!
  fire()
  await slept
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

it('cancels its timer when it is aborted', async () => {
  const controller = new AbortController()
  const { cancel, slept } = startSleep(controller.signal)
  controller.abort('closed')
  await expect(slept).rejects.toBe('closed')
  expect(cancel).toHaveBeenCalled()
})

it('does not wait if it is already aborted', async () => {
  await expect(startSleep(AbortSignal.abort('closed')).slept).rejects.toBe('closed')
})
