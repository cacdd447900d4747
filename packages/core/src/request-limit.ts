import type { Logger } from './logger.ts'
import type { Telemetry } from './telemetry.ts'

/** Marks `error` as the rejection of a request that TiKV or PD would have accepted. docs/request-limits.md lists the limits. */
export function overLimit<E extends Error>(limit: string, error: E): E {
  return Object.defineProperty(error, 'exceededLimit', { value: limit })
}

/** Returns the limit with which {@link overLimit} has marked `error` or its cause. */
export function exceededLimit(error: unknown): string | undefined {
  const marked = error as { exceededLimit?: string; cause?: { exceededLimit?: string } } | undefined
  return marked?.exceededLimit ?? marked?.cause?.exceededLimit
}

/** Returns a function that logs and counts the errors that {@link overLimit} has marked, and ignores all others. */
export function limitReporter({
  logger,
  telemetry,
}: {
  logger: Logger
  telemetry: Telemetry
}): (error: unknown) => void {
  const counter = telemetry.counter({
    name: 'stratakv_requests_over_limit_total',
    help: 'Requests that were rejected because of a limit that TiKV and PD do not have.',
    labels: ['limit'],
  })
  return (error) => {
    const limit = exceededLimit(error)
    if (limit === undefined) return
    counter.add(1, limit)
    logger.warn(`rejected a request over the ${limit} limit: see docs/request-limits.md`, { error: String(error) })
  }
}
