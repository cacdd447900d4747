import type { Instant, Timestamp, WaitForEdge } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

// Deadlock detection (TiKV src/server/lock_manager/deadlock.rs). Transactions are vertices, and an edge leads from a
// waiter to the holder of a lock. The unexpired edges never form a cycle, so any new cycle must contain the new edge:
//
// 1. If the waiter already has an unexpired edge to this holder, there can be no new cycle. Go to step 3.
// 2. Search depth-first from the holder for the waiter. A path is a deadlock, and the new waiter is its victim. Its
//    edge is not stored, which keeps the graph acyclic.
// 3. Store the edge until its wait ends. In a cluster it also expires, because the message that removes it can be lost.
//
// The graph only approximates the cluster's waits. A missing edge leaves a deadlock to the wait timeout, and a stale
// one can abort a transaction needlessly. Neither affects isolation.

/** A cycle of waiting transactions. */
export interface Deadlock {
  /** Hash of a key that the requesting transaction has locked and that its predecessor in the cycle is waiting for. */
  readonly deadlockKeyHash: bigint
  /** The wait chain. It starts with the lock holder and ends with the edge that closed the cycle. */
  readonly chain: readonly WaitForEdge[]
}

/** The settings of a {@link WaitForGraph}. */
export interface WaitForGraphOptions {
  /**
   * An edge expires this long after it was last registered. Set it only if a removal can be lost, and then register
   * each edge again before it expires. Default: edges never expire.
   */
  readonly edgeTtlMs?: number
  /**
   * Maximum number of edges. At the limit, new edges are checked for cycles but not stored. A later deadlock may then
   * go undetected, in which case its transactions time out instead. Default: 100,000.
   */
  readonly maxEdgeCount?: number
  /**
   * Maps a key to an unsigned integer, such as its keyspace. Only waits for keys of one partition form a cycle. A client
   * chooses its own start timestamps, so without this it could pose as transactions of another partition, make them
   * abort, and read their keys in the wait chain. Default: one partition.
   */
  readonly partitionOf?: ((key: Uint8Array) => number) | undefined
}

/** A transaction within a partition: the partition is in the bits above those of the start timestamp. */
type Vertex = bigint

/** All edges from one transaction to another. */
interface EdgeGroup {
  /** One edge per key. */
  readonly edges: WaitForEdge[]
  registeredAt: Instant
}

const waitForGraphOptionsCheck = is.options<WaitForGraphOptions>({
  edgeTtlMs: is.number(1),
  maxEdgeCount: is.number(1),
  partitionOf: is.function,
})

/**
 * The wait-for graph, with cycle detection. It has no clock: callers pass the time, and `now` must never decrease.
 *
 * @example
 * ```ts
 * import { fingerprint64, WaitForGraph } from '@stratakv/pessimistic-lock'
 *
 * const edge = (startTs: bigint, waitsForTs: bigint, name: string) => {
 *   const key = new TextEncoder().encode(name)
 *   return { startTs, waitsForTs, key, keyHash: fingerprint64(key), tag: Uint8Array.of() }
 * }
 * const graph = new WaitForGraph()
 * graph.detect(edge(1n, 2n, 'seat 12'), 0)
 * console.log(graph.detect(edge(2n, 1n, 'seat 13'), 0)?.chain.length) // 2
 * ```
 */
export class WaitForGraph {
  /** May be changed at any time. The new TTL also applies to existing edges. */
  edgeTtlMs: number
  readonly #maxEdgeCount: number
  readonly #partitionOf: (key: Uint8Array) => number
  /** The edges, indexed by the waiting transaction and then by the lock holder. */
  readonly #edgesByWaiter = new Map<Vertex, Map<Vertex, EdgeGroup>>()
  #edgeCount = 0
  #lastCleanupAt: Instant = 0

