import type { LogIndex } from '@stratakv/core'
import type { ApplyProgress, MergeState } from '../region-state.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { ReplicaMembers } from './replica-members.ts'

export interface LogGcOptions {
  /** `raftstore.raft-log-gc-threshold`: with fewer entries to drop, a leader does not propose to drop them. */
  readonly threshold: number
  /** `raftstore.raft-log-gc-count-limit`: half of a longer log is dropped, even if a follower lacks it. That follower gets a snapshot. */
  readonly maxCount: number
  /** `raftstore.raft-log-gc-size-limit`: the same limit in bytes. Only entries in memory count. */
  readonly maxBytes: number
  /** `raftstore.raft-log-reserve-max-ticks`: after this many rounds below `threshold` the entries are dropped anyway. */
  readonly maxReserveRounds: number
}

export interface LogGcState {
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly applied: LogIndex
  /** Every member has the log up to this index. */
  readonly replicated: LogIndex
  readonly cachedBytes: number
  /** Rounds since something was dropped, or there was nothing to drop. */
  readonly reservedRounds: number
}

/**
 * The last entry that a leader may drop from its log; `undefined` when it drops nothing this time. It drops entries that all members have.
 * It also drops half of a log that is too long, so that a follower which is away cannot make the log grow without bound. (TiKV
 * components/raftstore/src/store/fsm/peer.rs, on_raft_gc_log_tick.)
 */
export function logGcIndex(state: LogGcState, options: LogGcOptions): LogIndex | undefined {
  const { firstIndex, lastIndex, applied, replicated } = state
  const isTooLong = applied - firstIndex + 1 > options.maxCount || state.cachedBytes > options.maxBytes
  let keepFrom: LogIndex
  if (isTooLong) keepFrom = Math.max(firstIndex + Math.floor((lastIndex - firstIndex) / 2), replicated)
  else if (replicated < firstIndex || lastIndex - firstIndex < 3) return undefined
  else if (replicated - firstIndex < options.threshold && state.reservedRounds < options.maxReserveRounds)
    return undefined
  else keepFrom = replicated
  // The last entry that all members have stays, because Raft asks for its term.
  const index = Math.min(keepFrom, applied) - 1
  return index >= firstIndex ? index : undefined
}

interface Member {
  readonly match: LogIndex
  readonly isRecentlyActive: boolean
}

/** The last entry that may leave memory. It is applied, and every active member has it. */
export function evictableIndex(applied: LogIndex, members: Iterable<Member>): LogIndex {
  let index = applied
  for (const { match, isRecentlyActive } of members) if (isRecentlyActive) index = Math.min(index, match)
  return index
}

/** With more entries in memory, applied ones are evicted at once, and not in the next round. */
const maxCachedCount = 128

/** What the collector needs to know about its replica, as it is now. */
export interface LogOwner {
  readonly isLeader: boolean
  readonly log: ReplicaLog
  readonly progress: ApplyProgress
  readonly merging: MergeState | undefined
  readonly members: Pick<ReplicaMembers, 'othersProgress'>
}

/** Removes entries of a replica's log from memory, and decides, round by round, which entries a leader drops from the log. */
export class LogCollector {
  readonly #replica: LogOwner
  #reservedRounds = 0

  constructor(replica: LogOwner) {
    this.#replica = replica
  }

  /** Removes entries from memory that are applied, and that no active member lacks. */
  evict(): void {
    const { isLeader, log, progress, merging, members } = this.#replica
    const evictable = evictableIndex(progress.applied.index, isLeader ? members.othersProgress : [])
    // A prepared merge still needs the entries from `minIndex` on.
    log.evictTo(Math.min(evictable, (merging?.minIndex ?? Number.POSITIVE_INFINITY) - 1))
  }

  /** To be called when entries are applied. Evicts early, because the garbage collector moves objects that live longer, which takes long. */
  applied(): void {
    if (this.#replica.log.cachedCount > maxCachedCount) this.evict()
  }

  /** For a leader: the last entry to drop; `undefined` when it is not worth a command. */
  round(options: LogGcOptions): LogIndex | undefined {
    const { log, progress, members } = this.#replica
    const applied = progress.applied.index
    const firstIndex = log.firstIndex()
    const lastIndex = log.lastIndex()
    const replicated = members.othersProgress.reduce((least, { match }) => Math.min(least, match), lastIndex)
    const { cachedBytes } = log
    const reservedRounds = this.#reservedRounds++
    const compact = logGcIndex({ firstIndex, lastIndex, applied, replicated, cachedBytes, reservedRounds }, options)
    if (compact !== undefined || replicated < firstIndex || lastIndex - firstIndex < 3) this.#reservedRounds = 0
    return compact
  }
}
