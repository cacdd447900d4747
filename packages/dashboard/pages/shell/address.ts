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
export type AddressChange = Readonly<Record<string, string | number | undefined>>

/** Returns a URL parameter. A component that reads it re-renders when it changes. */
export function addressValue(name: string): string | undefined {
  return query.value.get(name) ?? undefined
}

/** The name of the current page. */
export const shownPage = computed(() => query.value.get('page') ?? 'overview')

/** Returns the current URL with some parameters changed, for use in a link. */
export function addressWith(change: AddressChange): string {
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
export function changeAddress(change: AddressChange, isFleeting = false): void {
  go(addressWith(change), isFleeting)
}

/** Navigates to a dashboard URL, such as one from {@link addressWith}. */
export function go(address: string, isFleeting = false): void {
  if (isFleeting) history.replaceState(null, '', address)
  else history.pushState(null, '', address)
  query.value = new URLSearchParams(location.search)
}
