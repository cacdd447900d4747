import type { Clock, RaftLogEngine, Random, RegionId } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'

/**
 * The application's state, which must fit in memory. All methods are synchronous, and own the bytes that they are given.
 * If one throws, the replica stops.
 */
export interface StateMachine<Result> {
  /**
   * Executes a command. Every replica does so in the same order, and again after a restart. So the effect may depend only
   * on the state and the command: not on the time, on random numbers or on I/O. Reject a command through the result.
   */
  apply(command: Uint8Array): Result
  /** Encodes the whole state. */
  snapshot(): Uint8Array
  /**
   * Replaces the whole state with a snapshot. Called on every start, and when this replica has fallen far behind.
   * Right afterwards, `snapshot` must return the same bytes, which the replica verifies. So change their format with a
   * command.
   */
  restore(data: Uint8Array): void
}

/** What the application supplies to a replica. */
export interface ReplicaDeps<Result> {
  /** This replica's own log. The replica purges it, but does not close it. */
  readonly log: RaftLogEngine
  readonly machine: StateMachine<Result>
  /**
   * Delivers `message`, whole and unchanged, to {@link Replica.receive} of the replica `to`. Messages may be lost,
   * duplicated or reordered. If the call throws or rejects, the message counts as lost. The replica does not
   * authenticate messages.
   */
  readonly send: (to: NodeId, message: Uint8Array<ArrayBuffer>) => unknown
  /** Called once if the replica stops by itself: its log or state machine has thrown, or it has lost stored data. */
  readonly onError: (error: unknown) => void
  /**
   * Called on the leader, every 50 heartbeat intervals, for each follower that is unreachable or cannot catch up. Also
   * called once if this replica differs from the leader (`RAFT_DIVERGED`), if it withholds its vote because its log is
   * empty, or if the first snapshot shows no effect of any command.
   */
  readonly onWarning: (warning: Error) => void
  /** Default: the system's. */
  readonly clock?: Clock
  /** Must yield other numbers on each start. Default: the system's. */
  readonly random?: Random
}

/** A replica's identity and timing. */
export interface ReplicaOptions {
  /** A positive integer, one of `voters`. */
  readonly id: NodeId
  /** All replicas of the group. The list is the same on each of them, and never changes. */
  readonly voters: readonly NodeId[]
  /** Separates the groups that share a log engine or a transport. Default: 1. */
  readonly regionId?: RegionId
  /** A leader is elected after 10 to 20 intervals without a heartbeat. Default: 100. */
  readonly heartbeatIntervalMs?: number
  /** Timeout of `propose` and `read`. Default: 50 heartbeat intervals. */
  readonly timeoutMs?: number
  /** A snapshot is taken after this many entries, or after 64 MiB of commands. Default: 10,000. */
  readonly snapshotEntryCount?: number
}

/** One member of a replicated state machine. It keeps the process alive until it is closed. */
export interface Replica<Result> {
  /** The leader, as far as this replica knows. */
  readonly leader: NodeId | undefined
  /**
   * Replicates a command, and resolves to the result of {@link StateMachine.apply} once a majority has synced it. Waits
   * while there is no leader.
   * @param command not empty; it is copied
   * @throws RAFT_NOT_LEADER, RAFT_TIMEOUT, RAFT_PROPOSAL_DROPPED, ClosedError: it was not applied, and may be retried
   * @throws RAFT_OUTCOME_UNKNOWN: a retry may apply it a second time
   */
  propose(command: Uint8Array): Promise<Result>
  /**
   * A linearizable read, on any replica: calls `query` once the state machine reflects every command that had been
   * acknowledged before this call. (ReadIndex: Raft dissertation, section 6.4.)
   * @throws RAFT_TIMEOUT, ClosedError
   */
  read<Value>(query: () => Value): Promise<Value>
  /**
   * Handles one message that another replica has passed to `send`. The bytes are copied. A stopped replica drops
   * messages, as a process that is down does.
   * @throws RAFT_INVALID_MESSAGE if it is incomplete or altered, or is for another replica or group
   */
  receive(message: Uint8Array): void
  /** Stops the replica, and rejects the pending calls. Resolves when it no longer uses the log. */
  close(): Promise<void>
}
