import { StrataError } from '@stratakv/core'
import type { MemberId, MemberInfo } from './member-info.ts'

/**
 * This member of the placement driver does not lead, or does not know whether it still does. A change that was under way may have taken
 * effect or not.
 */
export class PdNotLeaderError extends StrataError {
  readonly code = 'PD_NOT_LEADER'
  /** The member that leads, as far as this one knows. */
  readonly leader: MemberInfo | undefined
  constructor(leader: MemberInfo | undefined, options?: ErrorOptions) {
    // Clients look for the first two words.
    super(`not leader${leader === undefined ? '' : `: ${leader.name} leads`}`, options)
    this.leader = leader
  }
}

/** The data directory belongs to a member of a group. Opened alone, it could give out timestamps that the group gives out, too. */
export class GroupDirectoryError extends StrataError {
  readonly code = 'PD_GROUP_FOLDER'
  readonly directory: string
  constructor(directory: string) {
    super(`${directory} belongs to one member of a placement driver with several: open it as a PlacementDriverMember`)
    this.directory = directory
  }
}

/** The Raft log of a member and its metadata file do not belong together, or a part of one is lost. */
export class MemberLogError extends StrataError {
  readonly code = 'PD_MEMBER_LOG'
  constructor(detail: string) {
    super(
      `the Raft log of this placement driver does not fit its metadata: ${detail}. It could forget its vote, or entries that it ` +
        'has acknowledged, so it does not start. If the other members work, remove this one from the group and start it with an empty folder',
    )
  }
}

/** The addresses in `join` and the member's own do not fit together. */
export class JoinListError extends StrataError {
  readonly code = 'PD_JOIN_LIST'
  constructor(detail: string) {
    super(`the list of placement drivers to join cannot be used: ${detail}`)
  }
}

/** No member of the group has this id. */
export class MemberNotFoundError extends StrataError {
  readonly code = 'PD_MEMBER_NOT_FOUND'
  readonly id: MemberId
  constructor(id: MemberId) {
    super(`no member of the placement driver has the id ${id}`)
    this.id = id
  }
}

/** The group would not work after this change, or another change is under way. Nothing was changed. */
export class MemberChangeError extends StrataError {
  readonly code = 'PD_MEMBER_CHANGE'
  readonly reason: string
  constructor(reason: string) {
    super(`the members of the placement driver are not changed: ${reason}`)
    this.reason = reason
  }
}

/** The group has removed this member. Its data directory is of no more use. */
export class MemberRemovedError extends StrataError {
  readonly code = 'PD_MEMBER_REMOVED'
  readonly id: MemberId
  constructor(id: MemberId) {
    super(
      `this member (${id}) was removed from its placement driver. To add it again, start it with an empty data folder`,
    )
    this.id = id
  }
}
