import {
  type Clock,
  type KvEngine,
  type Peer,
  type PeerReport,
  type RaftLogEngine,
  type RecoveryPlan,
  type Region,
  type RegionId,
  type StoreId,
  type StoreReport,
  sleep,
} from '@stratakv/core'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { commandOf } from '../apply/apply-entry.ts'
import { isJointRegion } from '../apply/change-peers.ts'
import type { CommandBody, PeerConfChange } from '../command/region-command.ts'
import { recoveryPlanError } from '../errors.ts'
import { applyStateKey, regionStateKey } from '../keys.ts'
import { replicaFromSplit } from '../replica/load-replica.ts'
import type { Replica } from '../replica/replica.ts'
import { deleteData } from '../snapshot/apply-snapshot.ts'
import { encodeInitialApplyState, encodeRegionState } from '../state-records.ts'
import type { ReplicaFactory } from './replica-factory.ts'
import type { ReplicaLifecycle } from './replica-lifecycle.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface UnsafeRecoveryDeps {
  readonly storeId: StoreId
  readonly clock: Clock
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
  readonly replicas: ReplicaTable
  readonly lifecycle: ReplicaLifecycle
  readonly factory: Pick<ReplicaFactory, 'add'>
  readonly isStopped: () => boolean
}

/** The Raft log engine's record of the failed stores. It belongs to region 0, like the store ident. */
const failedStoresKey = Uint8Array.of(0x7f)
const pollIntervalMs = 20
/** A step fails if its replicas make no progress for this long. PD then sends the plan again. */
const waitTimeoutMs = 60_000

/**
 * Executes PD's plans for online unsafe recovery (TiKV components/raftstore/src/store/fsm/peer.rs, `on_enter_force_leader`
 * and the `on_unsafe_recovery_*` methods). Unlike in TiKV, a forced leader is a quorum by itself and does not wait for
 * the other survivors, so PD must choose the replica with the most up-to-date log.
 *
 * Every step is an ordinary Raft entry or an atomic write, so a crash leaves a state from which PD can plan again.
 */
export class UnsafeRecovery {
  readonly #deps: UnsafeRecoveryDeps
  #failedStores: ReadonlySet<StoreId> = new Set()

  constructor(deps: UnsafeRecoveryDeps) {
    this.#deps = deps
  }

  /**
   * Stores whose messages are dropped for good. They may be only partitioned, and may have committed other entries at
   * the indexes that a forced leader has used.
   */
  get failedStores(): ReadonlySet<StoreId> {
    return this.#failedStores
  }

  /** Must be called before the store receives messages. */
  async load(): Promise<void> {
    const record = await this.#deps.logEngine.get(0, failedStoresKey)
    if (record !== undefined) this.#failedStores = new Set(new TextDecoder().decode(record).split(',').map(Number))
  }

