import { type PdHttpClient, PdHttpStatusError, PdHttpUnreachableError } from '@stratakv/client/pd-http'
import { type Clock, sleep } from '@stratakv/core'

export interface PdHttpDeps {
  readonly clock: Clock
  /** `undefined` if a custom PD has no HTTP API. */
  readonly pdHttp: PdHttpClient | undefined
  /** While it returns true, calls wait for PD beyond `retryTimeoutMs`. */
  readonly keepRetrying: () => boolean
}

/** Longer than an election of PD's leader. */
const retryTimeoutMs = 30_000
const retryIntervalMs = 500

/** Repeats `attempt` while PD is unreachable or has no leader. */
export async function withPdRetries<T>({ clock, keepRetrying }: PdHttpDeps, attempt: () => Promise<T>): Promise<T> {
  const deadline = clock.now() + retryTimeoutMs
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      const isTransient =
        error instanceof PdHttpUnreachableError || (error instanceof PdHttpStatusError && error.status >= 500)
      if (!isTransient || (clock.now() >= deadline && !keepRetrying())) throw error
    }
    await sleep(clock, retryIntervalMs)
  }
}

/**
 * How far PD's time is ahead of PD's own wall clock. The clock of this machine plays no part, because it may be wrong.
 * A PD other than StrataKV's reports no offset.
 */
export async function fetchClockOffsetMs(deps: PdHttpDeps): Promise<number> {
  const { pdHttp } = deps
  if (pdHttp === undefined) return 0
  try {
    return (await withPdRetries(deps, () => pdHttp.get<{ offset_ms: number }>('/cluster/clock'))).offset_ms
  } catch (error) {
    if (error instanceof PdHttpStatusError && error.status === 404) return 0
    throw error
  }
}
