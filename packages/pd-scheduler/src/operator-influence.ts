import type { StoreId } from '@stratakv/core'
import { noInfluence, type StoreInfluence } from './cluster-view.ts'
import type { Operator } from './operator.ts'

/** What an operator has yet to do. */
export type PendingChanges = Pick<Operator, 'state' | 'sizeMiB' | 'pendingPeerChanges' | 'finalLeaderStore'>

type Influence = { -readonly [K in keyof StoreInfluence]: StoreInfluence[K] }

/**
 * The influence of running operators, summed per store. Each operator's contribution is stored, so the cost of a region
 * heartbeat does not depend on the number of operators.
 */
export class OperatorInfluence {
  readonly #sums = new Map<StoreId, Influence>()
  readonly #byOperator = new Map<PendingChanges, ReadonlyMap<StoreId, StoreInfluence>>()

  /** The sum for one store. The object is updated in place, so do not retain it. */
  forStore(id: StoreId): StoreInfluence {
    return this.#sums.get(id) ?? noInfluence
  }

  /** Adds an operator, or updates its contribution after it has advanced. */
  put(operator: PendingChanges): void {
    this.delete(operator)
    const contribution = influenceOf(operator)
    if (contribution.size === 0) return
    this.#byOperator.set(operator, contribution)
    for (const [id, influence] of contribution) this.#add(id, influence, 1)
  }

  delete(operator: PendingChanges): void {
    const contribution = this.#byOperator.get(operator)
    if (contribution === undefined) return
    this.#byOperator.delete(operator)
    for (const [id, influence] of contribution) this.#add(id, influence, -1)
  }

  #add(id: StoreId, influence: StoreInfluence, sign: 1 | -1): void {
    let sum = this.#sums.get(id)
    if (sum === undefined) {
      sum = { ...noInfluence }
      this.#sums.set(id, sum)
    }
    addTo(sum, influence, sign)
  }
}

function addTo(sum: Influence, influence: StoreInfluence, sign: 1 | -1): void {
  sum.regionCount += sign * influence.regionCount
  sum.regionSizeMiB += sign * influence.regionSizeMiB
  sum.leaderCount += sign * influence.leaderCount
  sum.leaderSizeMiB += sign * influence.leaderSizeMiB
  sum.leaderTransferCount += sign * influence.leaderTransferCount
  sum.incomingPeerCount += sign * influence.incomingPeerCount
}

function influenceOf(operator: PendingChanges): ReadonlyMap<StoreId, StoreInfluence> {
  const contribution = new Map<StoreId, Influence>()
  const { sizeMiB } = operator
  const change = (id: StoreId, influence: Partial<StoreInfluence>) => {
    const sum = contribution.get(id) ?? { ...noInfluence }
    addTo(sum, { ...noInfluence, ...influence }, 1)
    contribution.set(id, sum)
  }
  const { gained, lost } = operator.pendingPeerChanges()
  for (const id of gained) change(id, { regionCount: 1, regionSizeMiB: sizeMiB, incomingPeerCount: 1 })
  for (const id of lost) change(id, { regionCount: -1, regionSizeMiB: -sizeMiB })
  const [from, to] = [operator.state.leader?.storeId, operator.finalLeaderStore()]
  if (from !== to && from !== undefined && to !== undefined) {
    change(from, { leaderCount: -1, leaderSizeMiB: -sizeMiB, leaderTransferCount: 1 })
    change(to, { leaderCount: 1, leaderSizeMiB: sizeMiB, leaderTransferCount: 1 })
  }
  return contribution
}
