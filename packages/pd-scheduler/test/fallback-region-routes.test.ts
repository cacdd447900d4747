import { compareBytes, type Region, randomBelow, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { RegionsInfo } from '../src/regions/regions-info.ts'
import { key, region, report } from './sample-regions.ts'

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)
/** Every route as `<region>[<start>,<end>)`. */
const routesOf = (reported: RegionsInfo) =>
  reported.routes
    .scan(key(''), key(''), 0)
    .map(({ region: { id, startKey, endKey } }) => `${id}[${text(startKey)},${text(endKey)})`)

const before = region(2, ['a', 'z'], { version: 1, confVer: 2 })
const left = region(3, ['a', 'm'], { version: 2, confVer: 2 })
const right = region(2, ['m', 'z'], { version: 2, confVer: 2 })

it.each([
  { first: left, second: right, between: ['3[a,m)', '2[m,z)'] },
  { first: right, second: left, between: ['2[a,m)', '2[m,z)'] },
])('a split leaves no key without a region, whichever half reports first', ({ first, second, between }) => {
  const reported = new RegionsInfo()
  reported.report(report(before))
  reported.report(report(first))
  expect(routesOf(reported)).toEqual(between)
  expect(reported.routes.byKey(key('b'))).toBeDefined()
  expect(reported.routes.byKey(key('n'))).toBeDefined()
  expect(reported.routes.byId(2)).toBeDefined()
  expect(text(reported.routes.previousByKey(key('n'))!.region.endKey)).toBe('m')
  // Scheduling sees only what was reported.
  expect(reported.count).toBe(1)
  reported.report(report(second))
  expect(routesOf(reported)).toEqual(['3[a,m)', '2[m,z)'])
  expect(reported.routes.byId(2)?.region).toEqual(right)
})

it('every key that ever had a region has one, through any splits and merges', () => {
  const random = seededRandom(1)
  const letters = 'abcdefghijklmnopqrstuvwxyz'
  const reported = new RegionsInfo()
  let regions: Region[] = [region(1, ['', ''], { version: 1, confVer: 1 })]
  let nextId = 2
  reported.report(report(regions[0]!))
  for (let round = 0; round < 2000; round++) {
    const index = randomBelow(random, regions.length)
    const old = regions[index]!
    const version = old.epoch.version + 1
    const next = regions[index + 1]
    const boundary = key(letters[randomBelow(random, letters.length)]!)
    const isInside =
      compareBytes(old.startKey, boundary) < 0 && (old.endKey.length === 0 || compareBytes(boundary, old.endKey) < 0)
    if (isInside) {
      const epoch = { ...old.epoch, version }
      const parts = [
        { ...old, id: nextId++, endKey: boundary, epoch },
        { ...old, startKey: boundary, epoch },
      ]
      regions = regions.toSpliced(index, 1, ...parts)
    } else if (next !== undefined && round % 2 === 0) {
      const epoch = { ...old.epoch, version: Math.max(version, next.epoch.version + 1) }
      regions = regions.toSpliced(index, 2, { ...old, endKey: next.endKey, epoch })
    }
    // Any leader reports, often long after its region has changed.
    try {
      reported.report(report(regions[randomBelow(random, regions.length)]!))
    } catch {}
    const found = reported.routes.scan(key(''), key(''), 0).map((state) => state.region)
    expect(found[0]!.startKey).toEqual(key(''))
    expect(found.at(-1)!.endKey).toEqual(key(''))
    for (const [at, { startKey }] of found.entries()) if (at > 0) expect(startKey).toEqual(found[at - 1]!.endKey)
  }
  for (const each of regions) reported.report(report(each))
  expect(reported.routes.scan(key(''), key(''), 0).map((state) => state.region)).toEqual(regions)
})
