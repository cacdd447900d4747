/**
 * Fetches a path under `/dashboard/api/`. If the node requires authentication, redirects to the sign-in form, which
 * returns the user to the current view after signing in.
 *
 * @param init the method and body of a mutating request
 * @throws an error with the response body if the request fails
 */
export async function apiFetch(path: string, signal?: AbortSignal, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(`api/${path}`, { ...init, ...(signal && { signal }) })
  if (response.ok) return response
  if (response.status === 401) {
    location.replace(`sign-in${location.search}`)
    throw new Error('you are not signed in')
  }
  throw new Error((await response.text()).trim() || `the node returned HTTP ${response.status}`)
}
