import type { Peer, Region, RegionEpoch, RegionId } from './region.ts'

/** One membership change. For `remove`, `peer` is the existing peer to remove. */
export interface PeerChange {
  readonly type: 'add-voter' | 'add-learner' | 'remove'
  readonly peer: Peer
}

/** An operator step that PD asks a region to execute. The leader may ignore it without responding. */
export type RegionOperatorStep =
  /** Adds, promotes or removes one peer, without a joint configuration. */
  | { readonly type: 'change-peer'; readonly change: PeerChange }
  /**
   * Changes several peers (ConfChangeV2). Two or more changes enter a joint configuration, an empty list exits the
   * joint configuration, and a single change is applied directly. `add-learner` for a voter demotes it.
   */
  | { readonly type: 'change-peers'; readonly changes: readonly PeerChange[] }
  /**
   * Transfers leadership to `peer`. If `peers` is not empty, it contains `peer`, and any of them may become the leader.
   */
  | { readonly type: 'transfer-leader'; readonly peer: Peer; readonly peers: readonly Peer[] }
  /**
   * Splits the region. With `use-keys`, the split keys are `keys`. Otherwise the store splits at the middle key: `scan`
   * finds that key by scanning the region, and `approximate` estimates it.
   */
  | {
      readonly type: 'split'
      readonly policy: 'scan' | 'approximate' | 'use-keys'
      readonly keys: readonly Uint8Array[]
    }
  /** Merges the region into the adjacent region `target`, whose peers must be on the same stores. */
  | { readonly type: 'merge'; readonly target: Region }

/** An operator step sent by PD to a region's leader. */
export interface RegionOperator {
  readonly regionId: RegionId
  /** The region's epoch when the step was issued. The step is ignored if the epoch has changed since. */
  readonly epoch: RegionEpoch
  /** The leader, which executes the step. */
  readonly targetPeer: Peer
  readonly step: RegionOperatorStep
}
