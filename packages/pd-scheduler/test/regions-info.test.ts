import { describe, expect, it } from 'vitest'
import { StaleRegionError } from '../src/errors.ts'
import { RegionsInfo, validateRegionHeartbeat } from '../src/regions/regions-info.ts'
import { key, region, report, wholeRange } from './sample-regions.ts'

const MiB = 2 ** 20

describe('region cache', () => {
  it('rejects malformed heartbeats', () => {
    const valid = region(2, ['a', 'b'])
    const leader = valid.peers[0]!
    const wrong = [
      report(region(0, ['a', 'b'])),
      report({ ...valid, peers: [] }, { leader }),
      report(valid, { leader: { ...leader, id: 0 } }),
      report(region(2, ['b', 'a'])),
      report(region(2, ['a', 'a'])),
    ]
    for (const each of wrong)
      expect(() => validateRegionHeartbeat(each)).toThrow(expect.objectContaining({ code: 'PD_INVALID_REGION' }))
    expect(() => validateRegionHeartbeat(report(valid))).not.toThrow()
    expect(() => validateRegionHeartbeat(report(region(2, ['a', ''])))).not.toThrow()
  })

  it('rejects stale heartbeats without changing state', () => {
    const reported = new RegionsInfo()
    const known = region(2, ['b', 'd'], { version: 5, confVer: 5 })
    reported.report(report(known, { term: 8 }))
    const stale = [
      // The same region, with a lower version, conf_ver or term.
      report(region(2, ['b', 'd'], { version: 4, confVer: 5 }), { term: 8 }),
      report(region(2, ['b', 'd'], { version: 5, confVer: 4 }), { term: 8 }),
      report(region(2, ['b', 'd'], { version: 6, confVer: 4 }), { term: 8 }),
      report(known, { term: 7 }),
      // Another region that overlaps it, with a lower version.
      report(region(3, ['a', 'c'], { version: 4, confVer: 9 }), { term: 9 }),
      report(region(3, ['c', ''], { version: 4, confVer: 9 }), { term: 9 }),
    ]
    for (const each of stale) expect(() => reported.report(each)).toThrow(StaleRegionError)
    expect(reported.count).toBe(1)
    expect(reported.byId(2)?.region).toEqual(known)
    expect(reported.byId(3)).toBe(undefined)
    expect(reported.storeLoad(1).regionCount).toBe(1)
  })

  it('accepts heartbeats with the same or a newer epoch', () => {
    const reported = new RegionsInfo()
    reported.report(report(region(2, ['b', 'd'], { version: 5, confVer: 5 }), { term: 8 }))
    for (const each of [
      report(region(2, ['b', 'd'], { version: 5, confVer: 5 }), { term: 8 }),
      // Stores before 5.0 send no term.
      report(region(2, ['b', 'd'], { version: 5, confVer: 5 }), { term: 0 }),
      report(region(2, ['b', 'd'], { version: 5, confVer: 6 }), { term: 8 }),
      report(region(2, ['b', 'c'], { version: 6, confVer: 6 }), { term: 8 }),
      report(region(3, ['c', 'd'], { version: 6, confVer: 6 }), { term: 5 }),
      report(region(4, ['d', 'z'], { version: 2, confVer: 2 }), { term: 5 }),
    ]) {
      reported.report(each)
      expect(reported.byId(each.region.id)?.region).toEqual(each.region)
    }
    expect(reported.count).toBe(3)
  })

  it('accepts a region recreated by unsafe recovery, but not the initial region', () => {
    const reported = new RegionsInfo()
    reported.report(report(region(2, ['b', 'd'], { version: 5, confVer: 5 }), { term: 8 }))
    // Unsafe recovery creates regions with the initial epoch.
    const recreated = region(9, ['b', 'd'], { version: 1, confVer: 1 })
    reported.report(report(recreated, { term: 1 }))
    expect(reported.byKey(key('c'))?.region).toEqual(recreated)
    const whole = new RegionsInfo()
    whole.report(report(region(2, wholeRange, { version: 5, confVer: 5 })))
    expect(() => whole.report(report(region(2, wholeRange, { version: 1, confVer: 1 })))).toThrow(StaleRegionError)
  })

  it('reports whether a region must be persisted', () => {
    const reported = new RegionsInfo()
    const needsPersist = (...args: Parameters<typeof report>) => reported.report(report(...args)).needsPersist
    const first = region(2, wholeRange)
    expect(needsPersist(first)).toBe(true)
    expect(
      needsPersist(first, { bytesWritten: 99, approximateSizeBytes: 99 * MiB, term: 6 }),
      'the same epoch and peers',
    ).toBe(false)
    expect(needsPersist(region(2, wholeRange, { version: 2 }), { term: 6 })).toBe(true)
    expect(needsPersist(region(2, wholeRange, { version: 2, confVer: 2 }), { term: 6 })).toBe(true)
    expect(needsPersist(region(2, wholeRange, { version: 2, confVer: 2, stores: [1, 2] }), { term: 6 })).toBe(true)
  })

  it('counts an empty region as one MiB and keeps a size that is not reported', () => {
    const reported = new RegionsInfo()
    const sizeAfter = (approximateSizeBytes: number) =>
      reported.report(report(region(2, wholeRange), { approximateSizeBytes })).state.approximateSizeMiB
    expect(sizeAfter(0)).toBe(1)
    expect(sizeAfter(10)).toBe(1)
    expect(sizeAfter(5.9 * MiB)).toBe(5)
    expect(sizeAfter(0)).toBe(5)
  })

  it("prefers scanned statistics to a new leader's estimate, until the region changes", () => {
    const reported = new RegionsInfo()
    const after = (heartbeat: { bytes: number; keys: number; version?: number }) => {
      const { bytes: approximateSizeBytes, keys: approximateKeyCount, version = 1 } = heartbeat
      const of = region(2, wholeRange, { version })
      const { state } = reported.report(report(of, { approximateSizeBytes, approximateKeyCount }))
      return { sizeMiB: state.approximateSizeMiB, keys: state.approximateKeyCount }
    }

    // Only a scan counts keys. A size without keys is an estimate.
    expect(after({ bytes: 2 * MiB, keys: 0 })).toEqual({ sizeMiB: 2, keys: 0 })
    expect(after({ bytes: 9 * MiB, keys: 300 })).toEqual({ sizeMiB: 9, keys: 300 })
    expect(after({ bytes: 3 * MiB, keys: 0 })).toEqual({ sizeMiB: 9, keys: 300 })
    expect(after({ bytes: 0, keys: 0 })).toEqual({ sizeMiB: 9, keys: 300 })

    expect(after({ bytes: 3 * MiB, keys: 0, version: 2 })).toEqual({ sizeMiB: 3, keys: 0 })
    expect(after({ bytes: 8 * MiB, keys: 200, version: 2 })).toEqual({ sizeMiB: 8, keys: 200 })
    // Everything was deleted.
    expect(after({ bytes: 1, keys: 0, version: 2 })).toEqual({ sizeMiB: 1, keys: 0 })
  })

  it('ignores a traffic counter that has wrapped', () => {
    const { state } = new RegionsInfo().report(
      report(region(2, wholeRange), { bytesWritten: 2 ** 50, bytesRead: 2 ** 50 - 1 }),
    )
    expect(state.bytesWritten).toBe(0)
    expect(state.bytesRead).toBe(2 ** 50 - 1)
  })

  it('the region cache keeps the region and leader totals of each store correct when a region is updated', () => {
    const reported = new RegionsInfo()
    const three = region(2, ['', 'm'], { version: 2, stores: [1, 2, 3] })
    reported.report(report(three, { approximateSizeBytes: 10 * MiB, pendingPeers: [three.peers[2]!] }))
    reported.report(report(region(5, ['m', ''], { version: 2, stores: [1] }), { approximateSizeBytes: 3 * MiB }))
    expect(reported.storeLoad(1)).toEqual({
      regionCount: 2,
      regionSizeMiB: 10 + 3,
      leaderCount: 2,
      leaderSizeMiB: 10 + 3,
      pendingPeerCount: 0,
    })
    expect(reported.storeLoad(3)).toEqual({
      regionCount: 1,
      regionSizeMiB: 10,
      leaderCount: 0,
      leaderSizeMiB: 0,
      pendingPeerCount: 1,
    })

    // Region 2 grows, and its leader moves to store 2.
    reported.report(report(three, { leader: three.peers[1]!, term: 6, approximateSizeBytes: 20 * MiB }))
    expect(reported.storeLoad(1)).toEqual({
      regionCount: 2,
      regionSizeMiB: 20 + 3,
      leaderCount: 1,
      leaderSizeMiB: 3,
      pendingPeerCount: 0,
    })
    expect(reported.storeLoad(2)).toEqual({
      regionCount: 1,
      regionSizeMiB: 20,
      leaderCount: 1,
      leaderSizeMiB: 20,
      pendingPeerCount: 0,
    })

    // Region 5 absorbs region 2, and is now only on store 3.
    const merged = region(5, wholeRange, { version: 4, stores: [3] })
    expect(reported.report(report(merged)).removed.map((state) => state.region.id)).toEqual([2])
    for (const store of [1, 2]) {
      expect(reported.storeLoad(store)).toEqual({
        regionCount: 0,
        regionSizeMiB: 0,
        leaderCount: 0,
        leaderSizeMiB: 0,
        pendingPeerCount: 0,
      })
    }
    expect(reported.storeLoad(3).regionCount).toBe(1)
    expect(reported.regionsOnStore(3).map((state) => state.region.id)).toEqual([5])
  })

  it('keeps the newest buckets across heartbeats', () => {
    const reported = new RegionsInfo()
    expect(reported.reportBuckets(2, { version: 1, keys: [] })).toBe(false)
    reported.report(report(region(2, wholeRange)))
    expect(reported.reportBuckets(2, { version: 7, keys: [key('a')] })).toBe(true)
    expect(reported.reportBuckets(2, { version: 6, keys: [] })).toBe(false)
    expect(reported.report(report(region(2, wholeRange))).state.buckets?.version).toBe(7)
  })

  it('restores the newer of two saved regions that overlap, in either order', () => {
    const older = region(2, wholeRange, { version: 1 })
    const newer = region(3, ['a', 'b'], { version: 2 })
    for (const saved of [
      [older, newer],
      [newer, older],
    ]) {
      const reported = new RegionsInfo()
      for (const each of saved) reported.restore(each)
      expect(reported.scan(key(''), key(''), 0).map((state) => state.region.id)).toEqual([3])
      expect(reported.byId(2)).toBe(undefined)
    }
  })
})
