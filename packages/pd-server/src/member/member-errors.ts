import { StrataError } from '@stratakv/core'
import type { MemberId, MemberInfo } from './member-info.ts'

/**
 * This PD member is not the leader, or cannot confirm that it still is. A change in flight may or may not have taken
 * effect.
 */
export class PdNotLeaderError extends StrataError {
  readonly code = 'PD_NOT_LEADER'
  /** The leader, if known. */
  readonly leader: MemberInfo | undefined
  /** True if the change was dropped before it reached the Raft log, so it will never take effect. */
  readonly isDropped: boolean
  constructor(leader: MemberInfo | undefined, options?: ErrorOptions & { readonly isDropped?: boolean }) {
    // Clients match on "not leader".
    super(`not leader${leader === undefined ? '' : `: the leader is ${leader.name}`}`, options)
    this.leader = leader
    this.isDropped = options?.isDropped ?? false
  }
}

/**
 * The data directory belongs to a multi-member PD. A standalone PD that opened it could issue the same timestamps as
 * the group.
 */
export class GroupDirectoryError extends StrataError {
  readonly code = 'PD_GROUP_DIRECTORY'
  readonly directory: string
  constructor(directory: string) {
    super(`${directory} belongs to a member of a multi-member PD: open it as a PlacementDriverMember`)
    this.directory = directory
  }
}

/** A member's Raft log and metadata file are inconsistent, or one of them is incomplete or outdated. */
export class MemberLogError extends StrataError {
  readonly code = 'PD_MEMBER_LOG'
  readonly kind: 'inconsistent' | 'outdated'
  constructor(detail: string, kind: 'inconsistent' | 'outdated' = 'inconsistent') {
    const problem =
      kind === 'outdated'
        ? 'this PD member was started from an old copy of its data directory, or has lost synced writes'
        : 'the Raft log of this PD member does not match its metadata'
    super(
      `${problem}: ${detail}. The member cannot run, because it may have lost its vote or acknowledged entries. If the other ` +
        'members are healthy, start it with an empty pd/ directory. If the stores of its machine are old copies too, see ' +
        '"Replace a machine" in docs/guides/three-machines.md',
    )
    this.kind = kind
  }
}

/** The `join` list is invalid or conflicts with this member's address or data. */
export class JoinListError extends StrataError {
  readonly code = 'PD_JOIN_LIST'
  constructor(detail: string) {
    super(`invalid PD join list: ${detail}`)
  }
}

/** No member of the group has this id. */
export class MemberNotFoundError extends StrataError {
  readonly code = 'PD_MEMBER_NOT_FOUND'
  readonly id: MemberId
  constructor(id: MemberId) {
    super(`PD member ${id} not found`)
    this.id = id
  }
}

/**
 * A membership change or leader transfer failed, for example because it would leave the group without a quorum or
 * another change is in progress. Nothing was changed.
 */
export class MemberChangeError extends StrataError {
  readonly code = 'PD_MEMBER_CHANGE'
  readonly reason: string
  constructor(reason: string) {
    super(`cannot change PD membership or leader: ${reason}`)
    this.reason = reason
  }
}

/** This member was removed from the group. Its data directory can no longer be used. */
export class MemberRemovedError extends StrataError {
  readonly code = 'PD_MEMBER_REMOVED'
  readonly id: MemberId
  constructor(id: MemberId) {
    super(
      `this member (${id}) was removed from the PD cluster, or PD was rebuilt without it. To add it again, start it with an empty pd/ directory`,
    )
    this.id = id
  }
}

/** The data directory is a copy: the member to which it belongs is running at another address. */
export class DuplicateMemberError extends StrataError {
  readonly code = 'PD_DUPLICATE_MEMBER'
  readonly id: MemberId
  /** `host:port` of the running member. */
  readonly address: string
  constructor(id: MemberId, address: string) {
    super(
      `PD member ${id} is already running at ${address}, so this data directory is a copy. To move the member, stop it first. To add a member, start it with an empty data directory`,
    )
    this.id = id
    this.address = address
  }
}
