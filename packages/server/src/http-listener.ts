import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { assert, type HttpHandler, type HttpResponse, textResponse } from '@stratakv/core'
import type { HttpAuthorizer } from './access/http-authorizer.ts'
import { audienceOf } from './access/path-audience.ts'
import { compressResponse } from './compress-response.ts'

/** Maximum size of a request body. No request needs more than a small JSON object. */
const maxBodyBytes = 1024 * 1024

export interface HttpListenerDeps {
  readonly handle: HttpHandler
  /** Authorizes requests. */
  readonly httpAuthorizer: HttpAuthorizer
  readonly onUnexpectedError: (path: string, error: unknown) => void
}

/** Serves `handle` over HTTP to the clients that `httpAuthorizer` authorizes. */
export function createHttpListener(deps: HttpListenerDeps): RequestListener {
  return async (request, response) => {
    const reply = await handleRequest(request, deps, disconnectSignal(response))
    // Close the connection, so that the unread rest of an oversized body is not parsed as the next request.
    const connectionHeaders = request.complete ? {} : { connection: 'close' }
    const contentTypeHeaders = { 'content-type': reply.contentType, 'x-content-type-options': 'nosniff' }
    response.writeHead(reply.status, { ...contentTypeHeaders, ...reply.headers, ...connectionHeaders }).end(reply.body)
  }
}

/** Never rejects. An unhandled rejection in a request listener would terminate the process. */
async function handleRequest(
  request: IncomingMessage,
  { handle, httpAuthorizer, onUnexpectedError }: HttpListenerDeps,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const url = parseTarget(request.url)
  if (url === undefined) return textResponse(400, 'the request target is not a path\n')
  const { method = 'GET' } = request
  const { pathname: path, searchParams: query, search } = url
  try {
    const rejection = await httpAuthorizer.authorize(request, path)
    if (rejection !== undefined) return rejection
    const body = await readBody(request)
    if (body === undefined) return textResponse(413, `the request body exceeds the limit of ${maxBodyBytes} bytes\n`)
    const reply = await handle({ method, path, query, search, headers: joinedHeaders(request), body, signal })
    if (reply === undefined) return textResponse(404, '404 page not found\n')
    const hasRule = reply.status === 404 || audienceOf(method, path) !== undefined
    assert(hasRule, `no rule in access/path-audience.ts covers ${path}`)
    return method === 'HEAD' ? reply : await compressResponse(reply, request.headers['accept-encoding']?.toString())
  } catch (error) {
    // A client disconnecting mid-request is not a server error.
    if (!request.socket.destroyed) onUnexpectedError(path, error)
    return textResponse(500, error instanceof Error ? error.message : String(error))
  }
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
