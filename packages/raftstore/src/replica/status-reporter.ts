import type { LogIndex, Peer } from '@stratakv/core'
import type { AsyncReadyNode } from '@stratakv/raft'
import type { ReplicationLimits } from '../health/replication-policy.ts'
import { type PeerStatus, unknownStatus } from '../peer-message.ts'
import type { ApplyState } from '../region-state.ts'
import { ApplyLag, type FollowerState } from './apply-lag.ts'
import { createExtraMessage, type SenderContext } from './outgoing-message.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { ReplicaDeps } from './replica-options.ts'

/** The live replica state that {@link StatusReporter} reads. */
export interface StatusContext extends SenderContext {
  readonly isLeader: boolean
  readonly leader: Peer | undefined
  readonly isInitialized: boolean
  readonly hasData: boolean
  readonly hasAppliedCurrentTerm: boolean
  readonly isApplyingSnapshot: boolean
  readonly progress: ApplyState
  readonly log: PeerStorage
  readonly node: Pick<AsyncReadyNode, 'lastIndex' | 'status' | 'pendingSnapshot'>
}

type StatusDeps = Pick<ReplicaDeps, 'clock' | 'diskSpace' | 'applyQuota' | 'flow' | 'leases' | 'send'>

/** Computes the {@link PeerStatus} of a replica, and tells its leader at once when it can take more. */
export class StatusReporter {
  readonly #replica: StatusContext
  readonly #deps: StatusDeps
  readonly #applyLag = new ApplyLag()
  #reported = unknownStatus
  /** True from a report with less than half of the window until the backlog is gone. Responses can overtake each other. */
  #wasWindowShort = false
  #blocksElection = false
  #isLogTooLong = false

  constructor(replica: StatusContext, deps: StatusDeps) {
    this.#replica = replica
    this.#deps = deps
  }

  /** Returns what the replica says about itself in the messages that it is about to send. */
  report(): PeerStatus {
    const { diskSpace, flow, leases } = this.#deps
    const { isLeader, progress } = this.#replica
    this.#reported = {
      appliedIndex: progress.applied.index,
      isBehind: !isLeader && this.state !== 'current',
      acceptsEntries: isLeader || this.acceptsEntries,
      diskUsage: diskSpace.usage,
      isLogTooLong: this.#isLogTooLong,
      limits: isLeader || flow.limits === undefined ? undefined : this.#remainderOf(flow.limits),
      defersSnapshots: !isLeader && (flow.defersSnapshots || this.#hasSnapshot),
      leaseMs: leases.statedMs,
    }
    return this.#reported
  }

  /** A leader is `behind` until it has applied an entry of its own term. */
  get state(): FollowerState {
    const { isLeader, hasAppliedCurrentTerm, hasData } = this.#replica
    if (isLeader) return hasAppliedCurrentTerm ? 'current' : 'behind'
    return hasData ? this.#applyLag.state(this.#deps.clock.now()) : 'needs-snapshot'
  }

  /** How much later than its leader the follower applies entries; 0 before its first snapshot. */
  get lagMs(): number {
    return this.#replica.isInitialized ? this.#applyLag.lagMs(this.#deps.clock.now()) : 0
  }

  /**
   * A follower keeps unapplied entries in memory and in its log, and only applying a CompactLog shortens that. This
   * bounds both even if flow control is off, or has not reacted yet.
   */
  get acceptsEntries(): boolean {
    const { diskSpace, applyQuota } = this.#deps
    if (!diskSpace.acceptsEntries) return false
    const { log, progress } = this.#replica
    const { maxRegionBytes } = applyQuota
    return (
      log.bytesBetween(progress.applied.index, log.lastIndex()) <= maxRegionBytes ||
      this.#backlogBytes <= maxRegionBytes
    )
  }

  /** See `PeerStatus.isLogTooLong`. */
  setLogTooLong(isTooLong: boolean): void {
    this.#isLogTooLong = isTooLong
  }

  /**
   * Records that the replica has missed a split, and so keeps a region that has no leader from getting its replica on
   * this store. Until it applies something, it then asks for its snapshot however overloaded the store is.
   */
  markBlocksElection(): void {
    this.#blocksElection = true
  }

  /** Must be called for each append and heartbeat. */
  onLeaderMessage({ appliedIndex }: PeerStatus): void {
    this.#applyLag.onLeaderMessage(appliedIndex, this.#replica.progress.applied.index, this.#deps.clock.now())
  }

  /** Must be called when entries or a snapshot have been applied. */
  onApplied(applied: LogIndex): void {
    if (this.#applyLag.isAwaited(applied)) this.#applyLag.onApplied(applied, this.#deps.clock.now())
    this.#blocksElection = false
    const { isBehind, acceptsEntries } = this.#reported
    const hasRecovered = acceptsEntries
      ? this.#wasWindowShort || (isBehind && this.state === 'current')
      : this.acceptsEntries
    if (!hasRecovered) return

    // A quorum or an operator may be waiting for this replica, so the leader should not wait until its next heartbeat.
    this.#reported = unknownStatus
    this.#wasWindowShort &&= this.#deps.flow.limits !== undefined && this.#backlogBytes > 0
    const { leader, isLeader } = this.#replica
    if (leader !== undefined && !isLeader) this.#deps.send(createExtraMessage(this.#replica, leader, 'wake-up'))
  }

  get #hasSnapshot(): boolean {
    return this.#replica.isApplyingSnapshot || this.#replica.node.pendingSnapshot !== undefined
  }

  /** Uncommitted entries do not count, because committing them may take a further entry. */
  get #backlogBytes(): number {
    const { log, progress, node } = this.#replica
    return log.bytesBetween(progress.applied.index, node.status.committed)
  }

  #remainderOf(limits: ReplicationLimits): ReplicationLimits {
    const windowBytes = Math.max(0, limits.windowBytes - this.#backlogBytes)
    this.#wasWindowShort ||= windowBytes < limits.windowBytes / 2
    const spareBytesPerSecond = this.#blocksElection ? Number.MAX_SAFE_INTEGER : limits.spareBytesPerSecond
    return { windowBytes, bytesPerSecond: limits.bytesPerSecond, spareBytesPerSecond }
  }
}
