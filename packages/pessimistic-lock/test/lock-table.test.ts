import { EpochNotMatchError, StaleCommandError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import {
  acquire,
  deletes,
  firstStartTs,
  keysOf,
  lockOf,
  openLockedRegions,
  text,
  wholeRegion,
} from './support/locked-regions.ts'
import { recordedTelemetry } from './support/recorded-telemetry.ts'

const regionId = 1
/** A split gives the keys below the split key to this new region. */
const leftId = 5
const leftIds = { regionId: leftId, peerIds: [6] }

/** The size of a lock as TiKV counts it: its key, its primary key, and 48 bytes for the rest. */
const lockBytes = (key: string) => key.length + lockOf(0n).primary.length + 48

describe('the lock table', () => {
  it('gives every command of a region the same object, until the region changes', async () => {
    const { locksOf, regions } = openLockedRegions()
    const locks = locksOf(regionId)
    expect(locksOf(regionId)).toBe(locks)
    await regions.split(regionId, text('m'), leftIds)
    expect(locksOf(regionId)).not.toBe(locks)
  })

  it('counts bytes as TiKV does, and counts requests', () => {
    const { telemetry, values } = recordedTelemetry()
    const size = () => values.tikv_pessimistic_lock_memory_size
    const { locksOf } = openLockedRegions({ telemetry, maxTotalBytes: 2 * lockBytes('abc') + 6 })
    const locks = locksOf(regionId)
    expect(size()).toBe(0)
    acquire(locks, 'abc')
    expect(size()).toBe(lockBytes('abc'))
    acquire(locks, 'abc')
    expect(size(), 'after the same key is locked again').toBe(lockBytes('abc'))
    acquire(locks, 'def')
    expect(acquire(locks, 'ghi')).toBe('rejected')
    expect(size()).toBe(lockBytes('abc') + lockBytes('def'))
    expect(values['tikv_in_memory_pessimistic_locking success']).toBe(3)
    expect(values['tikv_in_memory_pessimistic_locking full']).toBe(1)
    locks.beginRemoval([text('abc'), text('def')])?.finish()
    expect(size()).toBe(0)
  })

  it('keeps a lock acquired while the removal of an earlier one was in flight', () => {
    const locks = openLockedRegions().locksOf(regionId)
    acquire(locks, 'a')
    const removal = locks.beginRemoval([text('a')])
    acquire(locks, 'a')
    removal?.finish()
    expect(keysOf(locks)).toBe('a')
  })

  it('drops the locks of a range in all regions', async () => {
    const { table, locksOf, regions } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'b', 'x', 'z')
    await regions.split(regionId, text('m'), leftIds)
    table.removeRange(text('b'), text('z'))
    expect(table.locks().map(({ key }) => key)).toEqual(expect.arrayContaining([text('a'), text('z')]))
    expect(table.locks()).toHaveLength(2)
  })

  it('lists the locks of all regions', async () => {
    const { table, locksOf, regions } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'z')
    await regions.split(regionId, text('m'), leftIds)
    expect(new Set(table.locks())).toEqual(
      new Set([
        { regionId: leftId, key: text('a'), lock: lockOf(firstStartTs) },
        { regionId, key: text('z'), lock: lockOf(firstStartTs + 1n) },
      ]),
    )
  })
})

