import type { LogIndex, Term } from '@stratakv/core'
import type { ConfState, NodeId } from '@stratakv/raft'
import { encodeJson, isCount, metadataKeys } from '../persisted-values.ts'
import type { MemberId, MemberInfo } from './member-info.ts'

/** Metadata keys that exist only in a multi-member PD. */
export const groupKeys = {
  /** This member's apply state. */
  progress: 'group/progress',
  member: (id: MemberId) => `group/member/${id}`,
  memberPrefix: 'group/member/',
  /** Ids of removed members, kept so that a removed member can be notified when it reconnects. */
  removed: (id: MemberId) => `group/removed/${id}`,
  removedPrefix: 'group/removed/',
} as const

/** True for member-local keys. All other keys are replicated. */
export function isOwnKey(key: string): boolean {
  return key === groupKeys.progress || key === metadataKeys.memberId
}

/** The last applied entry and the resulting membership. Persisted in the same commit as the entry's changes. */
export interface GroupProgress {
  readonly index: LogIndex
  readonly term: Term
  readonly confState: ConfState
}

const noMembers: ConfState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** The apply state of a member that has not received any state from its group yet. */
export const noProgress: GroupProgress = { index: 0, term: 0, confState: noMembers }

/**
 * The apply state of a member that creates a new group. The log starts after an entry that no member has, so all other
 * members receive a snapshot first.
 */
export function firstProgress(voters: readonly MemberId[]): GroupProgress {
  return { index: 1, term: 1, confState: { ...noMembers, voters: [...voters].sort((left, right) => left - right) } }
}

export function encodeProgress(progress: GroupProgress): Uint8Array {
  return encodeJson(progress)
}

/** @throws TypeError */
export function decodeProgress(json: GroupProgress): GroupProgress {
  const { index, term, confState } = json
  const lists = [confState?.voters, confState?.learners, confState?.votersOutgoing, confState?.learnersNext]
  const isValid =
    isCount(index) &&
    isCount(term) &&
    lists.every((ids) => Array.isArray(ids) && ids.every((id: NodeId) => isCount(id))) &&
    typeof confState.autoLeave === 'boolean'
  if (!isValid) throw new TypeError('not a valid member apply state record')
  return json
}

export function encodeMember({ name, clientUrls }: MemberInfo): Uint8Array {
  return encodeJson({ name, clientUrls })
}

/** @throws TypeError */
export function decodeMember(json: Omit<MemberInfo, 'id'>, id: string): MemberInfo {
  const isValid =
    isCount(Number(id)) &&
    typeof json.name === 'string' &&
    Array.isArray(json.clientUrls) &&
    json.clientUrls.every((url) => typeof url === 'string')
  if (!isValid) throw new TypeError('not a valid member record')
  return { id: Number(id), name: json.name, clientUrls: json.clientUrls }
}
