import type { ConfChange } from './conf-change.ts'
import type { ConfState } from './conf-state.ts'
import { formatMembership } from './describe.ts'
import { confStateOf, type Members } from './membership/membership.ts'
import { isVoter } from './quorum/joint.ts'
import type { RaftCore } from './raft-core.ts'
import { broadcastAppend, sendAppend } from './replication.ts'

/** True for the empty change, which exits a joint configuration. */
export function leavesJoint({ transition, changes }: ConfChange): boolean {
  return transition === 'auto' && changes.length === 0
}

function entersJoint({ transition, changes }: ConfChange): boolean {
  return transition !== 'auto' || changes.length > 1
}

/**
 * Applies a committed membership change.
 * @throws RAFT_MEMBERSHIP if the change is invalid; the configuration is then unchanged
 */
export function applyConfChange(core: RaftCore, change: ConfChange): ConfState {
  const { changer, members } = core
  if (leavesJoint(change)) return switchToConfig(core, changer.leaveJoint(members))
  if (entersJoint(change)) {
    return switchToConfig(core, changer.enterJoint(members, change.changes, change.transition !== 'explicit'))
  }
  return switchToConfig(core, changer.simple(members, change.changes))
}

export function switchToConfig(core: RaftCore, members: Members): ConfState {
  core.setMembers(members)
  const { membership } = members
  core.info(() => `${core.name} switched to configuration ${formatMembership(membership)}`)
  const state = confStateOf(membership)
  if (core.role !== 'leader') return state
  if (core.progress(core.id) === undefined || !isVoter(core.voters, core.id)) {
    // By default a removed leader keeps leading, without counting toward the quorum, until another leader is elected.
    // This gives the other nodes time to learn of the change from it.
    if (core.options.stepDownOnRemoval) core.becomeFollower(core.term, 0)
    return state
  }
  if (state.voters.length === 0) return state
  // With fewer voters, more entries may now have a quorum. If the commit index does not advance, probe the members
  // anyway, so that newly added members start receiving the log.
  if (core.maybeCommit()) broadcastAppend(core)
  else for (const id of core.memberIds) if (id !== core.id) sendAppend(core, id, false)
  if (core.transferee !== 0 && !isVoter(membership.voters, core.transferee)) core.transferee = 0
  return state
}
