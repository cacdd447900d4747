import type { Modify, Timestamp } from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { createLock, encodeKey, encodeLock, type LockKind } from '@stratakv/mvcc'
import { describe, expect, it, vi } from 'vitest'
import { LockTracker } from '../src/lock-tracker.ts'
import { LeaderRegions } from './support/leader-regions.ts'

const ascii = (text: string) => new TextEncoder().encode(text)

function lock(name: string, startTs: Timestamp, kind: LockKind = 'put'): Modify {
  const value = encodeLock(createLock({ kind, primary: ascii(name), startTs, ttlMs: 3000 }))
  return { type: 'put', cf: 'lock', key: encodeKey(ascii(name)), value }
}

function unlock(name: string): Modify {
  return { type: 'delete', cf: 'lock', key: encodeKey(ascii(name)) }
}

describe('the lock tracker', () => {
  it('the resolved-ts lock tracker handles locks that are replaced or removed during and after its initial scan', () => {
    const locks = new LockTracker(new ByteQuota(10_000))
    locks.onWrite([unlock('unknown'), unlock('a'), lock('b', 30n)])
    for (const name of 'ab') locks.addScanned(encodeKey(ascii(name)), 10n)
    locks.finishScan()
    expect([locks.count, locks.minStartTs]).toEqual([1, 30n])
    for (const startTs of [40n, 20n]) {
      locks.onWrite([lock('b', startTs)])
      expect([locks.count, locks.minStartTs]).toEqual([1, startTs])
    }
  })

  it('the resolved-ts lock tracker counts scanned locks, and writes during its initial scan, against its memory quota', () => {
    const quota = new ByteQuota(300)
    const [scanned, written] = [new LockTracker(quota), new LockTracker(quota)]
    for (const name of 'abcd') scanned.addScanned(encodeKey(ascii(name)), 10n)
    written.onWrite([...'abcd'].map(unlock))
    expect([scanned.isInvalidated, written.isInvalidated, quota.usedBytes]).toEqual([true, true, 0])
  })
})

