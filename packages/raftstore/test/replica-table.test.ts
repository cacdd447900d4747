import { compareBytes, keyInRange, type Region, randomBelow, type SeededRandom, seededRandom } from '@stratakv/core'
import { checksInvariants } from '@stratakv/core/internal'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { rangesOverlap } from '../src/key-range.ts'
import type { Replica } from '../src/replica/replica.ts'
import { ReplicaTable } from '../src/store/replica-table.ts'

const seedCount = 50

function anyKey(random: SeededRandom): Uint8Array {
  return Uint8Array.from({ length: randomBelow(random, 4) }, () => 0x61 + randomBelow(random, 3))
}

/** Up to nine adjacent regions, some of which have no local replica. */
function anyRegions(random: SeededRandom): Region[] {
  const keys = Array.from({ length: 1 + randomBelow(random, 8) }, () => anyKey(random)).sort(compareBytes)
  const bounds = keys.filter((key, at) => key.length > 0 && (at === 0 || compareBytes(keys[at - 1]!, key) !== 0))
  const none = new Uint8Array(0)
  const starts = [none, ...bounds]
  const peers = [{ id: 1, storeId: 1, role: 'voter' }] as const
  const all = starts.map((startKey, at): Region => {
    return { id: at + 1, startKey, endKey: starts[at + 1] ?? none, epoch: { confVer: 1, version: 1 }, peers }
  })
  return all.filter(() => randomBelow(random, 4) > 0)
}

describe('the regions of a store by key', () => {
  it('match a linear search', async () => {
    await forSeeds(seedCount, async (_seed, random) => {
      const regions = anyRegions(random)
      const table = new ReplicaTable()
      for (const region of regions.toSorted(() => randomBelow(random, 3) - 1)) {
        table.add({ regionId: region.id, region } as Replica)
      }
      const ids = (found: readonly Region[]) => found.map(({ id }) => id)
      for (let count = 0; count < 50; count++) {
        const key = anyKey(random)
        const naive = regions.filter(({ startKey, endKey }) => keyInRange(key, startKey, endKey))
        const endKey = Uint8Array.of(...key, 0)
        expect(ids(table.overlapping({ startKey: key, endKey }).map(({ region }) => region))).toEqual(ids(naive))
        const before = regions.filter(({ startKey }) => compareBytes(startKey, key) < 0)
        expect(ids(table.regionsBefore({ startKey: key }, 3))).toEqual(ids(before.reverse().slice(0, 3)))
      }
    })
  })
  it('match a linear search while ranges overlap', async () => {
    await forSeeds(seedCount, async (_seed, random) => {
      const regions = [...anyRegions(random), ...anyRegions(random)].map((region, at) => ({ ...region, id: at + 1 }))
      const table = new ReplicaTable()
      for (const region of regions) table.add({ regionId: region.id, region } as Replica)
      for (const { startKey, endKey } of anyRegions(random)) {
        const naive = regions.filter((region) => rangesOverlap(region, { startKey, endKey }))
        expect(new Set(table.overlapping({ startKey, endKey }).map(({ region }) => region))).toEqual(new Set(naive))
      }
    })
  })
  it('are found without visiting every replica', () => {
    const table = new ReplicaTable()
    const keyOf = (at: number) => Uint8Array.of(at >> 8, at & 0xff)
    const [template] = anyRegions(seededRandom(1))
    let visitCount = 0
    for (let at = 0; at < 1000; at++) {
      const region = { ...template!, id: at + 1, startKey: keyOf(at), endKey: keyOf(at + 1) }
      const replica = {
        regionId: region.id,
        get region() {
          visitCount++
          return region
        },
      }
      table.add(replica as Replica)
    }
    table.regionsBefore({ startKey: keyOf(0) }, 1)
    visitCount = 0
    expect(table.overlapping({ startKey: keyOf(500), endKey: keyOf(502) })).toHaveLength(2)
    // The invariant check visits each replica once.
    expect(visitCount - (checksInvariants ? 1000 : 0)).toBeLessThan(20)
  })
  it('exclude a replica that is being removed, although it still occupies its range', async () => {
    const [region] = anyRegions(seededRandom(1))
    const table = new ReplicaTable()
    const replica = { regionId: region!.id, region } as Replica
    table.add(replica)
    let finish = () => {}
    const removal = new Promise<void>((resolve) => {
      finish = resolve
    })
    table.startTransition(region!.id, removal)
    expect(table.get(region!.id)).toBeUndefined()
    expect([...table.values()]).toEqual([])
    expect(table.getIncludingInactive(region!.id)).toEqual(replica)
    expect(table.overlapping({ startKey: region!.startKey, endKey: region!.endKey })).toEqual([replica])

    table.markTombstone(region!.peers[0], { region: region!, snapshotEpoch: undefined, mergedInto: undefined })
    finish()
    await table.waitForTransitions()
    expect(table.isInTransition(region!.id)).toBe(false)
    expect(table.getIncludingInactive(region!.id)).toBeUndefined()
    expect(table.isRemoved(region!.id, { id: 1, storeId: 1, role: 'voter' }), 'the same peer').toBe(true)
    expect(table.isRemoved(region!.id, { id: 2, storeId: 1, role: 'voter' }), 'a newer peer').toBe(false)
  })
})
