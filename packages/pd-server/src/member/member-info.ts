import { type Check, is } from '@stratakv/core/internal'

/** The id of a PD member: its Raft node id and PD's `member_id`. Generated randomly, once per data directory. */
export type MemberId = number

/** One member of a multi-member PD. */
export interface MemberInfo {
  readonly id: MemberId
  readonly name: string
  /** Client URLs, including the scheme. Stores, clients and other members all connect to the first URL. */
  readonly clientUrls: readonly string[]
}

/** A member with its role in the group. */
export interface GroupMember extends MemberInfo {
  /** False while the member is a learner that is catching up and does not count toward the quorum. */
  readonly isVoter: boolean
}

/** A PD member as the leader sees it. */
export interface MemberHealth {
  readonly id: MemberId
  readonly name: string
  /** `host:port` */
  readonly address: string
  readonly isVoter: boolean
  /**
   * `down` if it has not responded for an election timeout, and `lagging` if it has lacked a committed entry for that
   * long. `unknown` until it first responds to this leader.
   */
  readonly state: 'up' | 'lagging' | 'down' | 'unknown'
}

const maxTextLength = 1024
const maxUrlCount = 16

const isMemberName = is.satisfying(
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

const isClientUrls = is.satisfying(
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

/** The `host:port` at which the member serves RPCs from other members. */
export function addressOfMember({ clientUrls }: Pick<MemberInfo, 'clientUrls'>): string {
  return addressOf(clientUrls[0] ?? '')
}

export function isSameMemberInfo(left: MemberInfo, right: MemberInfo): boolean {
  return left.id === right.id && left.name === right.name && left.clientUrls.join() === right.clientUrls.join()
}
