import type { Kv, KvSnapshot, Modify } from '../src/kv.ts'
import type { RegionId } from '../src/region.ts'
import type { WriteBeforeHandover } from '../src/region-observer.ts'
import { RecordingRegionObserver, type RegionObserverFixture } from './region-observer-fixture.ts'
import type { TestApi } from './test-api.ts'

/** Tells `regionObserverCompliance` how to create the implementation under test. */
export interface RegionObserverComplianceOptions {
  /** Called once for each test. */
  create(): Promise<RegionObserverFixture>
}

/** Maximum number of times the suite advances time while waiting for a condition. */
const maxAdvanceCount = 5_000

const toBytes = (string: string): Uint8Array => Uint8Array.from(string, (character) => character.charCodeAt(0))
const toText = (bytes: Uint8Array | undefined): string | undefined =>
  bytes === undefined ? undefined : String.fromCharCode(...bytes)
const put = (key: string, value: string): Modify => ({
  type: 'put',
  cf: 'default',
  key: toBytes(key),
  value: toBytes(value),
})

function formatChange(change: Modify): string {
  if (change.type === 'delete-range') return `${toText(change.start)}..${toText(change.end)}`
  return change.type === 'put' ? `${toText(change.key)}=${toText(change.value)}` : `-${toText(change.key)}`
}

