import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { assert, type HttpAnswer, type HttpHandler, textAnswer } from '@stratakv/core'
import type { HttpGate } from './access/http-gate.ts'
import { audienceOf } from './access/path-audience.ts'
import { compressedAnswer } from './compressed-answer.ts'

/** Larger request bodies are rejected. No request needs more than a small JSON object. */
const maxBodyBytes = 1024 * 1024

export interface HttpListenerDeps {
  readonly handle: HttpHandler
  /** Authorizes requests. */
  readonly gate: HttpGate
  readonly report: (path: string, error: unknown) => void
}

/** Serves `handle` over HTTP to the clients that `gate` authorizes. */
export function httpListener(deps: HttpListenerDeps): RequestListener {
  return async (request, response) => {
    const answer = await answerTo(request, deps, goneSignal(response))
    // Close the connection, so that the unread rest of an oversized body is not parsed as the next request.
    const end = request.complete ? {} : { connection: 'close' }
    const type = { 'content-type': answer.contentType, 'x-content-type-options': 'nosniff' }
    response.writeHead(answer.status, { ...type, ...answer.headers, ...end }).end(answer.body)
  }
}

/** Never rejects. An unhandled rejection in a request listener would terminate the process. */
async function answerTo(
  request: IncomingMessage,
  { handle, gate, report }: HttpListenerDeps,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  const url = parseTarget(request.url)
  if (url === undefined) return textAnswer(400, 'the request target is not a path\n')
  const { method = 'GET' } = request
  const { pathname: path, searchParams: query, search } = url
  try {
    const refused = await gate.refuse(request, path)
    if (refused !== undefined) return refused
    const body = await readBody(request)
    if (body === undefined) return textAnswer(413, `the request body exceeds the limit of ${maxBodyBytes} bytes\n`)
    const answer = await handle({ method, path, query, search, headers: joinedHeaders(request), body, signal })
    if (answer === undefined) return textAnswer(404, '404 page not found\n')
    const hasRule = answer.status === 404 || audienceOf(method, path) !== undefined
    assert(hasRule, `no rule in access/path-audience.ts covers ${path}`)
    return method === 'HEAD' ? answer : await compressedAnswer(answer, request.headers['accept-encoding']?.toString())
  } catch (error) {
    // A client disconnecting mid-request is not a server error.
    if (!request.socket.destroyed) report(path, error)
    return textAnswer(500, error instanceof Error ? error.message : String(error))
  }
}

/** Parses a request target: a path with an optional query. Returns `undefined` for an invalid one, such as `//`. */
export function parseTarget(target = '/'): URL | undefined {
  return URL.canParse(target, 'http://node') ? new URL(target, 'http://node') : undefined
}

/** Aborted when the client closes its connection before the response has been sent. */
function goneSignal(response: ServerResponse): AbortSignal {
  const gone = new AbortController()
  response.on('close', () => {
    if (!response.writableFinished) gone.abort()
  })
  return gone.signal
}

/** Node.js represents some repeated headers as arrays. */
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
