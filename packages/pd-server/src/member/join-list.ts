import { joinListError } from './member-errors.ts'
import { addressOf, addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'

/** The identity that a member advertises to the others. */
export function createMemberInfo(
  id: MemberId,
  { clientUrls, name }: { readonly clientUrls: readonly string[]; readonly name?: string },
): MemberInfo {
  return { id, name: name ?? `pd-${addressOfMember({ clientUrls })}`, clientUrls: [...clientUrls] }
}

interface JoinOptions {
  readonly clientUrls: readonly string[]
  readonly join?: readonly string[]
  readonly peerAddress?: string
}

/** The address that stands for this member in the join list: its peer address if listed, or else its client address. */
export function ownJoinEntry({ clientUrls, join, peerAddress }: JoinOptions): string {
  return join?.map(addressOf).find((address) => address === peerAddress) ?? addressOfMember({ clientUrls })
}

/** The sorted, deduplicated addresses of all members, including this one. @throws PD_JOIN_LIST */
export function sortedJoinList(options: JoinOptions): readonly string[] {
  const { join } = options
  const selfAddress = ownJoinEntry(options)
  if (selfAddress === '') throw joinListError('this member has no client URL')
  const list = [...new Set((join ?? [selfAddress]).map(addressOf))].sort()
  if (!list.includes(selfAddress))
    throw joinListError(`${list.join(',')} does not include this member's address, ${selfAddress}`)
  return list
}
