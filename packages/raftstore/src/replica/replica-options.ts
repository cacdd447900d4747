import type { Clock, LogIndex, RaftLogChange, Random } from '@stratakv/core'
import type { ReplicaReadGuard } from '@stratakv/core/internal'
import type { ConfChangeCodec, Entry, Snapshot } from '@stratakv/raft'
import type { AppliedEntry, ApplyDelegate } from '../apply/apply-entry.ts'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { FailureDetector } from '../health/failure-detector.ts'
import type { ReplicationLimits } from '../health/replication-policy.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { CommandLimits } from './command-checks.ts'
import type { CommitLatencyHistogram } from './commit-latency-histogram.ts'
import type { LeasePolicy } from './lease-policy.ts'
import type { ReadEntries } from './peer-storage.ts'

/** What has started an election. `failover` includes the restart of a store, and `timeout` is Raft's own timer. */
export type ElectionCause = 'failover' | 'timeout' | 'transfer' | 'split'

/** `flow`, `applyQuota`, `applyLoop` and `health` are the store's `ReplicationFlow`, `ApplyQuota`, `ApplyLoop` and `StoreHealth`. */
export interface ReplicaDeps {
  readonly leases: LeasePolicy
  readonly detector: Pick<FailureDetector, 'acceptsLeaders'>
  readonly flow: { readonly limits: ReplicationLimits | undefined; readonly defersSnapshots: boolean }
  readonly diskSpace: DiskSpaceGuard
  readonly applyQuota: { readonly maxRegionBytes: number }
  readonly applyLoop: { resumeFrom(target: ApplyDelegate, state: ApplyDelegate['state']): void }
  readonly health: { isStuck(target: ApplyDelegate): boolean }
  readonly clock: Clock
  readonly random: Random
  readonly confChangeCodec: ConfChangeCodec
  /** Shared by all replicas of the store. */
  readonly commitLatencyHistogram: CommitLatencyHistogram
  readonly readEntries: ReadEntries
  readonly limits: CommandLimits
  /** Called when the log engine fails. The store must stop. */
  readonly onFailed: (error: Error) => void
  /** Called when the replica may have a Ready, so the store should call `collect`. Not called from the constructor. */
  readonly notifyReady: () => void
  /** Called when entries have been applied to the engine. The store should pass them to `Replica.onApplied`. */
  readonly onApplied: (entries: readonly AppliedEntry[]) => void
  /** Called when a read has to wait for entries that are staged in the write batch to be written to the engine. */
  readonly onReadBlocked: () => void
  /** Sends a message that does not come from the Raft node, after the Raft messages of this poll round. */
  readonly send: (message: PeerMessage) => void
  /** Called when the replica has won an election. */
  readonly onElected: (cause: ElectionCause) => void
  /** Called when the replica gains or loses leadership. */
  readonly onRoleChange: (isLeader: boolean) => void
  /** Called before a leader transfer or a merge. See `RegionObservers.beforeHandover`. */
  readonly beforeHandover: () => Promise<void> | undefined
  /** Called when a handover was aborted and the replica is still the leader. */
  readonly onHandoverAborted: () => void
  /**
   * Returns the guard that checks transactional follower reads. Returns `undefined` during startup, and on a store
   * without transactions.
   */
  readonly readGuard: () => ReplicaReadGuard | undefined
  /** Returns a Raft snapshot of this replica at `minIndex` or later; `undefined` while it is being generated. */
  readonly requestSnapshot: (minIndex: LogIndex) => Snapshot | undefined
}

/** A replica's Ready: what the store must persist, send and apply for it in one poll round. */
export interface ReplicaReady {
  /** Changes for the log engine. When they are durable, the store calls `Replica.markDurable`. */
  readonly changes: readonly RaftLogChange[]
  /** To be sent immediately. */
  readonly messages: readonly PeerMessage[]
  /** To be sent when `changes` are durable. */
  readonly persistedMessages: readonly PeerMessage[]
  readonly committedEntries: readonly Entry[]
  /**
   * Replaces the replica's data and log. When the snapshot is applied and durable, the store calls
   * `Replica.onSnapshotApplied`, and only then writes `changes`.
   */
  readonly snapshot: Snapshot | undefined
  /** The Ready number. It increases by one with each Ready of the replica. */
  readonly number: number
}

export interface HibernationOptions {
  /** `raftstore.hibernate-regions`. */
  readonly isEnabled: boolean
  /**
   * `raftstore.peer-stale-state-check-interval`, in ticks. A hibernating leader wakes up after this time and sends
   * heartbeats. A hibernating follower wakes up after twice this time, and so detects a lost leader.
   */
  readonly staleCheckTicks: number
}

export interface ReplicaOptions {
  /** `raftstore.raft-base-tick-interval`. */
  readonly baseTickMs: number
  /** `raftstore.raft-election-timeout-ticks`. */
  readonly electionTicks: number
  /** `raftstore.raft-heartbeat-ticks`. */
  readonly heartbeatTicks: number
  /** `raftstore.raft-store-max-leader-lease`. The store uses at most 1.5 s, and less than an election timeout. */
  readonly leaseMs: number
  /** `raftstore.raft-max-size-per-msg`. */
  readonly maxMessageBytes: number
  /** `raftstore.raft-max-inflight-msgs`. */
  readonly maxInflightCount: number
  /** Maximum total size of a region's committed entries that may be in the apply loop at one time. */
  readonly maxApplyingBytes: number
  readonly hibernation: HibernationOptions
}