describe('a region during a leader transfer', () => {
  it('has its locks on disk before the next leader serves it', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'b')
    await regions.transferAway(regionId)
    expect(writtenLock(regions.otherStore, regionId, 'a')).toBe(firstStartTs)
    expect(writtenLock(regions.otherStore, regionId, 'b')).toBe(firstStartTs + 1n)
  })

  it('writes many locks in writes of bounded size', async () => {
    const { table, locksOf, writtenLock, regions } = openLockedRegions({ maxRegionBytes: 4e6 })
    const keys = Array.from({ length: 15_000 }, (_, at) => `${at}`.padStart(80, '0'))
    expect(acquire(locksOf(regionId), ...keys)).toBe('acquired')
    const writeCounts: number[] = []
    const region = regions.regions[0]!
    await table.observer.beforeHandover?.(region, (changes) => {
      writeCounts.push(changes.length)
      return regions.write({ regionId }, changes)
    })
    expect(writeCounts.length).toBeGreaterThan(2)
    expect(writeCounts.reduce((sum, count) => sum + count)).toBe(keys.length)
    expect(writtenLock(regions, regionId, keys.at(-1)!)).toBe(firstStartTs + BigInt(keys.length - 1))
  })

  it('does not resurrect a lock whose removal was proposed before', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a', 'b')
    const removal = locks.beginRemoval([text('a')])
    const removed = regions.write({ regionId }, deletes('a')).then(() => removal?.finish())
    await regions.transferAway(regionId)
    await removed
    expect(writtenLock(regions.otherStore, regionId, 'a')).toBe(undefined)
    expect(writtenLock(regions.otherStore, regionId, 'b')).toBe(firstStartTs + 1n)
  })

  it('does not resurrect a lock whose removal was proposed after the locks were written', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a')
    const moved = regions.transferAway(regionId)
    const removal = locks.beginRemoval([text('a')])
    const removed = regions.write({ regionId }, deletes('a')).then(() => removal?.finish())
    await Promise.all([moved, removed])
    expect(writtenLock(regions.otherStore, regionId, 'a')).toBe(undefined)
  })

  it('accepts no new lock, but still returns the existing ones', async () => {
    const { locksOf, regions } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a')
    const moved = regions.transferAway(regionId)
    expect(acquire(locks, 'b')).toBe('rejected')
    expect(keysOf(locks)).toBe('a')
    await moved
  })

  it('accepts locks again if the transfer is aborted', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a')
    await regions.failTransfer(regionId)
    expect(acquire(locks, 'b')).toBe('acquired')
    expect(keysOf(locks)).toBe('a b')
    expect(writtenLock(regions, regionId, 'a')).toBe(firstStartTs)
  })

  it('may be split meanwhile, and its locks go to both regions', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'z')
    const split = regions.split(regionId, text('m'), leftIds)
    const moved = regions.transferAway(regionId)
    await split
    expect(keysOf(locksOf(leftId))).toBe('a')
    expect(acquire(locksOf(leftId), 'b')).toBe('acquired')
    // The region knew of no split when it wrote its locks, so the write and the transfer fail.
    await expect(moved).rejects.toBeInstanceOf(EpochNotMatchError)
    expect(acquire(locksOf(regionId), 'y')).toBe('acquired')
    await regions.transferAway(regionId)
    expect(writtenLock(regions.otherStore, regionId, 'z')).toBe(firstStartTs + 1n)
  })
})

