import type { RequestListener } from 'node:http'
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
  StrataError,
  textResponse,
} from '@stratakv/core'
import type { HttpAuthorizer } from './access/http-authorizer.ts'
import { redactedConfig } from './config/config.ts'
import { ConfigChangeError, ConfigNotSavedError, type LiveConfig } from './config/live-config.ts'
import { createHttpListener } from './http-listener.ts'

export interface StatusServerDeps {
  /** Serves `/metrics`. */
  readonly metrics: HttpHandler
  readonly config: LiveConfig
  readonly httpAuthorizer: HttpAuthorizer
  /** Serves the paths that {@link createStatusListener} does not handle itself. */
  readonly extraRoutes: HttpHandler | undefined
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

/** TiKV's status server: `GET /status`, `/metrics` and `/config`, `POST /config`, and `PUT /config/reload`. */
export function createStatusListener(deps: StatusServerDeps): RequestListener {
  return createHttpListener({
    handle: (request) => handleStatus(deps, request),
    httpAuthorizer: deps.httpAuthorizer,
    onUnexpectedError: deps.onUnexpectedError,
  })
}

async function handleStatus(deps: StatusServerDeps, request: HttpRequest): Promise<HttpResponse> {
  const { method, path, query } = request
  if (path === '/config/reload')
    return method === 'PUT' ? reloadConfig(deps.config) : textResponse(405, 'method not allowed: use PUT')
  if (path !== '/status' && path !== '/config') {
    const response = (await deps.metrics(request)) ?? (await deps.extraRoutes?.(request))
    return response ?? textResponse(404, 'path not found')
  }
  if (method === 'POST' && path === '/config') return changeConfig(deps.config, request.body)
  if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'method not allowed: use GET')
  if (path === '/status') return textResponse(200, '')
  const full = query.get('full') ?? 'false'
  if (full !== 'true' && full !== 'false') return textResponse(400, `full must be true or false, got ${full}`)
  return jsonResponse(200, redactedConfig(deps.config.current))
}

/**
 * Reloads the config file. The response lists the changed keys that require a restart, whereas TiKV's response is
 * always empty.
 */
async function reloadConfig(config: LiveConfig): Promise<HttpResponse> {
  try {
    const restartRequiredKeys = await config.reload()
    if (restartRequiredKeys.length === 0) return textResponse(200, '')
    return textResponse(200, `not applied, because they require a restart: ${restartRequiredKeys.join(', ')}\n`)
  } catch (error) {
    if (error instanceof StrataError) return textResponse(500, `failed to update, error: ${error.message}\n`)
    throw error
  }
}

/**
 * Accepts a JSON object with dotted keys. As in TiKV, every failure has status 500; the message states whether the
 * change was applied.
 */
async function changeConfig(config: LiveConfig, body: string): Promise<HttpResponse> {
  let values: unknown
  try {
    values = JSON.parse(body)
  } catch {
    values = undefined
  }
  if (typeof values !== 'object' || values === null || Array.isArray(values)) {
    return textResponse(500, 'send a JSON object such as {"pessimistic-txn.pipelined": false}\n')
  }
  try {
    await config.change(values as Record<string, unknown>)
    return textResponse(200, '')
  } catch (error) {
    if (error instanceof ConfigChangeError || error instanceof ConfigNotSavedError)
      return textResponse(500, `${error.message}\n`)
    throw error
  }
}
