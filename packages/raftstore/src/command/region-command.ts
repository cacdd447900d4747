import type { LogIndex, Modify, Peer, PeerId, Region, RegionEpoch, RegionId, Term } from '@stratakv/core'
import type { ConfChangeType, Entry } from '@stratakv/raft'

/** A single conf change: a peer is added, removed, promoted or demoted. */
export interface PeerConfChange {
  readonly type: Exclude<ConfChangeType, 'update-node'>
  /** The peer with its new role: `add-node` makes a voter, `add-learner-node` a learner. */
  readonly peer: Peer
}

/** One new region of a batch split (TiKV's `SplitRequest`). */
export interface SplitRequest {
  /** The new region's end key if `rightDerive` is set, otherwise its start key. */
  readonly splitKey: Uint8Array
  readonly regionId: RegionId
  /** Ids of the new region's peers, in the order of the peers of the region that is split. */
  readonly peerIds: readonly PeerId[]
}

/** The command in a log entry. Every replica applies it at the same index, with the same result. */
export type CommandBody =
  | { readonly type: 'write'; readonly changes: readonly Modify[] }
  /** Drops the log's entries up to and including `index`, whose term is `term`. */
  | { readonly type: 'compact-log'; readonly index: LogIndex; readonly term: Term }
  /**
   * With more than one change, the region enters a joint configuration. With an empty list, it leaves the joint
   * configuration.
   */
  | { readonly type: 'change-peers'; readonly changes: readonly PeerConfChange[] }
  /**
   * `requests` has one element for each new region, ordered by key. The original region keeps the last range if
   * `rightDerive` is set, otherwise the first.
   */
  | { readonly type: 'split'; readonly requests: readonly SplitRequest[]; readonly rightDerive: boolean }
  /** Prepares to merge the region into `target`. Every replica of the region has the entries before `minIndex`. */
  | { readonly type: 'prepare-merge'; readonly minIndex: LogIndex; readonly target: Region }
  /**
   * Proposed on the target region to merge `source` into it. `commit` is the index of the source's PrepareMerge entry.
   * `entries` are the source's entries that some of its replicas may lack.
   */
  | {
      readonly type: 'commit-merge'
      readonly source: Region
      readonly commit: LogIndex
      readonly entries: readonly Entry[]
    }
  /** Aborts the merge that was prepared at index `commit`. The region serves requests again. */
  | { readonly type: 'rollback-merge'; readonly commit: LogIndex }
  /**
   * Makes every replica compute a hash of its data as of this entry. `context` selects the consistency check method.
   */
  | { readonly type: 'compute-hash'; readonly context: Uint8Array }
  /** Distributes the hash that the leader computed at `index`. */
  | { readonly type: 'verify-hash'; readonly index: LogIndex; readonly hash: Uint8Array; readonly context: Uint8Array }

export interface RegionCommand {
  /**
   * The region's epoch when the command was proposed. A command with a stale epoch may be rejected when it is applied;
   * see `epochChecks`.
   */
  readonly epoch: RegionEpoch
  readonly body: CommandBody
}

/**
 * Returns which epoch fields must be unchanged for a command to take effect. (TiKV
 * components/raftstore/src/store/util.rs, admin command epochs.)
 */
export function epochChecks({ type }: CommandBody): { readonly version: boolean; readonly confVer: boolean } {
  switch (type) {
    case 'write':
      return { version: true, confVer: false }
    case 'compact-log':
    case 'compute-hash':
    case 'verify-hash':
      return { version: false, confVer: false }
    case 'change-peers':
      return { version: false, confVer: true }
    case 'split':
    case 'prepare-merge':
    case 'commit-merge':
    case 'rollback-merge':
      return { version: true, confVer: true }
  }
}

/**
 * Encoding overhead of one change in a log entry (type, column family and lengths). It counts toward
 * `raft-entry-max-size`.
 */
const changeOverheadBytes = 16

/** Size of a write as counted toward `raft-entry-max-size`: keys, values and the overhead of each change. */
export function estimateWriteBytes(changes: readonly Modify[]): number {
  let bytes = 0
  for (const change of changes) {
    bytes += changeOverheadBytes
    if (change.type === 'put') bytes += change.key.length + change.value.length
    else if (change.type === 'delete') bytes += change.key.length
    else bytes += change.start.length + change.end.length
  }
  return bytes
}
