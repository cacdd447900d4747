import {
  DataIsNotReadyError,
  EpochNotMatchError,
  type Kv,
  type KvContext,
  type KvSnapshot,
  type LogIndex,
  type MaybePromise,
  type MemoryLockTable,
  MergingModeError,
  type Modify,
  type Peer,
  PeerMismatchError,
  type QueryCounts,
  type QueryKind,
  RaftEntryTooLargeError,
  ReadIndexNotReadyError,
  RecoveryInProgressError,
  type RegionId,
  RegionNotFoundError,
  type ReplicaRead,
  StaleCommandError,
  StoreDiskFullError,
  StoreNotMatchError,
  type Timestamp,
  type WriteStage,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { estimateWriteBytes } from './command/region-command.ts'
import { type DiskSpaceGuard, writeKindOf } from './disk-space-guard.ts'
import { RegionSnapshot } from './region-snapshot.ts'
import { isSoleVoter } from './region-voters.ts'
import type { Replica } from './replica/replica.ts'
import type { RaftStore } from './store/raft-store.ts'
import { QueryCounter } from './worker/query-counter.ts'
import { writeErrorAfterFailure } from './write-rejection.ts'

export interface RaftKvDeps {
  readonly store: RaftStore
  /** In-memory pessimistic locks. The table's observer must be registered with the store. Default: none. */
  readonly locks?: MemoryLockTable
  readonly diskSpace: DiskSpaceGuard
  /**
   * Returns the safe ts for stale reads. A replica that has applied its log up to `appliedIndex` has every commit at or
   * below that timestamp. Default: 0, which rejects all stale reads.
   */
  readonly safeTs?: (regionId: RegionId, appliedIndex: LogIndex) => Timestamp
}

export interface RaftKvOptions {
  /** `raftstore.raft-entry-max-size`: size limit of one write, counting keys, values and 16 bytes per change. */
  readonly raftEntryMaxBytes: number
}

/** Cumulative read and write flow of a `RaftKv`. Written bytes count keys, values and 16 bytes per change. */
export interface KvFlow {
  readonly bytesWritten: number
  readonly keysWritten: number
  /** Size of the keys found and their values. A read is counted when its snapshot is released. */
  readonly bytesRead: number
  readonly keysRead: number
  /** The requests passed to `recordQuery`. */
  readonly queries: QueryCounts
}

/** Maximum number of extra regions in an EpochNotMatchError: those that precede the requested one in key order. */
const maxSiblingRegions = 10

/**
 * Implements {@link Kv} on Raft. It serves the regions that this store leads, and replica reads of every region with a
 * local replica. Each request is validated in the same order as in TiKV (components/raftstore/src/store/fsm/peer.rs,
 * pre-propose checks).
 */
export class RaftKv implements Kv {
  readonly #store: RaftStore
  readonly #locks: MemoryLockTable | undefined
  readonly #diskSpace: DiskSpaceGuard
  readonly #safeTs: (regionId: RegionId, appliedIndex: LogIndex) => Timestamp
  readonly #raftEntryMaxBytes: number
  /** Set while writes wait for disk space to be reclaimed. Resolves when the last of them has been proposed. */
  #lastDelayedWrite: Promise<void> | undefined
  #bytesWritten = 0
  #keysWritten = 0
  #bytesRead = 0
  #keysRead = 0
  readonly #queries = new QueryCounter()

  constructor(deps: RaftKvDeps, options: RaftKvOptions) {
    const { store, locks, diskSpace, safeTs } = deps
    const { raftEntryMaxBytes } = options
    this.#safeTs = safeTs ?? (() => 0n)
    this.#store = store
    this.#locks = locks
    this.#diskSpace = diskSpace
    this.#raftEntryMaxBytes = raftEntryMaxBytes
  }

  get flow(): KvFlow {
    return {
      bytesWritten: this.#bytesWritten,
      keysWritten: this.#keysWritten,
      bytesRead: this.#bytesRead,
      keysRead: this.#keysRead,
      queries: this.#queries.counts,
    }
  }

  /** Counts a client request, for heartbeats and load-based splitting. A region without a local replica is skipped. */
  recordQuery(regionId: RegionId, kind: QueryKind): void {
    const replica = this.#store.replicas.get(regionId)
    if (replica === undefined) return
    this.#queries.add(kind)
    replica.traffic.recordQuery(kind)
  }

  snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot> {
    if (context.staleReadTs !== undefined) return this.#staleSnapshot(context, context.staleReadTs)
    const replica = this.#validateRead(context)
    // After this store has failed, it can still serve reads of a region whose only voter is local, because no other
    // store can become that region's leader. The exception is a region with writes that were acknowledged, or read
    // from a learner, but have not reached the engine: a read would miss them until a restart replays them.
    const isSoleLeader = () => replica.isLeader && isSoleVoter(replica.region, replica.meta)
    if (this.#store.failure !== undefined && isSoleLeader() && !replica.reads.hasUnappliedVisibleWrites)
      return this.#takeSnapshot(replica)
    const readable = context.replicaRead ? replica.reads.waitReplicaReadable(read) : replica.reads.waitReadable()
    if (readable === undefined) return this.#takeSnapshot(replica)
    // The region may have been split, moved or removed during the wait.
    return readable.then(() => this.#takeSnapshot(this.#validateRead(context)))
  }

  /**
   * A snapshot of the local replica, in any role and without a consistency guarantee. `undefined` if this store has no
   * data of the region.
   */
  localSnapshot(regionId: RegionId): KvSnapshot | undefined {
    const replica = this.#store.replicas.get(regionId)
    return replica?.hasData ? this.#takeSnapshot(replica) : undefined
  }

  /** Like `snapshot`, but also returns the applied index that the snapshot reflects. */
  async snapshotWithIndex(context: KvContext): Promise<{ readonly snapshot: KvSnapshot; readonly index: LogIndex }> {
    const snapshot = (await this.snapshot(context)) as RegionSnapshot
    try {
      return { snapshot, index: await snapshot.appliedIndex() }
    } catch (error) {
      snapshot.release()
      throw error
    }
  }

  /** Returns the region's leader as known to the local replica, if any. */
  leaderOf(regionId: RegionId): Peer | undefined {
    return this.#store.replicas.get(regionId)?.leader
  }

  /**
   * Resolves to the read index. A replica that has applied its log up to that index has every write acknowledged before
   * this call, and can serve `read`. Rejects with a RegionError, or with an error from the store's `ReplicaReadGuard`.
   */
  async readIndex(context: KvContext, read: ReplicaRead): Promise<LogIndex> {
    const replicaContext = { ...context, replicaRead: true }
    const replica = this.#validateRead(replicaContext)
    const guard = this.#store.readGuard
    // Only a leader runs the read guard here. A follower sends the read with its ReadIndex request, and the leader's
    // store runs the guard.
    const rejection = replica.isLeader ? guard?.check(read) : undefined
    if (rejection !== undefined) throw guard!.toError(rejection)
    await replica.reads.waitReplicaReadable(read)
    return this.#validateRead(replicaContext).progress.applied.index
  }

  async write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void> {
    // A module can call this, and an error in the callback would stop the store.
    if (onStage !== undefined) checkArgument('onStage', onStage, is.function)
    const kind = writeKindOf(changes, context.addsData)
    if (this.#lastDelayedWrite !== undefined || this.#diskSpace.mustReclaimBefore(kind)) {
      // Writes must be proposed in the order of their calls, or a range deletion could overtake a commit in its range.
      const previous = this.#lastDelayedWrite
      let resumeNext = () => {}
      const delayed = new Promise<void>((resolve) => {
        resumeNext = resolve
      })
      this.#lastDelayedWrite = delayed
      await previous
      // Only once: entries from other leaders do not wait, and can make the next reclaim due before this one ends.
      if (this.#diskSpace.mustReclaimBefore(kind)) await this.#diskSpace.reclaim()
      if (this.#lastDelayedWrite === delayed) this.#lastDelayedWrite = undefined
      resumeNext()
    }

    const replica = this.#validateLeaderRequest(context)
    const { region } = replica
    const writeBytes = estimateWriteBytes(changes)
    if (writeBytes > this.#raftEntryMaxBytes) {
      throw new RaftEntryTooLargeError(region.id, writeBytes, this.#raftEntryMaxBytes)
    }
    const { failure } = this.#store
    if (failure !== undefined) throw writeErrorAfterFailure(this.#store.storeId, failure)
    const rejection = this.#diskSpace.rejectionReason(kind, writeBytes)
    if (rejection !== undefined) throw new StoreDiskFullError([this.#store.storeId], rejection)
    const fullStores = replica.followers.admit(kind)
    if (fullStores.length > 0) {
      const reason = `region ${region.id} has no quorum with free disk space: free some, or delete data and run stratakv gc`
      throw new StoreDiskFullError(fullStores, reason)
    }

    this.#diskSpace.recordWrite(writeBytes)
    const sample = replica.traffic.keySampler?.nextRequest()
    if (sample !== undefined) for (const change of changes) if (change.type !== 'delete-range') sample.touch(change.key)
    // A request without an epoch uses the region's current epoch.
    const epoch = context.epoch ?? region.epoch
    await replica.propose({ epoch, body: { type: 'write', changes } }, onStage)
    this.#bytesWritten += writeBytes
    this.#keysWritten += changes.length
  }

  #staleSnapshot(context: KvContext, readTs: Timestamp): KvSnapshot {
    const replica = this.#validateRead({ ...context, replicaRead: true })
    const { regionId, meta, progress } = replica
    const safeTs = this.#safeTs(regionId, progress.applied.index)
    if (readTs > safeTs) throw new DataIsNotReadyError(regionId, meta.id, safeTs)
    return this.#takeSnapshot(replica)
  }

  #takeSnapshot(replica: Replica): KvSnapshot {
    return new RegionSnapshot(
      this.#store.engine.snapshot(),
      replica.region,
      replica.term,
      this.#locks,
      (bytes, keys) => {
        this.#bytesRead += bytes
        this.#keysRead += keys
        replica.traffic.recordRead(bytes, keys)
      },
      replica.traffic.keySampler?.nextRequest(),
    )
  }

  #validateLeaderRequest(context: KvContext): Replica {
    const replica = this.#findReplica(context)
    this.#store.checkLeader(replica)
    return this.#checkRequest(replica, context)
  }

  #validateRead(context: KvContext): Replica {
    if (!context.replicaRead) return this.#validateLeaderRequest(context)
    const replica = this.#findReplica(context)
    if (!replica.hasData) throw new ReadIndexNotReadyError(context.regionId, 'the replica is waiting for a snapshot')
    return this.#checkRequest(replica, context)
  }

  #findReplica({ regionId, peer: requestedPeer }: KvContext): Replica {
    const { storeId, replicas } = this.#store
    if (requestedPeer !== undefined && requestedPeer.storeId !== storeId)
      throw new StoreNotMatchError(requestedPeer.storeId, storeId)
    const replica = replicas.get(regionId)
    if (replica === undefined) throw new RegionNotFoundError(regionId)
    return replica
  }

  /** Runs the checks that follow the leader check. Returns the replica. */
  #checkRequest(replica: Replica, { regionId, epoch, peer: requestedPeer, term }: KvContext): Replica {
    if (requestedPeer !== undefined && requestedPeer.id !== replica.meta.id)
      throw new PeerMismatchError(requestedPeer.id, replica.meta.id)
    // The request's term may be one behind the replica's; see `KvContext.term`.
    if (term !== undefined && term !== 0 && replica.term > term + 1) throw new StaleCommandError()
    if (replica.isForceLeader) throw new RecoveryInProgressError(regionId)
    // A merging region also rejects reads, because another store may already have committed the merge and written
    // newer values for these keys through the target region.
    if (replica.merging !== undefined) throw new MergingModeError(regionId)
    const { region } = replica
    if (epoch !== undefined && epoch.version !== region.epoch.version) {
      // The regions that were split off since the request's epoch have newer versions, and directly precede this one.
      const before =
        epoch.version < region.epoch.version ? this.#store.replicas.regionsBefore(region, maxSiblingRegions) : []
      const firstOlder = before.findIndex((each) => each.epoch.version <= epoch.version)
      const siblings = firstOlder === -1 ? before : before.slice(0, firstOlder)
      throw new EpochNotMatchError(regionId, epoch, [region, ...siblings])
    }
    return replica
  }
}
