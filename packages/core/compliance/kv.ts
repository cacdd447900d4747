import { concatBytes } from '../src/byte-order.ts'
import { type ColumnFamily, columnFamilies } from '../src/column-family.ts'
import type { Kv, KvContext, Modify, WriteStage } from '../src/kv.ts'
import {
  EpochNotMatchError,
  PeerMismatchError,
  RaftEntryTooLargeError,
  RegionNotFoundError,
  StaleCommandError,
  StoreNotMatchError,
} from '../src/region-errors.ts'
import type { KvComplianceOptions, KvFixture } from './kv-fixture.ts'
import { writeOutcomeTests } from './kv-outcomes.ts'
import type { TestApi } from './test-api.ts'

const text = (string: string): Uint8Array => Uint8Array.from(string, (character) => character.charCodeAt(0))
const toText = (bytes: Uint8Array | undefined): string | undefined =>
  bytes === undefined ? undefined : String.fromCharCode(...bytes)
const put = (key: string, value: string, cf: ColumnFamily = 'default'): Modify => ({
  type: 'put',
  cf,
  key: text(key),
  value: text(value),
})

/** Compliance suite for {@link Kv}: the guarantees that the transaction layer relies on. */
export function kvCompliance(t: TestApi, options: KvComplianceOptions): void {
  const { describe, it, expect } = t

  const test = (name: string, body: (fixture: KvFixture, context: KvContext) => Promise<void>): void =>
    it(name, async () => {
      const fixture = await options.create()
      const peer = fixture.region.peers[0]!
      try {
        await body(fixture, {
          regionId: fixture.region.id,
          epoch: fixture.region.epoch,
          peer: { id: peer.id, storeId: peer.storeId },
        })
      } finally {
        await fixture.dispose()
      }
    })

  const scanAll = async (kv: Kv, context: KvContext, cf: ColumnFamily = 'default'): Promise<string[]> => {
    const snapshot = await kv.snapshot(context)
    const cursor = snapshot.iterate(cf)
    const found: string[] = []
    try {
      for (let more = await cursor.seekToFirst(); more; more = await cursor.next()) {
        found.push(`${toText(cursor.key)}=${toText(cursor.value)}`)
      }
    } finally {
      cursor.close()
      snapshot.release()
    }
    return found
  }

  /** Returns the error that `call` throws or rejects with, or undefined if it succeeds. */
  const captureError = async (call: () => unknown): Promise<unknown> => {
    try {
      await call()
    } catch (error) {
      return error
    }
    return undefined
  }

  describe('Kv', () => {
    test('shows an acknowledged write to the next snapshot, in every column family', async ({ kv }, context) => {
      await kv.write(
        context,
        columnFamilies.map((cf) => put('a', `in ${cf}`, cf)),
      )
      for (const cf of columnFamilies) expect(await scanAll(kv, context, cf)).toEqual([`a=in ${cf}`])
    })

    test('isolates a snapshot from later writes', async ({ kv }, context) => {
      await kv.write(context, [put('a', '1'), put('b', '1')])
      const before = await kv.snapshot(context)
      await kv.write(context, [put('a', '2'), { type: 'delete', cf: 'default', key: text('b') }, put('c', '2')])
      expect(toText(await before.get('default', text('a')))).toBe('1')
      const values = await before.getMany('default', [text('c'), text('b'), text('a')])
      expect(values.map(toText)).toEqual([undefined, '1', '1'])
      before.release()
      expect(await scanAll(kv, context)).toEqual(['a=2', 'c=2'])
    })

    test('applies the changes of one write in order, including range deletes', async ({ kv }, context) => {
      await kv.write(context, [put('a', '0'), put('b', '0'), put('c', '0')])
      await kv.write(context, [
        put('b', '1'),
        { type: 'delete-range', cf: 'default', start: text('a'), end: text('c') },
        put('a', '2'),
      ])
      expect(await scanAll(kv, context)).toEqual(['a=2', 'c=0'])
    })

    test('iterates origin keys within bounds, in both directions', async ({ kv }, context) => {
      await kv.write(context, [put('a', '1'), put('b', '2'), put('c', '3'), put('d', '4')])
      const snapshot = await kv.snapshot(context)
      const cursor = snapshot.iterate('default', { lowerBound: text('b'), upperBound: text('d') })
      expect(await cursor.seek(text('a'))).toBe(true)
      expect(toText(cursor.key)).toBe('b')
      expect(await cursor.seekForPrev(text('z'))).toBe(true)
      expect(toText(cursor.key)).toBe('c')
      expect(await cursor.prev()).toBe(true)
      expect(await cursor.prev()).toBe(false)
      cursor.close()
      snapshot.release()
    })

    test('exposes the region, term and in-memory locks on the snapshot', async ({ kv, region }, context) => {
      const snapshot = await kv.snapshot(context)
      expect(snapshot.region).toEqual(region)
      expect(snapshot.term).toBeGreaterThan(0)
      expect(snapshot.locks.get(text('a'))).toBeUndefined()
      snapshot.release()
    })

    test('reports each stage at most once, in order: committed before the write resolves, applied before a read', async ({
      kv,
    }, context) => {
      const events: (WriteStage | 'done' | 'seen')[] = []
      await kv.write(context, [put('a', '1')], (stage) => events.push(stage))
      events.push('done')
      const snapshot = await kv.snapshot(context)
      events.push('seen')
      snapshot.release()
      const stages: readonly (WriteStage | 'done' | 'seen')[] = ['proposed', 'committed', 'applied']
      expect(events.filter((stage) => stages.includes(stage))).toEqual(stages.filter((stage) => events.includes(stage)))
      expect(events.indexOf('done')).toBeGreaterThan(events.indexOf('committed'))
      expect(events.indexOf('applied')).toBeGreaterThan(-1)
      expect(events.indexOf('seen')).toBeGreaterThan(events.indexOf('applied'))
    })

    test('applies concurrent writes in a single order', async ({ kv }, context) => {
      const writers = Array.from({ length: 50 }, (_, writer) =>
        kv.write(context, [put('a', `${writer}`), put('b', `${writer}`)]),
      )
      await Promise.all(writers)
      const snapshot = await kv.snapshot(context)
      const [a, b] = await snapshot.getMany('default', [text('a'), text('b')])
      snapshot.release()
      expect(toText(a)).toBe(toText(b))
    })

    test('rejects requests for the wrong store, peer, region or epoch, and writes nothing', async ({
      kv,
      region,
    }, context) => {
      const peer = region.peers[0]!
      const invalidCases: readonly (readonly [KvContext, abstract new (...args: never) => Error])[] = [
        [{ ...context, peer: { id: peer.id, storeId: peer.storeId + 1000 } }, StoreNotMatchError],
        [{ ...context, peer: { id: peer.id + 1000, storeId: peer.storeId } }, PeerMismatchError],
        [{ ...context, regionId: region.id + 1000 }, RegionNotFoundError],
        [{ ...context, epoch: { ...region.epoch, version: region.epoch.version + 1 } }, EpochNotMatchError],
        [{ ...context, epoch: { ...region.epoch, version: region.epoch.version - 1 } }, EpochNotMatchError],
      ]
      for (const [invalidContext, errorClass] of invalidCases) {
        expect(await captureError(() => kv.snapshot(invalidContext))).toBeInstanceOf(errorClass)
        expect(await captureError(() => kv.write(invalidContext, [put('a', '1')]))).toBeInstanceOf(errorClass)
      }
      const mismatch = await captureError(() => kv.snapshot(invalidCases[3]![0]))
      expect((mismatch as EpochNotMatchError).currentRegions[0]).toEqual(region)
      expect(await scanAll(kv, context)).toEqual([])
    })

    test('rejects a write that is two terms behind, because another peer may have been leader since', async ({
      kv,
    }, context) => {
      const snapshot = await kv.snapshot(context)
      const { term } = snapshot
      snapshot.release()
      expect(await captureError(() => kv.write({ ...context, term: term - 2 }, [put('a', '1')]))).toBeInstanceOf(
        StaleCommandError,
      )
      expect(await scanAll(kv, context)).toEqual([])
      await kv.write({ ...context, term: term - 1 }, [put('a', '2')])
      await kv.write({ ...context, term }, [put('b', '2')])
      expect(await scanAll(kv, context)).toEqual(['a=2', 'b=2'])
    })

    test('checks only the epoch version, because membership changes do not move data', async ({
      kv,
      region,
    }, context) => {
      const snapshot = await kv.snapshot({ ...context, epoch: { ...region.epoch, confVer: region.epoch.confVer + 5 } })
      snapshot.release()
    })

    test('rejects a whole write that exceeds the entry size limit', async ({ kv, entryMaxBytes }, context) => {
      const large: Modify = { type: 'put', cf: 'default', key: text('a'), value: new Uint8Array(entryMaxBytes + 1) }
      expect(await captureError(() => kv.write(context, [put('b', '1'), large]))).toBeInstanceOf(RaftEntryTooLargeError)
      expect(await scanAll(kv, context)).toEqual([])
    })

    test('distinguishes keys that contain arbitrary bytes', async ({ kv }, context) => {
      const keys = [text('k'), concatBytes(text('k'), Uint8Array.of(0)), concatBytes(text('k'), Uint8Array.of(255))]
      await kv.write(
        context,
        keys.map((key, index) => ({ type: 'put', cf: 'default', key, value: Uint8Array.of(index) })),
      )
      const snapshot = await kv.snapshot(context)
      expect((await snapshot.getMany('default', keys)).map((value) => value?.[0])).toEqual([0, 1, 2])
      snapshot.release()
    })

    for (const step of options.failingSteps ?? []) writeOutcomeTests(t, step, options)
  })
}
