import type { ConfChange, ConfChangeSingle, ConfChangeType } from './conf-change.ts'
import type { ConfState, NodeId } from './conf-state.ts'
import type { Entry, EntryType } from './entry.ts'
import type { Membership } from './membership/membership.ts'
import { sortedIds } from './membership/membership.ts'
import type { MessageType } from './message.ts'
import type { Progress, ProgressState } from './progress/progress.ts'
import { isJoint } from './quorum/joint.ts'
import type { RaftRole } from './role.ts'

/** Message names as in etcd's log lines and data-driven tests. */
const messageNames: Readonly<Record<MessageType, string>> = {
  hup: 'MsgHup',
  beat: 'MsgBeat',
  propose: 'MsgProp',
  append: 'MsgApp',
  'append-response': 'MsgAppResp',
  vote: 'MsgVote',
  'vote-response': 'MsgVoteResp',
  snapshot: 'MsgSnap',
  heartbeat: 'MsgHeartbeat',
  'heartbeat-response': 'MsgHeartbeatResp',
  unreachable: 'MsgUnreachable',
  'snapshot-status': 'MsgSnapStatus',
  'check-quorum': 'MsgCheckQuorum',
  'transfer-leader': 'MsgTransferLeader',
  'timeout-now': 'MsgTimeoutNow',
  'read-index': 'MsgReadIndex',
  'read-index-response': 'MsgReadIndexResp',
  'pre-vote': 'MsgPreVote',
  'pre-vote-response': 'MsgPreVoteResp',
  'storage-append': 'MsgStorageAppend',
  'storage-append-response': 'MsgStorageAppendResp',
  'storage-apply': 'MsgStorageApply',
  'storage-apply-response': 'MsgStorageApplyResp',
  'forget-leader': 'MsgForgetLeader',
}

const stateNames: Readonly<Record<ProgressState, string>> = {
  probe: 'StateProbe',
  replicate: 'StateReplicate',
  snapshot: 'StateSnapshot',
}

const roleNames: Readonly<Record<RaftRole, string>> = {
  follower: 'StateFollower',
  candidate: 'StateCandidate',
  leader: 'StateLeader',
  'pre-candidate': 'StatePreCandidate',
}

const entryNames: Readonly<Record<EntryType, string>> = {
  normal: 'EntryNormal',
  'conf-change': 'EntryConfChange',
  'conf-change-v2': 'EntryConfChangeV2',
}

const changeNames: Readonly<Record<ConfChangeType, string>> = {
  'add-node': 'ConfChangeAddNode',
  'remove-node': 'ConfChangeRemoveNode',
  'update-node': 'ConfChangeUpdateNode',
  'add-learner-node': 'ConfChangeAddLearnerNode',
}

const transitionNames = {
  auto: 'ConfChangeTransitionAuto',
  implicit: 'ConfChangeTransitionJointImplicit',
  explicit: 'ConfChangeTransitionJointExplicit',
} as const

export function messageName(type: MessageType): string {
  return messageNames[type]
}

export function roleName(role: RaftRole): string {
  return roleNames[role]
}

export function entryName(type: EntryType): string {
  return entryNames[type]
}

/** Node ids are printed in hexadecimal. */
export function formatId(id: NodeId): string {
  return id.toString(16)
}

export type ProgressField =
  'state' | 'match' | 'next' | 'isLearner' | 'isPaused' | 'pendingSnapshot' | 'isRecentlyActive' | 'inflights'

export function formatProgress(progress: Readonly<Pick<Progress, ProgressField>>): string {
  const { state, match, next, isLearner, isPaused, pendingSnapshot, isRecentlyActive, inflights } = progress
  let text = `${stateNames[state]} match=${match} next=${next}`
  if (isLearner) text += ' learner'
  if (isPaused) text += ' paused'
  if (pendingSnapshot > 0) text += ` pendingSnap=${pendingSnapshot}`
  if (!isRecentlyActive) text += ' inactive'
  if (inflights.count > 0) text += ` inflight=${inflights.count}${inflights.isFull ? '[full]' : ''}`
  return text
}

export function formatMembership(membership: Membership): string {
  const { voters, learners, learnersNext, autoLeave } = membership
  let text = `voters=${formatIds(voters.incoming)}`
  if (isJoint(voters)) text += `&&${formatIds(voters.outgoing)}`
  if (learners.size > 0) text += ` learners=${formatIds(learners)}`
  if (learnersNext.size > 0) text += ` learners_next=${formatIds(learnersNext)}`
  if (autoLeave) text += ' autoleave'
  return text
}

export function formatConfState(state: ConfState): string {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = state
  const list = (ids: readonly NodeId[]): string => `[${ids.join(' ')}]`
  return `Voters:${list(voters)} VotersOutgoing:${list(votersOutgoing)} Learners:${list(learners)} LearnersNext:${list(learnersNext)} AutoLeave:${autoLeave}`
}

const changeLetters: Readonly<Record<ConfChangeType, string>> = {
  'add-node': 'v',
  'add-learner-node': 'l',
  'remove-node': 'r',
  'update-node': 'u',
}

/** For example `v1 l2 r3`: 1 becomes a voter, 2 becomes a learner, 3 is removed. */
export function formatChanges(changes: readonly ConfChangeSingle[]): string {
  return changes.map(({ type, nodeId }) => `${changeLetters[type]}${nodeId}`).join(' ')
}

/** Formats a membership change as etcd prints it in log lines. Returns an empty string for an entry without data. */
export function formatConfChange(entry: Pick<Entry, 'type' | 'data'>, change: ConfChange): string {
  const { type, data } = entry
  if (data.length === 0) return ''
  const fields = change.changes.map(({ type: kind, nodeId }) => `type:${changeNames[kind]} node_id:${nodeId}`)
  const context = change.context.length > 0 ? [`context:${JSON.stringify(decoder.decode(change.context))}`] : []
  if (type === 'conf-change') return [...fields, ...context].join(' ')
  const changes = fields.map((field) => `changes:{${field}}`)
  return [`transition:${transitionNames[change.transition]}`, ...changes, ...context].join(' ')
}

const decoder = new TextDecoder()

function formatIds(ids: ReadonlySet<NodeId>): string {
  return `(${sortedIds(ids).join(' ')})`
}
