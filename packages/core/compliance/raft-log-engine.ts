import { emptyBytes, equalBytes } from '../src/byte-order.ts'
import { ClosedError } from '../src/errors.ts'
import type { RaftLogChange, RaftLogEngine } from '../src/raft-log-engine.ts'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from './raft-log-model.ts'
import type { TestApi } from './test-api.ts'

/** An empty log engine to test. */
export interface RaftLogEngineFixture {
  readonly engine: RaftLogEngine
  /** Reopens the engine's data after the test has closed the engine. */
  reopen?(): Promise<RaftLogEngine>
  /** Closes any engine that is still open, and removes its data. */
  dispose(): Promise<void>
}

/** Tells `raftLogEngineCompliance` how to create the implementation under test. */
export interface RaftLogEngineComplianceOptions {
  /** Called once for each test. */
  create(): Promise<RaftLogEngineFixture>
}

/** Seeds of the random operation sequences, and the number of steps in each sequence. */
const randomSeeds = [1, 2, 3, 5, 8, 13, 21, 34]
const stepsPerSeed = 200

const bytes = (text: string): Uint8Array => Uint8Array.from(text, (character) => character.charCodeAt(0))
const toText = (data: Uint8Array | undefined): string | undefined =>
  data === undefined ? undefined : String.fromCharCode(...data)
const append = (regionId: number, firstIndex: number, ...entries: string[]): RaftLogChange => ({
  type: 'append',
  regionId,
  firstIndex,
  entries: entries.map(bytes),
})
const put = (regionId: number, key: string, value: string): RaftLogChange => ({
  type: 'put',
  regionId,
  key: bytes(key),
  value: bytes(value),
})
const remove = (regionId: number, key: string): RaftLogChange => ({ type: 'delete', regionId, key: bytes(key) })
const compact = (regionId: number, index: number): RaftLogChange => ({ type: 'compact', regionId, index })
const clean = (regionId: number): RaftLogChange => ({ type: 'clean', regionId })
const synced = { sync: true }
const unsynced = { sync: false }

/** Behaves like Node's Buffer, whose `slice` returns a view rather than a copy. */
class NodeLikeBuffer extends Uint8Array {
  override slice(start?: number, end?: number): Uint8Array<ArrayBuffer> {
    return this.subarray(start, end) as Uint8Array<ArrayBuffer>
  }
}

