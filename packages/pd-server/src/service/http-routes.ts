import { type HttpHandler, type HttpResponse, InvalidArgumentError, type MaybePromise } from '@stratakv/core'
import { HttpRouter } from '@stratakv/grpc/http-router'
import { PdRequestError } from '../pd-request-error.ts'
import { formatJson, type Json, RawJson } from './json-format.ts'

/** The request that is passed to a route handler. */
export interface RouteRequest {
  readonly query: URLSearchParams
  readonly body: string
  /** A query parameter as raw bytes, because keys need not be valid UTF-8. Empty if the parameter is missing. */
  bytes(name: string): Uint8Array
  /** The path segment that matched `:name`, still percent-encoded. */
  parameter(name: string): string
}

export interface Route {
  readonly method: 'GET' | 'DELETE' | 'POST' | 'PUT' | 'PATCH'
  /** Path pattern. `:name` matches any single segment. */
  readonly path: string
  /** A thrown {@link HttpError} sets the response status and message. */
  handle(request: RouteRequest): MaybePromise<Json | RawJson>
}

/** Fails a request with a status other than 200. The message is shown to the user. */
export class HttpError extends Error {
  readonly status: number
  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** Returns the path without a trailing slash, or `undefined` if it is outside PD's API. */
export function pdPath(path: string): string | undefined {
  return /^\/pd(\/|$)/.test(path) ? path.replace(/\/$/, '') : undefined
}

export function withPathPrefix(prefix: string, routes: readonly Route[]): Route[] {
  return routes.map((route) => ({ ...route, path: prefix + route.path }))
}

/** Serves the routes as PD does: in JSON, and with 404 for unknown paths under `/pd`. Other paths are left unhandled. */
export function jsonApiHandler(routes: readonly Route[]): HttpHandler {
  const router = new HttpRouter(routes)
  return async ({ method, path: requestPath, query, search, body }) => {
    const path = pdPath(requestPath)
    if (path === undefined) return undefined

    const found = router.find(method, path)
    if (found === undefined) {
      const notAllowed = router.methodNotAllowed(path)
      if (notAllowed === undefined) return json(404, `no such path: ${requestPath}`)
      return { ...notAllowed, ...json(405, `method ${method} is not allowed for this path`) }
    }

    const parameter = (name: string) => found.params[name] ?? ''
    const bytes = (name: string) =>
      search === undefined
        ? new TextEncoder().encode(query.get(name) ?? '')
        : percentDecode(rawQueryValue(search, name))
    try {
      return json(200, await found.route.handle({ query, body, bytes, parameter }))
    } catch (error) {
      if (error instanceof HttpError) return json(error.status, error.message)
      if (isInvalidRequest(error)) return json(400, (error as Error).message)
      throw error
    }
  }
}

/** True for the validation errors that any route may throw. */
export function isInvalidRequest(error: unknown): boolean {
  if (error instanceof PdRequestError) return error.code === 'PD_INVALID_METADATA' || error.code === 'PD_LIMIT'
  return error instanceof InvalidArgumentError
}

/** @param search the query string, with or without the leading `?` */
function rawQueryValue(search: string, name: string): string {
  const pairs = search.replace(/^\?/, '').split('&')
  return pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1) ?? ''
}

function json(status: number, value: Json | RawJson): HttpResponse {
  const text = value instanceof RawJson ? value.text : formatJson(value)
  return { status, contentType: 'application/json; charset=UTF-8', body: `${text}\n` }
}

/** Decodes a percent-encoded segment to raw bytes, without UTF-8 decoding. @throws HttpError */
export function percentDecode(segment: string): Uint8Array {
  const bytes: number[] = []
  for (let index = 0; index < segment.length; index++) {
    const charCode = segment.charCodeAt(index)
    if (charCode !== 0x25) {
      // '+' decodes to a space, as in Go's QueryUnescape.
      bytes.push(charCode === 0x2b ? 0x20 : charCode)
      continue
    }
    const digits = segment.slice(index + 1, index + 3)
    if (!/^[0-9a-fA-F]{2}$/.test(digits)) throw new HttpError(400, `invalid URL escape "%${digits}"`)
    bytes.push(Number.parseInt(digits, 16))
    index += 2
  }
  return Uint8Array.from(bytes)
}
