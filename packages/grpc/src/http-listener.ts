/**
 * Serves HTTP/1.1 routes with authorization, a limit on request bodies, and compression. Pass the listener to
 * `startRpcServer` as `http1`.
 *
 * @packageDocumentation
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { type HttpResponse, type HttpRoute, type RoutedRequest, textResponse } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { compressResponse } from './compress-response.ts'
import type { HttpRouter } from './http-router.ts'

/** Maximum size of a request body. No request needs more than a small JSON object. */
const maxBodyBytes = 1024 * 1024

/** The dependencies of {@link createHttpListener}. */
export interface HttpListenerDeps {
  /** Returns the current routes of the port. */
  readonly router: () => HttpRouter
  /** Resolves to the response for a request that is not authorized, and otherwise to `undefined`. */
  readonly authorize: (
    request: IncomingMessage,
    access: NonNullable<HttpRoute['access']>,
  ) => Promise<HttpResponse | undefined>
  /** Describes the sender of a request to its route. */
  readonly callerOf?: (request: IncomingMessage) => NonNullable<RoutedRequest['caller']>
  /** Called when a route throws or returns an invalid response. */
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

/** Serves routes to the clients that `authorize` accepts. */
export function createHttpListener(deps: HttpListenerDeps): RequestListener {
  return async (request, response) => {
    const reply = await handleRequest(request, deps, disconnectSignal(response))
    // Close the connection, so that the unread rest of an oversized body is not parsed as the next request.
    const connectionHeaders = request.complete ? {} : { connection: 'close' }
    const contentTypeHeaders = { 'content-type': reply.contentType, 'x-content-type-options': 'nosniff' }
    try {
      response
        .writeHead(reply.status, { ...contentTypeHeaders, ...reply.headers, ...connectionHeaders })
        .end(reply.body)
    } catch (error) {
      // A route has returned an invalid header.
      deps.onUnexpectedError(request.url ?? '/', error)
      response.destroy()
    }
  }
}

/** Never rejects. An unhandled rejection in a request listener would terminate the process. */
async function handleRequest(
  request: IncomingMessage,
  { router, authorize, callerOf, onUnexpectedError }: HttpListenerDeps,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const url = parseTarget(request.url)
  if (url === undefined) return textResponse(400, 'the request target is not a path\n')
  const { method = 'GET' } = request
  const { pathname: path, searchParams: query, search } = url

  try {
    // A socket forgets its peer when it closes.
    const caller = callerOf?.(request)
    const match = router().find(method, path)
    const rejection = await authorize(request, match?.route.access ?? 'admin')
    if (rejection !== undefined) return rejection
    if (match === undefined) return router().methodNotAllowed(path) ?? notFound()

    const body = await readBody(request)
    if (body === undefined) return textResponse(413, `the request body exceeds the limit of ${maxBodyBytes} bytes\n`)

    const { route, params } = match
    const reply = await route.handle({
      method,
      path,
      params,
      query,
      search,
      headers: joinedHeaders(request),
      body,
      signal,
      ...(caller && { caller }),
    })

    if (reply === undefined) return notFound()
    checkArgument(`the response of ${route.path}`, reply, responseCheck)
    return method === 'HEAD' ? reply : await compressResponse(reply, request.headers['accept-encoding']?.toString())
  } catch (error) {
    // A client disconnecting mid-request is not a server error.
    if (!request.socket.destroyed) onUnexpectedError(path, error)
    return textResponse(500, errorMessage(error))
  }
}

/** Routes come from modules, whose JavaScript may return anything. */
const responseCheck = is.having<HttpResponse>({
  status: is.integer(200, 599),
  contentType: is.nonEmptyString,
  body: is.anyOf(is.string, is.bytes),
  headers: is.optional(is.record),
})

function notFound(): HttpResponse {
  return textResponse(404, '404 page not found\n')
}

/** Parses a request target: a path with an optional query. Returns `undefined` for an invalid one, such as `//`. */
export function parseTarget(target = '/'): URL | undefined {
  return URL.canParse(target, 'http://node') ? new URL(target, 'http://node') : undefined
}

/** Aborted when the client closes its connection before the response has been sent. */
function disconnectSignal(response: ServerResponse): AbortSignal {
  const disconnected = new AbortController()
  response.on('close', () => {
    if (!response.writableFinished) disconnected.abort()
  })
  return disconnected.signal
}

/**
 * Returns the request headers as strings. Node.js represents some repeated headers as arrays, which are joined with
 * commas.
 */
function joinedHeaders({ headers }: IncomingMessage): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, value?.toString()]))
}

/** The body as a string, or `undefined` when it is larger than `maxBodyBytes`. */
async function readBody(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = []
  let length = 0
  // Leaving the loop early must not destroy the connection, because the response still has to be sent on it.
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    length += chunk.length
    if (length > maxBodyBytes) return undefined
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString('utf8')
}