/** Compliance suite for `RaftLogEngine`. Tests every guarantee that the interface documents. */
export function raftLogEngineCompliance(t: TestApi, options: RaftLogEngineComplianceOptions): void {
  const { describe, it, expect } = t

  const test = (name: string, body: (engine: RaftLogEngine, fixture: RaftLogEngineFixture) => Promise<void>): void =>
    it(name, async () => {
      const fixture = await options.create()
      try {
        await body(fixture.engine, fixture)
      } finally {
        await fixture.dispose()
      }
    })

  /** Returns the error that `call` throws or rejects with, or undefined if it succeeds. */
  const captureError = async (call: () => unknown): Promise<unknown> => {
    try {
      await call()
    } catch (error) {
      return error
    }
    return undefined
  }

  const readLog = async (engine: RaftLogEngine, regionId: number): Promise<(string | undefined)[]> => {
    const first = engine.firstIndex(regionId)
    if (first === undefined) return []
    return (await engine.entries(regionId, first, engine.lastIndex(regionId)! + 1)).map(toText)
  }
  const readValues = async (
    engine: RaftLogEngine,
    regionId: number,
    ...range: Parameters<RaftLogEngine['values']> extends [unknown, ...infer Rest] ? Rest : never
  ) => (await engine.values(regionId, ...range)).map(([key, value]) => `${toText(key)}=${toText(value)}`)

  describe('entries', () => {
    test('are read back by index, singly and by range', async (engine) => {
      await engine.write([append(1, 5, 'five', 'six', 'seven')], unsynced)
      expect([engine.firstIndex(1), engine.lastIndex(1)]).toEqual([5, 7])
      expect(toText(await engine.entry(1, 6))).toBe('six')
      expect(await engine.entry(1, 4)).toBe(undefined)
      expect(await engine.entry(1, 8)).toBe(undefined)
      expect(await engine.entry(2, 6)).toBe(undefined)
      expect((await engine.entries(1, 5, 8)).map(toText)).toEqual(['five', 'six', 'seven'])
      expect((await engine.entries(1, 6, 7)).map(toText)).toEqual(['six'])
      expect(await engine.entries(1, 6, 6)).toEqual([])
      expect(await engine.entries(9, 7, 3)).toEqual([])
    })

    test('are unaffected when the caller reuses its buffers', async (engine) => {
      const [key, value, entry] = [
        NodeLikeBuffer.from(bytes('k')),
        NodeLikeBuffer.from(bytes('v')),
        NodeLikeBuffer.from(bytes('e')),
      ]
      await engine.write(
        [
          { type: 'append', regionId: 1, firstIndex: 1, entries: [entry] },
          { type: 'put', regionId: 1, key, value },
        ],
        synced,
      )
      for (const buffer of [key, value, entry]) buffer.fill(0)
      expect([...(await engine.entries(1, 1, 2))].map(toText)).toEqual(['e'])
      expect(toText(await engine.get(1, bytes('k')))).toBe('v')
    })

    test('may be empty, large, or contain any bytes', async (engine) => {
      const long = Uint8Array.from({ length: 300_000 }, (_, at) => (at * 7 + (at >>> 9)) & 255)
      const allByteValues = Uint8Array.from({ length: 256 }, (_, at) => at)
      await engine.write(
        [{ type: 'append', regionId: 1, firstIndex: 1, entries: [emptyBytes, allByteValues, long, emptyBytes] }],
        unsynced,
      )
      const readBack = await engine.entries(1, 1, 5)
      expect(readBack.map(({ length }) => length)).toEqual([0, 256, 300_000, 0])
      expect(equalBytes(readBack[1]!, allByteValues) && equalBytes(readBack[2]!, long)).toBe(true)
    })

    test('are isolated between regions with large and small IDs', async (engine) => {
      const large = 2 ** 53 - 1
      await engine.write([append(1, 1, 'a'), append(large, 1, 'b'), append(256, 9, 'c')], unsynced)
      expect(engine.regions()).toEqual([1, 256, large])
      expect([await readLog(engine, 1), await readLog(engine, large), await readLog(engine, 256)]).toEqual([
        ['a'],
        ['b'],
        ['c'],
      ])
    })

    test('are limited by maxBytes, except for the first', async (engine) => {
      await engine.write([append(1, 1, 'aaaa', 'bb', 'cc', 'd')], unsynced)
      const upTo = async (maxBytes: number) => (await engine.entries(1, 1, 5, { maxBytes })).map(toText)
      expect(await upTo(0)).toEqual(['aaaa'])
      expect(await upTo(5)).toEqual(['aaaa'])
      expect(await upTo(6)).toEqual(['aaaa', 'bb'])
      expect(await upTo(8)).toEqual(['aaaa', 'bb', 'cc'])
      expect(await upTo(9)).toEqual(['aaaa', 'bb', 'cc', 'd'])
    })

    test('outside the log cause an error that tells compacted from future entries', async (engine) => {
      expect(await captureError(() => engine.entries(1, 1, 2))).toMatchObject({ code: 'RAFT_LOG_UNAVAILABLE' })
      await engine.write([append(1, 10, 'a', 'b', 'c'), compact(1, 11)], unsynced)
      const below = await captureError(() => engine.entries(1, 10, 12))
      expect(below).toMatchObject({ code: 'RAFT_LOG_COMPACTED' })
      const beyond = await captureError(() => engine.entries(1, 11, 14))
      expect(beyond).toMatchObject({ code: 'RAFT_LOG_UNAVAILABLE' })
    })

    test('appended inside the log replace its entire tail', async (engine) => {
      await engine.write([append(1, 1, 'a1', 'a2', 'a3', 'a4')], unsynced)
      await engine.write([append(1, 2, 'b2')], unsynced)
      expect(await readLog(engine, 1)).toEqual(['a1', 'b2'])
      await engine.write([append(1, 1, 'c1')], unsynced)
      expect(await readLog(engine, 1)).toEqual(['c1'])
      await engine.write([append(1, 2, 'd2', 'd3'), append(1, 3, 'e3')], unsynced)
      expect(await readLog(engine, 1)).toEqual(['c1', 'd2', 'e3'])
    })

    test('that would leave a gap or precede the first index fail the whole write', async (engine) => {
      await engine.write([append(1, 5, 'a', 'b'), put(1, 'k', 'v')], unsynced)
      const gap = await captureError(() =>
        engine.write([put(1, 'k', 'w'), append(2, 1, 'x'), append(1, 8, 'c')], unsynced),
      )
      expect(gap).toMatchObject({ code: 'RAFT_LOG_GAP' })
      expect(await captureError(() => engine.write([append(1, 4, 'c')], unsynced))).toMatchObject({
        code: 'RAFT_LOG_COMPACTED',
      })
      const inBatch = await captureError(() => engine.write([append(3, 1, 'x'), append(3, 3, 'y')], unsynced))
      expect(inBatch).toMatchObject({ code: 'RAFT_LOG_GAP' })
      expect(await describeRaftLog(engine)).toEqual(['1 from 5: [61] [62]; 6B=[76]'])
      await engine.write([append(1, 7, 'c')], unsynced)
      expect(await readLog(engine, 1)).toEqual(['a', 'b', 'c'])
    })

    test('of an empty append change nothing', async (engine) => {
      await engine.write([append(1, 100)], unsynced)
      await engine.write([append(1, 5, 'a'), append(1, 900)], unsynced)
      expect(await readLog(engine, 1)).toEqual(['a'])
    })
  })

  describe('compaction', () => {
    test('drops the entries below an index, and nothing else', async (engine) => {
      await engine.write([append(1, 1, 'a', 'b', 'c'), put(1, 'k', 'v'), append(2, 1, 'x')], unsynced)
      await engine.write([compact(1, 3)], unsynced)
      expect([engine.firstIndex(1), engine.lastIndex(1)]).toEqual([3, 3])
      expect(await readLog(engine, 1)).toEqual(['c'])
      expect(await readValues(engine, 1)).toEqual(['k=v'])
      expect(await readLog(engine, 2)).toEqual(['x'])
      await engine.write([compact(1, 2), compact(1, 3), compact(7, 3)], unsynced)
      expect(await readLog(engine, 1)).toEqual(['c'])
    })

    test('past the end empties the log, which may then resume at any index', async (engine) => {
      await engine.write([append(1, 5, 'a', 'b')], unsynced)
      await engine.write([compact(1, 9)], unsynced)
      expect([engine.firstIndex(1), engine.lastIndex(1)]).toEqual([undefined, undefined])
      await engine.write([append(1, 100, 'c')], unsynced)
      expect([engine.firstIndex(1), engine.lastIndex(1)]).toEqual([100, 100])
      await engine.write([compact(1, 101), append(1, 3, 'd')], unsynced)
      expect(await readLog(engine, 1)).toEqual(['d'])
    })
  })

  describe('values', () => {
    test('are put, replaced and deleted per region', async (engine) => {
      await engine.write([put(1, 'k', '1'), put(2, 'k', '2'), put(1, 'l', '')], unsynced)
      expect(toText(await engine.get(1, bytes('k')))).toBe('1')
      expect(toText(await engine.get(2, bytes('k')))).toBe('2')
      expect(toText(await engine.get(1, bytes('l')))).toBe('')
      expect(await engine.get(3, bytes('k'))).toBe(undefined)
      await engine.write(
        [put(1, 'k', '3'), remove(2, 'k'), remove(2, 'never'), put(1, 'm', '4'), remove(1, 'm')],
        unsynced,
      )
      expect([await readValues(engine, 1), await readValues(engine, 2)]).toEqual([['k=3', 'l='], []])
    })

    test('are listed in byte order within bounds, and in reverse', async (engine) => {
      await engine.write(
        [put(1, 'c', '3'), put(1, 'a', '1'), put(1, 'bb', '2'), put(1, 'b', '2'), put(2, 'b', 'x')],
        unsynced,
      )
      expect(await readValues(engine, 1)).toEqual(['a=1', 'b=2', 'bb=2', 'c=3'])
      expect(await readValues(engine, 1, { start: bytes('b'), end: bytes('c') })).toEqual(['b=2', 'bb=2'])
      expect(await readValues(engine, 1, { start: bytes('b'), reverse: true })).toEqual(['c=3', 'bb=2', 'b=2'])
      expect(await readValues(engine, 1, { end: bytes('b') })).toEqual(['a=1'])
      expect(await readValues(engine, 1, { start: bytes('x'), end: bytes('a') })).toEqual([])
      expect(await readValues(engine, 5)).toEqual([])
    })
  })

  describe('regions', () => {
    test('exist from their first change until cleaned, and are listed in ascending order', async (engine) => {
      expect(engine.regions()).toEqual([])
      await engine.write([append(20, 1, 'a'), put(3, 'k', 'v')], unsynced)
      expect(engine.regions()).toEqual([3, 20])
      await engine.write([clean(20)], unsynced)
      expect(engine.regions()).toEqual([3])
      expect([engine.firstIndex(20), await engine.entry(20, 1)]).toEqual([undefined, undefined])
      await engine.write([clean(3), clean(4)], unsynced)
      expect(engine.regions()).toEqual([])
      expect(await engine.get(3, bytes('k'))).toBe(undefined)
    })

    test('can be recreated in the write that cleans them', async (engine) => {
      await engine.write([append(1, 5, 'old'), put(1, 'k', 'old')], unsynced)
      await engine.write([clean(1), append(1, 90, 'new'), put(1, 'l', 'new')], unsynced)
      expect([await readLog(engine, 1), await readValues(engine, 1)]).toEqual([['new'], ['l=new']])
      await engine.write([append(1, 91, 'x'), clean(1)], unsynced)
      expect(engine.regions()).toEqual([])
    })
  })

  describe('writes', () => {
    test('without changes use zero bytes', async (engine) => {
      expect(await engine.write([], synced)).toBe(0)
      expect((await engine.write([append(1, 1, 'a')], synced)) > 0).toBe(true)
    })

    test('take effect in call order when concurrent', async (engine) => {
      const writes = Array.from({ length: 200 }, (_, index) =>
        engine.write([append(1 + (index % 3), 1 + Math.floor(index / 3), `${index}`), put(9, 'last', `${index}`)], {
          sync: index % 7 === 0,
        }),
      )
      await Promise.all(writes)
      expect(toText(await engine.get(9, bytes('last')))).toBe('199')
      expect(await readLog(engine, 2)).toEqual(Array.from({ length: 67 }, (_, index) => `${index * 3 + 1}`))
    })

    test('that are invalid fail without affecting concurrent writes', async (engine) => {
      const outcomes = await Promise.allSettled([
        engine.write([append(1, 1, 'a')], unsynced),
        engine.write([append(1, 3, 'hole')], synced),
        engine.write([append(1, 2, 'b')], synced),
        engine.write([append(1, 9, 'hole')], unsynced),
        engine.write([append(1, 3, 'c')], unsynced),
      ])
      expect(outcomes.map(({ status }) => status)).toEqual([
        'fulfilled',
        'rejected',
        'fulfilled',
        'rejected',
        'fulfilled',
      ])
      expect(await readLog(engine, 1)).toEqual(['a', 'b', 'c'])
    })

    test('are never partially visible', async (engine) => {
      await engine.write([append(1, 1, '0'), append(2, 1, '0'), put(1, 'k', '0')], unsynced)
      const writes: Promise<number>[] = []
      for (let step = 1; step <= 30; step++) {
        writes.push(
          engine.write(
            [append(1, step + 1, `${step}`), append(2, step + 1, `${step}`), put(1, 'k', `${step}`)],
            unsynced,
          ),
        )
        if (step % 5 === 0) await writes.at(-3)
        const state = [
          engine.lastIndex(1)! - 1,
          engine.lastIndex(2)! - 1,
          Number(toText(await engine.get(1, bytes('k')))),
        ]
        if (step % 5 === 0) expect(state[0]! >= step - 2).toBe(true)
        expect(state[0]).toBe(state[1])
      }
      await Promise.all(writes)
    })

    test('do not modify the results of earlier reads', async (engine) => {
      await engine.write([append(1, 1, 'one', 'two'), put(1, 'k', 'v')], unsynced)
      const entries = await engine.entries(1, 1, 3)
      const value = await engine.get(1, bytes('k'))
      await engine.write([append(1, 1, 'ONE', 'TWO'), put(1, 'k', 'V')], synced)
      await engine.purge()
      expect([...entries.map(toText), toText(value)]).toEqual(['one', 'two', 'v'])
    })
  })

  describe('purge', () => {
    test('does not change readable data, and returns only existing regions', async (engine) => {
      const reference = new ReferenceRaftLog()
      const rng = new RaftLogGenerator(99)
      for (let round = 0; round < 30; round++) {
        const changes = rng.changes(reference)
        if (reference.write(changes)) await engine.write(changes, unsynced)
        else await captureError(() => engine.write(changes, unsynced))
        if (round % 10 !== 9) continue
        const regionsToCompact = await engine.purge()
        expect(regionsToCompact.every((id) => engine.regions().includes(id))).toBe(true)
        expect(await describeRaftLog(engine)).toEqual(reference.describe())
      }
      expect(engine.usedBytes() > 0).toBe(true)
    })

    test('may run concurrently with itself and with writes', async (engine) => {
      const writes = Array.from({ length: 50 }, (_, index) =>
        engine.write([append(1, index + 1, 'x')], { sync: index % 9 === 0 }),
      )
      await Promise.all([...writes, engine.purge(), engine.purge()])
      expect([engine.firstIndex(1), engine.lastIndex(1)]).toEqual([1, 50])
    })
  })

  describe('closing', () => {
    test('rejects every call with ClosedError, and is idempotent', async (engine) => {
      await engine.write([append(1, 1, 'a')], unsynced)
      await engine.close()
      await engine.close()
      const calls: (() => unknown)[] = [
        () => engine.write([append(1, 2, 'b')], unsynced),
        () => engine.write([], unsynced),
        () => engine.sync(),
        () => engine.get(1, bytes('k')),
        () => engine.values(1),
        () => engine.entry(1, 1),
        () => engine.entries(1, 1, 2),
        () => engine.firstIndex(1),
        () => engine.lastIndex(1),
        () => engine.regions(),
        () => engine.purge(),
        () => engine.usedBytes(),
      ]
      for (const call of calls) expect(await captureError(call)).toBeInstanceOf(ClosedError)
    })

    test('waits for in-flight writes', async (engine, fixture) => {
      const settled: string[] = []
      const writes = Array.from({ length: 20 }, (_, index) =>
        engine.write([append(1, index + 1, `${index}`)], unsynced).then(() => settled.push('write')),
      )
      await Promise.all([...writes, engine.close().then(() => settled.push('close'))])
      expect(settled.indexOf('close')).toBe(20)
      if (!engine.supports.durable) return
      const reopened = await fixture.reopen!()
      expect([reopened.firstIndex(1), reopened.lastIndex(1)]).toEqual([1, 20])
      await reopened.close()
    })

    test('loses nothing, if the engine is durable', async (engine, fixture) => {
      if (!engine.supports.durable) return
      expect(typeof fixture.reopen).toBe('function')
      await engine.write([append(1, 5, 'a', 'b', 'c'), put(1, 'k', 'v'), append(2, 1, 'x')], synced)
      await engine.write([compact(1, 6), append(1, 7, 'C'), clean(2), put(3, 'k', 'w'), remove(1, 'nothing')], unsynced)
      await engine.sync()
      const before = await describeRaftLog(engine)
      await engine.close()
      const reopened = await fixture.reopen!()
      expect(await describeRaftLog(reopened)).toEqual(before)
      await reopened.write([append(1, 8, 'd'), remove(1, 'k')], synced)
      await reopened.close()
      const reopenedAgain = await fixture.reopen!()
      expect([await readLog(reopenedAgain, 1), await readValues(reopenedAgain, 1)]).toEqual([['b', 'C', 'd'], []])
      await reopenedAgain.close()
    })
  })

  describe('random operations', () => {
    for (const seed of randomSeeds) {
      test(`match the reference implementation (seed ${seed})`, async (initialEngine, fixture) => {
        let engine = initialEngine
        const reference = new ReferenceRaftLog()
        const rng = new RaftLogGenerator(seed)
        for (let step = 0; step < stepsPerSeed; step++) {
          const writes: Promise<boolean>[] = []
          const expectedResults: boolean[] = []
          // Start several writes concurrently. The engine must apply them in call order even though none is awaited
          // before the next starts.
          for (let count = 1 + rng.below(3); count > 0; count--) {
            const changes = rng.changes(reference)
            const write = engine.write(changes, { sync: rng.below(4) === 0 })
            writes.push(
              write.then(
                () => true,
                () => false,
              ),
            )
            expectedResults.push(reference.write(changes))
          }
          const label = `seed ${seed}, step ${step}`
          expect([label, ...(await Promise.all(writes))]).toEqual([label, ...expectedResults])
          const roll = rng.below(20)
          if (roll === 0) await engine.purge()
          if (roll < 3 || step === stepsPerSeed - 1) {
            expect([label, ...(await describeRaftLog(engine))]).toEqual([label, ...reference.describe()])
          }
          if (roll === 19 && fixture.reopen !== undefined && engine.supports.durable) {
            await engine.close()
            engine = await fixture.reopen()
          }
        }
        await engine.close()
      })
    }
  })
}
