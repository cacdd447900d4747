import type { Anomaly, AnomalyType, HistoryTxn } from './snapshot-history.ts'
import { stronglyConnectedComponents } from './strongly-connected-components.ts'

/**
 * How a transaction B depends on an earlier transaction A. `ww`: B wrote the version of a key that follows A's. `wr`: B
 * read what A wrote. `rw`: B overwrote a version that A had read (anti-dependency).
 */
type Dependency = 'ww' | 'wr' | 'rw'

interface Edge {
  readonly to: number
  readonly kind: Dependency
}

/**
 * The dependency graph of transactions, inferred only from their reads in a list-append workload. Snapshot isolation
 * allows a cycle only if it contains two consecutive anti-dependencies (Fekete et al., "Making snapshot isolation
 * serializable", theorem 2.1).
 */
export class DependencyGraph {
  readonly #edges = new Map<number, Edge[]>()

  constructor(txns: readonly HistoryTxn[], versionOrders: ReadonlyMap<string, readonly number[]>) {
    for (const { id } of txns) this.#edges.set(id, [])
    for (const order of versionOrders.values()) {
      for (let index = 1; index < order.length; index++) this.#add(order[index - 1]!, order[index]!, 'ww')
    }
    for (const { id, reads } of txns) {
      for (const [key, list] of reads) {
        const last = list.at(-1)
        if (last !== undefined) this.#add(last, id, 'wr')
        const next = versionOrders.get(key)?.[list.length]
        if (next !== undefined) this.#add(id, next, 'rw')
      }
    }
    this.#dropEdgesOutsideCycles()
  }

  /**
   * Returns at most one cycle that snapshot isolation forbids. The anomalies are searched for in this order: write
   * cycle, circular information flow, read skew, long fork.
   */
  anomalies(): Anomaly[] {
    const kinds: readonly (readonly [AnomalyType, (kind: Dependency) => boolean])[] = [
      ['write-cycle', (kind) => kind === 'ww'],
      ['circular-information-flow', (kind) => kind !== 'rw'],
    ]
    for (const [type, canFollow] of kinds) {
      const cycle = this.#findCycle(canFollow)
      if (cycle !== undefined) return [createAnomaly(type, cycle)]
    }
    const skew = this.#findCycleWithAntiDependencies(1)
    if (skew !== undefined) return [createAnomaly('read-skew', skew)]
    const fork = this.#findCycleWithAntiDependencies(Number.POSITIVE_INFINITY)
    return fork === undefined ? [] : [createAnomaly('long-fork', fork)]
  }

  #add(from: number, to: number, kind: Dependency): void {
    if (from !== to && this.#edges.has(to)) this.#edges.get(from)?.push({ to, kind })
  }

  /**
   * Removes the edges between different strongly connected components. In most histories few edges are part of a cycle,
   * and traversing the other edges would dominate the search time.
   */
  #dropEdgesOutsideCycles(): void {
    const successors = new Map([...this.#edges].map(([id, edges]) => [id, edges.map(({ to }) => to)]))
    const components = stronglyConnectedComponents(successors)
    for (const [id, edges] of this.#edges) {
      const kept = edges.filter(({ to }) => components.get(to) === components.get(id))
      this.#edges.set(id, kept)
    }
  }

  #findCycle(canFollow: (kind: Dependency) => boolean): number[] | undefined {
    for (const start of this.#edges.keys()) {
      const cycle = this.#findCycleThrough(start, canFollow, 0)
      if (cycle !== undefined) return cycle
    }
    return undefined
  }

  /** Finds a cycle with at most `maxCount` anti-dependencies, no two of which are consecutive. */
  #findCycleWithAntiDependencies(maxCount: number): number[] | undefined {
    for (const start of this.#edges.keys()) {
      const cycle = this.#findCycleThrough(start, () => true, maxCount)
      if (cycle !== undefined) return cycle
    }
    return undefined
  }

  /**
   * Searches breadth-first for a cycle through `start` with at most `maxAntiCount` anti-dependencies. A transaction may
   * be visited several times, because the search state also includes whether it was reached by an anti-dependency and
   * how many anti-dependencies the path contains.
   */
  #findCycleThrough(
    start: number,
    canFollow: (kind: Dependency) => boolean,
    maxAntiCount: number,
  ): number[] | undefined {
    interface SearchNode {
      readonly id: number
      readonly isReachedByAnti: boolean
      readonly antiCount: number
      readonly startsWithAnti: boolean
      readonly parent: SearchNode | undefined
    }
    const queue: SearchNode[] = [
      { id: start, isReachedByAnti: false, antiCount: 0, startsWithAnti: false, parent: undefined },
    ]
    const visited = new Set<string>()
    for (let node = queue.shift(); node !== undefined; node = queue.shift()) {
      for (const { to, kind } of this.#edges.get(node.id) ?? []) {
        if (!canFollow(kind)) continue
        const isAnti = kind === 'rw'
        if (isAnti && (node.isReachedByAnti || node.antiCount >= maxAntiCount)) continue
        const startsWithAnti = node.parent === undefined ? isAnti : node.startsWithAnti
        // The last edge of a cycle is followed by its first, so they must not both be anti-dependencies.
        if (to === start && isAnti && startsWithAnti) continue
        const next: SearchNode = {
          id: to,
          isReachedByAnti: isAnti,
          antiCount: node.antiCount + (isAnti ? 1 : 0),
          startsWithAnti,
          parent: node,
        }
        if (to === start) return pathIds(next)
        const stateKey = `${to}/${isAnti}/${startsWithAnti}/${maxAntiCount === Number.POSITIVE_INFINITY ? 0 : next.antiCount}`
        if (visited.has(stateKey)) continue
        visited.add(stateKey)
        queue.push(next)
      }
    }
    return undefined

    function pathIds(last: SearchNode): number[] {
      const ids: number[] = []
      for (let node = last.parent; node !== undefined; node = node.parent) ids.unshift(node.id)
      return ids
    }
  }
}

function createAnomaly(type: AnomalyType, cycle: readonly number[]): Anomaly {
  return { type, txns: cycle, detail: `${cycle.join(' -> ')} -> ${cycle[0]}` }
}
