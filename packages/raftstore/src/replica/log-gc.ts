import type { LogIndex } from '@stratakv/core'
import type { ApplyState, MergeState } from '../region-state.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { PeerTracker } from './peer-tracker.ts'

export interface LogGcOptions {
  /**
   * `raftstore.raft-log-gc-threshold`: minimum number of compactable entries for the leader to propose a CompactLog.
   */
  readonly threshold: number
  /**
   * `raftstore.raft-log-gc-count-limit`: if the log has more entries than this, half of it is compacted even if a
   * follower still lacks those entries. That follower then needs a snapshot.
   */
  readonly maxCount: number
  /** `raftstore.raft-log-gc-size-limit`: like `maxCount`, but in bytes. Only entries in the entry cache are counted. */
  readonly maxBytes: number
  /**
   * `raftstore.raft-log-reserve-max-ticks`: after this many GC rounds with fewer than `threshold` compactable entries,
   * the entries are compacted anyway.
   */
  readonly maxReserveRounds: number
}

export interface LogGcState {
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly applied: LogIndex
  /** Every peer has the log up to this index. */
  readonly replicated: LogIndex
  readonly cachedBytes: number
  /** Number of consecutive GC rounds that skipped compaction because of `threshold`. */
  readonly skippedRounds: number
}

/**
 * Returns the index up to which a leader should compact its log, or `undefined` to skip this round. Normally only
 * entries that all peers have are compacted. An oversized log is cut in half regardless, so that a down follower cannot
 * make it grow without bound. (TiKV components/raftstore/src/store/fsm/peer.rs, on_raft_gc_log_tick.)
 */
function computeCompactIndex(state: LogGcState, options: LogGcOptions): LogIndex | undefined {
  const { firstIndex, lastIndex, applied, replicated } = state
  const isTooLong = applied - firstIndex + 1 > options.maxCount || state.cachedBytes > options.maxBytes
  let keepFrom: LogIndex
  if (isTooLong) keepFrom = Math.max(firstIndex + Math.floor((lastIndex - firstIndex) / 2), replicated)
  else if (replicated < firstIndex || lastIndex - firstIndex < 3) return undefined
  else if (replicated - firstIndex < options.threshold && state.skippedRounds < options.maxReserveRounds)
    return undefined
  else keepFrom = replicated
  // Keep the last entry that all peers have, because Raft looks up its term.
  const index = Math.min(keepFrom, applied) - 1
  return index >= firstIndex ? index : undefined
}

interface PeerProgress {
  readonly match: LogIndex
  readonly isRecentlyActive: boolean
}

/** The last entry that may be evicted from the entry cache: it is applied, and every active peer has it. */
function evictableIndex(applied: LogIndex, peers: Iterable<PeerProgress>): LogIndex {
  let index = applied
  for (const { match, isRecentlyActive } of peers) if (isRecentlyActive) index = Math.min(index, match)
  return index
}

/**
 * Entry cache size, in entries, above which applied entries are evicted immediately instead of in the next GC round.
 */
const maxCachedCount = 128

/** The live replica state that log GC reads. */
export interface LogGcContext {
  readonly isLeader: boolean
  readonly log: PeerStorage
  readonly progress: ApplyState
  readonly merging: MergeState | undefined
  readonly peerTracker: Pick<PeerTracker, 'otherPeersProgress'>
}

/**
 * Raft log GC for one replica: evicts entries from the entry cache, and chooses the index up to which a leader compacts
 * the log.
 */
export class RaftLogGc {
  readonly #replica: LogGcContext
  #skippedRounds = 0

  constructor(replica: LogGcContext) {
    this.#replica = replica
  }

  /** Evicts cached entries that are applied and that every active peer has. */
  evict(): void {
    const { isLeader, log, progress, merging, peerTracker } = this.#replica
    const evictable = evictableIndex(progress.applied.index, isLeader ? peerTracker.otherPeersProgress : [])
    // A prepared merge still needs the entries from `minIndex` on.
    log.evictTo(Math.min(evictable, (merging?.minIndex ?? Number.POSITIVE_INFINITY) - 1))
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
  nextCompactIndex(options: LogGcOptions): LogIndex | undefined {
    const { log, progress, peerTracker } = this.#replica
    const applied = progress.applied.index
    const firstIndex = log.firstIndex()
    const lastIndex = log.lastIndex()
    const replicated = peerTracker.otherPeersProgress.reduce((least, { match }) => Math.min(least, match), lastIndex)
    const { cachedBytes } = log
    const skippedRounds = this.#skippedRounds++
    const compactIndex = computeCompactIndex(
      { firstIndex, lastIndex, applied, replicated, cachedBytes, skippedRounds },
      options,
    )
    if (compactIndex !== undefined || replicated < firstIndex || lastIndex - firstIndex < 3) this.#skippedRounds = 0
    return compactIndex
  }
}
