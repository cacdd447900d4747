import { formatLockedKey } from '../../src/internal.ts'
import { Link } from '../shell/link.tsx'

/** A key from `GET /locks`, linked to its versions and lock on the Data page. */
export function LockedKey({ text }: { readonly text: string }) {
  const key = formatLockedKey(text)
  return (
    <Link to={`?${new URLSearchParams({ page: 'data', mode: 'txn', key })}`}>
      <span class="key">{key}</span>
    </Link>
  )
}
