/**
 * A pre-candidate checks that it could win an election before it increments its term. (Raft dissertation, section 9.6.)
 */
export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader'
