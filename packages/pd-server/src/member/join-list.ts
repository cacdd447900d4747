import { JoinListError } from './member-errors.ts'
import { addressOf, addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'

/** The identity that a member advertises to the others. */
export function createMemberInfo(
  id: MemberId,
  { clientUrls, name }: { readonly clientUrls: readonly string[]; readonly name?: string },
): MemberInfo {
  return { id, name: name ?? `pd-${addressOfMember({ clientUrls })}`, clientUrls: [...clientUrls] }
}

/** The sorted, deduplicated addresses of all members, including this one. @throws JoinListError */
export function sortedJoinList({
  clientUrls,
  join,
}: {
  readonly clientUrls: readonly string[]
  readonly join?: readonly string[]
}): readonly string[] {
  const selfAddress = addressOfMember({ clientUrls })
  if (selfAddress === '') throw new JoinListError('this member has no client URL')
  const list = [...new Set((join ?? [selfAddress]).map(addressOf))].sort()
  if (!list.includes(selfAddress))
    throw new JoinListError(`${list.join(',')} does not include this member's address, ${selfAddress}`)
  return list
}
