import { type Clock, sleep } from '@stratakv/core'

const pollIntervalMs = 200

/**
 * Retries `check` until it does not throw.
 *
 * @throws Error after `timeoutMs`, with a message that consists of `failureMessage` and the last error
 */
export async function poll<T>(
  clock: Clock,
  timeoutMs: number,
  failureMessage: string,
  check: () => T | Promise<T>,
): Promise<T> {
  const deadline = clock.now() + timeoutMs
  for (;;) {
    try {
      return await check()
    } catch (cause) {
      if (clock.now() >= deadline)
        throw new Error(`${failureMessage} within ${timeoutMs / 1000} s: ${cause}`, { cause })
    }
    await sleep(clock, pollIntervalMs)
  }
}

/**
 * Resolves to the result of `work`.
 *
 * @throws Error after `timeoutMs`, with a message that starts with `failureMessage`; `work` is not cancelled
 */
export function withTimeout<T>(clock: Clock, timeoutMs: number, failureMessage: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs, () => reject(new Error(`${failureMessage} within ${timeoutMs / 1000} s`)))
    work.then(resolve, reject).finally(() => timer.cancel())
  })
}
