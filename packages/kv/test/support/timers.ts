import { onTestFinished, vi } from 'vitest'
import { clock } from '../../src/clock.ts'

/** Keeps kv's timers of exactly `delayMs` from firing until the test calls the result. */
export function holdTimers(delayMs: number): () => void {
  const { after } = clock
  const held = new Set<() => void>()
  const spy = vi.spyOn(clock, 'after').mockImplementation((ms, fire) => {
    if (ms !== delayMs) return after(ms, fire)
    held.add(fire)
    return { cancel: () => held.delete(fire) }
  })
  onTestFinished(() => spy.mockRestore())

  return () => {
    for (const fire of [...held]) if (held.delete(fire)) fire()
  }
}
