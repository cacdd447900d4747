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
import { assert } from '@stratakv/core/internal'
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
import type { PollQueue } from './poll-queue.ts'
import type { RaftStoreOptions } from './raft-store-options.ts'
import type { RegionObservers } from './region-observers.ts'
import type { ReplicaTable } from './replica-table.ts'

/** The components of a store that its replicas need. */
export interface ReplicaFactoryDeps
  extends Pick<ReplicaDeps, 'applyQuota' | 'applyLoop' | 'health' | 'flow' | 'leases' | 'detector' | 'onElected'> {
  readonly clock: Clock
  readonly random: Random
  readonly logEngine: RaftLogEngine
  readonly replicas: ReplicaTable
  readonly diskSpace: DiskSpaceGuard
  readonly pollQueue: PollQueue
  readonly applyScheduler: ApplyScheduler
  readonly observers: RegionObservers
  readonly snapshots: SnapshotManager
  readonly commitLatencyHistogram: CommitLatencyHistogram
  readonly isStopped: () => boolean
  /** Called when the log engine fails. The store must stop. */
  readonly onFailed: (error: Error) => void
}

type AppliedListener = (replica: Replica, entries: readonly AppliedEntry[]) => void

/** Creates replicas and connects them to the store's components. */
export class ReplicaFactory {
  readonly #deps: ReplicaFactoryDeps
  readonly #options: RaftStoreOptions
  /** The part of `ReplicaDeps` that is the same for all replicas. */
  readonly #shared
  #readGuard: ReplicaReadGuard | undefined
  #onApplied: AppliedListener | undefined

  constructor(deps: ReplicaFactoryDeps, options: RaftStoreOptions) {
    this.#deps = deps
    this.#options = options
    const { clock, random, diskSpace, applyQuota, health, flow, leases, detector, commitLatencyHistogram } = deps
    const { replicas, pollQueue, applyLoop, applyScheduler, onElected, onFailed } = deps
    this.#shared = {
      clock,
      random,
      diskSpace,
      applyQuota,
      applyLoop,
      health,
      flow,
      leases,
      detector,
      commitLatencyHistogram,
      onElected,
      onFailed,
      confChangeCodec: eraftConfChangeCodec,
      limits: {
        maxEntryBytes: options.merge.maxEntryBytes,
        isKnownRegion: (id) => (replicas.getIncludingInactive(id) ?? replicas.tombstone(id)) !== undefined,
      },
      onReadBlocked: () => applyScheduler.onReadBlocked(),
      send: (message) => pollQueue.enqueueMessage(message),
      readGuard: () => this.#readGuard,
    } satisfies Partial<ReplicaDeps>
  }

  /** Must be called before `add`. `onApplied` is called when entries of a replica are in the engine. */
  start(onApplied: AppliedListener): void {
    this.#onApplied = onApplied
  }

  get readGuard(): ReplicaReadGuard | undefined {
    return this.#readGuard
  }

  /** See `RaftStore.setReadGuard`. It also applies to the replicas that exist. */
  setReadGuard(guard: ReplicaReadGuard): void {
    this.#readGuard = guard
  }

  /** Creates a replica, and adds it to the store's table. */
  add(loaded: LoadedReplica, meta: Peer): Replica {
    const { logEngine, replicas, pollQueue, observers, snapshots, isStopped } = this.#deps
    const onApplied = this.#onApplied
    assert(onApplied !== undefined, 'replicas are created only after the factory has started')
    assert(!isStopped(), 'a store that has stopped creates no replica')

    const { id } = loaded.region
    const deps: ReplicaDeps = {
      ...this.#shared,
      readEntries: (from, to, maxBytes) =>
        chain(logEngine.entries(id, from, to, { maxBytes }), (records) => records.map(decodeEntry)),
      notifyReady: () => pollQueue.markDirty(replica),
      onApplied: (entries) => onApplied(replica, entries),
      onRoleChange: (isLeader) => {
        const { region, term } = replica
        // A region is created with the initial term, so its first leader has the next term.
        const isFirstLeader = term === initialTerm + 1
        if (isLeader) observers.notify((observer) => observer.onBecomeLeader?.(region, term, isFirstLeader))
        else observers.notify((observer) => observer.onLoseLeadership?.(region))
      },
      beforeHandover: () =>
        observers.beforeHandover(replica.region, (changes) =>
          proposeObserverWrite(replica, changes, this.#options.merge.maxEntryBytes),
        ),
      onHandoverAborted: () => observers.notify((observer) => observer.onHandoverAborted?.(replica.region)),
      requestSnapshot: (minIndex) => snapshots.request(replica.region, minIndex),
    }
    const replica: Replica = new Replica(loaded, meta, deps, this.#options)
    replicas.add(replica)
    return replica
  }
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
