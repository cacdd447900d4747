// For StrataKV's other packages. This is not a public API.
export {
  entryName,
  formatChanges,
  formatConfState,
  formatId,
  formatMembership,
  formatProgress,
  messageName,
  roleName,
} from './describe.ts'
export { entryBytes, limitEntries } from './entry-bytes.ts'
export { MembershipChanger } from './membership/changer.ts'
export { emptyMembership, type Members } from './membership/membership.ts'
export { newMessage } from './message.ts'
export { isVoter, jointCommittedIndex, jointVoteResult, votersOf } from './quorum/joint.ts'
export type { VoteResult } from './quorum/majority.ts'
export { raftCompactedError, raftSnapshotUnavailableError, raftUnavailableError } from './storage.ts'
export { entryFromProto, entryToProto, maxEntryHeaderBytes, putEntryHeader } from './wire/entry-codec.ts'
export { messageFromProto, messageToProto } from './wire/message-codec.ts'
