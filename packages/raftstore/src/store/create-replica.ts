import {
  type Clock,
  chain,
  type Modify,
  type Peer,
  RaftEntryTooLargeError,
  type RaftLogEngine,
  type Random,
} from '@stratakv/core'
import type { ReplicaReadGuard } from '@stratakv/core/internal'
import { decodeEntry, eraftConfChangeCodec } from '@stratakv/raft/wire'
import type { AppliedEntry } from '../apply/apply-entry.ts'
import { estimateWriteBytes } from '../command/region-command.ts'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { CommitLatencyHistogram } from '../replica/commit-latency-histogram.ts'
import type { LoadedReplica } from '../replica/load-replica.ts'
import { Replica } from '../replica/replica.ts'
import type { ReplicaDeps } from '../replica/replica-options.ts'
import type { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { initialTerm } from '../state-records.ts'
import type { ApplyScheduler } from './apply-scheduler.ts'
import type { RaftPoller } from './raft-poller.ts'
import type { RaftStoreOptions } from './raft-store-options.ts'
import type { RegionObservers } from './region-observers.ts'
import type { ReplicaTable } from './replica-table.ts'

/** The components of a store that its replicas need. */
export interface StoreContext
  extends Pick<ReplicaDeps, 'applyQuota' | 'health' | 'flow' | 'leases' | 'detector' | 'onElected'> {
  readonly clock: Clock
  readonly random: Random
  readonly logEngine: RaftLogEngine
  readonly replicas: ReplicaTable
  readonly diskSpace: DiskSpaceGuard
  readonly poller: RaftPoller
  readonly applyScheduler: ApplyScheduler
  readonly observers: RegionObservers
  readonly snapshots: SnapshotManager
  readonly commitLatencies: CommitLatencyHistogram
  readonly readGuard: () => ReplicaReadGuard | undefined
  /** Called when entries of the replica are in the engine. */
  readonly onApplied: (replica: Replica, entries: readonly AppliedEntry[]) => void
  /** Called when the log engine fails. The store must stop. */
  readonly onFailed: (error: Error) => void
}

/** Creates a replica and wires it to the store's components. */
export function createReplica(
  loaded: LoadedReplica,
  meta: Peer,
  {
    clock,
    random,
    logEngine,
    replicas,
    diskSpace,
    applyQuota,
    health,
    flow,
    leases,
    detector,
    onElected,
    poller,
    applyScheduler,
    observers,
    snapshots,
    commitLatencies: commitLatencyHistogram,
    readGuard,
    onApplied,
    onFailed,
  }: StoreContext,
  options: RaftStoreOptions,
): Replica {
  const { id } = loaded.region
  const replica: Replica = new Replica(
    loaded,
    meta,
    {
      clock,
      random,
      diskSpace,
      applyQuota,
      health,
      flow,
      leases,
      detector,
      onElected,
      confChangeCodec: eraftConfChangeCodec,
      commitLatencyHistogram,
      limits: {
        maxEntryBytes: options.merge.maxEntryBytes,
        isKnownRegion: (regionId) =>
          (replicas.getIncludingInactive(regionId) ?? replicas.tombstone(regionId)) !== undefined,
      },
      readEntries: (from, to, maxBytes) =>
        chain(logEngine.entries(id, from, to, { maxBytes }), (records) => records.map(decodeEntry)),
      onFailed,
      notifyReady: () => poller.markDirty(replica),
      onApplied: (entries) => onApplied(replica, entries),
      onReadBlocked: () => applyScheduler.onReadBlocked(),
      send: (message) => poller.enqueueMessage(message),
      readGuard,
      onRoleChange: (isLeader) => {
        const { region, term } = replica
        // A region is created with the initial term, so its first leader has the next term.
        const isFirstLeader = term === initialTerm + 1
        if (isLeader) observers.notify((observer) => observer.onBecomeLeader?.(region, term, isFirstLeader))
        else observers.notify((observer) => observer.onLoseLeadership?.(region))
      },
      beforeHandover: () =>
        observers.beforeHandover(replica.region, (changes) =>
          proposeObserverWrite(replica, changes, options.merge.maxEntryBytes),
        ),
      onHandoverAborted: () => observers.notify((observer) => observer.onHandoverAborted?.(replica.region)),
      requestSnapshot: (minIndex) => snapshots.request(replica.region, minIndex),
    },
    options,
  )
  return replica
}

/**
 * Proposes a write that an observer makes before a leader transfer or a merge. The write bypasses the disk space check.
 * Otherwise it would fail on a full store and block the leader transfer, so the region could never move off that store.
 */
async function proposeObserverWrite(
  replica: Replica,
  changes: readonly Modify[],
  maxWriteBytes: number,
): Promise<void> {
  const { epoch, id } = replica.region
  const writeBytes = estimateWriteBytes(changes)
  if (writeBytes > maxWriteBytes) throw new RaftEntryTooLargeError(id, writeBytes, maxWriteBytes)
  await replica.propose({ epoch, body: { type: 'write', changes } })
}
