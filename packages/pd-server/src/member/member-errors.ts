import { StrataError } from '@stratakv/core'
import { MemberError } from './member-error.ts'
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

export function memberLogError(detail: string, kind: 'inconsistent' | 'outdated' = 'inconsistent'): MemberError {
  const problem =
    kind === 'outdated'
      ? 'this PD member was started from an old copy of its data directory, or has lost synced writes'
      : 'the Raft log of this PD member does not match its metadata'
  return new MemberError(
    kind === 'outdated' ? 'PD_MEMBER_OUTDATED' : 'PD_MEMBER_LOG',
    `${problem}: ${detail}. The member cannot run, because it may have lost its vote or acknowledged entries. If the other ` +
      'members are healthy, start it with an empty pd/ directory. If the stores of its machine are old copies too, see ' +
      '"Replace a machine" in docs/guides/three-machines.md',
  )
}

export function joinListError(detail: string): MemberError {
  return new MemberError('PD_JOIN_LIST', `invalid PD join list: ${detail}`)
}

export function memberNotFoundError(id: MemberId): MemberError {
  return new MemberError('PD_MEMBER_NOT_FOUND', `PD member ${id} not found`)
}

export function memberChangeError(reason: string): MemberError {
  return new MemberError('PD_MEMBER_CHANGE', `cannot change PD membership or leader: ${reason}`)
}

export function memberRemovedError(id: MemberId): MemberError {
  return new MemberError(
    'PD_MEMBER_REMOVED',
    `this member (${id}) was removed from the PD cluster, or PD was rebuilt without it. To add it again, start it with an empty pd/ directory`,
  )
}

export function duplicateMemberError(id: MemberId, address: string): MemberError {
  return new MemberError(
    'PD_DUPLICATE_MEMBER',
    `PD member ${id} is already running at ${address}, so this data directory is a copy. To move the member, stop it first. To add a member, start it with an empty data directory`,
  )
}
