import { type Clock, sleep } from '@stratakv/core'

const pollIntervalMs = 200

/** Retries `check` until it does not throw. @throws an error that begins with `failure` and has the last reason, after `timeoutMs` */
export async function poll<T>(
  clock: Clock,
  timeoutMs: number,
  failure: string,
  check: () => T | Promise<T>,
): Promise<T> {
  const deadline = clock.now() + timeoutMs
  for (;;) {
    try {
      return await check()
    } catch (cause) {
      if (clock.now() >= deadline) throw new Error(`${failure} within ${timeoutMs / 1000} s: ${cause}`, { cause })
    }
    await sleep(clock, pollIntervalMs)
  }
}

/** The result of `work`. @throws an error that begins with `failure` after `timeoutMs`; `work` is not cancelled */
export function within<T>(clock: Clock, timeoutMs: number, failure: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs, () => reject(new Error(`${failure} within ${timeoutMs / 1000} s`)))
    work.then(resolve, reject).finally(() => timer.cancel())
  })
}
