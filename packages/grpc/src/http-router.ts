/**
 * Routing of HTTP requests, on Hono's router. Hono's `Request` and `Response` layer is not used, because it decodes
 * paths as UTF-8, and PD's API puts binary keys in paths.
 *
 * @packageDocumentation
 */
import { type HttpHandler, type HttpResponse, type HttpRoute, type RoutedRequest, textResponse } from '@stratakv/core'
import { loadTrieRouter } from '../commonjs.cjs'

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const

/** Finds the route for a request. If several routes match, the first in the list is chosen. */
export class HttpRouter<Route extends Pick<HttpRoute, 'method' | 'path'> = HttpRoute> {
  readonly #router = new (loadTrieRouter().TrieRouter)<Route>()

  constructor(routes: readonly Route[]) {
    for (const route of routes) this.#router.add(route.method, route.path, route)
  }

  /** @param path percent-encoded, without the query */
  find(method: string, path: string): { readonly route: Route; readonly params: RoutedRequest['params'] } | undefined {
    const [match] = this.#router.match(method === 'HEAD' ? 'GET' : method, path)[0]
    return match && { route: match[0], params: match[1] as RoutedRequest['params'] }
  }

  /** For a request that matched no route: a 405 response if `path` supports other methods, else `undefined`. */
  methodNotAllowed(path: string): HttpResponse | undefined {
    const allowed = methods.filter((method) => this.find(method, path) !== undefined)
    if (allowed.length === 0) return undefined
    const response = textResponse(405, `method not allowed: use ${allowed.join(' or ')}\n`)
    return { ...response, headers: { allow: allowed.join(', ') } }
  }
}

/** Returns a handler that dispatches to `routes`. It does not check their `access`. */
export function routeHandler(routes: readonly HttpRoute[]): HttpHandler {
  const router = new HttpRouter(routes)
  return (request) => {
    const match = router.find(request.method, request.path)
    return match ? match.route.handle({ ...request, params: match.params }) : router.methodNotAllowed(request.path)
  }
}