describe('resolved timestamps', () => {
  it("follow PD's timestamps while nothing is locked", async () => {
    const { resolved, published: events } = new LeaderRegions()
    await resolved.advance()
    expect(events).toMatchObject([{ resolvedTs: 101n, term: 5 }])
    expect(resolved.resolvedTsOf(1)).toBe(101n)
    expect(resolved.safeTimestamps.getSafeTs(1, 0)).toBe(101n)
  })

  it('stop at the oldest transaction that has locked a key for a change', async () => {
    const { resolved, regions, published: events } = new LeaderRegions()
    await regions.write({ regionId: 1 }, [lock('a', 50n), lock('b', 40n), lock('c', 30n, 'pessimistic')])
    await resolved.advance()
    await regions.write({ regionId: 1 }, [unlock('b')])
    await resolved.advance()
    await regions.write({ regionId: 1 }, [unlock('a')])
    await resolved.advance()
    expect(events.map(({ resolvedTs }) => resolvedTs)).toEqual([40n, 50n, 103n])
  })

  it('do not decrease for a transaction that began earlier and locks later', async () => {
    const { resolved, regions, published: events } = new LeaderRegions()
    await resolved.advance()
    await regions.write({ regionId: 1 }, [lock('a', 50n)])
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(101n)
    await regions.write({ regionId: 1 }, [unlock('a')])
    await resolved.advance()
    expect(events.map(({ resolvedTs }) => resolvedTs)).toEqual([101n, 103n])
  })

  it('account for locks left by a previous leader', async () => {
    const { resolved, regions } = new LeaderRegions()
    await regions.loseLeadership(1)
    await regions.otherStore.write({ regionId: 1 }, [lock('a', 50n)])
    expect(resolved.resolvedTsOf(1)).toBeUndefined()
    await regions.winLeadership(1)
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(50n)
  })

  it('do not wait for a lock that a split moved out of the region during the scan', async () => {
    const { resolved, regions } = new LeaderRegions()
    await regions.write({ regionId: 1 }, [lock('a', 50n)])
    await regions.loseLeadership(1)
    await regions.winLeadership(1)
    const advancing = resolved.advance()
    await regions.split(1, encodeKey(ascii('b')), { regionId: 3, peerIds: [4] })
    await advancing
    await regions.write({ regionId: 3 }, [unlock('a')])
    await resolved.advance()
    expect([resolved.resolvedTsOf(1), resolved.resolvedTsOf(3)]).toEqual([102n, 102n])
  })

  it('fall back to the oldest lock of the source region after a merge', async () => {
    const { resolved, regions } = new LeaderRegions()
    await regions.split(1, encodeKey(ascii('b')), { regionId: 3, peerIds: [4] })
    await regions.write({ regionId: 3 }, [lock('a', 50n)])
    await resolved.advance()
    expect([resolved.resolvedTsOf(3), resolved.resolvedTsOf(1)]).toEqual([50n, 101n])
    await regions.merge(3, 1)
    expect(resolved.resolvedTsOf(1)).toBeUndefined()
    expect(resolved.safeTimestamps.getSafeTs(1, 0)).toBe(50n)
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(50n)
  })

  it('do not wait for a lock that was deleted from the engine directly', async () => {
    const { resolved, regions, engine } = new LeaderRegions()
    await regions.write({ regionId: 1 }, [lock('a', 50n)])
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(50n)
    await engine.deleteRange('lock', encodeKey(ascii('a')), encodeKey(ascii('b')), { sync: true })
    resolved.onLocksDestroyed(encodeKey(ascii('a')), encodeKey(ascii('b')))
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(102n)
  })

  it('the resolved timestamp stops advancing while the tracked locks exceed the memory quota', async () => {
    const { resolved, regions, published: events } = new LeaderRegions({ maxLockBytes: 300 })
    const names = ['a', 'b', 'c', 'd']
    await regions.write(
      { regionId: 1 },
      names.map((name) => lock(name, 50n)),
    )
    await resolved.advance()
    expect(events).toEqual([])
    expect([...resolved.lockedRegions()]).toMatchObject([{ region: { id: 1 }, startTimestamps: undefined }])
    await regions.write({ regionId: 1 }, names.map(unlock))
    await resolved.advance()
    expect(resolved.resolvedTsOf(1)).toBe(102n)
  })
})

it('yields to the event loop while it scans the locks of many new leaders', async () => {
  const { resolved, regions, clock, leaderIds } = await withRegions(100)
  for (const id of leaderIds) await regions.loseLeadership(id)
  const scans = vi.spyOn(regions, 'snapshot')

  await Promise.all(leaderIds.map((id) => regions.winLeadership(id)))
  await new Promise(setImmediate)
  expect(scans.mock.calls.length).toBeLessThan(50)

  await clock.settle(resolved.advance(), 1000)
  expect(leaderIds.filter((id) => resolved.resolvedTsOf(id) === undefined)).toEqual([])
})

it('advances the other regions while the lock scan of one is slow', async () => {
  const { resolved, regions, clock } = await withRegions(2)
  const snapshot = regions.snapshot.bind(regions)
  vi.spyOn(regions, 'snapshot').mockImplementationOnce((context) => {
    const slow = snapshot(context)
    const cursor = slow.iterate('lock')
    vi.spyOn(cursor, 'seekToFirst').mockReturnValue(new Promise(() => {}))
    vi.spyOn(slow, 'iterate').mockReturnValue(cursor)
    return slow
  })
  await regions.loseLeadership(1)
  await regions.winLeadership(1)

  await clock.settle(resolved.advance(), 1000)

  expect([resolved.resolvedTsOf(1), resolved.resolvedTsOf(3)]).toEqual([undefined, 101n])
})

async function withRegions(count: number) {
  const store = new LeaderRegions()
  for (let index = 1; index < count; index++) {
    const key = encodeKey(Uint8Array.of(index))
    await store.clock.settle(store.regions.split(1, key, { regionId: 1 + 2 * index, peerIds: [2 + 2 * index] }), 1000)
  }
  return { ...store, leaderIds: store.leaderIds }
}
