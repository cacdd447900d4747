import { computed, signal } from '@preact/signals'

/**
 * All view state is in the URL query, such as `?page=keyviz&from=1766520000000`, so that reloads, the back button and
 * shared links work.
 */
const query = signal(new URLSearchParams(location.search))
addEventListener('popstate', () => {
  query.value = new URLSearchParams(location.search)
})

/** URL parameters to set. `undefined` removes one. */
export type UrlChange = Readonly<Record<string, string | number | undefined>>

/** Returns a URL parameter. A component that reads it re-renders when it changes. */
export function urlParam(name: string): string | undefined {
  return query.value.get(name) ?? undefined
}

/** The name of the current page. */
export const currentPage = computed(() => query.value.get('page') ?? 'overview')

/** Returns the current URL with some parameters changed, for use in a link. */
export function urlWith(change: UrlChange): string {
  const next = new URLSearchParams(query.value)
  for (const [name, value] of Object.entries(change)) {
    if (value === undefined) next.delete(name)
    else next.set(name, String(value))
  }
  return `?${next}`
}

/**
 * Updates URL parameters. Set `replace` for continuous input such as dragging, so that each step does not add a history
 * entry.
 */
export function updateUrl(change: UrlChange, replace = false): void {
  navigate(urlWith(change), replace)
}

/** Navigates to a dashboard URL, such as one from {@link urlWith}. */
export function navigate(url: string, replace = false): void {
  if (replace) history.replaceState(null, '', url)
  else history.pushState(null, '', url)
  query.value = new URLSearchParams(location.search)
}
