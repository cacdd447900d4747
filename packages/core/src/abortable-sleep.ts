import type { Clock } from './clock.ts'

/** Resolves after `delayMs`, or as soon as `signal` is aborted. It leaves neither a timer nor a listener behind. */
export function sleepUnlessAborted(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const done = () => {
      timer.cancel()
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = clock.after(delayMs, done)
    signal?.addEventListener('abort', done)
  })
}

/** Like {@link sleepUnlessAborted}, but rejects with the signal's reason if it is aborted. */
export async function abortableSleep(clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> {
  await sleepUnlessAborted(clock, delayMs, signal)
  signal.throwIfAborted()
}
