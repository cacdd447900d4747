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
const name = (index: number, regionId = 2) => ({ regionId, index, term: 8 })

describe('an accepted snapshot', () => {
  it('is kept until it is applied, even if it arrives while an older one is being applied', () => {
    const taken = new AcceptedSnapshots()
    taken.add(name(2417), region(2))
    taken.markApplying(name(2417))
    expect(taken.add(name(2535), region(2))).toEqual([])
    // Either may arrive again meanwhile, and its file has to stay.
    expect([taken.has(name(2417)), taken.has(name(2535))]).toEqual([true, true])
    taken.markApplied(name(2417))
    expect([taken.has(name(2417)), taken.has(name(2535))]).toEqual([false, true])
    taken.markApplying(name(2535))
    taken.markApplied(name(2535))
    expect(taken.has(name(2535))).toBe(false)
  })

  it('is superseded by a newer one while it is waiting', () => {
    const taken = new AcceptedSnapshots()
    taken.add(name(10), region(2))
    expect(taken.add(name(10), region(2))).toEqual([])
    expect(taken.add(name(12), region(2))).toMatchObject([name(10)])
    expect([taken.has(name(10)), taken.has(name(12))]).toEqual([false, true])
  })

  it('pauses the replicas that it replaces, until it is superseded by one that does not', () => {
    const taken = new AcceptedSnapshots()
    const source = { regionId: 3 } as Replica
    taken.add(name(10), region(2), [source])
    expect(taken.replacedBy(name(10))).toEqual([source])
    expect(taken.willReplace(source)).toBe(true)

    taken.add(name(12), region(2), [])
    expect(taken.willReplace(source)).toBe(false)
  })

  it('reserves its range until its peer is removed', () => {
    const taken = new AcceptedSnapshots()
    taken.add(name(10), region(2, 'b', 'd'))
    expect(taken.overlaps(region(2, 'a', 'z'))).toBe(false)
    expect(taken.overlaps(region(3, 'c', 'f'))).toBe(true)
    expect(taken.overlaps(region(3, 'd', 'f'))).toBe(false)
    taken.dropPending(2)
    expect(taken.overlaps({ ...region(3), startKey: emptyBytes })).toBe(false)
  })
})
