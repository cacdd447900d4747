import type { Region, StoreId } from '@stratakv/core'
import type { AppliedEntry, ApplyEffect } from '../apply/apply-entry.ts'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { Replica } from '../replica/replica.ts'
import type { ConsistencyChecker } from './consistency-checker.ts'
import type { Deletions } from './deletions.ts'
import type { Inbox } from './inbox.ts'
import type { LogCompactor } from './log-compactor.ts'
import type { MergeDriver } from './merge-driver.ts'
import type { RegionObservers } from './region-observers.ts'
import type { ReplicaLifecycle } from './replica-lifecycle.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { RunState } from './run-state.ts'

export interface ApplyResultHandlerDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly lifecycle: ReplicaLifecycle
  readonly merges: MergeDriver
  readonly consistency: ConsistencyChecker
  readonly compactor: LogCompactor
  readonly observers: RegionObservers
  readonly deletions: Deletions
  readonly diskSpace: Pick<DiskSpaceGuard, 'isLow'>
  readonly inbox: Pick<Inbox, 'add'>
  readonly state: RunState
}

/**
 * Handles the side effects of applied entries: notifies the replica and the observers, and reacts to splits, merges and
 * other admin commands.
 */
export class ApplyResultHandler {
  readonly #deps: ApplyResultHandlerDeps

  constructor(deps: ApplyResultHandlerDeps) {
    this.#deps = deps
  }

  /** Must be called when entries of the replica are in the engine. */
  onApplied(replica: Replica, entries: readonly AppliedEntry[]): void {
    const { state, diskSpace, deletions } = this.#deps
    if (state.isClosed) return
    this.#handleEntries(replica, entries)
    if (diskSpace.isLow && entries.some(({ keysWritten }) => keysWritten > 0)) deletions.recordWrites(replica.region)
  }

  #handleEntries(replica: Replica, entries: readonly AppliedEntry[]): void {
    const { replicas, observers, lifecycle, storeId, state } = this.#deps
    const { isLeader, region: previousRegion } = replica
    // Even if this replica is being removed, its splits and merges have already changed other regions and must be
    // handled.
    const isBeingRemoved = replicas.isInTransition(replica.regionId)
    if (isBeingRemoved) replica.onAppliedDuringRemoval(entries)
    else replica.onApplied(entries)
    if (state.isStopped()) return
    const hasRegionChanged = previousRegion !== replica.region
    if (hasRegionChanged) replicas.invalidateOrder()
    const observesWrites = !isBeingRemoved && observers.observesWrites
    for (const entry of entries) {
      if (observesWrites) observers.onApplied(entry)
      if (entry.effect !== undefined)
        this.#handleEffect(replica, entry.effect, entry.stateAfter.region, isLeader && !isBeingRemoved)
    }
    if (isBeingRemoved || !hasRegionChanged) return
    if (!replica.region.peers.some((peer) => peer.storeId === storeId)) lifecycle.destroy(replica)
  }

  #handleEffect(replica: Replica, effect: ApplyEffect, region: Region, isLeader: boolean): void {
    const { replicas, lifecycle, merges, consistency, compactor, observers, inbox } = this.#deps
    if (effect.type === 'compute-hash') consistency.compute(region, effect.index, effect.context)
    if (effect.type === 'verify-hash') consistency.verify(region.id, effect.index, effect.hash)
    if (effect.type === 'compact-log') compactor.add(replica.regionId, effect.truncated.index)
    if (effect.type === 'prepare-merge') merges.check(replica)
    if (effect.type === 'commit-merge') lifecycle.finishMerge(effect, region)
    if (changesEpochOnly(effect)) observers.notify((observer) => observer.onRegionChange?.({ type: 'epoch', region }))
    if (effect.type !== 'split') return
    replicas.invalidateOrder()
    lifecycle.addSplitReplicas(region, effect.created, isLeader)
    for (const created of effect.created) {
      const vote = replicas.takePendingVote(created.id)
      if (vote !== undefined) inbox.add(vote)
    }
  }
}

/** True for an effect that changes the region's epoch but not its range. */
function changesEpochOnly({ type }: ApplyEffect): boolean {
  return type === 'change-peers' || type === 'prepare-merge' || type === 'rollback-merge'
}
