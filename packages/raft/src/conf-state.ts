import { is } from '@stratakv/core/internal'

/** Id of one node of a Raft group (a peer id in raftstore). 0 means no node. */
export type NodeId = number

/**
 * The persisted membership of a group. If `votersOutgoing` is not empty, the configuration is joint, and a quorum needs
 * a majority of both `voters` and `votersOutgoing`. All lists are ascending and without duplicates.
 */
export interface ConfState {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  readonly votersOutgoing: readonly NodeId[]
  /** Members of `votersOutgoing` that become learners when the joint configuration is left. */
  readonly learnersNext: readonly NodeId[]
  /**
   * True when the leader leaves the joint configuration automatically, as soon as the change that entered it is
   * applied.
   */
  readonly autoLeave: boolean
}

export const confStateCheck = is.having<ConfState>({
  voters: is.arrayOf(is.anyNumber),
  learners: is.arrayOf(is.anyNumber),
  votersOutgoing: is.arrayOf(is.anyNumber),
  learnersNext: is.arrayOf(is.anyNumber),
  autoLeave: is.boolean,
})
