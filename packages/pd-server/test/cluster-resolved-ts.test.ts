import { describe, expect, it } from 'vitest'
import { ClusterResolvedTs } from '../src/cluster-resolved-ts.ts'

describe('cluster resolved timestamp', () => {
  it('is the minimum over the stores that have leaders', () => {
    const cluster = new ClusterResolvedTs()
    for (const [id, timestamp] of [
      [1, 30n],
      [2, 20n],
      [3, 10n],
    ] as const)
      cluster.report(id, timestamp)
    expect(cluster.minResolvedTs([1, 2])).toBe(20n)
  })

  it('the minimum resolved timestamp of the cluster is 0 until every relevant store has reported one', () => {
    const cluster = new ClusterResolvedTs()
    cluster.report(1, 30n)
    expect(cluster.minResolvedTs([1, 2])).toBe(0n)
    cluster.report(2, 0n)
    expect(cluster.minResolvedTs([1, 2])).toBe(0n)
    cluster.report(2, 40n)
    expect(cluster.minResolvedTs([1, 2])).toBe(30n)
  })

  it('never decreases', () => {
    const cluster = new ClusterResolvedTs()
    cluster.report(1, 30n)
    cluster.minResolvedTs([1])
    cluster.report(1, 0n)
    expect(cluster.minResolvedTs([1])).toBe(30n)
    expect(cluster.minResolvedTs([1, 2])).toBe(30n)
    expect(cluster.minResolvedTs([])).toBe(30n)
  })
})