  /** See `RaftStore.recover`. */
  async execute({ step, forceLeader, creates, tombstones, demotes }: RecoveryPlan): Promise<StoreReport> {
    const { replicas, lifecycle } = this.#deps
    if (forceLeader !== undefined) {
      if (creates.length + tombstones.length + demotes.length > 0)
        throw recoveryPlanError('a step that forces leaders cannot change regions')
      await this.#ignoreStores(forceLeader.failedStores)
      await this.#forceLeaders(forceLeader.regionIds)
    } else {
      for (const replica of this.#find(tombstones)) lifecycle.destroy(replica)
      await replicas.waitForTransitions()
      for (const region of creates) await this.#createRegion(region)
      const results = await Promise.allSettled(demotes.map(({ regionId, peers }) => this.#removePeers(regionId, peers)))
      for (const replica of replicas.values()) replica.exitForceLeader()
      for (const result of results) if (result.status === 'rejected') throw result.reason
    }
    await this.#waitUntilApplied()
    return { step, peers: [...replicas.values()].filter(({ isInitialized }) => isInitialized).map(peerReport) }
  }

  #find(ids: readonly RegionId[]): Replica[] {
    return ids.flatMap((id) => this.#deps.replicas.get(id) ?? [])
  }

  async #ignoreStores(ids: readonly StoreId[]): Promise<void> {
    const { logEngine, replicas, storeId } = this.#deps
    if (ids.includes(storeId)) throw recoveryPlanError(`it lists this store, ${storeId}, as failed`)
    if (ids.length === 0) return
    this.#failedStores = new Set([...this.#failedStores, ...ids])
    const value = new TextEncoder().encode([...this.#failedStores].join(','))
    await logEngine.write([{ type: 'put', regionId: 0, key: failedStoresKey, value }], { sync: true })
    // A hibernating region that still has a quorum must notice that its leader is gone.
    for (const replica of replicas.values()) for (const id of ids) replica.reportUnreachable(id)
  }

  async #forceLeaders(ids: readonly RegionId[]): Promise<void> {
    const { replicas, storeId } = this.#deps
    await this.#waitUntilApplied()
    // A CommitMerge continues the log of its source, so the source must not append entries of its own before that.
    const mergeSources = new Set(
      [...replicas.values()]
        .flatMap(unappliedCommands)
        .flatMap(({ body }) => (body.type === 'commit-merge' ? [body.source.id] : [])),
    )
    const leaders = this.#find(ids).filter(({ hasData, regionId }) => hasData && !mergeSources.has(regionId))
    for (const replica of leaders) {
      if (replica.isForceLeader) continue
      // If the replica committed its own removal, it would delete what may be the last copy of the region.
      const removal = unappliedCommands(replica).find(
        ({ body }) =>
          body.type === 'change-peers' &&
          body.changes.some(({ type, peer }) => type === 'remove-node' && peer.storeId === storeId),
      )
      if (removal === undefined || removal.index > replica.node.status.committed) replica.forceLeader(removal?.index)
    }
    await this.#waitFor(leaders, (replica) => !replica.isForceLeader || replica.hasAppliedCurrentTerm)
  }

  /** Makes a forced leader a voter in a simple configuration, without `peers` and the peers on failed stores. */
  async #removePeers(regionId: RegionId, peers: readonly Peer[]): Promise<void> {
    const replica = this.#deps.replicas.get(regionId)
    // The store may have restarted since its last report. PD sees that in the next one.
    if (!replica?.isForceLeader) return
    await this.#waitFor([replica], ({ hasAppliedCurrentTerm }) => hasAppliedCurrentTerm)
    const propose = (body: CommandBody) => replica.propose({ epoch: replica.region.epoch, body })
    const change = (...changes: PeerConfChange[]) => propose({ type: 'change-peers', changes })
    // PD has already forced the merge target, which would have absorbed this region if its log held the CommitMerge.
    if (replica.merging !== undefined) await propose({ type: 'rollback-merge', commit: replica.merging.commit })
    if (isJointRegion(replica.region)) await change()
    if (replica.meta.role === 'learner') await change({ type: 'add-node', peer: { ...replica.meta, role: 'voter' } })
    for (const peer of replica.peerTracker.others) {
      if (this.#failedStores.has(peer.storeId) || peers.some(({ id }) => id === peer.id))
        await change({ type: 'remove-node', peer })
    }
  }

  async #createRegion(region: Region): Promise<void> {
    const { engine, replicas, storeId, factory } = this.#deps
    const { id, peers } = region
    if (replicas.getIncludingInactive(id) !== undefined || replicas.tombstone(id) !== undefined) return
    if (peers.length !== 1 || peers[0]!.storeId !== storeId || peers[0]!.role !== 'voter')
      throw recoveryPlanError(`the new region ${id} must have a single voter, on store ${storeId}`)
    const [overlap] = replicas.overlapping(region)
    if (overlap !== undefined) throw recoveryPlanError(`the new region ${id} overlaps region ${overlap.regionId}`)
    await deleteData(engine, region)
    await engine.write(
      [
        { type: 'put', cf: 'raft', key: regionStateKey(id), value: encodeRegionState(region) },
        { type: 'put', cf: 'raft', key: applyStateKey(id), value: encodeInitialApplyState() },
      ],
      { sync: true },
    )
    if (!this.#deps.isStopped()) factory.add(replicaFromSplit(region, undefined), peers[0]!).campaign()
  }

  /** Waits until every replica has applied the entries that are committed now. */
  #waitUntilApplied(): Promise<void> {
    const replicas = [...this.#deps.replicas.values()]
    const committed = new Map(replicas.map((replica) => [replica, replica.node.status.committed]))
    return this.#waitFor(
      replicas,
      (replica) => !replica.isApplyingSnapshot && replica.progress.applied.index >= committed.get(replica)!,
    )
  }

  /** Waits until each replica satisfies `isDone` or has been destroyed. */
  async #waitFor(replicas: readonly Replica[], isDone: (replica: Replica) => boolean): Promise<void> {
    const { clock, isStopped } = this.#deps
    let deadline = clock.now() + waitTimeoutMs
    for (let waiting = replicas; ; await sleep(clock, pollIntervalMs)) {
      if (isStopped()) throw recoveryPlanError('the store has stopped')
      const remaining = waiting.filter((replica) => replica.stopped === undefined && !isDone(replica))
      if (remaining.length === 0) return
      if (remaining.length < waiting.length) deadline = clock.now() + waitTimeoutMs
      if (clock.now() > deadline) throw recoveryPlanError(`region ${remaining[0]!.regionId} makes no progress`)
      waiting = remaining
    }
  }
}

function unappliedCommands({ log, progress, hasData }: Replica): { index: number; body: CommandBody }[] {
  const from = progress.applied.index + 1
  if (!hasData || from > log.lastIndex() || from < log.firstIndex()) return []
  return log.entries(from, log.lastIndex() + 1, Number.POSITIVE_INFINITY).flatMap((entry) => {
    const command = commandOf(entry, eraftConfChangeCodec)
    return command === undefined ? [] : [{ index: entry.index, body: command.body }]
  })
}

function peerReport(replica: Replica): PeerReport {
  const { region, hasData, log, progress, isForceLeader } = replica
  const lastIndex = log.lastIndex()
  return {
    region,
    hasData,
    isForceLeader,
    lastIndex,
    lastTerm: log.term(lastIndex),
    appliedIndex: progress.applied.index,
    hasCommitMerge: unappliedCommands(replica).some(({ body }) => body.type === 'commit-merge'),
  }
}
