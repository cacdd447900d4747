import { physicalMs } from '@stratakv/core'
import type { GcEvent } from '@stratakv/storage'
import type { Logger } from '../log/logger.ts'
import type { PdErrorLog } from '../pd-error-log.ts'

/** Logs the events of the GC worker. */
export function logGcEvent(
  { logger, pdLog }: { readonly logger: Logger; readonly pdLog: PdErrorLog },
  event: GcEvent,
): void {
  if (event.type === 'safe-point-unknown') {
    pdLog.recordFailure('failed to read the GC safe point', event.error)
    return
  }
  const { safePoint } = event
  const safePointTime = new Date(physicalMs(safePoint)).toISOString()
  if (event.type === 'begun') {
    logger.debug('GC started', { safePoint, safePointTime })
  } else if (event.type === 'finished') {
    logger.info('GC finished', {
      safePoint,
      safePointTime,
      count: event.deletedCount,
      durationMs: Math.round(event.durationMs),
    })
  } else {
    logger.warn('GC was interrupted', { safePoint, safePointTime, error: String(event.error) })
  }
}
