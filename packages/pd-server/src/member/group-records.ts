import type { LogIndex, Term } from '@stratakv/core'
import type { ConfState, NodeId } from '@stratakv/raft'
import { encodeJson, isNonNegativeInteger, metadataKeys } from '../persisted-values.ts'
import type { MemberId, MemberInfo } from './member-info.ts'

/** Metadata keys that exist only in a multi-member PD. */
export const groupKeys = {
  /** This member's apply state. Despite its name, the stored key is unrelated to Raft's `Progress`. */
  applyState: 'group/progress',
  member: (id: MemberId) => `group/member/${id}`,
  memberPrefix: 'group/member/',
  /** Ids of removed members, kept so that a removed member can be notified when it reconnects. */
  removed: (id: MemberId) => `group/removed/${id}`,
  removedPrefix: 'group/removed/',
  /** The address at which a new member has replaced this one. It may have been a start with a wrong directory. */
  replaced: (id: MemberId) => `group/replaced/${id}`,
  replacedPrefix: 'group/replaced/',
} as const

/** True for member-local keys. All other keys are replicated. */
export function isMemberLocalKey(key: string): boolean {
  return key === groupKeys.applyState || key === metadataKeys.memberId
}

/** The last applied entry and the resulting membership. Persisted in the same commit as the entry's changes. */
export interface MemberApplyState {
  readonly index: LogIndex
  readonly term: Term
  readonly confState: ConfState
}

const emptyConfState: ConfState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** The apply state of a member that has not received any state from its group yet. */
export const emptyApplyState: MemberApplyState = { index: 0, term: 0, confState: emptyConfState }

/**
 * The apply state of a member that creates a new group. It treats index 1 as already applied, although no log contains
 * that entry. The other members therefore cannot catch up from the log, and receive a snapshot first.
 */
export function bootstrapApplyState(voters: readonly MemberId[]): MemberApplyState {
  return {
    index: 1,
    term: 1,
    confState: { ...emptyConfState, voters: [...voters].sort((left, right) => left - right) },
  }
}

export function encodeApplyState(applyState: MemberApplyState): Uint8Array {
  return encodeJson(applyState)
}

/** @throws TypeError */
export function decodeApplyState(json: MemberApplyState): MemberApplyState {
  const { index, term, confState } = json
  const lists = [confState?.voters, confState?.learners, confState?.votersOutgoing, confState?.learnersNext]
  const isValid =
    isNonNegativeInteger(index) &&
    isNonNegativeInteger(term) &&
    lists.every((ids) => Array.isArray(ids) && ids.every((id: NodeId) => isNonNegativeInteger(id))) &&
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
    isNonNegativeInteger(Number(id)) &&
    typeof json.name === 'string' &&
    Array.isArray(json.clientUrls) &&
    json.clientUrls.every((url) => typeof url === 'string')
  if (!isValid) throw new TypeError('not a valid member record')
  return { id: Number(id), name: json.name, clientUrls: json.clientUrls }
}
