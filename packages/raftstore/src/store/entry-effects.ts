import type { Region, StoreId } from '@stratakv/core'
import type { AppliedEntry, ApplyEffect } from '../apply/apply-entry.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ConsistencyCheck } from './consistency-check.ts'
import type { LogCompactor } from './log-compactor.ts'
import type { MergeDriver } from './merge-driver.ts'
import type { RegionObservers } from './region-observers.ts'
import type { ReplicaLives } from './replica-lives.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface EntryEffectsDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly lives: ReplicaLives
  readonly merges: MergeDriver
  readonly consistency: ConsistencyCheck
  readonly compactor: LogCompactor
  readonly observers: RegionObservers
  readonly isStopped: () => boolean
  /** Redelivers a message that arrived before its region was created. */
  readonly receive: (message: PeerMessage) => void
}

/**
 * Handles the side effects of applied entries: notifies the replica and the observers, and reacts to splits, merges and
 * other admin commands.
 */
export class EntryEffects {
  readonly #deps: EntryEffectsDeps

  constructor(deps: EntryEffectsDeps) {
    this.#deps = deps
  }

  /** Must be called when entries of the replica are in the engine. */
  applied(replica: Replica, entries: readonly AppliedEntry[]): void {
    const { replicas, observers, lives, storeId, isStopped } = this.#deps
    const { isLeader, region: before } = replica
    // This replica may be leaving, but its splits and merges have already changed other regions, so they still count.
    const isGoing = replicas.isChanging(replica.regionId)
    if (!isGoing) replica.applied(entries)
    if (isStopped()) return
    const hasChanged = !isGoing && before !== replica.region
    if (hasChanged) replicas.moved()
    const hearsWrites = !isGoing && observers.hearsWrites
    for (const entry of entries) {
      if (hearsWrites) observers.applied(entry)
      if (entry.effect !== undefined) this.#follow(replica, entry.effect, entry.after.region, isLeader && !isGoing)
    }
    if (hasChanged && !replica.region.peers.some((peer) => peer.storeId === storeId)) lives.destroy(replica)
  }

  #follow(replica: Replica, effect: ApplyEffect, region: Region, isLeader: boolean): void {
    const { replicas, lives, merges, consistency, compactor, observers, receive } = this.#deps
    if (effect.type === 'compute-hash') consistency.compute(region, effect.index, effect.context)
    if (effect.type === 'verify-hash') consistency.verify(region.id, effect.index, effect.hash)
    if (effect.type === 'compact-log') compactor.add(replica.regionId, effect.truncated.index)
    if (effect.type === 'prepare-merge') merges.check(replica)
    if (effect.type === 'commit-merge') lives.takeOver(effect, region)
    if (changesEpoch(effect)) observers.tell((observer) => observer.onRegionChange?.({ type: 'epoch', region }))
    if (effect.type !== 'split') return
    replicas.moved()
    lives.addSplit(region, effect.created, isLeader)
    for (const created of effect.created) {
      const vote = replicas.takeEarlyVote(created.id)
      if (vote !== undefined) receive(vote)
    }
  }
}

/** True for a change of the region that leaves its range as it is. */
function changesEpoch({ type }: ApplyEffect): boolean {
  return type === 'change-peers' || type === 'prepare-merge' || type === 'rollback-merge'
}
