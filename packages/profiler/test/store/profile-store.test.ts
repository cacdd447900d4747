// @module-tag slow
import { GiB, KiB, MiB, NoSpaceError } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ProfileStore, type ProfileStoreOptions } from '../../src/store/profile-store.ts'

const hour = 3_600_000
const start = Date.UTC(2026, 11, 23, 3)
const options: ProfileStoreOptions = {
  directory: '/profiles',
  recentRetentionMs: 72 * hour,
  mergedRetentionMs: 720 * hour,
  maxBytes: MiB(100),
  minFreeBytes: 0,
}
const cpu = { kind: 'cpu', thread: 'main', durationMs: 60_000, state: 'finished' } as const
const data = (length: number, seed = 1) => Uint8Array.from({ length }, (_, index) => (index * 31 + seed) % 251)

async function storeOn(disk: MemoryDisk, changed: Partial<ProfileStoreOptions> = {}) {
  const clock = simulatedClock({ unixMs: start })
  const failures: (string | undefined)[] = []
  const deps = { fileSystem: disk, clock, onErrorChange: (reason: string | undefined) => void failures.push(reason) }
  return { clock, failures, store: await ProfileStore.open(deps, { ...options, ...changed }) }
}

const newDisk = (capacityBytes = GiB(1)) => createMemoryDisk({ random: seededRandom(1) }, { capacityBytes })

describe('ProfileStore', () => {
  it('lists profiles by time, kind and thread, newest first, also after reopening', async () => {
    const disk = newDisk()
    const { store } = await storeOn(disk)
    await store.put({ ...cpu, unixMs: start }, data(10, 1))
    await store.put({ ...cpu, unixMs: start + hour }, data(10, 2))
    await store.put({ ...cpu, unixMs: start + hour, thread: 'flush' }, data(10, 3))
    await store.put({ ...cpu, unixMs: start + hour, kind: 'heap', durationMs: 0 }, data(10, 4))
    await store.put({ ...cpu, unixMs: start + 2 * hour, state: 'skipped', reason: 'overload' }, new Uint8Array())
    for (const opened of [store, (await storeOn(disk)).store]) {
      expect(opened.list()).toHaveLength(5)
      expect(opened.list({ kind: 'cpu', thread: 'main' }).map(({ unixMs }) => unixMs - start)).toEqual([
        2 * hour,
        hour,
        0,
      ])
      expect(opened.list({ from: start + hour, to: start + 2 * hour, thread: 'flush' })).toEqual([
        { ...cpu, unixMs: start + hour, thread: 'flush', byteCount: 10 },
      ])
      expect(opened.list()[0]).toMatchObject({ state: 'skipped', reason: 'overload', byteCount: 0 })
      expect(await opened.read({ ...cpu, unixMs: start + hour })).toEqual(data(10, 2))
      expect(await opened.read({ ...cpu, unixMs: start + 5 })).toBeUndefined()
    }
  })

  it('deletes old hours as a whole, and keeps merged profiles', async () => {
    const disk = newDisk()
    const { store, clock } = await storeOn(disk)
    await store.put({ ...cpu, unixMs: start }, data(10))
    await store.put({ ...cpu, unixMs: start, durationMs: hour }, data(20), 'merged')
    await clock.advance(74 * hour)
    await store.put({ ...cpu, unixMs: clock.unixMs() }, data(30))
    expect(store.list().map(({ byteCount }) => byteCount)).toEqual([30, 20])
    expect((await disk.list('/profiles/recent')).map(({ name }) => name)).toEqual(['2026-12-26T05'])
    expect((await disk.list('/profiles/merged')).map(({ name }) => name)).toEqual(['2026-12-23'])
  })

  it('stays within its size limit', async () => {
    const { store } = await storeOn(newDisk(), { maxBytes: KiB(100) })
    for (let count = 0; count < 20; count++) await store.put({ ...cpu, unixMs: start + count * hour }, data(KiB(10)))
    // The limit is applied before a write, so the newest profile may exceed it.
    expect(store.byteCount).toBeLessThan(KiB(115))
    expect(store.list().length).toBeGreaterThan(8)
    expect(store.list()[0]).toMatchObject({ unixMs: start + 19 * hour, state: 'finished' })
  })

  it('frees its space when the disk is nearly full, reports it once, and resumes when space is available', async () => {
    const disk = newDisk(MiB(4))
    const { store, clock, failures } = await storeOn(disk, { minFreeBytes: MiB(2) })
    await store.put({ ...cpu, unixMs: start }, data(KiB(100)))
    const file = await disk.open('/data', 'create')
    await file.append([data(MiB(3))])
    for (const minute of [1, 2, 3]) await store.put({ ...cpu, unixMs: start + minute * 60_000 }, data(KiB(100)))
    const reason = 'not enough disk space for profiles: 1 MiB available, 2 MiB must stay free'
    expect(failures).toEqual([reason])
    expect(store.list().map(({ state, reason, byteCount }) => ({ state, reason, byteCount }))).toEqual(
      Array(3).fill({ state: 'failed', reason, byteCount: 0 }),
    )
    await file.truncate(0)
    await clock.advance(6 * 60_000)
    await store.put({ ...cpu, unixMs: clock.unixMs() }, data(KiB(100)))
    expect(failures).toEqual([reason, undefined])
    expect(store.list()[0]).toMatchObject({ state: 'finished' })
  })

  it('survives a full disk and backs off', async () => {
    const disk = newDisk(KiB(64))
    const { store, clock, failures } = await storeOn(disk)
    await store.put({ ...cpu, unixMs: start }, data(KiB(100)))
    expect(failures).toEqual([new NoSpaceError('/profiles/recent/2026-12-23T03/data').message])
    await store.put({ ...cpu, unixMs: start + 1 }, data(10))
    expect(store.list().map(({ state }) => state)).toEqual(['failed', 'failed'])
    await clock.advance(6 * 60_000)
    await store.put({ ...cpu, unixMs: start + 2 }, data(10))
    expect(store.list()[0]).toMatchObject({ state: 'finished' })
    expect(await store.read({ ...cpu, unixMs: start + 2 })).toEqual(data(10))
  })

  it('opens after a power loss at any point, and returns only complete profiles', async () => {
    const disk = newDisk()
    const cuts: MemoryDisk[] = []
    const { store } = await storeOn(disk, { maxBytes: KiB(30) })
    for (let count = 0; count < 12; count++) {
      await store.put({ ...cpu, unixMs: start + count * 900_000 }, data(3000, count))
      for (let seed = 0; seed < 8; seed++) cuts.push(disk.cloneAfterPowerFailure(seededRandom(seed + 1)))
    }
    let readCount = 0
    for (const after of cuts) {
      const { store: opened, failures } = await storeOn(after)
      for (const entry of opened.list()) {
        const found = await opened.read(entry)
        if (found !== undefined) expect(found).toEqual(data(3000, (entry.unixMs - start) / 900_000))
        readCount += found === undefined ? 0 : 1
      }
      await opened.put({ ...cpu, unixMs: start + 100 }, data(50))
      expect(await opened.read({ ...cpu, unixMs: start + 100 })).toEqual(data(50))
      expect(failures).toEqual([])
    }
    expect(readCount).toBeGreaterThan(0)
  })
})
