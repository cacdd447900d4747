import type { LogIndex, PeerId } from '@stratakv/core'
import type { AsyncReadyNode, Progress } from '@stratakv/raft'
import type { ApplyState, MergeState } from '../region-state.ts'
import { needsSnapshot } from './follower-limits.ts'
import type { Followers, FollowersContext } from './followers.ts'
import type { PeerStorage } from './peer-storage.ts'

export interface LogGcOptions {
  /**
   * `raftstore.raft-log-gc-threshold`: minimum number of compactable entries for the leader to propose a CompactLog.
   */
  readonly threshold: number
  /**
   * `raftstore.raft-log-gc-count-limit`: a log with more entries is cut to half as many, even if a follower still lacks
   * them. That follower then needs a snapshot.
   */
  readonly maxCount: number
  /** `raftstore.raft-log-gc-size-limit`: like `maxCount`, for the size of the entries. */
  readonly maxBytes: number
  /**
   * `raftstore.raft-log-reserve-max-ticks`: after this many GC rounds with fewer than `threshold` compactable entries,
   * the entries are compacted anyway.
   */
  readonly maxReserveRounds: number
}

/**
 * How much a round of log GC wants the space back.
 * - `routine`: it waits for `LogGcOptions.threshold`.
 * - `eager`: it compacts whatever no follower needs.
 * - `forced`: it also compacts what only followers that are down or behind need. They then need a snapshot.
 */
export type LogGcUrgency = 'routine' | 'eager' | 'forced'

/**
 * Entry cache size, in entries, above which applied entries are evicted immediately instead of in the next GC round.
 */
const maxCachedCount = 128

/** The live replica state that log GC reads. */
export interface LogGcContext extends Pick<FollowersContext, 'meta' | 'downPeers'> {
  readonly isLeader: boolean
  readonly log: PeerStorage
  readonly progress: ApplyState
  readonly merging: MergeState | undefined
  readonly node: Pick<AsyncReadyNode, 'progress'>
  readonly followers: Pick<Followers, 'stateOf' | 'needsShorterLog'>
}

/**
 * Raft log GC for one replica: evicts entries from the entry cache, and chooses the index up to which a leader compacts
 * the log. (TiKV components/raftstore/src/store/fsm/peer.rs, on_raft_gc_log_tick.)
 */
export class RaftLogGc {
  readonly #replica: LogGcContext
  readonly #responseTimeoutMs: number
  /** Number of consecutive rounds that skipped compaction because of `threshold`. */
  #skippedRounds = 0

  /** @param responseTimeoutMs a follower that has not responded for this long counts as down */
  constructor(replica: LogGcContext, responseTimeoutMs: number) {
    this.#replica = replica
    this.#responseTimeoutMs = responseTimeoutMs
  }

  /** Evicts the applied entries from the cache, except those that a follower which keeps up is about to get. */
  evict(): void {
    const { isLeader, log, progress, merging } = this.#replica
    let index = progress.applied.index
    for (const [id, follower] of isLeader ? this.#followers : [])
      if (follower.isRecentlyActive && this.#keepsUp(id, follower)) index = Math.min(index, follower.match)
    // A prepared merge still needs the entries from `minIndex` on.
    log.evictTo(Math.min(index, (merging?.minIndex ?? Number.POSITIVE_INFINITY) - 1))
  }

  /**
   * Must be called after entries are applied. Evicts from a large cache without waiting for the next GC round, because
   * V8's garbage collector has to copy entries that stay in memory longer.
   */
  onApplied(): void {
    if (this.#replica.log.cachedCount > maxCachedCount) this.evict()
  }

  /**
   * Leader only: runs one GC round. Returns the last index to compact, or `undefined` if too few entries are
   * compactable to justify a CompactLog.
   */
  nextCompactIndex(options: LogGcOptions, urgency: LogGcUrgency): LogIndex | undefined {
    const { log, progress, followers } = this.#replica
    const firstIndex = log.firstIndex()
    const lastIndex = log.lastIndex()
    const applied = progress.applied.index
    const isForced =
      urgency === 'forced' ||
      this.#followers.some(([id, follower]) => followers.needsShorterLog(id) && this.#keepsUp(id, follower))
    let keepFrom = this.#replicatedIndex(isForced)

    if (applied - firstIndex + 1 > options.maxCount || log.sizeBytes > options.maxBytes) {
      const byCount = lastIndex - Math.floor(options.maxCount / 2)
      keepFrom = Math.max(keepFrom, byCount, log.firstIndexWithin(options.maxBytes / 2))
    } else if (keepFrom < firstIndex || lastIndex - firstIndex < 3) keepFrom = firstIndex
    else if (urgency === 'routine' && !isForced && keepFrom - firstIndex < options.threshold) {
      if (this.#skippedRounds++ < options.maxReserveRounds) return undefined
    }

    this.#skippedRounds = 0
    // Keep the last entry that all peers have, because Raft looks up its term.
    const index = Math.min(keepFrom, applied) - 1
    return index >= firstIndex ? index : undefined
  }

  /** The index up to which the log has reached every follower that is worth keeping it for. */
  #replicatedIndex(isForced: boolean): LogIndex {
    const { log } = this.#replica
    const down = this.#replica.downPeers(this.#responseTimeoutMs)
    let index = log.lastIndex()
    for (const [id, follower] of this.#followers) {
      const isDown = down.some(({ peer }) => peer.id === id)
      // It will need a snapshot anyway, and is not about to get one.
      const isWithheld = follower.isReplicationPaused || (!follower.allowsSnapshot && follower.state !== 'snapshot')
      const isBeyondLog = needsSnapshot(follower, log.firstIndex()) && (isDown || isWithheld)
      const isLeftBehind = isBeyondLog || (isForced && (isDown || !this.#keepsUp(id, follower)))
      if (!isLeftBehind) index = Math.min(index, follower.match)
    }
    return index
  }

  #keepsUp(id: PeerId, { state, isReplicationPaused }: Readonly<Progress>): boolean {
    return state === 'replicate' && !isReplicationPaused && this.#replica.followers.stateOf(id) !== 'behind'
  }

  get #followers(): [PeerId, Readonly<Progress>][] {
    const { node, meta } = this.#replica
    return [...node.progress].filter(([id]) => id !== meta.id)
  }
}
