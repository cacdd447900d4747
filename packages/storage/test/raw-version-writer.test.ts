import { NotLeaderError, ReadIndexNotReadyError, type Timestamp, WriteOutcomeUnknownError } from '@stratakv/core'
import { splitTs } from '@stratakv/mvcc'
import { describe, expect, it } from 'vitest'
import { bytes, type MemoryKv, memoryKv, wholeRegion } from './memory-kv.ts'
import { countedTimestamps, rawFixture, rawModes } from './raw-modes.ts'

const v2 = rawModes.find(({ name }) => name === 'V2')!

/** A Kv whose next write ends with the given outcome. */
function heldKv() {
  const kv = memoryKv()
  const { write } = kv
  let outcome = Promise.resolve()
  const held: MemoryKv = Object.assign(kv, {
    write: (async (context, changes, onStage) => {
      await outcome
      await write(context, changes, onStage)
    }) as MemoryKv['write'],
  })
  return { kv: held, hold: (until: Promise<void>) => (outcome = until) }
}

function timestampsOf(kv: MemoryKv): Timestamp[] {
  return kv.writes.flat().map((change) => splitTs(change.type === 'delete-range' ? change.start : change.key).timestamp)
}

describe('versions of raw keys', () => {
  it('have ascending timestamps, one for each write', async () => {
    const { storage, kv, context, key, at } = await rawFixture(v2)
    await storage.raw.put({ ...at('a'), value: bytes('1') })
    await storage.raw.batchPut({ context, pairs: ['a', 'b'].map((name) => ({ key: key(name), value: bytes('2') })) })
    await storage.raw.delete(at('a'))
    const [first, second, same, third] = timestampsOf(kv)
    expect(second).toBe(same)
    expect([first! < second!, second! < third!]).toEqual([true, true])
  })

  it('a new leader delays raw writes until it has a fresh timestamp, and then writes versions above those of earlier leaders', async () => {
    const placementDriver = countedTimestamps()
    const { storage, kv, at } = await rawFixture(v2, {}, { placementDriver })
    const put = () => storage.raw.put({ ...at('a'), value: bytes('1') })
    await put()
    const ofOthers = await placementDriver.timestamps(1000)
    storage.observer.onBecomeLeader?.(wholeRegion, 7, false)
    await put()
    expect(timestampsOf(kv)[1]! > ofOthers).toBe(true)
  })

  it('after a merge, raw writes get timestamps above all versions in the source region', async () => {
    const placementDriver = countedTimestamps()
    const { storage, kv, at } = await rawFixture(v2, {}, { placementDriver })
    const put = () => storage.raw.put({ ...at('a'), value: bytes('1') })
    await put()
    const ofSource = await placementDriver.timestamps(1000)
    storage.observer.onRegionChange?.({ type: 'merge', region: wholeRegion, source: { ...wholeRegion, id: 9 } })
    await put()
    expect(timestampsOf(kv)[1]).toBeGreaterThan(ofSource)
  })

  it('are rejected with NotLeader if another store leads', async () => {
    const { storage, kv, at } = await rawFixture(v2)
    storage.observer.onLoseLeadership?.(wholeRegion)
    const put = () => storage.raw.put({ ...at('a'), value: bytes('1') })
    await expect(put()).rejects.toThrow(ReadIndexNotReadyError)
    kv.snapshot = () => {
      throw new NotLeaderError(1, undefined)
    }
    await expect(put()).rejects.toThrow(NotLeaderError)
    expect(kv.writes).toEqual([])
  })
})

describe('raw writes in flight', () => {
  it('a raw write holds back the resolved timestamp from when it gets its timestamp until it is applied', async () => {
    const { kv, hold } = heldKv()
    const { storage, at } = await rawFixture(v2, {}, { kv })
    const inFlight = storage.rawWritesInFlight
    await storage.raw.put({ ...at('a'), value: bytes('1') })
    expect(inFlight.minInFlightTs(1)).toBeUndefined()
    let release = () => {}
    hold(
      new Promise((resolve) => {
        release = resolve
      }),
    )
    const writes = ['a', 'b'].map((name) => storage.raw.put({ ...at(name), value: bytes('2') }))
    const lowest = inFlight.minInFlightTs(1)!
    expect(inFlight.minInFlightTs(2)).toBeUndefined()
    inFlight.advanceMinTs(lowest + 1000n)
    release()
    await Promise.all(writes)
    expect(inFlight.minInFlightTs(1)).toBeUndefined()
    expect(timestampsOf(kv).slice(1)).toEqual([lowest, lowest + 1n])
  })

  it('a failed raw write stops holding back the resolved timestamp, unless it may still take effect', async () => {
    const { kv, hold } = heldKv()
    const { storage, at } = await rawFixture(v2, {}, { kv })
    const put = () => storage.raw.put({ ...at('a'), value: bytes('1') })
    for (const error of [new NotLeaderError(1, undefined), new WriteOutcomeUnknownError(1, 'replica-gone')]) {
      hold(Promise.reject(error))
      await expect(put()).rejects.toThrow(error.message)
      expect(storage.rawWritesInFlight.minInFlightTs(1)).toBeUndefined()
    }
    hold(Promise.reject(new WriteOutcomeUnknownError(1, 'failure')))
    await expect(put()).rejects.toThrow(WriteOutcomeUnknownError)
    expect(storage.rawWritesInFlight.minInFlightTs(1)).toBeDefined()
  })

  it('gives up the region after its raw writes have lacked PD for ten seconds', async () => {
    const counted = countedTimestamps()
    let isDown = false
    const placementDriver = {
      timestamps: (count: number) => (isDown ? Promise.reject(new Error('down')) : counted.timestamps(count)),
    }
    const resigned: number[] = []
    const resignLeadership = (regionIds: ReadonlySet<number>) => void resigned.push(...regionIds)
    const { storage, clock, at } = await rawFixture(v2, {}, { placementDriver, resignLeadership })
    isDown = true
    await expect(storage.raw.put({ ...at('a'), value: bytes('1') })).rejects.toThrow('cannot reach PD')

    await clock.advance(9000)
    expect(resigned).toEqual([])
    await clock.advance(1500)
    expect(resigned).toEqual([1])
  })
})
