import { checkArgument } from '@stratakv/core'
import type { ConfChangeSingle } from '@stratakv/raft'
import type { MetadataChange } from '../metadata.ts'
import { encodeMember, groupKeys } from './group-records.ts'
import { MemberChangeError, MemberNotFoundError, PdNotLeaderError } from './member-errors.ts'
import {
  addressOfMember,
  type GroupMember,
  isMemberInfo,
  isSameInfo,
  type MemberId,
  type MemberInfo,
} from './member-info.ts'
import type { MemberNode } from './member-node.ts'

/** A new member may vote when it lacks at most this many entries. Otherwise the group could wait for it. */
const maxMissingEntryCount = 100
/** Keeps the membership within the room that each metadata record reserves for it. */
const maxMemberCount = 64

export interface GroupChangesDeps {
  readonly node: MemberNode
  readonly self: MemberId
  readonly members: () => readonly GroupMember[]
  readonly isRemoved: (id: MemberId) => boolean
}

/** Changes the members of a group. Only the leader can do this; on others each call rejects with a PdNotLeaderError. */
export class GroupChanges {
  readonly #deps: GroupChangesDeps
  #isPromoting = false

  constructor(deps: GroupChangesDeps) {
    this.#deps = deps
  }

  /**
   * Adds a member, which gets a copy of everything and votes as soon as it has caught up. For a known member, notes its name and URLs.
   * Resolves when the group knows the member.
   * @throws InvalidArgumentError, PdNotLeaderError, MemberChangeError, PdBusyError
   */
  async add(info: MemberInfo): Promise<void> {
    const { node, members, isRemoved } = this.#deps
    checkArgument('member', info, isMemberInfo)
    if (node.leadingTerm === undefined) throw new PdNotLeaderError(undefined)
    if (isRemoved(info.id)) throw new MemberChangeError(`the member ${info.id} was removed and cannot come back`)
    const known = members().find(({ id }) => id === info.id)
    if (known !== undefined && isSameInfo(known, info)) return
    if (known === undefined && members().length >= maxMemberCount) {
      throw new MemberChangeError(`there are already ${maxMemberCount} members; remove one first`)
    }
    const record = putMember(info)
    if (known !== undefined) await node.propose([record])
    else await node.changeMembers([{ type: 'add-learner-node', nodeId: info.id }], [record])
  }

  /**
   * @throws MemberNotFoundError
   * @throws MemberChangeError when too few of the others answer to go on without this member
   * @throws PdNotLeaderError, PdBusyError
   */
  async remove(id: MemberId): Promise<void> {
    const { node, members } = this.#deps
    if (node.leadingTerm === undefined) throw new PdNotLeaderError(undefined)
    const all = members()
    if (!all.some((member) => member.id === id)) throw new MemberNotFoundError(id)
    const voters = all.filter((member) => member.isVoter && member.id !== id)
    const activeCount = voters.filter((voter) => this.#isActive(voter.id)).length
    if (voters.length === 0) throw new MemberChangeError('it is the only one')
    if (activeCount * 2 <= voters.length) {
      throw new MemberChangeError(`only ${activeCount} of the ${voters.length} others answer, which is no majority`)
    }
    await node.changeMembers([{ type: 'remove-node', nodeId: id }], dropMember(id))
  }

  /**
   * Gives a vote to a new member that has caught up. If it has the address of an older member, it takes that one's place. To be called from
   * time to time: so a change that was cut off by a crash or by another leader is brought to its end.
   */
  async promote(): Promise<void> {
    const { node, members } = this.#deps
    if (this.#isPromoting || node.leadingTerm === undefined) return
    const all = members()
    const next = all.find(({ id, isVoter }) => !isVoter && this.#hasCaughtUp(id))
    if (next === undefined) return
    const replaced = all.filter(
      ({ id, ...other }) => id !== next.id && addressOfMember(other) === addressOfMember(next),
    )
    const changes: ConfChangeSingle[] = [
      { type: 'add-node', nodeId: next.id },
      ...replaced.map(({ id }): ConfChangeSingle => ({ type: 'remove-node', nodeId: id })),
    ]
    this.#isPromoting = true
    try {
      await node.changeMembers(
        changes,
        replaced.flatMap(({ id }) => dropMember(id)),
      )
    } finally {
      this.#isPromoting = false
    }
  }

  /** The voter that should lead next: one that answers and has the most of the log. `undefined` when there is none. */
  bestSuccessor(): MemberId | undefined {
    const { node, self, members } = this.#deps
    const matchOf = ({ id }: MemberInfo) => node.followers.get(id)?.match ?? 0
    return members()
      .filter(({ id, isVoter }) => isVoter && id !== self && this.#isActive(id))
      .sort((left, right) => matchOf(right) - matchOf(left))[0]?.id
  }

  #isActive(id: MemberId): boolean {
    const { node, self } = this.#deps
    return id === self || node.followers.get(id)?.isRecentlyActive === true
  }

  #hasCaughtUp(id: MemberId): boolean {
    const { node } = this.#deps
    const follower = node.followers.get(id)
    return (
      follower !== undefined &&
      follower.state === 'replicate' &&
      follower.match + maxMissingEntryCount >= node.status.committed
    )
  }
}

export function putMember(info: MemberInfo): MetadataChange {
  return { key: groupKeys.member(info.id), value: encodeMember(info) }
}

function dropMember(id: MemberId): MetadataChange[] {
  return [
    { key: groupKeys.member(id), value: undefined },
    { key: groupKeys.removed(id), value: new Uint8Array(0) },
  ]
}
