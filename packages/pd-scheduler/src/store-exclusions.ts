import { assert } from '@stratakv/core/internal'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { canBeLeaderTarget, type FilterRejection, filterTargetStore } from './store-filters.ts'

/** A summary is one line of `pd status`, so further stores are only counted. */
const maxListedStores = 5

const rejectionPhrases: Readonly<Record<Exclude<FilterRejection['reason'], 'state'>, string>> = {
  'low-space': 'is low on disk space',
  disconnected: 'is disconnected',
  busy: 'is busy',
  snapshots: 'exceeds max-snapshot-count',
  'pending-peers': 'has reached max-pending-peer-count',
  'store-limit': 'has reached its store limit',
}

/** Says which stores get no leaders from a balancer, and why. Returns `undefined` if all stores can get some. */
export function describeLeaderExclusions({ stores }: ClusterView): string | undefined {
  return describeStores(stores, (store) => (canBeLeaderTarget(store) ? undefined : leaderExclusion(store)))
}

/** Says which of `stores` cannot accept a replica of their cluster's mean size, and why. */
export function describeReplicaExclusions(view: ClusterView, stores: readonly StoreView[]): string | undefined {
  const replicaCount = view.stores.reduce((sum, { load }) => sum + load.regionCount, 0)
  const meanSizeMiB = view.stores.reduce((sum, { load }) => sum + load.regionSizeMiB, 0) / Math.max(1, replicaCount)
  return describeStores(stores, (store) => {
    const reason = filterTargetStore(store, meanSizeMiB, view)?.reason
    if (store.state !== 'Up' || reason === 'state') return `is ${store.state.toLowerCase()}`
    return reason && rejectionPhrases[reason]
  })
}

/** Puts the excluded stores, if there are any, before a scheduler's summary. */
export function withExclusions(exclusions: string | undefined, summary: string): string {
  return exclusions === undefined ? summary : `${exclusions}; ${summary}`
}

function leaderExclusion(store: StoreView): string {
  if (store.state !== 'Up') return `is ${store.state.toLowerCase()}`
  if (store.isLeaderRejected) return 'has a reject-leader label'
  if (store.isLeaderTransferPaused) return 'is controlled by an evict or grant scheduler'
  if (store.isLeaderAvoided) return 'is avoided by a custom scheduler'
  if (store.isBusy) return 'is busy'
  assert(!store.isStable, 'a store is excluded from leader balancing without a reason')
  return 'was disconnected and has not been up for long enough'
}

function describeStores(
  stores: readonly StoreView[],
  phraseOf: (store: StoreView) => string | undefined,
): string | undefined {
  const phrases = stores.flatMap((store) => {
    const phrase = phraseOf(store)
    return phrase === undefined ? [] : `store ${store.id} ${phrase}`
  })
  if (phrases.length === 0) return undefined
  const listed = phrases.slice(0, maxListedStores).join(', ')
  return phrases.length > maxListedStores ? `${listed} (${phrases.length} stores are excluded in all)` : listed
}
