import { checkArgument, is } from './arguments.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** An HTTP request with its whole body. */
export interface HttpRequest {
  readonly method: string
  /** Path without the query, still percent-encoded. */
  readonly path: string
  readonly query: URLSearchParams
  /** The query as it was sent, still percent-encoded. Bytes that are no text are lost in `query`. Absent: there are none. */
  readonly search?: string
  /** Names are in lower case. */
  readonly headers?: Readonly<Record<string, string | undefined>>
  readonly body: string
  /** Aborted when the client has gone before its answer. */
  readonly signal?: AbortSignal
}

export interface HttpAnswer {
  readonly status: number
  readonly contentType: string
  readonly body: string | Uint8Array
  /** Further headers. Names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>
}

/** Answers a request. `undefined`: nothing is served at its path, and the next handler is asked. */
export type HttpHandler = (request: HttpRequest) => MaybePromise<HttpAnswer | undefined>

/** An answer in plain text. */
export function textAnswer(status: number, text: string): HttpAnswer {
  checkArgument('status', status, is.anyNumber)
  checkArgument('text', text, is.string)
  return { status, contentType: 'text/plain; charset=utf-8', body: text }
}

/** An answer in JSON, with a newline at its end for people who read it in a terminal. */
export function jsonAnswer(status: number, value: unknown): HttpAnswer {
  checkArgument('status', status, is.anyNumber)
  return { status, contentType: 'application/json', body: `${JSON.stringify(value)}\n` }
}
