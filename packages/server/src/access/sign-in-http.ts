import {
  type Clock,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  StrataError,
  textResponse,
} from '@stratakv/core'
import { signInPage } from '@stratakv/dashboard'
import type { ClusterToken } from './cluster-token.ts'
import { constantTimeEqual } from './constant-time.ts'
import { sessionCookie } from './session-cookie.ts'

export interface SignInDeps {
  readonly token: ClusterToken
  readonly clock: Clock
  /** True when the port has TLS. */
  readonly isEncrypted: boolean
}

/**
 * Exchanges the token for a session cookie:
 *
 * - `GET /dashboard/?token=TOKEN`, the URL that a node prints at startup, redirects to the same URL without the token.
 * - `GET /dashboard/sign-in` serves the sign-in form, and `POST` submits it. The dashboard redirects there when a
 *   request is rejected.
 *
 * Other query parameters are preserved, so users arrive at the view they requested.
 */
export function createSignInHandler({ token, clock, isEncrypted }: SignInDeps): HttpHandler {
  const exchange = async (presented: string, query: URLSearchParams): Promise<HttpResponse> => {
    try {
      if ((await token.find((valid) => constantTimeEqual(presented, valid))) === undefined) return signInPage('wrong')
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      return signInPage('unknown')
    }
    const remainingQuery = new URLSearchParams(query)
    remainingQuery.delete('token')
    const headers = {
      location: remainingQuery.size === 0 ? './' : `./?${remainingQuery}`,
      'set-cookie': sessionCookie(presented, clock.unixMs(), isEncrypted),
      'cache-control': 'no-store',
      'referrer-policy': 'no-referrer',
    }
    return { ...textResponse(303, ''), headers }
  }
  return (request: HttpRequest) => {
    const { method, path, query, body } = request
    if (path === '/dashboard/' && method === 'GET' && query.has('token')) return exchange(query.get('token')!, query)
    if (path !== '/dashboard/sign-in') return undefined
    if (method === 'POST') return exchange(new URLSearchParams(body).get('token')?.trim() ?? '', query)
    return method === 'GET' || method === 'HEAD'
      ? signInPage()
      : textResponse(405, 'method not allowed: use GET or POST\n')
  }
}
