import { type Clock, is, type LogIndex, type RaftLogChange, type Random, type ReplicaReadGuard } from '@stratakv/core'
import type { ConfChangeCodec, Entry, Snapshot } from '@stratakv/raft'
import type { AppliedEntry } from '../apply/apply-entry.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { CommandLimits } from './command-checks.ts'
import type { ProposeWaits } from './propose-waits.ts'
import type { ReadEntries } from './replica-log.ts'

export interface ReplicaDeps {
  readonly clock: Clock
  readonly random: Random
  readonly confChanges: ConfChangeCodec
  /** Of the whole store. */
  readonly proposeWaits: ProposeWaits
  readonly readEntries: ReadEntries
  readonly limits: CommandLimits
  /** The log engine has failed, and the store has to stop. */
  readonly onFailed: (error: Error) => void
  /** The replica may have work: the store should call `collect`. Not called within the constructor. */
  readonly onWork: () => void
  /** The engine has these entries: the store should call `applied` with them. */
  readonly onApplied: (entries: readonly AppliedEntry[]) => void
  /** A read waits for the engine to get entries that are decided. */
  readonly onReaderWaits: () => void
  /** Sends a message that does not come from Raft's node, after the messages of this turn that do. */
  readonly tell: (message: PeerMessage) => void
  /** The replica leads from now on, in its present term, or has ceased to lead. */
  readonly onRoleChange: (isLeader: boolean) => void
  /** The replica's leadership is about to be offered, or its region to be merged. See `RegionObservers.beforeHandOver`. */
  readonly beforeHandOver: () => Promise<void> | undefined
  /** Nothing has come of that, and the replica still leads. */
  readonly onHandOverEnd: () => void
  /** Checks what transactions read at followers. Absent while the store starts, and on a store without transactions. */
  readonly readGuard: () => ReplicaReadGuard | undefined
  /** A Raft snapshot of this replica, at index `atLeast` or later. `undefined` while it is being made. */
  readonly wantSnapshot: (atLeast: LogIndex) => Snapshot | undefined
}

/** What a store has to do for a replica in one turn. */
export interface ReplicaWork {
  /** To be written to the log engine. When they are durable, the store calls `Replica.durable`. */
  readonly changes: readonly RaftLogChange[]
  /** To be sent at once. */
  readonly messages: readonly PeerMessage[]
  /** To be sent when `changes` are durable. */
  readonly persistedMessages: readonly PeerMessage[]
  readonly committedEntries: readonly Entry[]
  /**
   * Replaces the replica's data and log. When the snapshot is applied and durable, the store calls `Replica.restored`, and only then
   * writes `changes`.
   */
  readonly snapshot: Snapshot | undefined
  /** Grows by one with each work of the replica. */
  readonly number: number
}

export interface HibernationOptions {
  /** `raftstore.hibernate-regions`. */
  readonly isOn: boolean
  /**
   * `raftstore.peer-stale-state-check-interval`, in ticks. A sleeping leader wakes after this time and sends heartbeats. A sleeping
   * follower wakes after twice this time, and so notices when its leader is gone.
   */
  readonly staleCheckTicks: number
}

/** Time is counted in ticks; see `RaftStoreOptions.baseTickMs`. */
export interface ReplicaOptions {
  /** `raftstore.raft-election-timeout-ticks`. */
  readonly electionTicks: number
  /** `raftstore.raft-heartbeat-ticks`. */
  readonly heartbeatTicks: number
  /** `raftstore.raft-store-max-leader-lease`. Must be shorter than an election timeout by one tick or more. */
  readonly leaseMs: number
  /** `raftstore.raft-max-size-per-msg`. */
  readonly maxMessageBytes: number
  /** `raftstore.raft-max-inflight-msgs`. */
  readonly maxInflightCount: number
  /** Size limit of a region's committed entries that are being applied. */
  readonly maxApplyingBytes: number
  readonly hibernation: HibernationOptions
}

export const hibernationOptionsCheck = is.object<HibernationOptions>({
  isOn: is.boolean,
  staleCheckTicks: is.nonNegative,
})
