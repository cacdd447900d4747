// @module-tag slow
import { v2 } from '@stratakv/api-v2'
import {
  type Kv,
  type KvContext,
  NotLeaderError,
  type PlacementDriver,
  RegionError,
  randomBelow,
  StaleCommandError,
  type Term,
  type Timestamp,
} from '@stratakv/core'
import { splitTs } from '@stratakv/mvcc'
import { type SeededRandom, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import type { Storage } from '../src/storage.ts'
import { bytes, type MemoryKv, memoryKv, text, wholeRegion } from './memory-kv.ts'
import { countedTimestamps } from './raw-modes.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 }, apiVersion: 2 }
const keys = ['r a', 'r b', 'r c']

async function yieldRandomly(random: SeededRandom, max: number): Promise<void> {
  for (let left = randomBelow(random, max); left > 0; left--) await Promise.resolve()
}

/** One region on three stores that share their data. Its leader changes, and writes that were not applied by then are lost. */
class MovingRegion {
  readonly clock: SimulatedClock = simulatedClock()
  readonly data: MemoryKv = memoryKv()
  readonly stores: readonly Storage[]
  readonly #random: SeededRandom
  #leader = 0
  #term: Term = 5

  constructor(random: SeededRandom) {
    this.#random = random
    const counted = countedTimestamps()
    const placementDriver: Pick<PlacementDriver, 'timestamps'> = {
      timestamps: async (count) => {
        await yieldRandomly(random, 9)
        const last = await counted.timestamps(count)
        await yieldRandomly(random, 9)
        return last
      },
    }
    this.stores = [0, 1, 2].map((store) => {
      const deps = { kv: this.#kvOf(store), clock: this.clock, placementDriver, apiVersion: v2() }
      return storageOn([], {}, deps).storage
    })
    this.stores[0]!.observer.onBecomeLeader?.(wholeRegion, this.#term, true)
  }

  get leader(): Storage {
    return this.stores[this.#leader]!
  }

  elect(store: number): void {
    this.leader.observer.onLoseLeadership?.(wholeRegion)
    this.#leader = store
    this.#term++
    this.leader.observer.onBecomeLeader?.(wholeRegion, this.#term, false)
  }

  #kvOf(store: number): Kv {
    const admit = ({ term = 0 }: KvContext) => {
      if (this.#leader !== store) throw new NotLeaderError(1, undefined)
      if (term !== 0 && this.#term > term + 1) throw new StaleCommandError()
    }
    return {
      snapshot: (requested) => {
        admit(requested)
        return this.data.snapshot({ regionId: 1 })
      },
      write: async (requested, changes, onStage) => {
        await yieldRandomly(this.#random, 5)
        admit(requested)
        const term = this.#term
        await yieldRandomly(this.#random, 20)
        if (this.#term !== term) throw new StaleCommandError()
        await this.data.write({ regionId: 1 }, changes, onStage)
      },
    }
  }
}

interface Written {
  readonly key: string
  readonly value: string
  readonly begunAt: number
  readonly endedAt: number
}

/** Writes to the leader until `count` writes have succeeded. */
async function client(region: MovingRegion, random: SeededRandom, name: string, tick: () => number, count: number) {
  const written: Written[] = []
  for (let attempt = 0; written.length < count; attempt++) {
    const key = keys[randomBelow(random, keys.length)]!
    const value = `${name} ${attempt}`
    const begunAt = tick()
    try {
      await region.leader.raw.put({ context, key: bytes(key), value: bytes(value) })
      written.push({ key, value, begunAt, endedAt: tick() })
    } catch (error) {
      if (!(error instanceof RegionError)) throw error
      await yieldRandomly(random, 10)
    }
  }
  return written
}

/** The timestamp of each value. */
function timestampsOf(data: MemoryKv): Map<string, Timestamp> {
  const format = v2()
  const found = new Map<string, Timestamp>()
  for (const change of data.writes.flat()) {
    if (change.type !== 'put') continue
    const { value } = format.decodeRawValue(change.value, 0)!
    found.set(text(value)!, splitTs(change.key).timestamp)
  }
  return found
}

it.each(Array.from({ length: 30 }, (_, index) => 300 + index))(
  'a write that starts after another to the same key has finished is newer, across leader changes, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const region = new MovingRegion(random)
    let time = 0
    const tick = () => time++
    let runningCount = 3
    const clients = Promise.all(
      ['x', 'y', 'z'].map((name) => client(region, random.fork(name), name, tick, 40).finally(() => runningCount--)),
    )
    for (let round = 0; runningCount > 0 && round < 10_000; round++) {
      await yieldRandomly(random, 200)
      region.elect(randomBelow(random, 3))
    }
    const written = (await clients).flat()
    const timestamps = timestampsOf(region.data)
    for (const first of written) {
      for (const second of written) {
        if (first.key !== second.key || first.endedAt >= second.begunAt) continue
        expect(timestamps.get(first.value)! < timestamps.get(second.value)!, `${first.value}, ${second.value}`).toBe(
          true,
        )
      }
    }
    expect(written.length).toBe(120)
  },
)