describe('a region that is split', () => {
  it('gives each new region its locks', async () => {
    const { locksOf, regions } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'm', 'z')
    await regions.split(regionId, text('m'), leftIds)
    expect(keysOf(locksOf(leftId))).toBe('a')
    expect(keysOf(locksOf(regionId))).toBe('m z')
  })

  it('returns a region error to older commands rather than "no lock"', async () => {
    const { locksOf, regions } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a')
    await regions.split(regionId, text('m'), leftIds)
    expect(() => locks.get(text('a'))).toThrow(EpochNotMatchError)
    expect(() => keysOf(locks)).toThrow(EpochNotMatchError)
    expect(acquire(locks, 'b')).toBe('rejected')
  })

  it('finishes earlier removals, wherever the lock is now', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    const locks = locksOf(regionId)
    acquire(locks, 'a', 'b', 'y', 'z')
    const written = locks.beginRemoval([text('a'), text('z')])
    const rejected = locks.beginRemoval([text('b'), text('y')])
    await regions.split(regionId, text('m'), leftIds)
    expect(keysOf(locksOf(leftId))).toBe('a b')
    written?.finish()
    rejected?.undo()
    expect(keysOf(locksOf(leftId))).toBe('b')
    expect(keysOf(locksOf(regionId))).toBe('y')
    await regions.transferAway(leftId)
    expect(writtenLock(regions.otherStore, leftId, 'b')).toBe(firstStartTs + 1n)
  })

  it('loses what has moved to a region that another store leads first', async () => {
    const { telemetry, values } = recordedTelemetry()
    const { table, locksOf, regions } = openLockedRegions({ telemetry })
    acquire(locksOf(regionId), 'a', 'z')
    const created = { ...wholeRegion, id: leftId, endKey: text('m') }
    const region = { ...wholeRegion, startKey: text('m'), epoch: { confVer: 1, version: 2 } }
    table.observer.onRegionChange?.({ type: 'split', region, created: [created] })
    expect(values.tikv_pessimistic_lock_memory_size).toBe(lockBytes('a') + lockBytes('z'))

    const [term, isFirstLeader] = [8, false]
    table.observer.onBecomeLeader?.(created, term, isFirstLeader)
    expect(values.tikv_pessimistic_lock_memory_size).toBe(lockBytes('z'))
    expect(keysOf(table.forRegion(created, term))).toBe('')
    expect(regions.regions).toHaveLength(1)
  })

  it('evicts unclaimed locks when memory is needed', () => {
    const { table, locksOf, regions } = openLockedRegions({ maxTotalBytes: lockBytes('a') + lockBytes('b') })
    const { term } = regions.snapshot({ regionId })
    acquire(locksOf(regionId), 'a', 'b')
    // Both locks move to a region that has no leader yet, and they fill the table.
    const created = { ...wholeRegion, id: leftId, endKey: text('m') }
    const region = { ...wholeRegion, startKey: text('m'), epoch: { confVer: 1, version: 2 } }
    table.observer.onRegionChange?.({ type: 'split', region, created: [created] })

    expect(acquire(table.forRegion(region, term), 'x', 'y')).toBe('acquired')
  })
})

describe('a region that is merged', () => {
  it('leaves its locks on disk, and those of its target in memory', async () => {
    const { locksOf, regions, writtenLock } = openLockedRegions()
    acquire(locksOf(regionId), 'a', 'z')
    await regions.split(regionId, text('m'), leftIds)
    const locks = locksOf(regionId)
    await regions.merge(leftId, regionId)
    expect(keysOf(locksOf(regionId))).toBe('z')
    expect(writtenLock(regions, regionId, 'a')).toBe(firstStartTs)
    expect(writtenLock(regions, regionId, 'z')).toBe(undefined)
    expect(() => locks.get(text('z'))).toThrow(EpochNotMatchError)
  })

  it('accepts locks again when the merge is rolled back', async () => {
    const { locksOf, regions } = openLockedRegions()
    acquire(locksOf(regionId), 'a')
    await regions.failMerge(regionId)
    expect(acquire(locksOf(regionId), 'b')).toBe('acquired')
    expect(keysOf(locksOf(regionId))).toBe('a b')
  })
})

describe('a region whose leadership is lost', () => {
  it('has no locks when leadership is regained', async () => {
    const { telemetry, values } = recordedTelemetry()
    const { locksOf, regions } = openLockedRegions({ telemetry })
    const locks = locksOf(regionId)
    acquire(locks, 'a', 'b')
    const removal = locks.beginRemoval([text('b')])
    await regions.loseLeadership(regionId)
    expect(values.tikv_pessimistic_lock_memory_size).toBe(0)
    expect(() => locks.get(text('a'))).toThrow(StaleCommandError)

    await regions.winLeadership(regionId)
    expect(keysOf(locksOf(regionId))).toBe('')

    // A command of the earlier term can neither remove nor see the locks of this one.
    acquire(locksOf(regionId), 'b')
    removal?.finish()
    expect(keysOf(locksOf(regionId))).toBe('b')
    expect(() => locks.get(text('a'))).toThrow(StaleCommandError)
    expect(acquire(locks, 'c')).toBe('rejected')
  })

  it('returns no locks to a command from another term', () => {
    const { table, regions } = openLockedRegions()
    const { term } = regions.snapshot({ regionId })
    const locks = table.forRegion(wholeRegion, term - 1)
    expect(() => locks.get(text('a'))).toThrow(StaleCommandError)
    expect(() => keysOf(locks)).toThrow(StaleCommandError)
    expect(acquire(locks, 'a')).toBe('rejected')
    expect(locks.beginRemoval([text('a')])).toBe(undefined)
  })
})
