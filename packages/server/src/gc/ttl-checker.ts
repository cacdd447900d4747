import { TtlChecker, type TtlCheckerDeps } from '@stratakv/storage'
import type { LiveConfig } from '../config/live-config.ts'
import type { Logger } from '../log/logger.ts'

/**
 * Creates the TTL checker. Returns `undefined` if the API version has no TTL, or if raw keys are versioned (API V2), in
 * which case GC deletes expired values.
 */
export function openTtlChecker(
  deps: Omit<TtlCheckerDeps, 'onEvent'>,
  { logger, config }: { readonly logger: Logger; readonly config: LiveConfig },
): TtlChecker | undefined {
  const { hasTtl, rawVersions } = deps.apiVersion
  if (!hasTtl || rawVersions !== undefined) return undefined
  const checker = new TtlChecker(
    {
      ...deps,
      onEvent(event) {
        if (event.type === 'finished') {
          logger.info('deleted expired values', { count: event.deletedCount, durationMs: Math.round(event.durationMs) })
        } else {
          logger.warn('TTL check was interrupted', { error: String(event.error) })
        }
      },
    },
    config.current['storage.ttl-check-poll-interval'],
  )
  config.onChange((current) => checker.changeInterval(current['storage.ttl-check-poll-interval']))
  return checker
}
