import { CodedError } from '@stratakv/core'

/** A PD member cannot start or continue, or a change of the members was rejected. */
export class MemberError extends CodedError<
  /** A member's Raft log and metadata file are inconsistent, or one of them is incomplete. */
  | 'PD_MEMBER_LOG'
  /** The member was started from an old copy of its directory, or has lost synced writes. */
  | 'PD_MEMBER_OUTDATED'
  /** The `join` list is invalid or conflicts with this member's address or data. */
  | 'PD_JOIN_LIST'
  /** No member of the group has this id. */
  | 'PD_MEMBER_NOT_FOUND'
  /**
   * A membership change or leader transfer failed, for example because it would leave the group without a quorum or
   * another change is in progress. Nothing was changed.
   */
  | 'PD_MEMBER_CHANGE'
  /** This member was removed from the group. Its data directory can no longer be used. */
  | 'PD_MEMBER_REMOVED'
  /** The data directory is a copy: the member to which it belongs is running at another address. */
  | 'PD_DUPLICATE_MEMBER'
  /**
   * The data directory belongs to a multi-member PD. A standalone PD that opened it could issue the same timestamps as
   * the group.
   */
  | 'PD_GROUP_DIRECTORY'
> {}
