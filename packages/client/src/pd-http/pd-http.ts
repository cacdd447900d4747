import { type ChannelSecurityOptions, InvalidArgumentError, StrataError } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { validChannelSecurity } from '@stratakv/grpc/channel'
import { type HttpClientResponse, type HttpRequestOptions, sendHttpRequest } from './http-request.ts'

/** No PD endpoint responds over HTTP. */
export class PdHttpUnreachableError extends StrataError {
  readonly code = 'PD_HTTP_UNREACHABLE'
  readonly endpoints: readonly string[]
  constructor(endpoints: readonly string[], cause: unknown) {
    const reason = errorMessage(cause)
    super(`cannot connect to PD at ${endpoints.join(', ')}: ${reason}`, { cause })
    this.endpoints = endpoints
  }
}

/** PD responded with an HTTP error status. */
export class PdHttpStatusError extends StrataError {
  readonly code = 'PD_HTTP_STATUS'
  readonly status: number
  /** Method and path. */
  readonly request: string
  constructor(request: string, status: number, text: string) {
    super(`PD request ${request} failed with status ${status}: ${text}`)
    this.request = request
    this.status = status
  }
}

/** The addresses of PD's members, and the TLS settings. */
export interface PdHttpOptions {
  /** `host:port` or URL of one or more members. */
  readonly endpoints: readonly string[]
  /** If omitted, TLS is not used. */
  readonly security?: ChannelSecurityOptions | undefined
}

const validOptions = is.object<PdHttpOptions>({ endpoints: is.arrayOf(is.string), security: validChannelSecurity })
export const validPdHttp = is.implementing('PdHttpClient', 'get', 'change')

const requestTimeoutMs = 10_000
const apiV1Prefix = '/pd/api/v1'

/** Sends one HTTP request. */
export type HttpTransport = (call: HttpRequestOptions) => Promise<Pick<HttpClientResponse, 'status' | 'text'>>

/**
 * A client for PD's HTTP API, compatible with both StrataKV's PD and upstream PD. Any member accepts a request and
 * forwards it to the leader.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { PdHttpClient } from '@stratakv/client/pd-http'
 * import { StorageNode } from '@stratakv/server'
 *
 * await using node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': '127.0.0.1:0',
 *     'embedded-pd.addr': '127.0.0.1:0',
 *   },
 * })
 * const { pd } = await node.serve()
 *
 * const client = new PdHttpClient({ endpoints: [pd!] })
 * assert.equal((await client.get<{ count: number }>('/stores')).count, 1)
 * ```
 */
export class PdHttpClient {
  /** The member that last had a leader comes first. */
  #addresses: readonly string[]
  readonly #security: ChannelSecurityOptions | undefined
  readonly #send: HttpTransport

  /** @param send the transport; default: `node:http` or `node:https` */
  constructor(options: PdHttpOptions, send: HttpTransport = sendHttpRequest) {
    checkArgument('options', options, validOptions)
    checkArgument('send', send, is.function)
    const { endpoints, security } = options
    if (security === undefined && endpoints.some((endpoint) => endpoint.startsWith('https://')))
      throw new InvalidArgumentError('options.endpoints', 'has the scheme https, but TLS is off; set options.security')
    this.#send = send
    this.#addresses = endpoints.map((endpoint) => endpoint.replace(/^https?:\/\//, '').replace(/\/+$/, ''))
    this.#security = security && { ...security }
  }

  /** GETs the JSON at a path under `/pd/api/v1`. @throws PdHttpUnreachableError, PdHttpStatusError */
  async get<T>(path: string, signal?: AbortSignal): Promise<T> {
    checkArgument('path', path, is.string)
    return JSON.parse(await this.#call({ method: 'GET', path: `${apiV1Prefix}${path}`, signal })) as T
  }

  /**
   * Sends a mutating request to a path under `/pd/api/v1`. It may be applied twice if a response is lost.
   * @throws PdHttpUnreachableError, PdHttpStatusError
   */
  async change(method: 'POST' | 'DELETE', path: string, body?: unknown, signal?: AbortSignal): Promise<void> {
    checkArgument('method', method, is.oneOf('POST', 'DELETE'))
    checkArgument('path', path, is.string)
    await this.#call({ method, path: `${apiV1Prefix}${path}`, body, signal })
  }

  /**
   * Calls a path under `/pd/api/v2` and returns the parsed response. A mutation may be applied twice if a response is
   * lost.
   * @throws PdHttpUnreachableError, PdHttpStatusError
   */
  async callV2<T>(
    method: 'GET' | 'POST' | 'PUT' | 'PATCH',
    path: string,
    body?: unknown,
    signal?: AbortSignal,
  ): Promise<T> {
    checkArgument('method', method, is.oneOf('GET', 'POST', 'PUT', 'PATCH'))
    checkArgument('path', path, is.string)
    return JSON.parse(await this.#call({ method, path: `/pd/api/v2${path}`, body, signal })) as T
  }

  /**
   * GETs an absolute path, including its query, and returns the response regardless of its status.
   * @throws PdHttpUnreachableError
   */
  getRaw(path: string, signal?: AbortSignal): ReturnType<HttpTransport> {
    return this.#sendToAnyMember({ method: 'GET', path, signal, security: this.#security, timeoutMs: requestTimeoutMs })
  }

  async #call(call: Pick<HttpRequestOptions, 'method' | 'path' | 'body' | 'signal'>): Promise<string> {
    const { status, text } = await this.#sendToAnyMember({
      ...call,
      // The body is serialized later, and again for each member that is tried.
      body: call.body === undefined ? undefined : JSON.parse(JSON.stringify(call.body)),
      security: this.#security,
      timeoutMs: requestTimeoutMs,
    })
    if (status !== 200) throw new PdHttpStatusError(`${call.method} ${call.path}`, status, errorText(text))
    return text
  }

  /** Tries the members in order, until one responds that has a leader. A member may be cut off from the others. */
  async #sendToAnyMember(call: Omit<HttpRequestOptions, 'address'>): ReturnType<HttpTransport> {
    checkArgument('path', call.path, is.string)
    checkArgument('signal', call.signal, is.optional(is.abortSignal))
    let cause: unknown
    let refusal: Awaited<ReturnType<HttpTransport>> | undefined
    for (const address of this.#addresses) {
      try {
        const response = await this.#send({ ...call, address })
        if (response.status >= 500 && /^(no leader|redirect )/.test(response.text)) {
          refusal = response
          continue
        }
        this.#addresses = [address, ...this.#addresses.filter((other) => other !== address)]
        return response
      } catch (error) {
        // The transport has already tried several members itself if it throws PdHttpUnreachableError.
        if (call.signal?.aborted || error instanceof PdHttpUnreachableError) throw error
        cause = error
      }
    }
    if (refusal !== undefined) return refusal
    throw new PdHttpUnreachableError(this.#addresses, cause)
  }
}

/** Unquotes an error body, because PD encodes most errors as JSON strings. */
function errorText(text: string): string {
  try {
    const parsed: unknown = JSON.parse(text)
    return typeof parsed === 'string' ? parsed : text
  } catch {
    return text.trim()
  }
}
