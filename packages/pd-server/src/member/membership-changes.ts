import { checkArgument } from '@stratakv/core/internal'
import type { ConfChangeSingle } from '@stratakv/raft'
import type { MetadataChange } from '../metadata.ts'
import type { MetadataStore } from '../metadata-store.ts'
import { encodeMember, groupKeys } from './group-records.ts'
import { memberChangeError, memberNotFoundError, PdNotLeaderError } from './member-errors.ts'
import {
  addressOfMember,
  type GroupMember,
  isMemberInfo,
  isSameMemberInfo,
  type MemberId,
  type MemberInfo,
} from './member-info.ts'
import type { MemberNode } from './member-node.ts'

/**
 * Maximum log lag, in entries, at which a learner is promoted. Promoting a learner that lags further could stall
 * commits.
 */
const maxPromotionLag = 100
/**
 * Maximum number of members. It keeps the encoded membership within the space that each metadata record reserves for
 * it.
 */
const maxMemberCount = 64

export interface MembershipChangesDeps {
  readonly node: MemberNode
  readonly self: MemberId
  readonly members: () => readonly GroupMember[]
  readonly isRemoved: (info: MemberInfo) => boolean
  /** False for a member that is shutting down or unreachable. */
  readonly isAvailable: (id: MemberId) => boolean
}

/** Membership changes of the PD Raft group. On a follower, calls reject with PdNotLeaderError. */
export class MembershipChanges {
  readonly #deps: MembershipChangesDeps
  #isPromoting = false

  constructor(deps: MembershipChangesDeps) {
    this.#deps = deps
  }

  /**
   * Adds a member as a learner, which is promoted once it has caught up. For an existing member, updates its name and
   * URLs. Resolves when the change is applied.
   * @throws InvalidArgumentError, PdNotLeaderError, PD_MEMBER_CHANGE, PD_BUSY
   */
  async add(info: MemberInfo): Promise<void> {
    const { node, members, isRemoved } = this.#deps
    checkArgument('member', info, isMemberInfo)
    if (node.activeLeaderTerm === undefined) throw new PdNotLeaderError(undefined)
    if (isRemoved(info)) throw memberChangeError(`member ${info.id} was removed and cannot rejoin`)
    const existing = members().find(({ id }) => id === info.id)
    if (existing !== undefined && isSameMemberInfo(existing, info)) return
    if (existing === undefined && members().length >= maxMemberCount) {
      throw memberChangeError(`there are already ${maxMemberCount} members; remove one first`)
    }
    // A member at the same address is being replaced, and may pass on its name.
    const isNamesake = (other: MemberInfo) =>
      other.id !== info.id && other.name === info.name && addressOfMember(other) !== addressOfMember(info)
    if (members().some(isNamesake)) throw memberChangeError(`another member is named ${info.name}; remove it first`)
    const record = putMember(info)
    if (existing !== undefined) await node.propose([record])
    else
      await node.proposeConfChange(
        [{ type: 'add-learner-node', nodeId: info.id }],
        [record, { key: groupKeys.replaced(info.id), value: undefined }],
      )
  }

  /**
   * @throws PD_MEMBER_NOT_FOUND
   * @throws PD_MEMBER_CHANGE if the remaining members would have no active quorum
   * @throws PdNotLeaderError, PD_BUSY
   */
  async remove(id: MemberId): Promise<void> {
    const { node, members } = this.#deps
    if (node.activeLeaderTerm === undefined) throw new PdNotLeaderError(undefined)
    const all = members()
    if (!all.some((member) => member.id === id)) throw memberNotFoundError(id)
    const voters = all.filter((member) => member.isVoter && member.id !== id)
    const activeCount = voters.filter((voter) => this.#isActive(voter.id)).length
    if (voters.length === 0) throw memberChangeError('the last voter cannot be removed')
    if (activeCount * 2 <= voters.length) {
      throw memberChangeError(
        `only ${activeCount} of the ${voters.length} remaining voters are active, which is not a majority`,
      )
    }
    await node.proposeConfChange(
      [{ type: 'remove-node', nodeId: id }],
      [deleteMember(id), { key: groupKeys.removed(id), value: new Uint8Array(0) }],
    )
  }

  /**
   * Promotes a learner that has caught up. If the learner has the same address as an existing member, that member is
   * removed in the same change. Call this periodically, so that a change interrupted by a crash or a leader change is
   * completed.
   */
  async promote(): Promise<void> {
    const { node, members } = this.#deps
    if (this.#isPromoting || node.activeLeaderTerm === undefined) return
    const all = members()
    const learner = all.find(({ id, isVoter }) => !isVoter && this.#hasCaughtUp(id))
    if (learner === undefined) return

    const replaced = all.filter(
      ({ id, ...other }) => id !== learner.id && addressOfMember(other) === addressOfMember(learner),
    )
    const changes: ConfChangeSingle[] = [
      { type: 'add-node', nodeId: learner.id },
      ...replaced.map(({ id }): ConfChangeSingle => ({ type: 'remove-node', nodeId: id })),
    ]

    this.#isPromoting = true
    try {
      await node.proposeConfChange(
        changes,
        replaced.flatMap(({ id }) => [
          deleteMember(id),
          { key: groupKeys.replaced(id), value: new TextEncoder().encode(addressOfMember(learner)) },
        ]),
      )
    } finally {
      this.#isPromoting = false
    }
  }

  /**
   * Picks the leader transfer target: the responsive voter with the highest match index that is not shutting down.
   * Returns `undefined` if there is none.
   */
  pickTransferee(): MemberId | undefined {
    const { node, self, members, isAvailable } = this.#deps
    const responds = (id: MemberId) => ['up', 'lagging'].includes(node.followers.stateOf(id))
    const matchOf = ({ id }: MemberInfo) => node.progress.get(id)?.match ?? 0
    return members()
      .filter(({ id, isVoter }) => isVoter && id !== self && responds(id) && isAvailable(id))
      .sort((left, right) => matchOf(right) - matchOf(left))[0]?.id
  }

  #isActive(id: MemberId): boolean {
    const { node, self } = this.#deps
    return id === self || node.progress.get(id)?.isRecentlyActive === true
  }

  #hasCaughtUp(id: MemberId): boolean {
    const { node } = this.#deps
    const follower = node.progress.get(id)
    return (
      follower !== undefined &&
      follower.state === 'replicate' &&
      follower.match + maxPromotionLag >= node.status.committed
    )
  }
}

export function putMember(info: MemberInfo): MetadataChange {
  return { key: groupKeys.member(info.id), value: encodeMember(info) }
}

function deleteMember(id: MemberId): MetadataChange {
  return { key: groupKeys.member(id), value: undefined }
}

/**
 * Why a process is no longer a member, if it is not. A `replaced` member can join again under its ID, which is safe because
 * it still has its log and its vote.
 */
export function formerMembership(
  store: Pick<MetadataStore, 'get'>,
  info: MemberInfo,
): 'removed' | 'replaced' | undefined {
  if (store.get(groupKeys.removed(info.id)) !== undefined) return 'removed'
  const address = store.get(groupKeys.replaced(info.id))
  if (address === undefined) return undefined
  return new TextDecoder().decode(address) === addressOfMember(info) ? 'replaced' : 'removed'
}