/** Compliance suite for stores that notify a `RegionObserver`: which events it receives, and when. */
export function regionObserverCompliance(t: TestApi, options: RegionObserverComplianceOptions): void {
  const { describe, it, expect } = t

  interface TestContext extends RegionObserverFixture {
    readonly listener: RecordingRegionObserver
    until(condition: () => boolean): Promise<void>
    /** Retries until `kv` serves the region, and returns the first snapshot. */
    firstSnapshot(kv: Kv, regionId: RegionId): Promise<KvSnapshot>
    read(kv: Kv, regionId: RegionId, key: string): Promise<string | undefined>
  }

  const test = (name: string, body: (ctx: TestContext) => Promise<void>): void =>
    it(name, async () => {
      const fixture = await options.create()
      const listener = new RecordingRegionObserver(fixture.region)
      fixture.observe(listener)
      const { advance, settle } = fixture

      const firstSnapshot = async (kv: Kv, regionId: RegionId): Promise<KvSnapshot> => {
        for (let count = 0; count < maxAdvanceCount; count++) {
          try {
            return await settle(Promise.resolve(kv.snapshot({ regionId })))
          } catch {
            await advance()
          }
        }
        throw new Error(`timed out waiting for the store to serve a snapshot of region ${regionId}`)
      }
      const until = async (condition: () => boolean) => {
        for (let count = 0; count < maxAdvanceCount && !condition(); count++) await advance()
        expect(condition()).toBe(true)
      }
      const read = async (kv: Kv, regionId: RegionId, key: string) => {
        const snapshot = await firstSnapshot(kv, regionId)
        try {
          return toText(await snapshot.get('default', toBytes(key)))
        } finally {
          snapshot.release()
        }
      }
      try {
        await body({ ...fixture, listener, until, firstSnapshot, read })
        expect(listener.coverageViolations).toEqual([])
      } finally {
        await fixture.dispose()
      }
    })

  /** Splits the region at key `m`. Returns the IDs of the new (left) region and the original (right) region. */
  const splitInTwo = async ({ region, split, settle, listener, until }: TestContext): Promise<[RegionId, RegionId]> => {
    await settle(split(region.id, toBytes('m')))
    await until(() => listener.leaderTerms.size === 2)
    return [[...listener.regions.keys()].find((id) => id !== region.id)!, region.id]
  }

  describe('a region observer', () => {
    test('is notified of existing leaderships on registration, and of nothing once unregistered', async (ctx) => {
      const { region, observe, kv, settle, listener, transferAway } = ctx
      expect(listener.events).toEqual([`begin ${region.id}`])
      const other = new RecordingRegionObserver(region)
      const unobserve = observe(other)
      expect(other.leaderTerms).toEqual(listener.leaderTerms)
      unobserve()
      await settle(kv.write({ regionId: region.id }, [put('a', '1')]))
      await settle(transferAway(region.id))
      expect([other.events, other.writes]).toEqual([[`begin ${region.id}`], []])
    })

    test('is notified of leadership before the region serves a request', async (ctx) => {
      const { region, kv, settle, listener, transferAway, winLeadership, firstSnapshot } = ctx
      const previousTerm = listener.leaderTerms.get(region.id)!
      await settle(transferAway(region.id))
      expect(listener.events).toEqual([`begin ${region.id}`, `before ${region.id}`, `end ${region.id}`])
      const won = winLeadership(region.id)
      const snapshot = await firstSnapshot(kv, region.id)
      expect(listener.leaderTerms.get(region.id)).toBe(snapshot.term)
      expect(snapshot.term).toBeGreaterThan(previousTerm)
      snapshot.release()
      await settle(won)
    })
  })

  describe('before a handover', () => {
    test('writes of an observer are visible in the first snapshot of the next leader', async (ctx) => {
      const { region, observe, otherStoreKv, settle, transferAway, read } = ctx
      observe({ beforeHandover: (_, write) => write([put('kept', '1')]) })
      observe({ beforeHandover: (_, write) => write([put('also', '2')]) })
      const transfer = transferAway(region.id)
      expect(await read(otherStoreKv, region.id, 'kept')).toBe('1')
      expect(await read(otherStoreKv, region.id, 'also')).toBe('2')
      await settle(transfer)
    })

    test('writes of an observer are ordered after in-flight writes', async (ctx) => {
      const { region, observe, kv, otherStoreKv, settle, transferAway, read } = ctx
      const inFlightWrites: Promise<void>[] = []
      observe({
        beforeHandover(_, write) {
          inFlightWrites.push(kv.write({ regionId: region.id }, [put('a', 'begun')]))
          return write([put('a', 'kept')])
        },
      })
      const transfer = transferAway(region.id)
      expect(await read(otherStoreKv, region.id, 'a')).toBe('kept')
      await settle(Promise.all([transfer, ...inFlightWrites]))
    })

    test('an observer may delay the handover while the region serves reads and writes', async (ctx) => {
      const { region, observe, kv, advance, settle, listener, transferAway, read } = ctx
      let resume = () => {}
      let observerWrite: WriteBeforeHandover | undefined
      const ready = new Promise<void>((resolve) => {
        resume = resolve
      })
      observe({
        beforeHandover(_, write) {
          observerWrite = write
          return ready
        },
      })
      const transfer = transferAway(region.id)
      for (let count = 0; count < 100; count++) await advance()
      await settle(kv.write({ regionId: region.id }, [put('a', '1')]))
      expect(await read(kv, region.id, 'a')).toBe('1')
      await settle(observerWrite!([put('a', '2')]))
      expect(await read(kv, region.id, 'a')).toBe('2')
      expect(listener.events).toEqual([`begin ${region.id}`, `before ${region.id}`])
      resume()
      await settle(transfer)
      expect(listener.events.at(-1)).toBe(`end ${region.id}`)
    })

    test('an observer can prevent the handover, and is notified that it was aborted', async (ctx) => {
      const { region, observe, kv, settle, listener, transferAway, until, read } = ctx
      const rejection = new Error('not now')
      const unobserve = observe({ beforeHandover: () => Promise.reject(rejection) })
      const outcome = await settle(transferAway(region.id).catch((error: unknown) => error))
      expect(outcome).toBe(rejection)
      await until(() => listener.events.includes(`kept ${region.id}`))
      expect(await read(kv, region.id, 'a')).toBe(undefined)
      unobserve()
      await settle(transferAway(region.id))
      expect(listener.events.slice(1)).toEqual(
        ['before', 'kept', 'before', 'end'].map((word) => `${word} ${region.id}`),
      )
    })
  })

  describe('a failed leader transfer', () => {
    test('is reported as aborted, and the next transfer calls beforeHandover again', async (ctx) => {
      const { region, kv, settle, listener, failTransfer, transferAway, until } = ctx
      await settle(failTransfer(region.id))
      await until(() => listener.events.includes(`kept ${region.id}`))
      await settle(kv.write({ regionId: region.id }, [put('a', '1')]))
      await settle(transferAway(region.id))
      expect(listener.events.slice(1)).toEqual(
        ['before', 'kept', 'before', 'end'].map((word) => `${word} ${region.id}`),
      )
    })
  })

  describe('the writes of a region', () => {
    test('are reported once each, in order, after they are applied', async (ctx) => {
      const { region, observe, kv, readEngine, settle, listener, until } = ctx
      const context = { regionId: region.id, epoch: region.epoch }
      const engineReads: Promise<readonly [string, string | undefined]>[] = []
      observe({
        onWrite(_, { changes }) {
          for (const change of changes) {
            if (change.type !== 'put') continue
            const [key, value] = [new Uint8Array(change.key), toText(change.value)!]
            engineReads.push(Promise.resolve(readEngine(key)).then((found) => [value, toText(found)]))
          }
        },
      })
      const writes: (readonly Modify[])[] = Array.from({ length: 40 }, (_, at) => [
        put(`k${at}`, `${at}`),
        put('a', 'x'),
      ])
      writes.push([{ type: 'delete', cf: 'default', key: toBytes('a') }])
      writes.push([{ type: 'delete-range', cf: 'default', start: toBytes('k'), end: toBytes('l') }])
      const staleContext = { regionId: region.id, epoch: { ...region.epoch, version: region.epoch.version - 1 } }
      const rejected = Promise.resolve()
        .then(() => kv.write(staleContext, [put('b', '1')]))
        .catch(() => 'rejected')
      for (const group of [writes.slice(0, 40), writes.slice(40)]) {
        await settle(Promise.all(group.map((changes) => kv.write(context, changes))))
        await until(() => listener.writes.length >= (group.length === 40 ? 40 : writes.length))
      }
      expect(await settle(rejected)).toBe('rejected')
      expect(listener.writes.map(({ changes }) => changes.map(formatChange))).toEqual(
        writes.map((changes) => changes.map(formatChange)),
      )
      const indexes = listener.writes.map(({ index }) => index)
      expect(indexes).toEqual([...new Set(indexes)].sort((left, right) => left - right))
      expect(new Set(listener.writes.map(({ term }) => term))).toEqual(new Set([listener.leaderTerms.get(region.id)]))
      const found = await settle(Promise.all(engineReads))
      expect(found.map(([, value]) => value)).toEqual(found.map(([value]) => value))
    })

    test('are also reported on a follower', async (ctx) => {
      const { region, otherStoreKv, settle, listener, transferAway, firstSnapshot, until } = ctx
      await settle(transferAway(region.id))
      const snapshot = await firstSnapshot(otherStoreKv, region.id)
      snapshot.release()
      await settle(otherStoreKv.write({ regionId: region.id }, [put('a', '1')]))
      await until(() => listener.writes.length > 0)
      expect(listener.writes).toMatchObject([{ regionId: region.id, term: snapshot.term }])
      expect(listener.writes[0]!.changes.map(formatChange)).toEqual(['a=1'])
    })
  })

  describe('a region change', () => {
    test('by a split is reported with all new regions, before they have a leader', async (ctx) => {
      const { region, kv, settle, listener, until } = ctx
      const [left, right] = await splitInTwo(ctx)
      expect(listener.events).toEqual([`begin ${right}`, `split ${right}`, `begin ${left}`])
      expect(listener.changes).toMatchObject([{ type: 'split', region: { id: right }, created: [{ id: left }] }])
      expect(listener.regions.get(left)).toMatchObject({ startKey: region.startKey, endKey: toBytes('m') })
      expect(listener.regions.get(right)).toMatchObject({ startKey: toBytes('m'), endKey: region.endKey })
      await settle(kv.write({ regionId: left }, [put('a', '1')]))
      await settle(kv.write({ regionId: right }, [put('z', '2')]))
      await until(() => listener.writes.length === 2)
      expect(new Set(listener.writes.map(({ regionId }) => regionId))).toEqual(new Set([left, right]))
      const snapshot = await ctx.firstSnapshot(kv, left)
      expect(snapshot.region).toEqual(listener.regions.get(left))
      snapshot.release()
    })

    test('by a merge is reported after the source steps down, and observers can write to the source first', async (ctx) => {
      const { observe, kv, settle, listener, merge, until, read } = ctx
      const [source, target] = await splitInTwo(ctx)
      await settle(kv.write({ regionId: source }, [put('a', '1')]))
      observe({ beforeHandover: ({ id }, write) => (id === source ? write([put('kept', '2')]) : undefined) })
      const firstEventIndex = listener.events.length
      await settle(merge(source, target))
      await until(() => listener.regions.size === 1)
      expect(await read(kv, target, 'kept')).toBe('2')
      expect(await read(kv, target, 'a')).toBe('1')
      expect(listener.events.slice(firstEventIndex)).toEqual([
        `before ${source}`,
        `epoch ${source}`,
        `end ${source}`,
        `merge ${target}`,
      ])
      expect(listener.changes.at(-1)).toMatchObject({ region: { id: target }, source: { id: source } })
      const snapshot = await ctx.firstSnapshot(kv, target)
      expect(snapshot.region).toEqual(listener.regions.get(target))
      snapshot.release()
    })

    test('by a Raft snapshot is reported once the engine has the data', async (ctx) => {
      const { region, observe, readEngine, settle, listener, transferAway, restore, otherStoreKv, until } = ctx
      if (restore === undefined) return
      const engineReads: Promise<string | undefined>[] = []
      observe({
        onRegionChange({ type }) {
          if (type === 'snapshot') engineReads.push(Promise.resolve(readEngine(toBytes('missed'))).then(toText))
        },
      })
      await settle(transferAway(region.id))
      await settle(restore(region.id, [put('missed', '1')]))
      await until(() => engineReads.length > 0)
      expect(await settle(engineReads[0]!)).toBe('1')
      expect(listener.events.at(-1)).toBe(`snapshot ${region.id}`)
      expect(listener.writes.flatMap(({ changes }) => changes.map(formatChange)).includes('missed=1')).toBe(false)
      await settle(otherStoreKv.write({ regionId: region.id }, [put('later', '2')]))
      await until(() => listener.writes.some(({ changes }) => formatChange(changes[0]!) === 'later=2'))
    })
  })
}
