import { Link } from '../shell/link.tsx'

interface ProfileLinkProps {
  readonly storeId: number
  /** Unix milliseconds. */
  readonly from: number
  readonly to: number
}

/** Links to a store's profile for a time range. */
export function ProfileLink({ storeId, from, to }: ProfileLinkProps) {
  return <Link to={`?page=profiles&node=${storeId}&from=${Math.floor(from)}&to=${Math.ceil(to)}`}>Profile</Link>
}
