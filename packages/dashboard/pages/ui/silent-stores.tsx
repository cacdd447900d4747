import type { StoreAnswer } from '../data/store-answers.ts'

/** Lists the stores that did not respond, because the page is then incomplete. */
export function SilentStores({ answers }: { readonly answers: readonly StoreAnswer<unknown>[] }) {
  const silent = answers.filter(({ error }) => error !== undefined)
  if (silent.length === 0) return null
  return (
    <ul class="failure silent-stores">
      {silent.map(({ storeId, error }) => (
        <li key={storeId}>
          No data from store {storeId}: {error}
        </li>
      ))}
    </ul>
  )
}
