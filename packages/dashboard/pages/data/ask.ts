/**
 * Fetches a path under `/dashboard/api/`. If the node requires authentication, redirects to the sign-in form, which
 * returns to the same view.
 *
 * @param init the method and body of a mutating request
 * @throws an error with the response body if the request fails
 */
export async function ask(path: string, signal?: AbortSignal, change: RequestInit = {}): Promise<Response> {
  const answer = await fetch(`api/${path}`, { ...change, ...(signal && { signal }) })
  if (answer.ok) return answer
  if (answer.status === 401) {
    location.replace(`sign-in${location.search}`)
    throw new Error('you are not signed in')
  }
  throw new Error((await answer.text()).trim() || `the node returned HTTP ${answer.status}`)
}
