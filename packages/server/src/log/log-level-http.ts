import { type HttpHandler, jsonResponse, textResponse } from '@stratakv/core'
import { type Logger, type LogLevel, logLevels } from './logger.ts'

/**
 * Lets `pd-ctl log debug` and `pd-ctl config set log.level debug` change this process's log level until it restarts.
 * These requests are not forwarded to the leader. All others go to `next`.
 */
export function withPdLogLevelHandler(logger: Logger, next: HttpHandler): HttpHandler {
  return (request) => {
    const { method, path, body } = request
    const isAdminLogPath = path === '/pd/api/v1/admin/log'
    const requested = method === 'POST' && path === '/pd/api/v1/config' ? logLevelOption(tryParseJson(body)) : undefined
    if (!isAdminLogPath && requested === undefined) return next(request)
    if (method !== 'POST') return jsonResponse(405, `method ${method} is not allowed here`)
    const level = logLevels.find((each) => each === (isAdminLogPath ? tryParseJson(body) : requested))
    if (level === undefined) return jsonResponse(400, `log level must be one of ${logLevels.join(', ')}`)
    if (logger.setLevel === undefined)
      return jsonResponse(501, 'the log level is controlled by the embedding application')
    logger.setLevel(level)
    return jsonResponse(200, 'The log level is updated.')
  }
}

/** Maps TiKV's level names to ours where they differ. */
const tikvLevels: Readonly<Record<string, LogLevel>> = { trace: 'debug', warning: 'warn', critical: 'fatal' }

/**
 * Changes the log level until restart, via `PUT /log-level` with `{"log-level": "debug"}`, as on TiKV's status port.
 */
export function createStoreLogLevelHandler(logger: Logger): HttpHandler {
  return ({ method, path, body }) => {
    if (path !== '/log-level') return undefined
    if (method !== 'PUT') return textResponse(405, 'method not allowed: use PUT\n')
    const requested = (tryParseJson(body) as Record<string, unknown> | null | undefined)?.['log-level']
    const level =
      logLevels.find((each) => each === requested) ??
      (Object.hasOwn(tikvLevels, String(requested)) ? tikvLevels[String(requested)] : undefined)
    if (level === undefined)
      return textResponse(
        400,
        `send a JSON object such as {"log-level": "debug"}. Levels are ${logLevels.join(', ')}\n`,
      )
    if (logger.setLevel === undefined)
      return textResponse(501, 'the log level is controlled by the embedding application\n')
    logger.setLevel(level)
    return textResponse(200, '')
  }
}

/** Extracts the level from `{"log.level": ...}`. Requests that also set other options are not handled here. */
function logLevelOption(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return undefined
  const [option, ...others] = Object.entries(value)
  return option?.[0] === 'log.level' && others.length === 0 ? option[1] : undefined
}

function tryParseJson(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch {
    return undefined
  }
}
