import type { StoreResponse } from '../data/store-responses.ts'

/** Lists the stores that did not respond, to show that the page is incomplete. */
export function UnreachableStores({ responses }: { readonly responses: readonly StoreResponse<unknown>[] }) {
  const unreachable = responses.filter(({ error }) => error !== undefined)
  if (unreachable.length === 0) return null
  return (
    <ul class="failure unreachable-stores">
      {unreachable.map(({ storeId, error }) => (
        <li key={storeId}>
          No data from store {storeId}: {error}
        </li>
      ))}
    </ul>
  )
}
