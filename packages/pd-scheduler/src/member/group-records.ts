import type { LogIndex, Term } from '@stratakv/core'
import type { ConfState, NodeId } from '@stratakv/raft'
import { encodeJson, isCount, metadataKeys } from '../persisted-values.ts'
import type { MemberId, MemberInfo } from './member-info.ts'

/** Keys that only a member of a group has in its metadata file. */
export const groupKeys = {
  /** How far this member has applied the group's log. */
  progress: 'group/progress',
  member: (id: MemberId) => `group/member/${id}`,
  memberPrefix: 'group/member/',
  /** Ids of removed members. They are kept, so that a removed member can be told when it comes back. */
  removed: (id: MemberId) => `group/removed/${id}`,
  removedPrefix: 'group/removed/',
} as const

/** True for what each member has of its own. Everything else is the same on all members. */
export function isOwnKey(key: string): boolean {
  return key === groupKeys.progress || key === metadataKeys.memberId
}

/** The last entry that is applied, and the membership after it. Saved in the same commit as what the entry has changed. */
export interface GroupProgress {
  readonly index: LogIndex
  readonly term: Term
  readonly confState: ConfState
}

const noMembers: ConfState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** The progress of a member that has nothing from its group yet. */
export const noProgress: GroupProgress = { index: 0, term: 0, confState: noMembers }

/**
 * The progress of a member that makes a new group. The log begins behind an entry that nobody has, so all other members get a snapshot first.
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
  const isSound =
    isCount(index) &&
    isCount(term) &&
    lists.every((ids) => Array.isArray(ids) && ids.every((id: NodeId) => isCount(id))) &&
    typeof confState.autoLeave === 'boolean'
  if (!isSound) throw new TypeError('it does not describe the progress of a member')
  return json
}

export function encodeMember({ name, clientUrls }: MemberInfo): Uint8Array {
  return encodeJson({ name, clientUrls })
}

/** @throws TypeError */
export function decodeMember(json: Omit<MemberInfo, 'id'>, id: string): MemberInfo {
  const isSound =
    isCount(Number(id)) &&
    typeof json.name === 'string' &&
    Array.isArray(json.clientUrls) &&
    json.clientUrls.every((url) => typeof url === 'string')
  if (!isSound) throw new TypeError('it does not describe a member')
  return { id: Number(id), name: json.name, clientUrls: json.clientUrls }
}
