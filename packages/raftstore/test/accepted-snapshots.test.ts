import { emptyBytes, type Region } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { Replica } from '../src/replica/replica.ts'
import { AcceptedSnapshots } from '../src/snapshot/accepted-snapshots.ts'

const region = (id: number, start = '', end = ''): Region => ({
  id,
  startKey: new TextEncoder().encode(start),
  endKey: new TextEncoder().encode(end),
  epoch: { confVer: 1, version: 1 },
  peers: [],
})
const snapshotAt = (index: number) => ({ regionId: 2, index, term: 8 })
const [older, newer] = [snapshotAt(10), snapshotAt(12)]

describe('an accepted snapshot', () => {
  it('is kept until it is applied, even if it arrives while an older one is being applied', () => {
    const accepted = new AcceptedSnapshots()
    accepted.add(older, region(2))
    accepted.markApplying(older)
    expect(accepted.add(newer, region(2)), 'superseded snapshots').toEqual([])
    // Either may arrive again meanwhile, and its file has to stay.
    expect(accepted.has(older)).toBe(true)
    expect(accepted.has(newer)).toBe(true)

    accepted.markApplied(older)
    expect(accepted.has(older)).toBe(false)
    expect(accepted.has(newer)).toBe(true)

    accepted.markApplying(newer)
    accepted.markApplied(newer)
    expect(accepted.has(newer)).toBe(false)
  })

  it('is superseded by a newer one while it is waiting', () => {
    const accepted = new AcceptedSnapshots()
    accepted.add(older, region(2))
    expect(accepted.add(older, region(2)), 'superseded by a duplicate').toEqual([])
    expect(accepted.add(newer, region(2)), 'superseded by a newer snapshot').toMatchObject([older])
    expect(accepted.has(older)).toBe(false)
    expect(accepted.has(newer)).toBe(true)
  })

  it('pauses the replicas that it replaces, until it is superseded by one that does not', () => {
    const accepted = new AcceptedSnapshots()
    const source = { regionId: 3 } as Replica
    accepted.add(older, region(2), [source])
    expect(accepted.replacedBy(older)).toEqual([source])
    expect(accepted.willReplace(source)).toBe(true)

    accepted.add(newer, region(2), [])
    expect(accepted.willReplace(source)).toBe(false)
  })

  it('reserves its range until its peer is removed', () => {
    const accepted = new AcceptedSnapshots()
    accepted.add(older, region(2, 'b', 'd'))
    expect(accepted.overlaps(region(2, 'a', 'z')), 'its own region').toBe(false)
    expect(accepted.overlaps(region(3, 'c', 'f')), 'an overlapping region').toBe(true)
    expect(accepted.overlaps(region(3, 'd', 'f')), 'an adjacent region').toBe(false)

    accepted.dropPending(2)
    expect(accepted.overlaps({ ...region(3), startKey: emptyBytes })).toBe(false)
  })
})