  constructor(options: WaitForGraphOptions = {}) {
    checkArgument('options', options, waitForGraphOptionsCheck)
    const { edgeTtlMs = Number.POSITIVE_INFINITY, maxEdgeCount = 100_000, partitionOf = () => 0 } = options
    this.#partitionOf = partitionOf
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
    const [waiter, holder] = this.#verticesOf(edge)
    const existingGroup = this.#edgesByWaiter.get(waiter)?.get(holder)
    if (existingGroup === undefined || this.#isExpired(existingGroup, now)) {
      const chain = this.#findPath(holder, waiter, now)
      if (chain !== undefined) return { deadlockKeyHash: chain.at(-1)!.keyHash, chain: [...chain, edge] }
    }
    this.#add(edge, now)
    return undefined
  }

  /** Removes one edge. */
  cleanUpWaitFor(waitForEdge: WaitForEdge): void {
    const [waiter, holder] = this.#verticesOf(waitForEdge)
    const edges = this.#edgesByWaiter.get(waiter)?.get(holder)?.edges
    const index = edges?.findIndex((edge) => edge.keyHash === waitForEdge.keyHash) ?? -1
    if (edges === undefined || index < 0) return
    edges.splice(index, 1)
    this.#edgeCount--
    if (edges.length === 0) this.#delete(waiter, holder)
  }

  /** Removes all edges from this transaction. */
  cleanUp(startTs: Timestamp): void {
    for (const [waiter, groupsByHolder] of this.#edgesByWaiter) {
      if (BigInt.asUintN(64, waiter) === startTs)
        for (const holder of groupsByHolder.keys()) this.#delete(waiter, holder)
    }
  }

  clear(): void {
    this.#edgesByWaiter.clear()
    this.#edgeCount = 0
  }

  #verticesOf({ startTs, waitsForTs, key }: WaitForEdge): readonly [waiter: Vertex, holder: Vertex] {
    const partition = BigInt(this.#partitionOf(key)) << 64n
    return [partition | startTs, partition | waitsForTs]
  }

  #add(edge: WaitForEdge, now: Instant): void {
    const [waiter, holder] = this.#verticesOf(edge)
    const existingGroup = this.#edgesByWaiter.get(waiter)?.get(holder)
    // Drop an expired group first. Otherwise refreshing `registeredAt` would revive its edges for other keys.
    if (existingGroup !== undefined && this.#isExpired(existingGroup, now)) this.#delete(waiter, holder)
    let groupsByHolder = this.#edgesByWaiter.get(waiter)
    let group = groupsByHolder?.get(holder)
    if (group !== undefined) group.registeredAt = now
    if (group?.edges.some(({ keyHash }) => keyHash === edge.keyHash) || this.#edgeCount >= this.#maxEdgeCount) return
    if (groupsByHolder === undefined) {
      groupsByHolder = new Map()
      this.#edgesByWaiter.set(waiter, groupsByHolder)
    }
    if (group === undefined) {
      group = { edges: [], registeredAt: now }
      groupsByHolder.set(holder, group)
    }
    group.edges.push(edge)
    this.#edgeCount++
  }

  #delete(waiter: Vertex, holder: Vertex): void {
    const groupsByHolder = this.#edgesByWaiter.get(waiter)
    this.#edgeCount -= groupsByHolder?.get(holder)?.edges.length ?? 0
    groupsByHolder?.delete(holder)
    if (groupsByHolder?.size === 0) this.#edgesByWaiter.delete(waiter)
  }

  /** A path of wait-for edges from `from` to `to`, if there is one. */
  #findPath(from: Vertex, to: Vertex, now: Instant): readonly WaitForEdge[] | undefined {
    /** The edge by which the search reached each transaction. */
    const reachedBy = new Map<Vertex, WaitForEdge | undefined>([[from, undefined]])
    const stack = [from]
    for (let current = stack.pop(); current !== undefined; current = stack.pop()) {
      for (const [next, group] of this.#edgesByWaiter.get(current) ?? []) {
        if (this.#isExpired(group, now)) continue
        const edge = group.edges[0]!
        if (next === to) {
          const path = [edge]
          for (let step = reachedBy.get(current); step !== undefined; step = reachedBy.get(this.#verticesOf(step)[0]))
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
    for (const [waiter, groupsByHolder] of this.#edgesByWaiter) {
      for (const [holder, group] of groupsByHolder) {
        if (this.#isExpired(group, now)) this.#delete(waiter, holder)
      }
    }
  }
}
