import type { MaybePromise } from './maybe-promise.ts'
import type { RpcCall } from './rpc-service.ts'

/** An HTTP request with a fully buffered body. */
export interface HttpRequest {
  readonly method: string
  /** Path without the query, still percent-encoded. */
  readonly path: string
  readonly query: URLSearchParams
  /**
   * The raw, percent-encoded query string. Unlike `query`, it preserves bytes that are not valid UTF-8. May be omitted
   * if the query is valid UTF-8.
   */
  readonly search?: string
  /** Header names are lowercase. */
  readonly headers?: Readonly<Record<string, string | undefined>>
  readonly body: string
  /** Aborted if the client disconnects before the response is sent. */
  readonly signal?: AbortSignal
}

/** The status, headers and body that an {@link HttpHandler} returns. */
export interface HttpResponse {
  readonly status: number
  readonly contentType: string
  readonly body: string | Uint8Array
  /** Additional headers, with lowercase names. */
  readonly headers?: Readonly<Record<string, string>>
}

/**
 * Handles a request. Returns `undefined` if it does not serve the path, which passes the request to the next handler.
 */
export type HttpHandler = (request: HttpRequest) => MaybePromise<HttpResponse | undefined>

/**
 * Who may call an HTTP route:
 *
 * - `anyone`: for responses that contain no cluster data, such as static files and the sign-in form.
 * - `scrapers`: for metrics and status endpoints that expose no user keys. Unauthenticated as in TiKV 6.1, because
 *   Prometheus and TiKV's tools send no token.
 * - `pd-clients`: for PD's HTTP API. Unauthenticated as in PD, whose clients send no token.
 * - `admin`: for everything that exposes keys or modifies state. Unless the port listens on loopback only, the
 *   caller needs the cluster token or a client certificate.
 */
export type HttpAccess = 'anyone' | 'scrapers' | 'pd-clients' | 'admin'

/** A request that has matched an {@link HttpRoute}. */
export interface RoutedRequest extends HttpRequest {
  /** The path segments that matched the route's `:name` parameters, still percent-encoded. */
  readonly params: Readonly<Record<string, string>>
  /** Who sent the request. Absent for a call from the same process. */
  readonly caller?: Pick<RpcCall, 'peer' | 'identity'> & {
    /** Whether the request has the cluster token, or a session cookie issued for it. @throws if PD is unreachable */
    hasToken(): Promise<boolean>
  }
}

/** One HTTP endpoint. */
export interface HttpRoute {
  /** `GET` also serves `HEAD`. `ALL` matches every method. */
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'ALL'
  /** A path in Hono's syntax: `/locks`, `/region/:id`, `/region/:id{[0-9]+}` or `/dashboard/*`. */
  readonly path: string
  /** Default: `admin`. */
  readonly access?: HttpAccess
  /** Returning `undefined` results in status 404, and throwing in status 500. */
  handle(request: RoutedRequest): MaybePromise<HttpResponse | undefined>
}

/** Creates a plain text response. */
export function textResponse(status: number, text: string): HttpResponse {
  return { status, contentType: 'text/plain; charset=utf-8', body: text }
}

/** Creates a JSON response, with a trailing newline for readability in a terminal. */
export function jsonResponse(status: number, value: unknown): HttpResponse {
  return { status, contentType: 'application/json', body: `${JSON.stringify(value)}\n` }
}
