import { is } from '@stratakv/core'

/** A pre-candidate asks the others whether they would elect it, and only then raises its term. (Raft dissertation, section 9.6.) */
export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export const raftRoleCheck = is.keyOf<RaftRole>({
  candidate: true,
  leader: true,
  follower: true,
  'pre-candidate': true,
})
