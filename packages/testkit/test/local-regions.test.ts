import { emptyBytes, NotLeaderError, type Region, type RegionObserver, StaleCommandError } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalRegions } from '@stratakv/testkit'
import { expect, it } from 'vitest'

const region: Region = {
  id: 1,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 2, storeId: 1, role: 'voter' }],
}

function open() {
  const regions = new LocalRegions({ engine: createMemoryEngine(), storeId: 1, regions: [region] })
  const events: string[] = []
  const observer: RegionObserver = {
    onBecomeLeader: () => events.push('begin'),
    onLoseLeadership: () => events.push('end'),
    beforeHandover: () => void events.push('before'),
    onHandoverAborted: ({ epoch }) => events.push(`kept at version ${epoch.version}`),
    onRegionChange: ({ type }) => events.push(type),
  }
  regions.observe(observer)
  return { regions, events }
}

it('an unannounced election ends the leadership immediately, and rejects writes from old terms', async () => {
  const { regions, events } = open()
  const { term } = regions.snapshot({ regionId: 1 })
  await regions.loseLeadership(1)
  expect(() => regions.snapshot({ regionId: 1 })).toThrow(NotLeaderError)
  await regions.winLeadership(1)
  expect(() => regions.snapshot({ regionId: 1, term })).toThrow(StaleCommandError)
  expect(events).toEqual(['begin', 'end', 'begin'])
})

it('a merge that is rolled back leaves the region where it was, with a new epoch', async () => {
  const { regions, events } = open()
  await regions.failMerge(1)
  expect(events).toEqual(['begin', 'before', 'epoch', 'epoch', 'kept at version 3'])
  expect(regions.regions).toEqual([{ ...region, epoch: { confVer: 1, version: 3 } }])
})

it('rejects the handover write of an observer if another store has been leader in the meantime', async () => {
  const { regions } = open()
  const key = new TextEncoder().encode('a')
  regions.observe({ beforeHandover: (_, write) => write([{ type: 'put', cf: 'lock', key, value: key }]) })
  const changes = [regions.loseLeadership(1), regions.winLeadership(1)]
  await expect(regions.transferAway(1)).rejects.toBeInstanceOf(StaleCommandError)
  await Promise.all(changes)
  expect(regions.snapshot({ regionId: 1 }).get('lock', key)).toBe(undefined)
})
