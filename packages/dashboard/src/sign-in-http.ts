import { type HttpResponse, type HttpRoute, StrataError, textResponse } from '@stratakv/core'
import type { ClusterAuth } from '@stratakv/server'
import { signInPage } from './sign-in-page.ts'

/**
 * Exchanges the cluster token for a session cookie:
 *
 * - `GET /dashboard/?token=TOKEN`, the URL that a node prints at startup, redirects to the same URL without the token.
 * - `GET /dashboard/sign-in` serves the sign-in form, and `POST` submits it. The dashboard redirects there when a
 *   request is rejected.
 *
 * Other query parameters are preserved, so users arrive at the view they requested.
 *
 * @param index serves `/dashboard/` when the URL has no `token` parameter
 */
export function signInRoutes(auth: ClusterAuth, index: HttpRoute['handle']): HttpRoute[] {
  const exchange = async (presentedToken: string, query: URLSearchParams): Promise<HttpResponse> => {
    let cookie: string | undefined
    try {
      cookie = await auth.createSession(presentedToken)
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      return signInPage('unknown')
    }
    if (cookie === undefined) return signInPage('wrong')

    const remainingQuery = new URLSearchParams(query)
    remainingQuery.delete('token')
    const headers = {
      location: remainingQuery.size === 0 ? './' : `./?${remainingQuery}`,
      'set-cookie': cookie,
      'cache-control': 'no-store',
      'referrer-policy': 'no-referrer',
    }
    return { ...textResponse(303, ''), headers }
  }

  const common = { path: '/dashboard/sign-in', access: 'anyone' } as const
  return [
    { ...common, method: 'GET', handle: () => signInPage() },
    {
      ...common,
      method: 'POST',
      handle: ({ body, query }) => exchange(new URLSearchParams(body).get('token')?.trim() ?? '', query),
    },
    {
      ...common,
      method: 'GET',
      path: '/dashboard/',
      handle: (request) =>
        request.query.has('token') ? exchange(request.query.get('token')!, request.query) : index(request),
    },
  ]
}
