import { equalBytes, type LogIndex, MergingModeError, NotLeaderError, type Region } from '@stratakv/core'
import { type Entry, type Progress, RaftError } from '@stratakv/raft'
import { entryBytes } from '@stratakv/raft/internal'
import { isJointRegion } from '../apply/change-peers.ts'
import { areAdjacent, haveSameStores, mergeError } from '../apply/merge-region.ts'
import type { CommandBody, RegionCommand } from '../command/region-command.ts'
import { decodeCommand } from '../wire/command-codec.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { Replica } from './replica.ts'

export interface MergeLimits {
  /** `raftstore.merge-max-log-gap`: maximum number of entries by which a replica of the source may lag. */
  readonly maxLogGap: number
  /**
   * `raftstore.raft-entry-max-size`. The source's entries that some replicas lack are carried in one CommitMerge entry,
   * so they must fit within this size.
   */
  readonly maxEntryBytes: number
}

export interface MergeContext {
  readonly region: Region
  readonly target: Region
  /** The replication progress of the other peers, as tracked by the leader. */
  readonly otherPeersProgress: readonly Pick<Readonly<Progress>, 'match' | 'committed' | 'state'>[]
  readonly committed: LogIndex
  readonly lastIndex: LogIndex
  /** The leader's own log is durable up to this index. */
  readonly persisted: LogIndex
  /** Upper bound on the index of any snapshot that may still be in flight. */
  readonly sentSnapshotIndex: LogIndex
  readonly log: Pick<PeerStorage, 'entries' | 'firstIndex'>
}

/**
 * Checks that the source region can be merged, and returns the first log index that one of its replicas may lack. The
 * merge is rejected if a replica lags by too many entries. It is also rejected if a replica may lack an admin command
 * that changes the region, because that command would have to be applied during the merge. (TiKV
 * components/raftstore/src/store/peer.rs, pre_propose_prepare_merge.)
 * @throws RAFTSTORE_MERGE
 */
function computeMergeMinIndex(context: MergeContext, limits: MergeLimits): LogIndex {
  const { region, target, otherPeersProgress, committed, lastIndex, persisted, log } = context
  const reject = (detail: string): never => {
    throw mergeError(region, `cannot merge now: ${detail}`)
  }

  if (isJointRegion(region) || isJointRegion(target)) reject('the source or the target is in a joint configuration')
  if (!areAdjacent(region, target)) reject(`target region ${target.id} is not adjacent`)
  if (!haveSameStores(region, target)) reject(`target region ${target.id} has its peers on different stores`)

  const minMatched = Math.min(persisted, ...otherPeersProgress.map(({ match }) => match))
  const minCommitted = Math.min(committed, ...otherPeersProgress.map((peer) => peer.committed))
  if (minMatched === 0 || otherPeersProgress.some(({ state }) => state === 'snapshot'))
    reject('a replica is waiting for a snapshot')
  // An in-flight snapshot could replace the source's data and log while the merge is being committed.
  if (minMatched < context.sentSnapshotIndex) reject('a snapshot may be in flight')
  if (Math.min(minCommitted, minMatched) + 1 < log.firstIndex())
    reject('a replica needs entries that have been compacted')
  if (lastIndex - minMatched > limits.maxLogGap) reject('the log gap of a replica is too large')
  if (lastIndex - minCommitted > 2 * limits.maxLogGap) reject('the commit index of a replica is too far behind')

  const entries =
    entriesAfter(log, Math.min(minCommitted, minMatched), lastIndex) ?? reject('log entries are still being fetched')
  if (entries.some(changesRegion)) reject('an admin command is in flight')
  const bytes = entries.filter(({ index }) => index > minMatched).reduce((sum, entry) => sum + entryBytes(entry), 0)
  if (bytes > limits.maxEntryBytes * 0.9) reject('the entries that a replica lacks do not fit into one Raft entry')
  return minMatched + 1
}

/** The entries `(from, to]`; `undefined` while they are being read from the log engine. */
export function entriesAfter(log: Pick<PeerStorage, 'entries'>, from: LogIndex, to: LogIndex): Entry[] | undefined {
  const entries: Entry[] = []
  try {
    while (from + entries.length < to) {
      entries.push(...log.entries(from + entries.length + 1, to + 1, Number.POSITIVE_INFINITY))
    }
  } catch (error) {
    if (error instanceof RaftError && error.code === 'RAFT_UNAVAILABLE') return undefined
    throw error
  }
  return entries
}

/** Commands that do not change the region's metadata. */
const metadataPreservingTypes: ReadonlySet<CommandBody['type']> = new Set(['write', 'compute-hash', 'verify-hash'])

function changesRegion({ type, data }: Entry): boolean {
  return type !== 'normal' || (data.length > 0 && !metadataPreservingTypes.has(decodeCommand(data).body.type))
}

/** True when the regions have the same id, epoch and range. */
export function isSameRegion(left: Region, right: Region): boolean {
  return (
    left.id === right.id &&
    left.epoch.version === right.epoch.version &&
    left.epoch.confVer === right.epoch.confVer &&
    equalBytes(left.startKey, right.startKey) &&
    equalBytes(left.endKey, right.endKey)
  )
}

/**
 * Builds the PrepareMerge command that merges the replica's region into `target`, an adjacent region with a local
 * replica. The command must be proposed immediately, because its `minIndex` reflects the current replication progress.
 * The store then completes the merge.
 * @throws RAFTSTORE_MERGE if the regions are incompatible or a replica lags; NotLeaderError, MergingModeError
 */
export function buildPrepareMerge(replica: Replica, target: Region, limits: MergeLimits): RegionCommand {
  const { region, regionId, node, log, merging, meta } = replica
  if (!replica.isLeader) throw new NotLeaderError(regionId, replica.leader)
  if (merging !== undefined) throw new MergingModeError(regionId)
  replica.flushProposals()
  const otherPeersProgress = [...node.progress].filter(([id]) => id !== meta.id).map(([, progress]) => progress)
  const { committed, lastIndex, persisted } = node.status
  const context = {
    sentSnapshotIndex: replica.sentSnapshotIndex,
    region,
    target,
    otherPeersProgress,
    committed,
    lastIndex,
    persisted,
    log,
  }
  const minIndex = computeMergeMinIndex(context, limits)
  return { epoch: region.epoch, body: { type: 'prepare-merge', target, minIndex } }
}
