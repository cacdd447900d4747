import type { WaitForEdge } from '@stratakv/core'
import { WaitForGraph } from '@stratakv/pessimistic-lock'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

/** Transaction `startTs` waits for `waitsForTs` to release `key`. The hash of a key is the key itself. */
const edge = (startTs: number, waitsForTs: number, key = 0): WaitForEdge => ({
  startTs: BigInt(startTs),
  waitsForTs: BigInt(waitsForTs),
  key: Uint8Array.of(key),
  keyHash: BigInt(key),
  tag: new Uint8Array(0),
})

describe('the wait-for graph', () => {
  it('finds a cycle and reports it starting from the lock holder', () => {
    const graph = new WaitForGraph()
    const path = [edge(2, 3, 12), edge(3, 4, 13), edge(4, 1, 14)]
    for (const each of path) expect(graph.detect(each, 0)).toBe(undefined)
    expect(graph.detect(edge(1, 2, 11), 0)).toEqual({ deadlockKeyHash: 14n, chain: [...path, edge(1, 2, 11)] })
  })

  it('does not add the edge that closes a cycle', () => {
    const graph = new WaitForGraph()
    graph.detect(edge(1, 2), 0)
    expect(graph.detect(edge(2, 1), 0)).toBeDefined()
    // With an edge from 2 to 1, these two would form a cycle.
    expect(graph.detect(edge(3, 2), 0)).toBe(undefined)
    expect(graph.detect(edge(1, 3), 0)).toBe(undefined)
    expect(graph.edges).toEqual([edge(1, 2), edge(1, 3), edge(3, 2)])
  })

  it('keeps the keys of an edge apart', () => {
    const graph = new WaitForGraph()
    for (const key of [7, 8, 7]) graph.detect(edge(1, 2, key), 0)
    expect(graph.edges).toHaveLength(2)
    graph.cleanUpWaitFor(edge(1, 2, 7))
    expect(graph.detect(edge(2, 1, 9), 0)?.deadlockKeyHash).toBe(8n)
    graph.cleanUpWaitFor(edge(1, 2, 8))
    graph.cleanUpWaitFor(edge(1, 2, 8))
    expect(graph.detect(edge(2, 1, 9), 0)).toBe(undefined)
  })

  it('removes all edges of a transaction', () => {
    const graph = new WaitForGraph()
    for (const other of [2, 3]) graph.detect(edge(1, other), 0)
    graph.cleanUp(1n)
    expect(graph.edges).toEqual([])
  })

  it('expires an edge that is not registered again in time', () => {
    const [edgeTtlMs, refreshedAt] = [100, 60]
    const expiresAt = refreshedAt + edgeTtlMs
    const graph = new WaitForGraph({ edgeTtlMs })
    graph.detect(edge(1, 2), 0)
    graph.detect(edge(1, 2), refreshedAt)
    expect(graph.detect(edge(2, 1), expiresAt - 1), 'deadlock just before the expiry').toBeDefined()
    expect(graph.detect(edge(2, 1), expiresAt), 'deadlock at the expiry').toBe(undefined)

    // A shorter TTL also applies to the edge that was just added.
    graph.edgeTtlMs = 10
    graph.detect(edge(5, 6), expiresAt + graph.edgeTtlMs)
    expect(graph.edges).toEqual([edge(5, 6)])
  })

  it('checks edges beyond its limit without storing them', () => {
    const graph = new WaitForGraph({ maxEdgeCount: 1, edgeTtlMs: 100 })
    graph.detect(edge(1, 2), 0)
    expect(graph.detect(edge(3, 4), 0)).toBe(undefined)
    expect(graph.detect(edge(2, 1), 0)).toBeDefined()
    expect(graph.edges).toEqual([edge(1, 2)])

    // The first edge has expired, which makes room.
    graph.detect(edge(3, 4), 100)
    expect(graph.edges).toEqual([edge(3, 4)])
  })

  it('does not revive an expired edge when a new one joins the same transactions', () => {
    const graph = new WaitForGraph({ edgeTtlMs: 50 })
    graph.detect(edge(1, 2, 1), 40)
    // Expired edges are swept now, and next at 100. So the first edge, which expires at 90, is still stored at 95.
    graph.detect(edge(3, 4), 50)
    graph.detect(edge(1, 2, 0), 95)
    expect(graph.edges).toEqual([edge(3, 4), edge(1, 2, 0)])
  })

  it('agrees with a list of edges', async () => {
    const [txns, ttlMs] = [6, 50]
    const id = fc.integer({ min: 1, max: txns })
    const command = fc.record({
      type: fc.constantFrom(
        'detect' as const,
        'detect' as const,
        'detect' as const,
        'wait for' as const,
        'all' as const,
      ),
      from: id,
      to: id,
      key: fc.integer({ min: 0, max: 2 }),
      passMs: fc.constantFrom(0, 0, 10, 30),
    })
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 60 }), (commands) => {
        const graph = new WaitForGraph({ edgeTtlMs: ttlMs })
        let now = 0
        let rows: { readonly edge: WaitForEdge; readonly registeredAt: number }[] = []
        const reaches = (from: bigint, to: bigint, left: number): boolean =>
          rows.some(
            ({ edge: { startTs, waitsForTs } }) =>
              startTs === from && (waitsForTs === to || (left > 0 && reaches(waitsForTs, to, left - 1))),
          )
        for (const { type, from, to, key, passMs } of commands) {
          if (from === to) continue
          now += passMs
          rows = rows.filter(({ registeredAt }) => now - registeredAt < ttlMs)
          const candidate = edge(from, to, key)
          const isSame = (each: WaitForEdge) =>
            each.startTs === candidate.startTs && each.waitsForTs === candidate.waitsForTs
          if (type === 'all') {
            graph.cleanUp(candidate.startTs)
            rows = rows.filter((row) => row.edge.startTs !== candidate.startTs)
          } else if (type === 'wait for') {
            graph.cleanUpWaitFor(candidate)
            rows = rows.filter((row) => !isSame(row.edge) || row.edge.keyHash !== candidate.keyHash)
          } else {
            const found = graph.detect(candidate, now)
            expect(found !== undefined).toBe(reaches(candidate.waitsForTs, candidate.startTs, txns))
            if (found === undefined) {
              const others = rows.filter((row) => !isSame(row.edge))
              const keys = rows.filter((row) => isSame(row.edge) && row.edge.keyHash !== candidate.keyHash)
              rows = [
                ...others,
                ...[...keys.map((row) => row.edge), candidate].map((each) => ({ edge: each, registeredAt: now })),
              ]
              continue
            }
            // Any cycle will do, but each of its edges must be there, and lead to the next.
            const { chain, deadlockKeyHash } = found
            expect(chain.at(-1)).toBe(candidate)
            expect(deadlockKeyHash).toBe(chain.at(-2)!.keyHash)
            for (const [at, each] of chain.entries()) {
              expect(each.waitsForTs).toBe(chain[(at + 1) % chain.length]!.startTs)
              if (at < chain.length - 1) expect(rows.map((row) => row.edge)).toContainEqual(each)
            }
          }
        }
      }),
      { numRuns: 500 },
    )
  })
})
