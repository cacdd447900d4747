import type { Clock, Logger } from '@stratakv/core'

const windowMs = 60_000
const maxRepeats = 100

/**
 * Wraps a logger so that it drops a warning after 100 with the same message in a minute: clients can cause warnings at
 * will, and would otherwise fill the disk. The first one of the next minute has their count in `omitted`.
 */
export function samplingLogger(logger: Logger, clock: Pick<Clock, 'now'>): Logger {
  let counts = new Map<string, number>()
  let previousCounts = counts
  let windowEndsAt = Number.NEGATIVE_INFINITY
  return {
    debug: logger.debug.bind(logger),
    info: logger.info.bind(logger),
    error: logger.error.bind(logger),
    ...(logger.setLevel && { setLevel: logger.setLevel.bind(logger) }),
    warn(message, fields) {
      // Without a file, the audit log goes here. It limits its own denials, and must lose nothing else.
      if (fields?.component === 'audit') return logger.warn(message, fields)
      const now = clock.now()
      if (now >= windowEndsAt) [previousCounts, counts, windowEndsAt] = [counts, new Map(), now + windowMs]
      const count = (counts.get(message) ?? 0) + 1
      counts.set(message, count)
      const omitted = count === 1 ? (previousCounts.get(message) ?? 0) - maxRepeats : 0
      if (count <= maxRepeats) logger.warn(message, omitted > 0 ? { ...fields, omitted } : fields)
    },
  }
}
