import { type Check, is } from '@stratakv/core'

/** Id of one member of the placement driver: the id of its Raft node, and PD's `member_id`. Random, made once for each data directory. */
export type MemberId = number

/** One process of a placement driver that several processes form together. */
export interface MemberInfo {
  readonly id: MemberId
  readonly name: string
  /** URLs with scheme, the first one for everybody: stores, clients and the other members. */
  readonly clientUrls: readonly string[]
}

/** A member as the group knows it. */
export interface GroupMember extends MemberInfo {
  /** False while the member catches up. It does not count for majorities then. */
  readonly isVoter: boolean
}

const maxTextLength = 1024
const maxUrlCount = 16

export const isMemberName = is.satisfying(
  `a string of 1 to ${maxTextLength} characters`,
  (name) => typeof name === 'string' && name !== '' && name.length <= maxTextLength,
)

function isUrl(url: unknown): boolean {
  return (
    typeof url === 'string' &&
    url.length <= maxTextLength &&
    /^https?:\/\/[^\s/@?#\\]+\/?$/.test(url) &&
    URL.canParse(url)
  )
}

export const isClientUrls = is.satisfying(
  `an array of 1 to ${maxUrlCount} URLs such as "http://127.0.0.1:2379"`,
  (urls) => Array.isArray(urls) && urls.length > 0 && urls.length <= maxUrlCount && [...urls].every(isUrl),
)

export const isMemberInfo: Check = is.having<MemberInfo>({
  id: is.integer(1),
  name: isMemberName,
  clientUrls: isClientUrls,
})

/** `host:port` of a URL or address. */
export function addressOf(url: string): string {
  return url.replace(/^[a-z]+:\/\//, '').replace(/\/.*$/, '')
}

/** The address at which other members call this one. */
export function addressOfMember({ clientUrls }: Pick<MemberInfo, 'clientUrls'>): string {
  return addressOf(clientUrls[0] ?? '')
}

export function isSameInfo(left: MemberInfo, right: MemberInfo): boolean {
  return left.id === right.id && left.name === right.name && left.clientUrls.join() === right.clientUrls.join()
}
