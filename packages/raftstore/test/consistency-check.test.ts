import { emptyBytes, type KvEngine } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { ConsistencyChecker } from '../src/store/consistency-checker.ts'
import { ReplicaTable } from '../src/store/replica-table.ts'
import { wholeRegion } from './store-fixture.ts'

const region = wholeRegion([{ id: 101, storeId: 1, role: 'voter' }])
/** The contexts of ComputeHash that select a method. Only the first is supported. */
const rawMethod = Uint8Array.of(0)
const otherMethod = Uint8Array.of(1)
// The CRC-32 of a region without data and without a stored state, computed by zlib.
const emptyHash = Uint8Array.of(0x2f, 0x22, 0xd4, 0xf8)
const wrongHash = Uint8Array.of(1, 2, 3, 4)

function startCheck(engine: KvEngine = createMemoryEngine()) {
  const clock = simulatedClock()
  const failures: Error[] = []
  const check = new ConsistencyChecker(
    {
      engine,
      clock,
      checksum: createReferenceChecksum(),
      replicas: new ReplicaTable(),
      onFailed: (error) => failures.push(error),
    },
    { intervalMs: 0 },
  )
  return { check, clock, failures }
}

describe("the leader's hash", () => {
  it('is compared with the local hash, whichever arrives first', async () => {
    for (const isLocalHashFirst of [false, true]) {
      const { check, clock, failures } = startCheck()
      check.compute(region, 7, rawMethod)
      if (isLocalHashFirst) await clock.advance(100)
      check.verify(region.id, 7, emptyHash)
      await clock.advance(100)
      expect(failures).toEqual([])
      expect(check.passedCount).toBe(1)
      await check.close()
    }
  })

  it('stops the store on a mismatch, whichever arrives first', async () => {
    for (const isLocalHashFirst of [false, true]) {
      const { check, clock, failures } = startCheck()
      check.compute(region, 7, rawMethod)
      if (isLocalHashFirst) await clock.advance(100)
      check.verify(region.id, 7, wrongHash)
      await clock.advance(100)
      expect(failures).toHaveLength(1)
      expect(failures[0]).toHaveProperty('code', 'RAFTSTORE_INCONSISTENT_REPLICA')
      expect(failures[0]).toMatchObject({ message: expect.stringMatching(/^region 1:.* index 7\b/) })
      await check.close()
    }
  })

  it('is ignored if it is for another index, another method, or a removed replica', async () => {
    const { check, clock, failures } = startCheck()
    check.compute(region, 7, rawMethod)
    check.verify(region.id, 6, wrongHash)
    await clock.advance(100)

    check.compute(region, 8, otherMethod)
    check.verify(region.id, 8, wrongHash)

    check.compute(region, 9, rawMethod)
    check.onReplicaRemoved(region.id)
    check.verify(region.id, 9, wrongHash)

    await clock.advance(100)
    expect(failures).toEqual([])
    expect(check.passedCount).toBe(0)
    await check.close()
  })
})

describe('closing the consistency check', () => {
  it('aborts the computation and releases its snapshot', async () => {
    const engine = createMemoryEngine()
    const keys = Array.from({ length: 10_000 }, (_, at) => Uint8Array.of(0x7a, at >> 8, at & 0xff))
    await engine.write(
      keys.map((key) => ({ type: 'put', cf: 'write', key, value: emptyBytes }) as const),
      { sync: true },
    )
    let heldCount = 0
    const snapshot = () => {
      const inner = engine.snapshot()
      heldCount++
      return new Proxy(inner, {
        get(target, name) {
          if (name === 'release') heldCount--
          const value = Reflect.get(target, name, target) as unknown
          return typeof value === 'function' ? value.bind(target) : value
        },
      })
    }
    const { check, clock, failures } = startCheck({ ...engine, snapshot } as KvEngine)
    check.compute(region, 7, rawMethod)
    check.compute(region, 8, rawMethod)
    const closed = check.close()
    await clock.settle(closed, 1000)
    expect(heldCount).toBe(0)
    expect(failures).toEqual([])
  })
})
