import type { StoreId } from '@stratakv/core'
import { noInfluence, type StoreInfluence } from './cluster-view.ts'
import type { Operator } from './operator.ts'

type Influence = { -readonly [K in keyof StoreInfluence]: StoreInfluence[K] }

/**
 * The influence of running operators, summed per store. Each operator's contribution is stored, so the cost of a region
 * heartbeat does not depend on the number of operators.
 */
export class Influences {
  readonly #sums = new Map<StoreId, Influence>()
  readonly #parts = new Map<Operator, ReadonlyMap<StoreId, StoreInfluence>>()

  /** The sum for one store. The object is updated in place, so do not retain it. */
  of(id: StoreId): StoreInfluence {
    return this.#sums.get(id) ?? noInfluence
  }

  /** Adds an operator, or updates its contribution after it has advanced. */
  put(operator: Operator): void {
    this.delete(operator)
    const part = influenceOf(operator)
    if (part.size === 0) return
    this.#parts.set(operator, part)
    for (const [id, influence] of part) this.#add(id, influence, 1)
  }

  delete(operator: Operator): void {
    const part = this.#parts.get(operator)
    if (part === undefined) return
    this.#parts.delete(operator)
    for (const [id, influence] of part) this.#add(id, influence, -1)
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

function influenceOf(operator: Operator): ReadonlyMap<StoreId, StoreInfluence> {
  const part = new Map<StoreId, Influence>()
  const { sizeMiB } = operator
  const change = (id: StoreId, influence: Partial<StoreInfluence>) => {
    const known = part.get(id) ?? { ...noInfluence }
    addTo(known, { ...noInfluence, ...influence }, 1)
    part.set(id, known)
  }
  const { gained, lost } = operator.moves()
  for (const id of gained) change(id, { regionCount: 1, regionSizeMiB: sizeMiB, incomingPeerCount: 1 })
  for (const id of lost) change(id, { regionCount: -1, regionSizeMiB: -sizeMiB })
  const [from, to] = [operator.state.leader?.storeId, operator.finalLeaderStore()]
  if (from !== to && from !== undefined && to !== undefined) {
    change(from, { leaderCount: -1, leaderSizeMiB: -sizeMiB, leaderTransferCount: 1 })
    change(to, { leaderCount: 1, leaderSizeMiB: sizeMiB, leaderTransferCount: 1 })
  }
  return part
}
