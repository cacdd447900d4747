import type { Region } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { Replica } from '../src/replica/replica.ts'
import { ReplicaTable } from '../src/store/replica-table.ts'
import { findSnapshotOverlaps } from '../src/store/snapshot-overlaps.ts'

function region(id: number, start: string, end: string, version: number): Region {
  return {
    id,
    startKey: Buffer.from(start),
    endKey: Buffer.from(end),
    epoch: { version, confVer: 1 },
    peers: [{ id, storeId: 1, role: 'voter' }],
  }
}

/** Region 1 has been merged into region 2 on the other stores. */
const source = region(1, 'a', 'b', 6)
const targetBeforeMerge = region(2, 'b', 'c', 5)
const targetAfterMerge = region(2, 'a', 'c', 7)

/** The overlaps of a snapshot on a store that has the source and `others`, as region ids. */
function overlapsOf(snapshot: Region, ...others: Region[]) {
  const replicas = new ReplicaTable()
  for (const each of [source, ...others]) {
    const knownMergedInto = each === source ? targetAfterMerge : undefined
    replicas.add({ regionId: each.id, region: each, isInitialized: true, isIdle: true, knownMergedInto } as Replica)
  }
  const { blockers, replaced } = findSnapshotOverlaps(snapshot, replicas)
  return { blockers: blockers.map(({ regionId }) => regionId), replaced: replaced.map(({ regionId }) => regionId) }
}

describe('the source of a merge that this store has not applied', () => {
  it('is replaced by a snapshot of the target only if the snapshot contains the merge', () => {
    expect(overlapsOf(targetAfterMerge, targetBeforeMerge)).toEqual({ blockers: [], replaced: [1] })
    expect(overlapsOf(targetBeforeMerge, targetBeforeMerge)).toEqual({ blockers: [], replaced: [] })
    expect(overlapsOf(region(2, 'a', 'c', 4))).toEqual({ blockers: [1], replaced: [] })
  })

  it('is kept while a lagging replica can still create the target by a split', () => {
    const splitFromTarget = region(4, 'a', 'b', 8)
    expect(overlapsOf(splitFromTarget, region(3, 'b', 'z', 4))).toEqual({ blockers: [1], replaced: [] })
    // A snapshot has taken region 3 past that split.
    expect(overlapsOf(splitFromTarget, region(3, 'c', 'z', 5))).toEqual({ blockers: [], replaced: [1] })
  })

  it('once removed, rules out snapshots of the target from before the merge', () => {
    const replicas = new ReplicaTable()
    replicas.markTombstone(undefined, { region: source, snapshotEpoch: undefined, mergedInto: targetAfterMerge })
    expect(replicas.predatesRemovedSource(targetBeforeMerge)).toBe(true)
    expect(replicas.predatesRemovedSource(targetAfterMerge)).toBe(false)
  })
})
