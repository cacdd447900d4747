import type { LogIndex, PeerId } from '@stratakv/core'
import { AsyncReadyNode, type VoteHold } from '@stratakv/raft'
import type { PeerStorage } from './peer-storage.ts'
import type { ReplicaDeps, ReplicaOptions } from './replica-options.ts'

/** Creates the Raft node of a replica that has applied its log up to `applied`. */
export function createRaftNode(
  id: PeerId,
  {
    applied,
    needsSnapshot,
    voteHold,
  }: { readonly applied: LogIndex; readonly needsSnapshot: boolean; readonly voteHold: VoteHold },
  storage: PeerStorage,
  { confChangeCodec, random }: ReplicaDeps,
  options: ReplicaOptions,
): AsyncReadyNode {
  const { electionTicks, heartbeatTicks, maxMessageBytes, maxInflightCount, maxApplyingBytes } = options
  return new AsyncReadyNode(
    { storage, confChangeCodec, random, voteHold },
    {
      id,
      applied,
      needsSnapshot,
      electionTicks,
      heartbeatTicks,
      maxMessageBytes,
      maxInflightCount,
      maxApplyingBytes,
      // The store limits the proposals of all its regions together.
      maxUncommittedBytes: Number.POSITIVE_INFINITY,
      takeBuffers: true,
      reportCommit: true,
      skipBroadcastCommit: true,
      avoidSplitVotes: true,
    },
  )
}
