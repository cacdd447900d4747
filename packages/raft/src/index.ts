/**
 * The Raft consensus algorithm for one group, as a state machine. The application passes in ticks, messages and
 * proposals, and gets back what it has to persist, send and apply. The package itself does no I/O.
 * To replicate a state machine without that loop, start with `startReplica` of `@stratakv/raft/replica`.
 *
 * As in etcd, a node is one member of the group. The three node classes differ in how the application reports
 * persistence: {@link SyncNode}, {@link AsyncStorageNode} and {@link AsyncReadyNode}.
 *
 * @packageDocumentation
 */
export type {
  ConfChange,
  ConfChangeCodec,
  ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
} from './conf-change.ts'
export type { ConfState, NodeId } from './conf-state.ts'
export type { Entry, EntryType } from './entry.ts'
export { type ClockReading, Lease } from './lease.ts'
export { MemoryRaftStorage } from './log/memory-storage.ts'
export type { RaftLogger, RaftLogLevel } from './logger.ts'
export type { Membership } from './membership/membership.ts'
export {
  appendThread,
  applyThread,
  type HardState,
  type LocalMessageType,
  type Message,
  type MessageType,
  type PeerMessageType,
  type Snapshot,
  type StorageMessageType,
} from './message.ts'
export { AsyncReadyNode, type NumberedReady } from './node/async-ready-node.ts'
export { AsyncStorageNode } from './node/async-storage-node.ts'
export { type RaftStatus, RawNode } from './node/raw-node.ts'
export type { Ready, SoftState } from './node/ready.ts'
export { SyncNode } from './node/sync-node.ts'
export { Inflights } from './progress/inflights.ts'
export { Progress, type ProgressState } from './progress/progress.ts'
export type { JointVoters } from './quorum/joint.ts'
export type { Voters } from './quorum/majority.ts'
export type { ReadState } from './raft-core.ts'
export { RaftError } from './raft-error.ts'
export type { RaftDeps, RaftOptions } from './raft-options.ts'
export type { RaftRole } from './role.ts'
export type { RaftStorage } from './storage.ts'
export { VoteHold } from './vote-hold.ts'
