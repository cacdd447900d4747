import { is } from '@stratakv/core'

/**
 * A pre-candidate checks that it could win an election before it increments its term. (Raft dissertation, section 9.6.)
 */
export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export const raftRoleCheck = is.keyOf<RaftRole>({
  candidate: true,
  leader: true,
  follower: true,
  'pre-candidate': true,
})
