import type { Instant, Timestamp, WaitForEdge } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** A cycle of waiting transactions. */
export interface Deadlock {
  /** Hash of a key that the requesting transaction has locked and that its predecessor in the cycle is waiting for. */
  readonly deadlockKeyHash: bigint
  /** The wait chain. It starts with the lock holder and ends with the edge that closed the cycle. */
  readonly chain: readonly WaitForEdge[]
}

export interface WaitForGraphOptions {
  /**
   * An edge expires this long after it was last registered. Should be at least the lock wait timeout. Default: 1,000
   * ms.
   */
  readonly edgeTtlMs?: number
  /**
   * Maximum number of edges. At the limit, new edges are checked for cycles but not stored. A later deadlock may then
   * go undetected, in which case its transactions time out instead. Default: 100,000.
   */
  readonly maxEdgeCount?: number
}

/** All edges from one transaction to another. */
interface EdgeGroup {
  /** One edge per key. */
  readonly edges: WaitForEdge[]
  registeredAt: Instant
}

const waitForGraphOptionsCheck = is.options<WaitForGraphOptions>({
  edgeTtlMs: is.nonNegative,
  maxEdgeCount: is.nonNegative,
})

/** The wait-for graph, with cycle detection. It has no clock: callers pass the time, and `now` must never decrease. */
export class WaitForGraph {
  /** May be changed at any time. The new TTL also applies to existing edges. */
  edgeTtlMs: number
  readonly #maxEdgeCount: number
  /** The edges, indexed by the waiting transaction and then by the lock holder. */
  readonly #edgesByWaiter = new Map<Timestamp, Map<Timestamp, EdgeGroup>>()
  #edgeCount = 0
  #lastCleanupAt: Instant = 0

  constructor(options: WaitForGraphOptions = {}) {
    checkArgument('options', options, waitForGraphOptionsCheck)
    const { edgeTtlMs = 1_000, maxEdgeCount = 100_000 } = options
    this.edgeTtlMs = edgeTtlMs
    this.#maxEdgeCount = maxEdgeCount
  }

  /** All stored edges, including expired ones that have not been removed yet. */
  get edges(): readonly WaitForEdge[] {
    return [...this.#edgesByWaiter.values()].flatMap((groupsByHolder) =>
      [...groupsByHolder.values()].flatMap(({ edges }) => edges),
    )
  }

  /** Returns the deadlock if the edge would close a cycle. Otherwise adds the edge and returns `undefined`. */
  detect(edge: WaitForEdge, now: Instant): Deadlock | undefined {
    this.#removeExpired(now)
    const existingGroup = this.#edgesByWaiter.get(edge.startTs)?.get(edge.waitsForTs)
    if (existingGroup === undefined || this.#isExpired(existingGroup, now)) {
      const chain = this.#findPath(edge.waitsForTs, edge.startTs, now)
      if (chain !== undefined) return { deadlockKeyHash: chain.at(-1)!.keyHash, chain: [...chain, edge] }
    }
    this.#add(edge, now)
    return undefined
  }

  /** Removes one edge. */
  cleanUpWaitFor(waitForEdge: WaitForEdge): void {
    const { startTs, waitsForTs, keyHash } = waitForEdge
    const edges = this.#edgesByWaiter.get(startTs)?.get(waitsForTs)?.edges
    const index = edges?.findIndex((edge) => edge.keyHash === keyHash) ?? -1
    if (edges === undefined || index < 0) return
    edges.splice(index, 1)
    this.#edgeCount--
    if (edges.length === 0) this.#delete(startTs, waitsForTs)
  }

  /** Removes all edges from this transaction. */
  cleanUp(startTs: Timestamp): void {
    for (const waitsForTs of this.#edgesByWaiter.get(startTs)?.keys() ?? []) this.#delete(startTs, waitsForTs)
  }

  clear(): void {
    this.#edgesByWaiter.clear()
    this.#edgeCount = 0
  }

  #add(edge: WaitForEdge, now: Instant): void {
    const existingGroup = this.#edgesByWaiter.get(edge.startTs)?.get(edge.waitsForTs)
    // Drop an expired group first. Otherwise refreshing `registeredAt` would revive its edges for other keys.
    if (existingGroup !== undefined && this.#isExpired(existingGroup, now)) this.#delete(edge.startTs, edge.waitsForTs)
    let groupsByHolder = this.#edgesByWaiter.get(edge.startTs)
    let group = groupsByHolder?.get(edge.waitsForTs)
    if (group !== undefined) group.registeredAt = now
    if (group?.edges.some(({ keyHash }) => keyHash === edge.keyHash) || this.#edgeCount >= this.#maxEdgeCount) return
    if (groupsByHolder === undefined) {
      groupsByHolder = new Map()
      this.#edgesByWaiter.set(edge.startTs, groupsByHolder)
    }
    if (group === undefined) {
      group = { edges: [], registeredAt: now }
      groupsByHolder.set(edge.waitsForTs, group)
    }
    group.edges.push(edge)
    this.#edgeCount++
  }

  #delete(startTs: Timestamp, waitsForTs: Timestamp): void {
    const groupsByHolder = this.#edgesByWaiter.get(startTs)
    this.#edgeCount -= groupsByHolder?.get(waitsForTs)?.edges.length ?? 0
    groupsByHolder?.delete(waitsForTs)
    if (groupsByHolder?.size === 0) this.#edgesByWaiter.delete(startTs)
  }

  /** A path of wait-for edges from `from` to `to`, if there is one. */
  #findPath(from: Timestamp, to: Timestamp, now: Instant): readonly WaitForEdge[] | undefined {
    /** The edge by which the search reached each transaction. */
    const reachedBy = new Map<Timestamp, WaitForEdge | undefined>([[from, undefined]])
    const stack = [from]
    for (let current = stack.pop(); current !== undefined; current = stack.pop()) {
      for (const [next, group] of this.#edgesByWaiter.get(current) ?? []) {
        if (this.#isExpired(group, now)) continue
        const edge = group.edges[0]!
        if (next === to) {
          const path = [edge]
          for (let step = reachedBy.get(current); step !== undefined; step = reachedBy.get(step.startTs))
            path.push(step)
          return path.reverse()
        }
        if (reachedBy.has(next)) continue
        reachedBy.set(next, edge)
        stack.push(next)
      }
    }
    return undefined
  }

  #isExpired({ registeredAt }: EdgeGroup, now: Instant): boolean {
    return now - registeredAt >= this.edgeTtlMs
  }

  /**
   * Deletes expired edges. The scan runs at most once per TTL, so it visits an edge only about twice before deleting
   * it.
   */
  #removeExpired(now: Instant): void {
    if (now - this.#lastCleanupAt < this.edgeTtlMs) return
    this.#lastCleanupAt = now
    for (const [startTs, groupsByHolder] of this.#edgesByWaiter) {
      for (const [waitsForTs, group] of groupsByHolder) {
        if (this.#isExpired(group, now)) this.#delete(startTs, waitsForTs)
      }
    }
  }
}
