import type { LogIndex, PeerId, StoreId } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { AsyncReadyNode } from '@stratakv/raft'
import { type DiskUsage, hasRoomFor, type WriteKind } from '../disk-space-guard.ts'
import type { PeerStatus } from '../peer-message.ts'
import type { FollowerState } from './apply-lag.ts'
import { FollowerLimits, type FollowerLimitsContext, type LeaderTiming, needsSnapshot } from './follower-limits.ts'
import type { ReplicaDeps } from './replica-options.ts'

/** The live replica state that {@link Followers} reads. */
export interface FollowersContext extends FollowerLimitsContext {
  readonly node: FollowerLimitsContext['node'] &
    Pick<AsyncReadyNode, 'lastIndex' | 'pauseReplication' | 'reportSnapshot'>
}

const isConstrained = ({ diskUsage, acceptsEntries }: PeerStatus) => diskUsage !== 'normal' || !acceptsEntries
const noStores: readonly StoreId[] = []
/** A follower that had no room for a snapshot is offered the next one after this many ticks, or when it has space. */
const snapshotBackoffTicks = 30

/**
 * What a leader knows of its followers beyond Raft's progress: the {@link PeerStatus} in their last responses. It
 * decides which of them get entries, and which can take over.
 *
 * A follower gets no entries while it says that it would drop them. One whose disk is nearly full gets none that add
 * data, unless the region has no quorum without it. It does get deletions and log compactions that no data precedes,
 * because they give it space. (TiKV components/raftstore/src/store/peer.rs, refill_disk_full_peers.)
 */
export class Followers {
  readonly limits: FollowerLimits
  readonly #replica: FollowersContext
  readonly #ownDiskUsage: () => DiskUsage
  readonly #detector: ReplicaDeps['detector']
  /** A follower that has not responded for this long does not count toward a quorum. */
  readonly #responseTimeoutMs: number
  readonly #statuses = new Map<PeerId, PeerStatus>()
  /** The followers that are short of space or accept no entries. Usually none, and then nothing else is evaluated. */
  readonly #constrained = new Set<PeerId>()
  /** The followers whose failed snapshot Raft has not been told of yet, with the ticks that are left until then. */
  readonly #snapshotBackoffs = new Map<PeerId, number>()
  /** The entries up to here may add data. */
  #dataIndex: LogIndex = 0

  constructor(
    replica: FollowersContext,
    ownDiskUsage: () => DiskUsage,
    detector: ReplicaDeps['detector'],
    timing: LeaderTiming,
  ) {
    this.limits = new FollowerLimits(replica, timing)
    this.#replica = replica
    this.#ownDiskUsage = ownDiskUsage
    this.#detector = detector
    this.#responseTimeoutMs = timing.electionTicks * timing.baseTickMs
  }

  /** Must be called when the replica's role changes. The entries of earlier leaders may be of any kind. */
  reset(): void {
    this.limits.reset()
    this.#statuses.clear()
    this.#constrained.clear()
    this.#snapshotBackoffs.clear()
    this.#dataIndex = this.#replica.node.lastIndex - 1
  }

