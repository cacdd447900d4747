import { Link } from '../shell/link.tsx'

/** The API V2 prefix of transactional keys in keyspace DEFAULT: `x` and three zero bytes. */
const defaultKeyspace = 'x\\x00\\x00\\x00'

/** A key from `GET /locks`, linked to its versions and lock on the Data page. */
export function LockedKey({ text }: { readonly text: string }) {
  const key = text.startsWith(defaultKeyspace) ? text.slice(defaultKeyspace.length) : text
  return (
    <Link to={`?${new URLSearchParams({ page: 'data', mode: 'txn', key })}`}>
      <span class="key">{key}</span>
    </Link>
  )
}
