import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { ChannelSecurityOptions } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { validChannelSecurity } from '@stratakv/grpc/channel'
import { tlsConnectOptions } from '@stratakv/grpc/internal'

/** An HTTP request to a node of the cluster. */
export interface HttpRequestOptions {
  readonly method: string
  /** `host:port`. */
  readonly address: string
  /** Includes the query string. */
  readonly path: string
  /** Sent as JSON. */
  readonly body?: unknown
  /** Serialized JSON, sent verbatim instead of `body`. */
  readonly json?: string
  /** Additional headers, with lower-case names. */
  readonly headers?: Readonly<Record<string, string>>
  /** If omitted, TLS is not used. */
  readonly security?: ChannelSecurityOptions | undefined
  /** A connection to use instead of one to `address`. It is closed afterwards. */
  readonly socket?: Socket | undefined
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
}

const validRequestOptions = is.object<HttpRequestOptions>({
  method: is.nonEmptyString,
  address: is.nonEmptyString,
  path: is.string,
  body: () => undefined,
  json: is.optional(is.string),
  headers: is.optional(is.record),
  security: validChannelSecurity,
  socket: is.optional(is.implementing('Socket', 'write')),
  timeoutMs: is.number(0),
  signal: is.optional(is.abortSignal),
})

/** An HTTP response with its whole body. */
export interface HttpClientResponse {
  readonly status: number
  readonly contentType: string
  readonly body: Buffer
  /** The body as a string. */
  readonly text: string
}

/**
 * Sends an HTTP request. It does not use Node's `fetch`, which has no certificate options.
 * @throws if no complete response arrives
 */
export async function sendHttpRequest(call: HttpRequestOptions): Promise<HttpClientResponse> {
  checkArgument('call', call, validRequestOptions)

  const { address, security, path, body, json } = call
  const tls = security && (await tlsConnectOptions(security, new URL(`https://${address}`).hostname))
  const { method, timeoutMs: timeout, signal, socket } = call
  const payload = json ?? (body === undefined ? '' : JSON.stringify(body))
  // Node would send the body of a GET or DELETE request without a length.
  const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(payload), ...call.headers }
  const options = { method, timeout, signal, headers, ...tls, ...(socket && { createConnection: () => socket }) }

  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // They are loaded late, because an embedded database does not need them.
    const { request } =
      security === undefined ? process.getBuiltinModule('node:http') : process.getBuiltinModule('node:https')
    const clientRequest = request(`${security === undefined ? 'http' : 'https'}://${address}${path}`, options, resolve)
    clientRequest.on('timeout', () => clientRequest.destroy(new Error('request timed out')))
    clientRequest.on('error', reject)
    clientRequest.end(payload)
  })

  const chunks: Buffer[] = []
  for await (const chunk of response) chunks.push(chunk as Buffer)
  const received = Buffer.concat(chunks)
  return {
    status: response.statusCode ?? 0,
    contentType: response.headers['content-type'] ?? 'text/plain; charset=utf-8',
    body: received,
    get text() {
      return received.toString('utf8')
    },
  }
}
