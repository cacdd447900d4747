import { type HttpHandler, jsonResponse, type Logger } from '@stratakv/core'
import { logLevels } from '@stratakv/core/internal'
import * as v from 'valibot'

const adminLogBody = v.pipe(v.string(), v.parseJson())
/** A request that also sets other options does not match this schema, so PD's own handler serves it. */
const configBody = v.pipe(
  adminLogBody,
  v.strictObject({ 'log.level': v.unknown() }),
  v.transform((options) => options['log.level']),
)

/**
 * Lets `pd-ctl log debug` and `pd-ctl config set log.level debug` change this process's log level until it restarts.
 * These requests are not forwarded to the PD leader. All others go to `next`.
 */
export function withPdLogLevelHandler(logger: Logger, next: HttpHandler): HttpHandler {
  return (request) => {
    const { method, path, body } = request
    const isAdminLogPath = path === '/pd/api/v1/admin/log'
    if (!isAdminLogPath && (method !== 'POST' || path !== '/pd/api/v1/config')) return next(request)
    if (method !== 'POST') return jsonResponse(405, `method ${method} is not allowed here`)
    const { success, output } = v.safeParse(isAdminLogPath ? adminLogBody : configBody, body)
    if (!success && !isAdminLogPath) return next(request)
    const level = logLevels.find((each) => success && each === output)
    if (level === undefined) return jsonResponse(400, `log level must be one of ${logLevels.join(', ')}`)
    if (logger.setLevel === undefined)
      return jsonResponse(501, 'the log level is controlled by the embedding application')
    logger.setLevel(level)
    return jsonResponse(200, 'The log level is updated.')
  }
}
