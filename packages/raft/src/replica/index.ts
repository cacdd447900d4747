/**
 * A Raft group on disk. {@link startReplica} replicates a state machine, with snapshots and linearizable reads.
 * {@link DurableRaftStorage} is its storage, for applications that drive a node themselves. Both write to any
 * `RaftLogEngine`, such as that of `@stratakv/raft-engine`.
 *
 * @packageDocumentation
 */

export { RaftError } from '../raft-error.ts'
export { DurableRaftStorage, type DurableRaftStorageOptions } from './durable-storage.ts'
export type { Replica, ReplicaDeps, ReplicaOptions, StateMachine } from './replica.ts'
export { startReplica } from './start-replica.ts'