  /** Must be called before Raft steps the response, which may make it send entries. */
  onResponse(id: PeerId, status: PeerStatus): void {
    this.#statuses.set(id, status)
    if (isConstrained(status)) this.#constrained.add(id)
    else if (this.#constrained.delete(id)) this.#replica.node.pauseReplication(id, false)
    this.#update()
    this.limits.onResponse(id, status)
  }

  /** Tells Raft that a snapshot was not accepted, which makes it send another after the next heartbeat. */
  onSnapshotFailed(id: PeerId): void {
    if (this.isShortOfSpace(id)) this.#snapshotBackoffs.set(id, snapshotBackoffTicks)
    else this.#replica.node.reportSnapshot(id, false)
  }

  onTick(): void {
    for (const [id, ticksLeft] of this.#snapshotBackoffs) {
      if (ticksLeft > 0 && this.isShortOfSpace(id)) this.#snapshotBackoffs.set(id, ticksLeft - 1)
      else if (this.#snapshotBackoffs.delete(id)) this.#replica.node.reportSnapshot(id, false)
    }
    // A follower may have stopped responding.
    this.#update()
    this.limits.onTick()
  }

  /** A hibernating follower does not report that its disk has space again, so assume that it has. */
  onHibernate(): void {
    for (const id of this.#constrained)
      this.onResponse(id, { ...this.#statuses.get(id)!, diskUsage: 'normal', acceptsEntries: true })
  }

  /**
   * Must be called before a write is proposed. Returns the stores whose lack of space keeps it from reaching a quorum.
   * If there are any, it must be rejected.
   */
  admit(kind: WriteKind): readonly StoreId[] {
    if (this.#constrained.size > 0 && !this.#hasQuorumFor(kind)) {
      const full = this.#replica.region.peers.filter(
        (peer) => peer.role !== 'learner' && this.isShortOfSpace(peer.id) && !this.#canAppend(peer.id, kind),
      )
      if (full.length > 0) return full.map(({ storeId }) => storeId)
    }

    if (kind === 'data') {
      this.#dataIndex = this.#replica.node.lastIndex + 1
      this.#update()
    }
    return noStores
  }

  /** Pauses and resumes replication. */
  #update(): void {
    if (this.#constrained.size === 0) return
    const { node } = this.#replica
    const { progress } = node
    const canSpareFullPeers = this.#hasQuorumFor('data')
    for (const id of this.#constrained) {
      const match = progress.get(id)?.match
      if (match === undefined) this.#constrained.delete(id)
      else
        node.pauseReplication(
          id,
          !this.#statuses.get(id)!.acceptsEntries || (canSpareFullPeers && match < this.#dataIndex),
        )
    }
  }

  /** The follower's state, as far as its leader knows. */
  stateOf(id: PeerId): FollowerState {
    const { node, log } = this.#replica
    if ((node.progress.get(id)?.match ?? 0) < log.firstIndex() - 1) return 'needs-snapshot'
    const status = this.#statuses.get(id)
    if (status === undefined) return 'unknown'
    return status.isBehind ? 'behind' : 'current'
  }

  /** True if the follower asks for a shorter log, which only its leader can give it. */
  needsShorterLog(id: PeerId): boolean {
    return this.isShortOfSpace(id) || this.#statuses.get(id)?.isLogTooLong === true
  }

  isShortOfSpace(id: PeerId): boolean {
    return !this.#hasRoom(id, 'data')
  }

  /**
   * True if the follower could serve requests as soon as it is elected: it is connected, has applied the log up to
   * `index`, and has no backlog. (TiKV: ready_to_transfer_leader.)
   */
  canTakeOver(id: PeerId, index: LogIndex): boolean {
    const status = this.#statuses.get(id)
    if (status === undefined || !this.isCandidate(id)) return false
    return !status.isBehind && status.appliedIndex >= index
  }

  /** True if the follower gets entries, and its store is neither suspected nor stopping. A down peer is being probed. */
  isCandidate(id: PeerId): boolean {
    const { node, region } = this.#replica
    const progress = node.progress.get(id)
    if (progress?.state !== 'replicate' || progress.isReplicationPaused) return false
    return region.peers.some((peer) => peer.id === id && this.#detector.acceptsLeaders(peer.storeId))
  }

  #hasRoom(id: PeerId, kind: WriteKind): boolean {
    const usage = id === this.#replica.meta.id ? this.#ownDiskUsage() : this.#statuses.get(id)?.diskUsage
    return hasRoomFor(usage ?? 'normal', kind)
  }

  #canAppend(id: PeerId, kind: WriteKind): boolean {
    const { node, log, meta } = this.#replica
    if (!this.#hasRoom(id, kind)) return false
    if (id === meta.id) return true
    const progress = node.progress.get(id)
    if (progress === undefined || needsSnapshot(progress, log.firstIndex())) return false
    return this.#statuses.get(id)?.acceptsEntries !== false
  }

  #hasQuorumFor(kind: WriteKind): boolean {
    const down = this.#replica.downPeers(this.#responseTimeoutMs)
    return formsQuorum(
      this.#replica.region,
      ({ id }) => this.#canAppend(id, kind) && down.every(({ peer }) => peer.id !== id),
    )
  }
}
