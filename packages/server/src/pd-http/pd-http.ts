import { checkArgument, is, StrataError } from '@stratakv/core'
import { type ChannelSecurityOptions, validChannelSecurity } from '@stratakv/grpc/channel'
import { callHttp, type HttpCall, type HttpReply } from './http-call.ts'

/** No address of the placement driver answers over HTTP. */
export class PdHttpUnreachableError extends StrataError {
  readonly code = 'PD_HTTP_UNREACHABLE'
  readonly endpoints: readonly string[]
  constructor(endpoints: readonly string[], cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    super(`no placement driver answers at ${endpoints.join(', ')}: ${reason}`, { cause })
    this.endpoints = endpoints
  }
}

/** The placement driver refuses a request over HTTP. */
export class PdHttpRefusedError extends StrataError {
  readonly code = 'PD_HTTP_REFUSED'
  readonly status: number
  /** Method and path. */
  readonly request: string
  constructor(request: string, status: number, text: string) {
    super(`the placement driver answers ${request} with ${status}: ${text}`)
    this.request = request
    this.status = status
  }
}

export interface PdHttpOptions {
  /** `host:port` or URL of one or more members. */
  readonly endpoints: readonly string[]
  /** Absent: without TLS. */
  readonly security?: ChannelSecurityOptions | undefined
}

const validOptions = is.object<PdHttpOptions>({ endpoints: is.arrayOf(is.string), security: validChannelSecurity })
export const validPdHttp = is.implementing('PdHttp', 'get', 'change')

const maxAnswerMs = 10_000
const version1 = '/pd/api/v1'

/** Carries one request over HTTP. */
export type CarryHttp = (call: HttpCall) => Promise<Pick<HttpReply, 'status' | 'text'>>

/** Calls the HTTP paths of a placement driver: StrataKV's or PD. Any member takes a request, and passes it on to the leader. */
export class PdHttp {
  readonly #addresses: readonly string[]
  readonly #security: ChannelSecurityOptions | undefined
  readonly #send: CarryHttp

  /** @param send carries the requests. Default: the network */
  constructor(options: PdHttpOptions, send: CarryHttp = callHttp) {
    checkArgument('options', options, validOptions)
    checkArgument('send', send, is.function)
    const { endpoints, security } = options
    this.#send = send
    this.#addresses = endpoints.map((endpoint) => endpoint.replace(/^https?:\/\//, '').replace(/\/+$/, ''))
    this.#security = security
  }

  /** The JSON at a path below `/pd/api/v1`. @throws PdHttpUnreachableError, PdHttpRefusedError */
  async get<T>(path: string, signal?: AbortSignal): Promise<T> {
    checkArgument('path', path, is.string)
    return JSON.parse(await this.#call({ method: 'GET', path: `${version1}${path}`, signal })) as T
  }

  /** Changes something. A change may be made twice when an answer gets lost. @throws PdHttpUnreachableError, PdHttpRefusedError */
  async change(method: 'POST' | 'DELETE', path: string, body?: unknown, signal?: AbortSignal): Promise<void> {
    checkArgument('method', method, is.oneOf('POST', 'DELETE'))
    checkArgument('path', path, is.string)
    await this.#call({ method, path: `${version1}${path}`, body, signal })
  }

  /**
   * Calls a path below `/pd/api/v2`, and returns the JSON of the answer. A change may be made twice when an answer gets lost.
   * @throws PdHttpUnreachableError, PdHttpRefusedError
   */
  async callV2<T>(method: 'GET' | 'POST' | 'PUT' | 'PATCH', path: string, body?: unknown): Promise<T> {
    checkArgument('method', method, is.oneOf('GET', 'POST', 'PUT', 'PATCH'))
    checkArgument('path', path, is.string)
    return JSON.parse(await this.#call({ method, path: `/pd/api/v2${path}`, body })) as T
  }

  /** The answer to a GET request, whatever its status. `path` is whole, with its query. @throws PdHttpUnreachableError */
  ask(path: string, signal?: AbortSignal): ReturnType<CarryHttp> {
    return this.#first({ method: 'GET', path, signal, security: this.#security, timeoutMs: maxAnswerMs })
  }

  async #call(call: Pick<HttpCall, 'method' | 'path' | 'body' | 'signal'>): Promise<string> {
    const { status, text } = await this.#first({ ...call, security: this.#security, timeoutMs: maxAnswerMs })
    if (status !== 200) throw new PdHttpRefusedError(`${call.method} ${call.path}`, status, plain(text))
    return text
  }

  /** The answer of the first member that gives one. */
  async #first(call: Omit<HttpCall, 'address'>): ReturnType<CarryHttp> {
    checkArgument('path', call.path, is.string)
    checkArgument('signal', call.signal, is.optional(is.abortSignal))
    let cause: unknown
    for (const address of this.#addresses) {
      try {
        return await this.#send({ ...call, address })
      } catch (error) {
        // A carrier that asks several members itself has named them in its error.
        if (call.signal?.aborted || error instanceof PdHttpUnreachableError) throw error
        cause = error
      }
    }
    throw new PdHttpUnreachableError(this.#addresses, cause)
  }
}

/** PD writes most of its errors as a JSON text. */
function plain(text: string): string {
  try {
    const parsed: unknown = JSON.parse(text)
    return typeof parsed === 'string' ? parsed : text
  } catch {
    return text.trim()
  }
}
