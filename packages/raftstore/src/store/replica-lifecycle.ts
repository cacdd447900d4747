import {
  isPromise,
  type KvEngine,
  type RaftLogEngine,
  type Region,
  type RegionId,
  RegionNotFoundError,
  type StoreId,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { HardState, Snapshot } from '@stratakv/raft'
import type { ApplyEffect } from '../apply/apply-entry.ts'
import type { PeerMessage } from '../peer-message.ts'
import { isSoleVoter } from '../region-voters.ts'
import type { LeasePolicy } from '../replica/lease-policy.ts'
import {
  createUninitializedState,
  findRemovedPeer,
  hardStateOf,
  loadReplica,
  loadSnapshotEpoch,
  replicaFromSplit,
} from '../replica/load-replica.ts'
import type { Replica } from '../replica/replica.ts'
import type { ElectionCause, ReplicaReady } from '../replica/replica-options.ts'
import type { IncomingSnapshot } from '../snapshot/apply-snapshot.ts'
import type { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { decodePeerId, peerIdKey, type RegionRecord, raftStateKey } from '../state-records.ts'
import type { ApplyLoop } from './apply-loop.ts'
import type { LogWriter } from './log-writer.ts'
import type { RegionObservers } from './region-observers.ts'
import type { ReplicaFactory } from './replica-factory.ts'
import { destroyReplica } from './replica-removal.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { SplitReservations } from './split-reservations.ts'

export interface ReplicaLifecycleDeps {
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
  readonly replicas: ReplicaTable
  readonly snapshots: SnapshotManager
  readonly applyLoop: ApplyLoop
  readonly writer: LogWriter
  readonly leases: Pick<LeasePolicy, 'legacyHold'>
  readonly splits: SplitReservations
  readonly storeId: StoreId
  readonly isStopped: () => boolean
  readonly factory: Pick<ReplicaFactory, 'add'>
  /** Called for a replica that should campaign as soon as its hold has ended. */
  readonly onCampaignHeld: (replica: Replica) => void
  /** Called when a replica has been stopped and must no longer be polled. */
  readonly onRemoved: (replica: Replica) => void
  readonly observers: RegionObservers
  readonly onFailed: (error: Error) => void
}

/**
 * Creates and destroys the replicas of a store.
 *
 * A store never decides on its own to destroy a replica. The Raft group makes that decision, through a log entry that
 * removes the peer or merges the region. The store learns of it in one of these ways:
 * - The replica applies the entry that removes its peer.
 * - Another peer sends a tombstone message, or a message addressed to a newer peer on this store.
 * - The replica has had no leader for a long time, and PD has a newer epoch of the region without the peer
 *   (`StalePeerChecker`).
 * - The merge target absorbs the region on this store, through the log or a snapshot.
 * - Another peer reports that the region was merged, and the target will not be created on this store (`MergeDriver`).
 */
export class ReplicaLifecycle {
  readonly #deps: ReplicaLifecycleDeps
  /** The hard states that uninitialized replicas persisted before the store was opened. */
  readonly #uninitializedHardStates = new Map<RegionId, HardState>()

  constructor(deps: ReplicaLifecycleDeps) {
    this.#deps = deps
  }

  /** Loads the replicas and tombstones at startup. @throws RAFTSTORE_STATE_RECORD, RAFTSTORE_LOG_LOST */
  async load(records: readonly RegionRecord[]): Promise<void> {
    const { engine, logEngine, replicas, storeId } = this.#deps
    const removed: Replica[] = []
    for (const record of records) {
      const { state, region, merge } = record
      const meta = region.peers.find((peer) => peer.storeId === storeId)
      if (state === 'tombstone') {
        const snapshotEpoch = await loadSnapshotEpoch(engine, region.id)
        replicas.markTombstone(meta, { region, snapshotEpoch, mergedInto: merge?.target })
        continue
      }
      const loaded = await loadReplica(engine, logEngine, record)
      const replica = this.#deps.factory.add(loaded, meta ?? findRemovedPeer(loaded, storeId))
      if (meta === undefined) removed.push(replica)
    }

    for (const id of logEngine.regions()) {
      // Region 0 holds the identity of the store.
      if (id === 0 || replicas.getIncludingInactive(id) !== undefined) continue
      this.#uninitializedHardStates.set(id, hardStateOf(await logEngine.get(id, raftStateKey)))
      // Mark all older peer ids as removed. Otherwise a delayed split or message could create an older peer, and
      // destroying it would erase the term and vote that are persisted for the uninitialized peer.
      const peerId = await logEngine.get(id, peerIdKey)
      if (peerId !== undefined) replicas.markRemovedUpTo(id, decodePeerId(peerId) - 1)
    }

    // No replica may run before all are loaded, because applying a merge or a split reads other replicas.
    for (const replica of removed) this.destroy(replica)
    for (const replica of replicas.values()) this.#campaignIfSoleVoter(replica, 'failover')
  }

  /**
   * Creates an uninitialized replica for a message. A snapshot later provides the replica's region metadata and data.
   * The peer may have voted before a restart, so its hard state is read first.
   */
  create(message: PeerMessage): void {
    const { regionId, to } = message
    const finish = (hardState: HardState) => {
      // A split may have created the replica during the log engine read.
      if (this.#deps.isStopped() || this.#deps.replicas.getIncludingInactive(regionId) !== undefined) return
      if (this.#deps.splits.has(regionId)) return
      const replica = this.#deps.factory.add(createUninitializedState(regionId, hardState), to)
      replica.step(message)
    }
    const record = this.#deps.logEngine.get(regionId, raftStateKey)
    if (isPromise(record))
      this.#startTransition(
        regionId,
        record.then((bytes) => finish(hardStateOf(bytes))),
      )
    else finish(hardStateOf(record))
  }

  /**
   * Creates the replicas of the regions split off from `region`. Their data is already in the engine. `shouldCampaign`
   * is true if this store leads `region`.
   */
  addSplitReplicas(region: Region, created: readonly Region[], shouldCampaign: boolean): void {
    const replicas = created.map((each) => this.#addSplitReplica(each))
    this.#deps.observers.notify((observer) => observer.onRegionChange?.({ type: 'split', region, created }))
    for (const replica of replicas) {
      if (replica === undefined || isSoleVoter(replica.region, replica.meta)) continue
      // Only the parent leader's store campaigns at once. The others also wait out any lease of version 0.2.0, under which
      // that leader may read these keys until it has applied the split.
      if (!shouldCampaign) replica.voteHold.delayCampaign(this.#deps.leases.legacyHold)
      else if (replica.voteHold.allowsCampaign) replica.campaign('split')
      else this.#deps.onCampaignHeld(replica)
    }
    for (const { id } of created) this.#campaignIfSoleVoter(this.#deps.replicas.get(id), 'split')
  }

  /** No other replica can be the leader of such a region, so there is no reason to wait for an election timeout. */
  #campaignIfSoleVoter(replica: Replica | undefined, cause: ElectionCause): void {
    if (replica?.node.role === 'follower' && isSoleVoter(replica.region, replica.meta)) replica.campaign(cause)
  }

  /** Adds the replica of a region created by a split. Returns `undefined` if this store gets none. */
  #addSplitReplica(region: Region): Replica | undefined {
    const reserved = this.#deps.splits.take(region.id)
    // An earlier entry of the same batch, or an observer, can have stopped the store.
    if (reserved === undefined || this.#deps.isStopped()) return undefined
    const meta = region.peers.find(({ storeId }) => storeId === this.#deps.storeId)!
    // A message from a store that applied the split earlier may already have created an uninitialized replica, which
    // may have voted.
    const existing = this.#deps.replicas.getIncludingInactive(region.id)
    const hardState = existing?.hardState ?? this.#uninitializedHardStates.get(region.id)
    existing?.stop(new RegionNotFoundError(region.id), 'replica-gone')
    if (existing !== undefined) this.#deps.onRemoved(existing)
    const replica = this.#deps.factory.add(replicaFromSplit(region, hardState), meta)
    // It may also have backed a leader's lease.
    if (existing !== undefined) replica.voteHold.extend(existing.voteHold.endsAt)
    if (!reserved.mustDestroy) return replica
    this.destroy(replica)
    return undefined
  }

  /** Removes a replica and its data. */
  destroy(replica: Replica): void {
    const { regionId, meta } = replica
    if (this.#deps.splits.deferRemoval(regionId)) return
    // The merge target already owns the data, and `finishMerge` is about to remove this replica.
    if (replica.applyTarget.isMerged) return

    this.#stop(replica)
    const remove = async () => {
      // Writes in flight must not reach the engines after the tombstone.
      if (replica.isApplyingSnapshot) await this.#deps.snapshots.drained()
      await this.#waitForWrites(replica)

      const { region } = replica.applyTarget.state
      const isMember = region.peers.some(({ id }) => id === meta.id)
      const tombstoneRegion = isMember ? region : { ...region, peers: [...region.peers, meta] }
      await destroyReplica(this.#deps, tombstoneRegion, replica.isInitialized)
      this.#deps.replicas.markTombstone(meta, {
        region: tombstoneRegion,
        snapshotEpoch: replica.snapshotEpoch,
        mergedInto: undefined,
      })
    }
    this.#startTransition(regionId, remove())
  }

  /** See `RaftStore.removeIfStale`. */
  destroyIfStale(region: Region): void {
    const replica = this.#deps.replicas.get(region.id)
    if (replica === undefined) return
    const isMember = region.peers.some(({ id }) => id === replica.meta.id)
    if (!isMember && region.epoch.confVer > replica.region.epoch.confVer) this.destroy(replica)
  }

  /**
   * Removes the replica of a merge source. In the engine, the source has already been merged into the region `target`.
   */
  finishMerge({ source, catchUpEntries }: ApplyEffect & { readonly type: 'commit-merge' }, target: Region): void {
    const { observers } = this.#deps
    for (const entry of catchUpEntries) {
      const { effect, stateAfter } = entry
      if (observers.observesWrites) observers.onApplied(entry)
      if (effect?.type === 'split') this.addSplitReplicas(stateAfter.region, effect.created, false)
      if (effect?.type === 'commit-merge') this.finishMerge(effect, stateAfter.region)
    }
    const replica = this.#deps.replicas.getIncludingInactive(source.id)
    assert(replica !== undefined, 'the source replica must exist until the merge is finished')
    this.#removeMerged(replica, source, target)
    observers.notify((observer) => observer.onRegionChange?.({ type: 'merge', region: target, source }))
    const clean = async () => {
      // Writes in flight must not reach the log engine after the log is cleaned.
      await this.#deps.writer.drained(source.id)
      await this.#deps.logEngine.write([{ type: 'clean', regionId: source.id }], { sync: true })
    }
    this.#startTransition(source.id, clean())
  }

  /**
   * Replaces the replica's data with a snapshot. Also removes replicas in the snapshot's range whose regions were
   * merged on other stores.
   */
  applySnapshot(replica: Replica, ready: ReplicaReady & { readonly snapshot: Snapshot }): void {
    const { replicas, snapshots, writer } = this.#deps
    const sources = snapshots.replacedBy(replica.regionId, ready.snapshot)
    const removals = sources.map(({ regionId }) => replicas.transitionOf(regionId))
    const running = sources.filter(({ stopped }) => stopped === undefined)
    const replaced = running.map((source) => {
      const { region, knownMergedInto: mergedInto, isIdle } = source
      assert(mergedInto !== undefined && isIdle, 'a snapshot replaces only idle replicas that are known to be merged')
      this.#removeMerged(source, region, mergedInto)
      return { region, mergedInto }
    })

    const done = snapshots.apply(replica, ready, {
      replaced,
      waitForWrites: async () => {
        await Promise.all(removals)
      },
      onCorrupted: (stored) => this.#reopenWithoutData(replica, stored),
      onApplied: () => {
        replicas.invalidateOrder()
        if (replica.stopped !== undefined) return
        const { region } = replica
        this.#deps.observers.notify((observer) => observer.onRegionChange?.({ type: 'snapshot', region }))
        const onDurable = () => replica.markDurable(ready.number)
        if (ready.changes.length === 0) return onDurable()
        writer.add(ready.changes, onDurable)
        writer.flush()
      },
    })
    for (const { region } of replaced) this.#startTransition(region.id, done)
  }

  /**
   * Handles a corrupt snapshot by recreating the replica from the state that a restart would load. This drops the
   * replica's unsent responses, which would acknowledge the snapshot.
   */
  #reopenWithoutData(replica: Replica, { region, position, hardState }: IncomingSnapshot): void {
    if (this.#deps.isStopped()) return
    if (replica.stopped !== undefined) {
      // The replica is being destroyed. Its tombstone must match the region state that the snapshot wrote.
      replica.onSnapshotApplied(region, position)
      this.#deps.replicas.invalidateOrder()
      return
    }
    this.#stop(replica)
    const loaded = {
      region,
      progress: { applied: position, truncated: position },
      snapshotEpoch: region.epoch,
      needsSnapshot: true,
      hardState: { ...hardState, commit: position.index },
      entries: [],
    }
    const reopened = this.#deps.factory.add(loaded, replica.meta)
    reopened.recordMergedInto(replica.knownMergedInto)
    reopened.voteHold.extend(replica.voteHold.endsAt)
  }

  /** Resolves when no write of a stopped replica is in flight. */
  async #waitForWrites({ applyTarget, regionId }: Replica): Promise<void> {
    await this.#deps.applyLoop.drained(applyTarget)
    await this.#deps.writer.drained(regionId)
  }

  #stop(replica: Replica): void {
    replica.stop(new RegionNotFoundError(replica.regionId), 'replica-gone')
    this.#deps.onRemoved(replica)
    this.#deps.snapshots.onReplicaRemoved(replica.regionId)
  }

  /** Removes a replica whose region was merged into `mergedInto`. `region` is its last known state. */
  #removeMerged(replica: Replica, region: Region, mergedInto: Region): void {
    const { snapshotEpoch, meta } = replica
    this.#stop(replica)
    this.#deps.replicas.markTombstone(meta, { region, snapshotEpoch, mergedInto })
  }

  #startTransition(regionId: RegionId, run: Promise<void>): void {
    this.#deps.replicas.startTransition(
      regionId,
      run.catch((error: Error) => this.#deps.onFailed(error)),
    )
  }
}
